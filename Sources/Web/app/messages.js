// @ts-nocheck
// The messages of one conversation. What is being read never moves, whatever is put in above or below it.

import { Bubble } from "./bubble.js";
import { firstLine, noticesOf } from "./encryption.js";
import { formatNumber, locale, t } from "./i18n.js";
import { keyOf } from "./model.js";
import { Component, html } from "preact";
import { dayOf, dayText, Icon } from "./ui.js";
import { lastReadable, Unreadable, unreadableText } from "./unreadable.js";
import { eventOf, happened } from "./wording.js";

/** Messages of one person within this time are drawn as one block. */
const TOGETHER = 5 * 60_000;
/** The next page is fetched before its place comes into view. */
const AHEAD = 1_400;
const NEAR_END = 60;

/** The server could put another message in the place of the one that an encrypted reply answers. */
function answered({ reply_fingerprint: expected }, quote) {
  const isAnother = expected && quote && !quote.deleted && (!quote.encrypted || (quote.fingerprint ?? expected) !== expected);
  return isAnother ? undefined : quote;
}

/** The bubbles with what stands between them: days, what happened in the group, the first unread message. */
export class Messages extends Component {
  state = { isAtEnd: true };

  componentDidMount() {
    this.resizes = new ResizeObserver(() => this.isAtEnd && this.toEnd());
    this.resizes.observe(this.box);
    this.resizes.observe(this.box.firstElementChild);
    this.begin();
    document.addEventListener("visibilitychange", this.seen);
  }

  componentWillUnmount() {
    this.resizes.disconnect();
    this.props.talk.isReadingUp = false;
    this.props.talk.found = undefined;
    document.removeEventListener("visibilitychange", this.seen);
  }

  /** At the first unread message, otherwise at the end; again when what is new has come. */
  begin() {
    this.hasBegun = !this.props.talk.isOpening;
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
    const { talk } = this.props;
    if (!this.hasBegun && !talk.isOpening) this.begin();
    else if (this.isAtEnd && !talk.hasNewer) this.toEnd();
    else if (anchor?.bubble.isConnected) {
      const moved = anchor.bubble.getBoundingClientRect().top - anchor.top;
      if (moved) this.box.scrollTop += moved;
    }
    this.showFound();
    this.fill();
    this.seen();
  }

  toEnd = () => {
    this.box.scrollTop = this.box.scrollHeight;
  };

  toNewest = async () => {
    const { talk, model } = this.props;
    this.isAtEnd = true;
    talk.isReadingUp = false;
    talk.divider = talk.found = undefined;
    if (talk.hasNewer) await model.newest(talk);
    this.toEnd();
    this.setState({ isAtEnd: true });
  };

  /** Scrolls to the message that was found, once, as soon as it is on the page. */
  showFound() {
    const { talk } = this.props, { found } = talk;
    const bubble = found && found !== this.shown && !talk.isOpening && this.box.clientHeight && this.box.querySelector(".found");
    if (!bubble) return false;
    this.shown = found;
    const isLong = bubble.offsetHeight > this.box.clientHeight;
    (isLong && bubble.querySelector("mark") || bubble).scrollIntoView({ block: "center" });
    bubble.focus({ preventScroll: true, focusVisible: false });
    if (!found.query) setTimeout(() => talk.found === found && (talk.found = undefined, this.setState({})), 1_200);
    this.scrolled();
    return true;
  }

  scrolled = () => {
    const { talk } = this.props;
    const left = this.box.scrollHeight - this.box.scrollTop - this.box.clientHeight;
    this.isAtEnd = left < NEAR_END && !talk.hasNewer;
    talk.isReadingUp = !this.isAtEnd;
    if (this.state.isAtEnd !== this.isAtEnd) this.setState({ isAtEnd: this.isAtEnd });
    this.fill();
    this.seen();
  };

  fill() {
    const { talk, model } = this.props;
    if (talk.loading || !talk.isFresh || !this.box.clientHeight) return;
    const left = this.box.scrollHeight - this.box.scrollTop - this.box.clientHeight;
    if (talk.hasOlder && this.box.scrollTop < AHEAD) model.older(talk)?.catch(() => {});
    else if (talk.hasNewer && left < AHEAD) model.newer(talk)?.catch(() => {});
  }

