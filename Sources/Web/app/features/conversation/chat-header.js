// What is above a conversation's messages: its name and status, its pinned messages and its join requests.

/** @import { Talk, Timeline } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useEffect, useState } from "preact";
import { formatList, plural, t } from "../../lib/i18n.js";
import { momentText } from "../../lib/times.js";
import { typistsIn } from "../../state/presence.js";
import { findMessage } from "../../state/timeline.js";
import { BotTag, ChatAvatar, isBot, Name } from "../../ui/avatar.js";
import { Icon, IconButton } from "../../ui/icons.js";
import { useSlice } from "../../ui/use-slice.js";
import { durationText, previewOf, typingText } from "../../ui/wording.js";
import { CallButtons } from "../calls/index.js";
import { loadGroup } from "../groups/index.js";
import { loadQuotes } from "../sync/index.js";
import { VerifiedMark } from "./sender.js";

const NAMED_MEMBERS_MAX = 8;
/** The server sends no event for a join request. */
const REQUESTS_POLL_MS = 5_000;

/** @param {Session} session @param {Talk} talk @param {{ status: string, last_seen?: number }} [presence] */
function statusText(session, talk, presence) {
  if (talk.group) {
    const { members, member_count } = talk.group;
    if (member_count === 1 || member_count > NAMED_MEMBERS_MAX) {
      return plural(member_count, "{count} member", "{count} members");
    }
    const others = members.filter(({ user_id }) => user_id !== session.me);
    return formatList([t("You"), ...others.map(({ user_id }) => session.firstName(user_id))]);
  }
  if (talk.peer_id === session.me) return t("Only you");
  if (!talk.peer_id || session.isDeleted(talk.peer_id) || isBot(talk.peer_id)) return "";
  if (presence?.status === "online") return t("online");
  return presence?.last_seen ? t("last seen {when}", { when: momentText(presence.last_seen) }) : "";
}

/** @param {{ session: Session, talk: Talk, onBack: () => void, onInfo: () => void, onSearch?: () => void }} props */
export function ChatHeader({ session, talk, onBack, onInfo, onSearch }) {
  const { typists, presence } = useSlice(session, (state) => ({
    typists: typistsIn(state.presence, talk.conversation_id),
    presence: state.presence.users.get(talk.peer_id ?? ""),
  }));
  const typing = typingText(session, talk, typists);
  const mark = talk.security?.verified?.includes(talk.peer_id ?? "") && html`<${VerifiedMark} />`;
  const timer = talk.disappearing_ms && `${t("Disappearing messages")}: ${durationText(talk.disappearing_ms)}`;
  return html`
    <header class="bar">
      <${IconButton} icon="back" label=${t("Back")} data-back onClick=${onBack} />
      <button type="button" class="about-talk" aria-haspopup="dialog" onClick=${onInfo}>
        <${ChatAvatar} session=${session} talk=${talk} size="medium" />
        <span><b><${Name} text=${session.title(talk)} /><${BotTag} id=${talk.peer_id} />${mark}</b><small>${typing
          ? html`<em>${typing}</em>`
          : statusText(session, talk, presence)}</small></span>
      </button>
      ${talk.encrypted && html`<${IconButton} icon="lock" label=${t("End-to-end encrypted")} onClick=${onInfo} />`}
      ${!!timer && html`<${IconButton} icon="timer" label=${timer} onClick=${onInfo} />`}
      <${CallButtons} session=${session} talk=${talk} />
      ${onSearch && html`<${IconButton} icon="search" label=${t("Search in chat")} onClick=${onSearch} />`}
    </header>
  `;
}

/** A click goes to one pinned message after the other. @param {{ session: Session, talk: Talk, timeline: Timeline, onShow: (id: string) => void }} props */
export function Pinned({ session, talk, timeline, onShow }) {
  const [turn, setTurn] = useState(0);
  const { pins = [] } = talk, total = pins.length, at = turn % total, id = pins[at];
  const message = findMessage(timeline, id);
  useEffect(() => loadQuotes(session, talk.conversation_id, [id]));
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

/** Tells an admin that people are waiting. @param {{ session: Session, talk: Talk, onOpen: () => void }} props */
export function RequestsBanner({ session, talk, onOpen }) {
  const isPolled = talk.group?.settings.approve_joins;
  useEffect(() => {
    const timer = isPolled
      ? setInterval(() => document.hidden || loadGroup(session, talk), REQUESTS_POLL_MS)
      : undefined;
    return () => clearInterval(timer);
  }, [isPolled]);
  return talk.requests.length > 0 && html`
    <button type="button" class="pinned" onClick=${onOpen}>
      <${Icon} name="user" size="18" />
      <span>${plural(talk.requests.length, "{count} person wants to join", "{count} people want to join")}</span>
    </button>
  `;
}
