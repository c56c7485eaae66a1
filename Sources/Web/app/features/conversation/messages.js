// @ts-nocheck
// The messages of one conversation. What is being read never moves, whatever is put in above or below it.

import { Component, html } from "preact";
import { eventOf, isCall, isMissedCall } from "../../lib/content.js";
import { formatNumber, locale, t } from "../../lib/i18n.js";
import { dayOf, dayText, timeText } from "../../lib/times.js";
import { owesReceipt, unreadIn } from "../../state/conversations.js";
import { keyOf, namedIn } from "../../state/message.js";
import { timelineOf } from "../../state/state.js";
import { findMessage } from "../../state/timeline.js";
import { Icon } from "../../ui/icons.js";
import { OnDemand } from "../../ui/lazy.js";
import { canCall } from "../../ui/rights.js";
import { happened } from "../../ui/wording.js";
import { startCall } from "../calls/index.js";
import { firstLine, keyChangeLine, noticesOf, Unreadable, unreadableText } from "../encryption/index.js";
import { importIn, loadImport } from "../import/index.js";
import { highlight, loadMore, loadQuotes, markAllRead, markRead, setReadingUp, showNewest } from "../sync/index.js";
import { withAlbums } from "./album.js";
import { Bubble } from "./bubble.js";
import { RowWindow } from "./row-window.js";

/** Messages of one person within this time are drawn as one block. */
const TOGETHER = 5 * 60_000;
/** The next page is fetched before its place comes into view. */
const AHEAD = 1_400;
const NEAR_END = 60;
const WAITING_MAX = 60;

/** The server could put another message in the place of the one that an encrypted reply answers. */
function answered({ reply_fingerprint: expected }, quote) {
  const isAnother = expected && quote && !quote.deleted && (quote.encrypted ? (quote.fingerprint ?? expected) !== expected : expected !== "none");
  return isAnother ? undefined : quote;
}

/** Whether the list may have to scroll to this row, or to a tile of this album. */
const isTarget = ({ key, props }) => key === "divider" || !!props.found || !!props["data-has-found"];

/** The bubbles with what stands between them: days, what happened in the group, the first unread message. */
export class Messages extends Component {
  state = { isAtEnd: true };
  rows = new RowWindow();
  /** Jumps to the end that wait for their page. A list that is still scrolling must not undo them. */
  jumps = 0;

  componentDidMount() {
    this.resizes = new ResizeObserver(() => {
      if (this.isAtEnd) this.toEnd();
      // Drawing at once would resize the column again in the same frame, which is an error.
      requestAnimationFrame(() => this.box.isConnected && this.moveWindow());
    });
    this.resizes.observe(this.box);
    this.resizes.observe(this.box.firstElementChild);
    this.begin();
    this.loadQuotes();
    document.addEventListener("visibilitychange", this.seen);
  }

  componentWillUnmount() {
    this.resizes.disconnect();
    document.removeEventListener("visibilitychange", this.seen);
  }

  /** At the first unread message, otherwise at the end; again when what is new has come. */
  begin() {
    this.hasBegun = !this.props.timeline.opening;
    const divider = this.box.querySelector(".divider");
    if (divider) this.box.scrollTop = divider.offsetTop - 80;
    else this.toEnd();
    if (!this.showFound()) this.scrolled();
  }

