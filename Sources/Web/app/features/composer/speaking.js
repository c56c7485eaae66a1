// Takes the place of the text field while the user records a voice message, and while that is paused.

/** @import { Session } from "../../ui/session.js" */
/** @import { Recording } from "./recording.js" */

import { Component, html } from "preact";
import { reason } from "../../lib/errors.js";
import { t } from "../../lib/i18n.js";
import { lengthText } from "../../lib/times.js";
import { IconButton, SendButton } from "../../ui/icons.js";
import { Layer } from "../../ui/navigation.js";
import { Attachment } from "../media/index.js";
import { pauseVoice } from "../voice/index.js";
import { contentFor, fileOf, LEVELS_PER_SECOND, recordPart } from "./recording.js";
import { dropVoiceDraft, hasVoiceDraft, keepVoiceDraft, voiceDraft } from "./voice-drafts.js";

/** A shorter recording is a slip of the finger. */
const LEVELS_MIN = 5;
/** As WAV, this takes 58 MB. */
const LEVELS_MAX = 30 * 60 * LEVELS_PER_SECOND;

/** @typedef {{ message_type: string, content: object, files: File[] }} Prepared */
/** @typedef {{ session: Session, id: string, isInCall: boolean, onSend: (message: Prepared) => void, onClose: (problem?: string) => void }} Props */
/** @typedef {{ isRecording: boolean, heard?: { message_type: string, content: string, files: File[] }, problem?: string }} State */

/** @extends {Component<Props, State>} */
export class Speaking extends Component {
  /** @override @type {State} */
  state = { isRecording: false };
  /** @type {Recording} */
  recording = { parts: [], levels: [] };
  /** Resolves to the function that ends the running part. @type {ReturnType<typeof recordPart> | undefined} */
  running;
  /** Resolves when the parts so far are complete. @type {Promise<Recording>} */
  settled = Promise.resolve(this.recording);
  /** It was sent or discarded. */
  isOver = false;
  /** @type {HTMLElement | undefined} */
  line;

  async componentDidMount() {
    const { session, id } = this.props;
    this.line?.focus();
    document.addEventListener("visibilitychange", this.pauseIfHidden);
    if (!hasVoiceDraft(session, id)) return this.resume();
    const draft = await voiceDraft(session, id);
    if (!draft?.parts.length) return this.discard();
    this.settled = Promise.resolve(this.recording = draft);
    this.offerToListen();
  }

  componentDidUpdate() {
    if (this.props.isInCall) this.pause();
  }

  componentWillUnmount() {
    document.removeEventListener("visibilitychange", this.pauseIfHidden);
    this.pause();
  }

  /** A phone can end a hidden page without warning. */
  pauseIfHidden = () => void (document.hidden && matchMedia("(pointer: coarse)").matches && this.pause());

  resume = () => {
    const onLevel = (/** @type {number} */ level) => {
      if (this.recording.levels.push(level) >= LEVELS_MAX) this.pause();
      this.setState({});
    };
    pauseVoice();
    const running = this.running = recordPart(onLevel, (error) => {
      if (this.running !== running) return;
      this.pause();
      if (error) this.setState({ problem: reason(error) });
    });
    this.setState({ isRecording: true, heard: undefined, problem: "" });
    running.catch((error) => {
      if (this.running !== running) return;
      this.running = undefined;
      if (!this.recording.parts.length) return this.props.onClose(reason(error));
      this.setState({ isRecording: false, problem: reason(error) });
      this.offerToListen();
    });
  };

  pause = () => {
    const { running, recording, props: { session, id } } = this;
    if (!running) return;
    this.running = undefined;
    const part = running.then((end) => end(), () => undefined);
    this.settled = Promise.all([part, this.settled]).then(([ended]) => {
      if (ended?.size) recording.parts.push(ended);
      return recording;
    });
    if (this.isOver) return;
    keepVoiceDraft(session, id, this.settled);
    this.setState({ isRecording: false });
    this.offerToListen();
  };

  async offerToListen() {
    const { settled } = this, recording = await settled, file = await fileOf(recording).catch(() => undefined);
    if (!file || this.running || settled !== this.settled) return;
    this.setState({ heard: { message_type: "audio", content: JSON.stringify(contentFor(recording)), files: [file] } });
  }

  discard = () => {
    this.isOver = true;
    this.pause();
    dropVoiceDraft(this.props.session, this.props.id);
    this.props.onClose();
  };

  send = async () => {
    const { session, id, onSend } = this.props;
    if (this.isOver || this.recording.levels.length < LEVELS_MIN) return;
    this.isOver = true;
    this.pause();
    try {
      const recording = await this.settled;
      onSend({ message_type: "audio", content: contentFor(recording), files: [await fileOf(recording)] });
      dropVoiceDraft(session, id);
    } catch (error) {
      this.isOver = false;
      this.setState({ isRecording: false, problem: reason(error) });
    }
  };

  /** @param {KeyboardEvent} event */
  pressed = (event) => {
    if (event.key === "Enter" && event.target === this.line) this.send();
    if (event.key !== "Escape" || !this.running) return;
    event.stopPropagation();
    this.pause();
  };

  /** @param {Props} props @param {State} state */
  render({ session, isInCall }, { isRecording, heard, problem }) {
    const { levels } = this.recording;
    const bars = levels.slice(-60).map((level, at, { length }) =>
      `M${242 - 4 * (length - at)} ${14 - level / 11}v${level / 5.5 + 0.1}`
    );
    const live = html`
      <span class="rate" role="timer">${lengthText(levels.length / LEVELS_PER_SECOND)}</span>
      <svg class="live" viewBox="0 0 240 28" preserveAspectRatio="xMaxYMid slice" fill="none" stroke="currentColor"
        stroke-width="2.4" stroke-linecap="round" aria-hidden="true">
        <path d=${bars.join("") || "M0 0"} />
      </svg>
    `;
    const toggle = isRecording ? { icon: "pause", label: t("Pause recording"), onClick: this.pause } : {
      icon: "mic",
      label: t("Resume recording"),
      onClick: this.resume,
      disabled: isInCall || levels.length >= LEVELS_MAX,
    };
    return html`
      ${isRecording && html`<${Layer} onBack=${this.pause} />`}
      ${problem && html`<p class="problem" role="alert">${problem}</p>`}
      <div class="line speaking" tabindex="-1" role="group" aria-label=${t("Voice message")}
        ref=${(/** @type {HTMLElement} */ line) => this.line = line} onKeyDown=${this.pressed}>
        <${IconButton} icon="trash" label=${t("Cancel")} onClick=${this.discard} />
        ${heard ? html`<${Attachment} message=${heard} chat=${session.chat} />` : live}
        <${IconButton} data-record ...${toggle} />
        <${SendButton} type="button" disabled=${levels.length < LEVELS_MIN} onClick=${this.send} />
      </div>
    `;
  }
}
