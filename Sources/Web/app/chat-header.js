// What is above a conversation's messages: its name and status, its pinned messages and its join requests.

/** @import { Model, Talk } from "./types/page.d.ts" */

import { formatList, plural, t } from "./i18n.js";
import { html, useEffect, useState } from "preact";
import { ChatAvatar, Icon, IconButton, momentText, Name } from "./ui.js";
import { durationText, previewOf } from "./wording.js";

const NAMED_MEMBERS_MAX = 8;
/** The server sends no event for a join request. */
const REQUESTS_POLL_MS = 5_000;

/** @param {Model} model @param {Talk} talk */
export function typingText(model, talk) {
  const names = model.typists(talk);
  if (!names.length) return "";
  if (talk.kind !== "group") return t("typing…");
  return names.length > 1 ? t("Several people are typing…") : t("{name} is typing…", { name: names[0] });
}

/** @param {Model} model @param {Talk} talk */
function statusText(model, talk) {
  if (talk.group) {
    const { members, member_count } = talk.group;
    if (member_count === 1 || member_count > NAMED_MEMBERS_MAX) {
      return plural(member_count, "{count} member", "{count} members");
    }
    const others = members.filter(({ user_id }) => user_id !== model.me);
    return formatList([t("You"), ...others.map(({ user_id }) => model.firstName(user_id))]);
  }
  if (talk.kind === "group" || model.isDeleted(talk.peer_id)) return "";
  const presence = model.presence.get(talk.peer_id);
  if (presence?.status === "online") return t("online");
  return presence?.last_seen ? t("last seen {when}", { when: momentText(presence.last_seen) }) : "";
}

/** @param {{ model: Model, talk: Talk, onBack: () => void, onInfo: () => void, onSearch?: () => void }} props */
export function ChatHeader({ model, talk, onBack, onInfo, onSearch }) {
  const typing = typingText(model, talk);
  const timer = talk.disappearing_ms && `${t("Disappearing messages")}: ${durationText(talk.disappearing_ms)}`;
  return html`
    <header class="bar">
      <${IconButton} icon="back" label=${t("Back")} data-back onClick=${onBack} />
      <button type="button" class="about-talk" aria-haspopup="dialog" onClick=${onInfo}>
        <${ChatAvatar} model=${model} talk=${talk} size="medium" />
        <span><b><${Name} text=${model.title(talk)} /></b><small>${typing
          ? html`<em>${typing}</em>`
          : statusText(model, talk)}</small></span>
      </button>
      ${talk.encrypted && html`<${IconButton} icon="lock" label=${t("End-to-end encrypted")} onClick=${onInfo} />`}
      ${!!timer && html`<${IconButton} icon="timer" label=${timer} onClick=${onInfo} />`}
      ${onSearch && html`<${IconButton} icon="search" label=${t("Search in chat")} onClick=${onSearch} />`}
    </header>
  `;
}

/** A click goes to one pinned message after the other. @param {{ model: Model, talk: Talk, onShow: (id: string) => void }} props */
export function Pinned({ model, talk, onShow }) {
  const [turn, setTurn] = useState(0);
  const { pins = [] } = talk, total = pins.length, at = turn % total, id = pins[at];
  const message = model.quoted(talk, id);
  const show = () => {
    onShow(id);
    setTurn(at + 1);
  };
  return html`
    <button type="button" class="pinned" onClick=${show}>
      <${Icon} name="pin" size="18" />
      <span dir="auto">${message ? previewOf(message) : "…"}</span>
      ${total > 1 && html`<small>${t("{number} of {total}", { number: at + 1, total })}</small>`}
    </button>
  `;
}

/** Tells an admin that people are waiting. @param {{ model: Model, talk: Talk, onOpen: () => void }} props */
export function RequestsBanner({ model, talk, onOpen }) {
  const isPolled = talk.group?.settings.approve_joins;
  useEffect(() => {
    const timer = isPolled && setInterval(() => document.hidden || model.loadGroup(talk), REQUESTS_POLL_MS);
    return () => clearInterval(timer);
  }, [isPolled]);
  return talk.requests?.length > 0 && html`
    <button type="button" class="pinned" onClick=${onOpen}>
      <${Icon} name="user" size="18" />
      <span>${plural(talk.requests.length, "{count} person wants to join", "{count} people want to join")}</span>
    </button>
  `;
}