  /** Which bubble is at the top of the view, and where exactly. */
  getSnapshotBeforeUpdate() {
    if (this.isAtEnd) return null;
    const top = this.box.getBoundingClientRect().top;
    const bubbles = this.box.querySelectorAll("article");
    let low = 0, high = bubbles.length - 1;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (bubbles[middle].getBoundingClientRect().bottom > top) high = middle;
      else low = middle + 1;
    }
    return bubbles[low] && { bubble: bubbles[low], top: bubbles[low].getBoundingClientRect().top };
  }

  componentDidUpdate(_, __, anchor) {
    const { timeline } = this.props;
    if (!this.hasBegun && !timeline.opening) this.begin();
    else if (this.isAtEnd && !timeline.hasNewer) this.toEnd();
    else if (anchor?.bubble.isConnected) {
      const moved = anchor.bubble.getBoundingClientRect().top - anchor.top;
      if (moved) this.box.scrollTop += moved;
    }
    this.showFound();
    this.moveWindow();
    this.fill();
    this.seen();
    this.loadQuotes();
  }

  loadQuotes() {
    const { talk, timeline, session } = this.props;
    loadQuotes(session, talk.conversation_id, [...timeline.messages, ...talk.waiting.slice(-WAITING_MAX)].flatMap(({ reply_to }) => reply_to ?? []));
  }

  toEnd = () => {
    this.box.scrollTop = this.box.scrollHeight;
  };

  toNewest = async () => {
    const { talk, session } = this.props;
    this.isAtEnd = true;
    this.jumps++;
    await showNewest(session, talk.conversation_id);
    this.jumps--;
    this.toEnd();
    this.setState({ isAtEnd: true });
  };

  /** Scrolls to the message that was found, once, as soon as it is on the page. */
  showFound() {
    const { talk, timeline, session } = this.props, { found } = timeline, id = talk.conversation_id;
    const bubble = found && found !== this.shown && !timeline.opening && this.box.clientHeight && this.box.querySelector(".found");
    if (!bubble) return false;
    this.shown = found;
    const isLong = bubble.offsetHeight > this.box.clientHeight;
    (isLong && bubble.querySelector("mark") || bubble).scrollIntoView({ block: "center" });
    bubble.focus({ preventScroll: true, focusVisible: false });
    if (!found.query) setTimeout(() => timelineOf(session.state, id).found === found && highlight(session, id, undefined), 1_200);
    this.scrolled();
    return true;
  }

  scrolled = () => {
    const { talk, timeline, session } = this.props;
    const left = this.box.scrollHeight - this.box.scrollTop - this.box.clientHeight;
    this.isAtEnd = this.jumps > 0 || left < NEAR_END && !timeline.hasNewer;
    setReadingUp(session, talk.conversation_id, !this.isAtEnd);
    if (this.state.isAtEnd !== this.isAtEnd) this.setState({ isAtEnd: this.isAtEnd });
    this.moveWindow();
    this.fill();
    this.seen();
  };

  moveWindow() {
    if (this.rows.update(this.box, this.box.firstElementChild)) this.setState({});
  }

  fill() {
    const { talk, timeline, session } = this.props;
    // A page that has arrived but is not rendered yet would be fetched twice.
    if ((timeline.stored ?? timeline.messages) !== timelineOf(session.state, talk.conversation_id).messages || !this.box.clientHeight) return;
    const left = this.box.scrollHeight - this.box.scrollTop - this.box.clientHeight;
    if (timeline.hasOlder && this.box.scrollTop < AHEAD) loadMore(session, talk.conversation_id, "older");
    else if (timeline.hasNewer && left < AHEAD) loadMore(session, talk.conversation_id, "newer");
  }

  /** What is in view has been read, also in a window beside the one in use. */
  seen = () => {
    const { talk, timeline, session } = this.props;
    if (!owesReceipt(talk) && !talk.marked_unread || timeline.opening || document.hidden || !this.box.clientHeight) return;
    if (this.isAtEnd) return void ((timeline.isFresh || !talk.encrypted) && markAllRead(session, talk.conversation_id).catch(() => {}));
    const bottom = this.box.getBoundingClientRect().bottom;
    const bubbles = [...this.box.querySelectorAll("article[data-seq]")];
    const last = bubbles.findLast((bubble) => bubble.getBoundingClientRect().top < bottom - 16);
    if (last) markRead(session, talk.conversation_id, Number(last.dataset.seq));
  };

  /** Arrow keys walk from bubble to bubble; the list is one stop for the Tab key. */
  walk = (event) => {
    const bubble = event.target.closest?.("article");
    const step = { ArrowUp: -1, ArrowDown: 1, PageUp: -8, PageDown: 8 }[event.key];
    if (event.target === this.box && (event.key === "ArrowUp" || event.key === "Enter")) {
      event.preventDefault();
      return [...this.box.querySelectorAll("article")].at(-1)?.focus();
    }
    if (!bubble || event.target !== bubble) return;
    if (step) {
      const all = [...this.box.querySelectorAll("article")];
      event.preventDefault();
      all[Math.min(all.length - 1, Math.max(0, all.indexOf(bubble) + step))].focus();
    } else if (event.key === "Enter" || event.key === " ") {
      event.preventDefault();
      bubble.querySelector(".select, .open")?.click();
    }
  };

  render({ talk, timeline, session, actions, selected }, { isAtEnd }) {
    const carriers = importIn(timeline.messages);
    const all = [...timeline.messages, ...talk.waiting.slice(-WAITING_MAX)];
    const isGroup = talk.kind === "group";
    const lines = [firstLine(session, talk, timeline)], noticesAfter = noticesOf(session, talk, timeline);
    // A call has one line: its start while it runs, and then its end.
    const lastCall = !timeline.hasNewer && all.findLast(isCall);
    const lastBeforeChange = all.findLast(({ before_key_change }) => before_key_change);
    let before, day, previous, explained, isDoubtExplained;
    for (const message of [...all, undefined]) {
      const notices = previous?.seq ? noticesAfter(previous) : [];
      if (previous && previous === lastBeforeChange) notices.unshift(keyChangeLine());
      lines.push(...notices);
      if (notices.length) before = undefined;
      if (!(previous = message)) break;
      if (carriers.includes(message)) continue;
      const call = isCall(message) && eventOf(message);
      if (call.event === "call_started" && message !== lastCall) continue;
      // One line explains a run of unreadable messages.
      const explanation = message.unreadable && unreadableText(message);
      if (explanation && explanation === explained) continue;
      if (message.message_type !== "system") explained = explanation;
      if (dayOf(message.timestamp) !== day) {
        day = dayOf(message.timestamp);
        lines.push(html`<div class="day" key=${"day " + day}><span>${dayText(day)}</span></div>`);
        before = undefined;
      }
      if (message.seq && message.seq === timeline.divider) {
        lines.push(html`<div class="divider" key="divider"><span>${t("Unread messages")}</span></div>`);
        before = undefined;
      }
      const key = keyOf(message);
      if (message.message_type === "system") {
        const name = call ? call.video ? "video" : "phone" : { disappearing: "timer", encrypted: "lock" }[eventOf(message).event];
        const icon = name && html`<${Icon} name=${name} size="16" />`, time = call && html` <time>${timeText(message.timestamp)}</time>`;
        const kind = !call ? "" : isMissedCall(call, session.me) ? "call error" : "call";
        const callBack = kind === "call error" && canCall(session, talk) &&
          html`<button type="button" onClick=${() => startCall(session, talk, !!call.video)}>${t("Call back")}</button>`;
        lines.push(html`<div class="notice ${kind}" key=${"notice " + message.seq}><span>${icon}${happened(session, message)}${time}${callBack}</span></div>`);
        before = undefined;
        continue;
      }
      if (message.unreadable) {
        lines.push(html`<${Unreadable} key=${"unreadable " + message.seq} message=${message} onCard=${actions.card} />`);
        before = undefined;
        continue;
      }
      if (message.unverified === "retired_key" && !message.before_key_change && !isDoubtExplained) {
        isDoubtExplained = true;
        const text = t("“Unconfirmed” means that this device can't check who wrote a message, because its sender has left or a device was signed out since.");
        lines.push(html`<div class="notice security" key="unconfirmed"><span>${text}</span></div>`);
        before = undefined;
      }
      const isJoined = before?.sender_id === message.sender_id && message.timestamp - before.timestamp < TOGETHER;
      const quote = message.reply_to && answered(message, findMessage(timeline, message.reply_to));
      const named = [quote?.sender_id, message.shared_by, ...namedIn(message), ...(message.reactions ?? []).flatMap(({ user_ids }) => user_ids.slice(0, 5))];
      if (isJoined) lines.at(-1).props.isContinued = true;
      const isPlain = !!talk.encrypted && !!message.seq && !message.encrypted;
      lines.push(html`<${Bubble} key=${key} session=${session} message=${message} actions=${actions} isJoined=${isJoined} quote=${quote}
        isPlain=${isPlain} author=${session.nameOrYou(message.sender_id)}
        sender=${isGroup && !message.mine ? session.name(message.sender_id) : ""} names=${named.filter(Boolean).map(session.name).join()} locale=${locale}
        found=${timeline.found && timeline.found.message_id === message.message_id ? timeline.found : undefined} isSelected=${selected?.has(message.message_id)} />`);
      before = message;
    }
    const isEmpty = !all.length && (timeline.isFresh || !talk.last_seq);
    return html`
      <div class="messages ${selected ? "selecting" : ""}">
        <div class="scroll" role="feed" aria-label=${t("Messages")} aria-busy=${!!timeline.request} tabindex="0"
          ref=${(box) => box && (this.box = box)} onScroll=${this.scrolled} onKeyDown=${this.walk}>
          <div class="column">
            ${isEmpty && html`<p class="empty" key="empty">${t("No messages yet. Say hello!")}</p>`}
            ${!all.length && !isEmpty && html`<p class="empty late" key="loading">${session.account.isCutOff ? t("This chat isn't stored on this device. It will load when you're back online.") : t("Loading…")}</p>`}
            ${carriers[0] && html`
              <${OnDemand} key=${carriers[0].media.join()} load=${loadImport} view="Earlier" session=${session} talk=${talk} timeline=${timeline}
                carriers=${carriers} onCard=${actions.card} onDrawn=${() => this.showFound()} />`}
            ${this.rows.draw(withAlbums(lines.filter(Boolean)), isTarget)}
          </div>
        </div>
        ${!isAtEnd && html`
          <button type="button" class="newest" aria-label=${t("Newest message")} title=${t("Newest message")} onClick=${this.toNewest}>
            <${Icon} name="down" />${unreadIn(talk) > 0 && html`<span class="badge">${formatNumber(unreadIn(talk))}</span>`}
          </button>`}
      </div>`;
  }
}