  /** What is in view has been read, also in a window beside the one in use. */
  seen = () => {
    const { talk, model } = this.props;
    if (!talk.unread_count && !talk.marked_unread || talk.isOpening || document.hidden || !this.box.clientHeight) return;
    if (this.isAtEnd) return model.read(talk, lastReadable(talk));
    const bottom = this.box.getBoundingClientRect().bottom;
    const bubbles = [...this.box.querySelectorAll("article[data-seq]")];
    const last = bubbles.findLast((bubble) => bubble.getBoundingClientRect().top < bottom - 16);
    if (last) model.read(talk, Number(last.dataset.seq));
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

  render({ talk, model, actions, selected }, { isAtEnd }) {
    const all = [...talk.messages, ...talk.waiting.slice(-60)];
    const isGroup = talk.kind === "group";
    const lines = [firstLine(model, talk)], noticesAfter = noticesOf(model, talk);
    let before, day, previous, explained;
    for (const message of [...all, undefined]) {
      const notices = previous?.seq ? noticesAfter(previous) : [];
      lines.push(...notices);
      if (notices.length) before = undefined;
      if (!(previous = message)) break;
      // One line explains a run of unreadable messages.
      const explanation = message.unreadable && unreadableText(message);
      if (explanation && explanation === explained) continue;
      if (message.message_type !== "system") explained = explanation;
      if (dayOf(message.timestamp) !== day) {
        day = dayOf(message.timestamp);
        lines.push(html`<div class="day" key=${"day " + day}><span>${dayText(day)}</span></div>`);
        before = undefined;
      }
      if (message.seq && message.seq === talk.divider) {
        lines.push(html`<div class="divider" key="divider"><span>${t("Unread messages")}</span></div>`);
        before = undefined;
      }
      const key = keyOf(message);
      if (message.message_type === "system") {
        const name = { disappearing: "timer", encrypted: "lock" }[eventOf(message).event], icon = name && html`<${Icon} name=${name} size="16" />`;
        lines.push(html`<div class="notice" key=${"notice " + message.seq}><span>${icon}${happened(model, message)}</span></div>`);
        before = undefined;
        continue;
      }
      if (message.unreadable) {
        lines.push(html`<${Unreadable} key=${"unreadable " + message.seq} model=${model} talk=${talk} message=${message} />`);
        before = undefined;
        continue;
      }
      const isJoined = before?.sender_id === message.sender_id && message.timestamp - before.timestamp < TOGETHER;
      const quote = message.reply_to && answered(message, model.quoted(talk, message.reply_to));
      const named = [quote?.sender_id, ...message.mentions ?? [], ...(message.reactions ?? []).flatMap(({ user_ids }) => user_ids.slice(0, 5))];
      lines.push(html`<${Bubble} key=${key} model=${model} message=${message} actions=${actions} isJoined=${isJoined} quote=${quote}
        isPlain=${!!talk.encrypted && !!message.seq && !message.encrypted}
        sender=${isGroup && !message.mine ? model.name(message.sender_id) : ""} names=${named.filter(Boolean).map(model.name).join()} locale=${locale}
        found=${talk.found && talk.found.message_id === message.message_id ? talk.found : undefined} isSelected=${selected?.has(message.message_id)} />`);
      before = message;
    }
    const isEmpty = !all.length && (talk.isFresh || !talk.last_seq);
    return html`
      <div class="messages ${selected ? "selecting" : ""}">
        <div class="scroll" role="feed" aria-label=${t("Messages")} aria-busy=${!!talk.loading} tabindex="0"
          ref=${(box) => box && (this.box = box)} onScroll=${this.scrolled} onKeyDown=${this.walk}>
          <div class="column">
            ${isEmpty && html`<p class="empty" key="empty">${t("No messages yet. Say hello!")}</p>`}
            ${!all.length && !isEmpty && html`<p class="empty late" key="loading">${t("Loading…")}</p>`}
            ${lines}
          </div>
        </div>
        ${!isAtEnd && html`
          <button type="button" class="newest" aria-label=${t("Newest message")} title=${t("Newest message")} onClick=${this.toNewest}>
            <${Icon} name="down" />${talk.unread_count > 0 && html`<span class="badge">${formatNumber(talk.unread_count)}</span>`}
          </button>`}
      </div>`;
  }
}
