// The call that this page is in: at full size, or as a bar above the chats.

/** @import { Call } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */
/** @import { Calls } from "./actions.js" */

import { html, useEffect, useLayoutEffect, useState } from "preact";
import { formatList, t } from "../../lib/i18n.js";
import { lengthText } from "../../lib/times.js";
import { Name } from "../../ui/avatar.js";
import { useAnswer } from "../../ui/controls.js";
import { useModal } from "../../ui/dialog.js";
import { Icon, IconButton } from "../../ui/icons.js";
import { focusOn, isTouch } from "../../ui/input.js";
import { RoundButton } from "./buttons.js";
import { otherCamera } from "./cameras.js";
import { phaseOf } from "./decisions.js";
import { Holds } from "./holds.js";
import { CallSettings } from "./settings.js";
import { obstacleTexts, problemText, stateText } from "./texts.js";
import { Tiles } from "./tiles.js";

/** @typedef {{ session: Session, calls: Calls, call?: Call, talk: Talk, onOpen: (talk: Talk) => void }} Props */

/** @param {{ since: number }} props */
function Timer({ since }) {
  const [, redraw] = useState({}), elapsed = Math.max(0, Date.now() - since);
  useEffect(() => {
    const timer = setTimeout(() => redraw({}), 1_000 - elapsed % 1_000);
    return () => clearTimeout(timer);
  });
  return html`<span role="timer">${lengthText(elapsed / 1_000)}</span>`;
}

/** Screen readers announce the state, but not each second. @param {{ call?: Call }} props */
function Status({ call }) {
  const text = stateText(phaseOf(call));
  return html`<span role="status">${text}</span>${
    !text && html`<${Timer} since=${call?.active_since ?? Date.now()} />`
  }`;
}

/** Everything that is wrong with a call now. @param {Session} session @param {Calls} calls @param {Call} call */
function problemsIn(session, calls, call) {
  const error = calls.problem?.call === call ? calls.problem.error : call.error;
  const texts = [
    error && problemText(session, error),
    call.interrupted && t("Your microphone was interrupted. Keep this page open to be heard."),
    ...obstacleTexts(session, call),
  ];
  return [...new Set(texts.filter(Boolean))];
}

/** @param {Calls} calls @param {Call | undefined} call */
const microphoneButton = (calls, call) => ({
  icon: call?.muted ? "mic-off" : "mic",
  label: call?.muted ? t("Turn microphone on") : t("Turn microphone off"),
  disabled: !call,
  onClick: () => calls.attempt((each) => each.setMuted(!each.muted)),
});

/** Escape and Back minimise it; only the red button hangs up. @param {Props} props */
export function CallScreen({ session, calls, call: joining, talk, onOpen }) {
  const call = calls.own?.hasSeat ? joining : undefined, [isChoosing, setChoosing] = useState(false);
  const element = useModal(() => calls.minimise(true));
  useLayoutEffect(() => element.current.querySelector("h2").focus(), []);
  const [other] = useAnswer(async () => call?.camera ? await otherCamera(call) : undefined, [call?.camera]);
  const canFlip = isTouch && !!call?.camera && !!other;
  const flip = () =>
    calls.attempt(async (each) => {
      const id = await otherCamera(each);
      if (id) await each.setDevice("camera", id);
    });
  const toChat = () => {
    calls.minimise(true);
    onOpen(talk);
  };
  const title = session.title(talk), connected = call?.participants.filter(({ state }) => state === "connected") ?? [];
  const people = formatList(connected.map(({ user_id }) => session.name(user_id)));
  return html`
    <dialog ref=${element} class="call-surface call-screen" aria-label=${t("Call with {name}", { name: title })}>
      <header>
        <${IconButton} icon="down" label=${t("Minimise call")} onClick=${toChat} />
        <div>
          <h2 tabindex="-1"><${Name} text=${title} /></h2>
          <p><${Status} call=${call} /></p>
          ${call?.encrypted &&
            html`<p class="call-lock"><${Icon} name="lock" size="14" />${t("End-to-end encrypted")}</p>`}
        </div>
        <${IconButton} icon="settings" label=${t("Call settings")} disabled=${!call} onClick=${() =>
          setChoosing(true)} />
      </header>
      <${Tiles} session=${session} talk=${talk} call=${call} />
      <p class="spoken" role="status">${people && t("In the call: {people}", { people })}</p>
      <div class="call-problems" role="alert">
        ${call && problemsIn(session, calls, call).map((text) => html`<p class="call-problem" key=${text}>${text}</p>`)}
      </div>
      ${talk.encrypted && html`<${Holds} session=${session} talk=${talk} call=${call} />`}
      ${call?.screen && html`<p class="call-sharing" role="status">${t("You're sharing your screen.")}</p>`}
      <footer>
        <${RoundButton} kind=${call?.muted ? "lit" : ""} ...${microphoneButton(calls, call)} />
        <${RoundButton} icon=${call?.camera ? "video" : "video-off"} kind=${call?.camera ? "lit" : ""} disabled=${!call}
          label=${call?.camera ? t("Turn camera off") : t("Turn camera on")}
          onClick=${() => calls.attempt((each) => each.setCamera(!each.camera))} />
        ${canFlip && html`<${RoundButton} icon="flip" label=${t("Flip camera")} onClick=${flip} />`}
        ${!!navigator.mediaDevices?.getDisplayMedia && html`
          <${RoundButton} icon="screen" kind=${call?.screen ? "lit" : ""} disabled=${!call}
            label=${call?.screen ? t("Stop sharing") : t("Share screen")}
            onClick=${() => calls.attempt((each) => each.setScreen(!each.screen))} />
        `}
        <${RoundButton} icon="hang-up" kind="stop" label=${t("Hang up")} onClick=${calls.hangUp} />
      </footer>
    </dialog>
    ${isChoosing && call &&
      html`<${CallSettings} session=${session} calls=${calls} call=${call} onClose=${() => setChoosing(false)} />`}
  `;
}

/** @param {Props} props */
export function CallBar({ session, calls, call: joining, talk }) {
  const call = calls.own?.hasSeat ? joining : undefined;
  // The button that had the focus before the call may be gone.
  useLayoutEffect(() => void (document.activeElement === document.body && focusOn(".call-bar button")), []);
  const title = session.title(talk),
    hasProblem = call &&
      (problemsIn(session, calls, call).length > 0 || call.participants.some(({ state }) => state === "refused"));
  return html`
    <section class="call-bar" aria-label=${t("Call with {name}", { name: title })}>
      <button type="button" class="call-return" aria-label=${t("Return to call")} title=${t("Return to call")}
        onClick=${() => calls.minimise(false)}>
        <${Icon} name=${hasProblem ? "info" : call?.screen ? "screen" : call?.camera ? "video" : "phone"} size="20" />
        <b><${Name} text=${title} /></b>
      </button>
      <p>
        <${Status} call=${call} />
      </p>
      <${IconButton} ...${microphoneButton(calls, call)} />
      <${IconButton} icon="hang-up" label=${t("Hang up")} data-stop onClick=${calls.hangUp} />
    </section>
  `;
}
