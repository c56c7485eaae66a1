// Turns the SDK's events into changes of the state, and fetches what an event leaves open.

/** @import { Annotations, GroupEvent, Message, Outgoing, Presence, Typing, Update } from "../../../sdk/martlet-types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { directConversation } from "martlet";
import { forgetPlain, keepFiles } from "../../lib/file-links.js";
import { isNews } from "../../state/conversations.js";
import { suggestsBlockChange } from "../../state/presence.js";
import * as reducers from "../../state/reducers.js";
import { addTalk, changeAccount, changeTalk, changeTimeline, talkOf, timelineOf } from "../../state/state.js";
import { changed, findMessage, reset } from "../../state/timeline.js";
import { addChat, applyRow, chatWith, refresh } from "./list-actions.js";
import { loadNewest, reload } from "./timeline-actions.js";

/** A typist repeats the event every three seconds. */
const TYPING_MS = 6_000;
/** In an encrypted group, a member's commit follows the server's event within about this time. */
const COMMIT_DELAY_MS = 1_500;

/** @param {Session} session */
export function followEvents(session) {
  const { chat } = session;
  /** @type {Map<string, ReturnType<typeof setTimeout>>} */
  const typingTimers = new Map();
  chat.on("message", (message) => onMessage(session, message));
  chat.on("outgoing", (item) => onOutgoing(session, item));
  chat.on("update", (update) => onUpdate(session, update));
  chat.on("annotations", (change) => applyAnnotations(session, change));
  chat.on("group", (event) => onGroupEvent(session, event));
  chat.on("typing", (typing) => onTyping(session, typing, typingTimers));
  chat.on("presence", (presence) => onPresence(session, presence));
  chat.on("conversation", (row) => void applyRow(session, row));
  chat.on("profile", () => profileChanged(session));
  chat.on("restored", ({ conversation_id }) => void reload(session, conversation_id));
  chat.on("gone", (gone) => session.dispatch(reducers.messagesGone, gone.conversation_id, gone.up_to_seq));
  chat.on("receipt", (receipt) => {
    const { conversation_id, seq, status, user_id } = receipt;
    if (!session.state.conversations.has(conversation_id)) return;
    session.dispatch(reducers.receiptArrived, receipt);
    if (user_id === session.me && status === "read") session.observers.onRead(conversation_id, seq);
  });
  for (const item of chat.outgoing()) onOutgoing(session, item);
}

/** @param {Session} session */
export const profileChanged = (session) =>
  session.dispatch(changeAccount, { profileChanges: session.account.profileChanges + 1 });

/** @param {Session} session @param {string} conversation_id */
function addGroup(session, conversation_id) {
  if (session.state.conversations.has(conversation_id)) return;
  session.dispatch(addTalk, { conversation_id, kind: "group" });
  refresh(session, conversation_id).catch(() => {});
}

/** Adds a message's conversation if it is new, and returns its ID. @param {Session} session @param {Message | Outgoing} message */
function conversationOf(session, { conversation_id, recipient_type, recipient_id, sender_id }) {
  const peer_id = sender_id === session.me ? recipient_id : sender_id;
  // Earlier releases stored unsent messages without a type.
  const isGroup = (recipient_type ?? session.state.conversations.get(recipient_id)?.kind) === "group";
  const id = conversation_id ?? (isGroup ? recipient_id : directConversation(session.me, peer_id));
  if (isGroup) addGroup(session, id);
  else session.dispatch(addTalk, { conversation_id: id, kind: "direct", peer_id });
  // A group event does not say whether its conversation is a group, but a message does.
  if (recipient_type === "user" && talkOf(session.state, id).kind === "group") {
    session.dispatch(changeTalk, id, (talk) => ({ ...talk, kind: "direct", peer_id }));
  }
  return id;
}

/** @param {Session} session @param {Message} message */
function onMessage(session, message) {
  const id = conversationOf(session, message), isNew = isNews(talkOf(session.state, id), message);
  forgetPlain(message);
  session.dispatch(reducers.messageArrived, id, message, Date.now());
  session.observers.onChange?.(id, { message });
  if (isNew) session.observers.onNews(talkOf(session.state, id), message);
}

/** @param {Session} session @param {Outgoing} item */
function onOutgoing(session, item) {
  if (item.status === "sent") keepFiles(item);
  session.dispatch(reducers.outgoingChanged, conversationOf(session, item), item);
}

/** @param {Session} session @param {Update} update */
function onUpdate(session, update) {
  const { conversation_id: id, change } = update, talk = session.state.conversations.get(id);
  if (!talk) return;
  if (["edited", "reaction", "deleted"].includes(change)) session.dispatch(reducers.updateArrived, update);
  // Only the server knows the new preview, unread count or pins.
  const isPreviewUnknown = update.seq === talk.last_seq &&
    !findMessage(timelineOf(session.state, id), update.message_id);
  if (change === "edited" ? isPreviewUnknown : change !== "reaction") refresh(session, id).catch(() => {});
}

/** @param {Session} session @param {Annotations} change */
export function applyAnnotations(session, change) {
  const { conversation_id: id, message_id } = change;
  if (!session.state.conversations.has(id)) return;
  const revise = (/** @type {Message} */ message) => session.chat.withAnnotations(message, change);
  session.dispatch(changeTimeline, id, (timeline) => changed(timeline, { message_id, revise }));
}

/** @param {Session} session @param {GroupEvent} event */
function onGroupEvent(session, event) {
  const id = event.conversation_id ?? event.group_id, { actor, seq } = event;
  if (actor && directConversation(session.me, actor) === id) addChat(session, chatWith(session, actor));
  else addGroup(session, id);
  // The server does not replay the edits and deletions made while this user was not a member.
  const isBack = ["added", "joined"].includes(event.event) && (event.user_ids ?? [actor]).includes(session.me);
  if (isBack && timelineOf(session.state, id).messages.some((message) => message.seq < seq - 1)) {
    session.dispatch(changeTimeline, id, reset);
    loadNewest(session, id).catch(() => {});
  }
  session.dispatch(reducers.groupEventArrived, id, event);
  const changesTimer = event.event === "disappearing" && talkOf(session.state, id).encrypted;
  if (changesTimer) refresh(session, id).catch(() => {});
  setTimeout(() => {
    session.dispatch(changeTalk, id, (talk) => ({ ...talk, securityChanges: talk.securityChanges + 1 }));
    if (changesTimer) refresh(session, id).catch(() => {});
  }, COMMIT_DELAY_MS);
}

/** @param {Session} session @param {Typing} typing @param {Map<string, ReturnType<typeof setTimeout>>} timers */
function onTyping(session, { conversation_id: id, user_id, state }, timers) {
  if (!session.state.conversations.has(id) || user_id === session.me) return;
  const key = `${id} ${user_id}`;
  const stop = () => {
    timers.delete(key);
    session.dispatch(reducers.typingChanged, id, user_id, false);
  };
  clearTimeout(timers.get(key));
  if (state !== "started") return stop();
  timers.set(key, setTimeout(stop, TYPING_MS));
  session.dispatch(reducers.typingChanged, id, user_id, true);
}

/** @param {Session} session @param {Presence} presence */
function onPresence(session, presence) {
  const id = directConversation(session.me, presence.user_id), { state } = session;
  if (suggestsBlockChange(state.presence, presence) && timelineOf(state, id).isFresh) {
    refresh(session, id).catch(() => {});
  }
  session.dispatch(reducers.presenceChanged, presence);
}
