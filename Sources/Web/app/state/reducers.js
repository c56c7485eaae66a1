// The events that concern several slices. Each returns the state after the event.

/** @import { GroupEvent, Message, Outgoing, Presence, Receipt, Update } from "../../sdk/martlet-types.d.ts" */
/** @import { HistoryPage, Row, State, Talk } from "./types.d.ts" */

import { withWaitingSettings } from "./actions.js";
import { backlogIn, readPosition, withBacklog, withoutEmptyBacklog } from "./backlog.js";
import { callsCut, callsNoticed, callsSeen } from "./calls.js";
import * as conversations from "./conversations.js";
import * as drafts from "./drafts.js";
import { listedText } from "./message.js";
import { withPresence, withTyping } from "./presence.js";
import { addTalk, changeDraft, changeTalk, changeTimeline, talkOf, timelineOf } from "./state.js";
import * as timelines from "./timeline.js";

/** @param {State} state @param {Row} row @returns {State} */
export function rowArrived(state, row) {
  const id = row.conversation_id;
  state = changeTalk(addTalk(state, row), id, (talk) => withWaitingSettings(conversations.withRow(talk, row)));
  state = changeTimeline(state, id, (timeline) => timelines.withoutOutdatedLast(timeline, row));
  const { readSeq, last_seq } = talkOf(state, id);
  if (readSeq) state = readUpTo(state, id, readSeq);
  return row.deleted || row.cleared_seq ? messagesGone(state, id, row.cleared_seq ?? last_seq) : state;
}

/**
 * Adds the rows of the stored list in one step. They take their previews from the state or from the offline list.
 * @param {State} state
 * @param {Row[]} rows
 * @param {Talk[]} offline
 * @returns {State}
 */
export function storedRowsLoaded(state, rows, offline) {
  const talks = new Map(state.conversations), saved = new Map(offline.map((talk) => [talk.conversation_id, talk]));
  for (const row of rows) {
    const id = row.conversation_id, talk = talks.get(id);
    const { last_message, last_message_preview, last_message_unverified } = [talk, saved.get(id)].find((each) =>
      each?.last_seq === row.last_seq
    ) ?? row;
    const whole = { ...row, last_message, last_message_preview, last_message_unverified, isUnchecked: true };
    talks.set(id, Object.freeze(withWaitingSettings(conversations.withRow(talk ?? conversations.blank(row), whole))));
  }
  return { ...state, conversations: talks };
}

/** @param {State} state @param {string} id @param {number} cut The last seq that is gone. */
export function messagesGone(state, id, cut) {
  state = changeDraft(callsCut(state, id, cut), id, (draft) => drafts.withCut(draft, cut));
  const blanked = { last_message: undefined, last_message_preview: "" };
  state = changeTalk(state, id, (talk) => ({ ...talk, ...cut >= talk.last_seq && blanked, goneSeq: cut }));
  return changeTimeline(state, id, (timeline) => timelines.changed(timeline, { cut }));
}

/** A missed call in the open chat needs no badge. @param {State} state @param {string} id @param {readonly Message[]} messages */
function withCalls(state, id, messages) {
  state = callsSeen(state, messages);
  return id === state.openID ? callsNoticed(state, id) : state;
}

/** @param {State} state @param {string} id @param {Message} message */
function placed(state, id, message) {
  state = changeTalk(withCalls(state, id, [message]), id, (talk) => conversations.withLast(talk, message));
  return changeTimeline(state, id, (timeline) => timelines.changed(timeline, { message }));
}

/** @param {State} state @param {string} id @param {Message} message @param {number} now @returns {State} */
export function messageArrived(state, id, message, now) {
  const { me } = state.account;
  state = changeTalk(withCalls(state, id, [message]), id, (talk) => conversations.withMessage(talk, message, me, now));
  // A hidden page may not draw for a minute, and must not drop the first unread messages meanwhile.
  if (id === state.openID && conversations.unreadIn(talkOf(state, id)) > timelines.WINDOW) {
    state = changeTimeline(state, id, (each) => each.isReadingUp ? each : { ...each, isReadingUp: true });
  }
  state = changeTimeline(state, id, (timeline) => timelines.changed(timeline, { message }));
  return typingChanged(state, id, message.sender_id, false);
}

/** @param {State} state @param {string} id @param {Outgoing} item @returns {State} */
export function outgoingChanged(state, id, item) {
  const { messages } = timelineOf(state, id);
  state = changeTalk(state, id, (talk) => conversations.withOutgoing(withBacklog(talk, messages), item));
  if (item.status !== "sent") return state;
  state = placed(state, id, /** @type {Message} */ ({ ...item, mine: true, files: undefined, conversation_id: id }));
  return changeTalk(state, id, withoutEmptyBacklog);
}

/** @param {State} state @param {string} id @param {number} seq */
export const readUpTo = (state, id, seq) =>
  changeTalk(state, id, (talk) => conversations.withRead(talk, seq, timelineOf(state, id).messages));

/** @param {State} state @param {Receipt} receipt @returns {State} */
export function receiptArrived(state, { conversation_id: id, seq, status, all, user_id }) {
  if (user_id === state.account.me) return status === "read" ? readUpTo(state, id, seq) : state;
  return all ? changeTimeline(state, id, (timeline) => timelines.ticked(timeline, status, seq)) : state;
}

/** An edit, a deletion or a reaction. @param {State} state @param {Update} update @returns {State} */
export function updateArrived(state, update) {
  const id = update.conversation_id;
  state = changeTimeline(state, id, (timeline) => timelines.changed(timeline, { update }));
  state = changeDraft(state, id, (draft) => drafts.withUpdate(draft, update));
  if (update.change === "deleted" || update.change === "edited" && update.mentions) {
    const { me } = state.account, isMentioned = update.user_id !== me && !!update.mentions?.includes(me);
    state = changeTalk(state, id, (talk) => conversations.withMention(talk, update.seq, isMentioned));
  }
  if (update.seq !== talkOf(state, id).last_seq) return state;
  const isOutdated = ["edited", "deleted"].includes(update.change) && talkOf(state, id).last_message;
  if (isOutdated) state = changeTalk(state, id, (talk) => ({ ...talk, last_message: undefined }));
  const edited = update.change === "edited" && timelines.findMessage(timelineOf(state, id), update.message_id);
  if (!edited && update.change !== "deleted") return state;
  return changeTalk(state, id, (talk) => ({ ...talk, last_message_preview: edited ? listedText(edited) : "" }));
}

/** The event also becomes a system message, as in history. @param {State} state @param {string} id @param {GroupEvent} event @returns {State} */
export function groupEventArrived(state, id, event) {
  const message = {
    ...event,
    conversation_id: id,
    sender_id: event.actor ?? "",
    message_type: "system",
    content: JSON.stringify(event),
    // The `message_id` of a pin event is that of the pinned message.
    message_id: `${id} ${event.seq}`,
  };
  state = changeTalk(state, id, (talk) => conversations.withGroupEvent(talk, event));
  return placed(state, id, /** @type {Message} */ (/** @type {Partial<Message>} */ (message)));
}

/** @param {State} state @param {string} id @param {string} user_id @param {boolean} isTyping @returns {State} */
export function typingChanged(state, id, user_id, isTyping) {
  const presence = withTyping(state.presence, id, user_id, isTyping);
  return presence === state.presence ? state : { ...state, presence };
}

/** @param {State} state @param {Presence} presence @returns {State} */
export const presenceChanged = (state, presence) => ({ ...state, presence: withPresence(state.presence, presence) });

/** Forgets a conversation's messages, so that they are fetched again. @param {State} state @param {string} id @returns {State} */
export function logDiscarded(state, id) {
  const seqs = { last_seq: 0, readSeq: 0, dismissedSeq: 0, infoSeq: 0, goneSeq: 0, backlog: undefined };
  state = changeTalk(callsCut(state, id, Infinity), id, (talk) => conversations.outdated({ ...talk, ...seqs }));
  return changeTimeline(state, id, timelines.reset);
}

/**
 * @param {State} state
 * @param {string} id
 * @param {{ id: number, lastSeq: number }} request With the conversation's last seq when it was made.
 * @param {HistoryPage & { newestSeq: number }} page
 * @returns {State}
 */
export function pageArrived(state, id, request, page) {
  const pending = timelineOf(state, id).request;
  if (pending?.id !== request.id) return state;
  // The server has less than it had, as after a restore.
  if (page.newestSeq < request.lastSeq) {
    state = changeTalk(
      state,
      id,
      (talk) => ({ ...talk, last_seq: page.newestSeq, readSeq: 0, dismissedSeq: 0, goneSeq: 0, backlog: undefined }),
    );
    const missed = pending.missed;
    state = changeTimeline(state, id, (each) => ({ ...timelines.reset(each), request: { id: request.id, missed } }));
  }
  state = changeTalk(withCalls(state, id, page.messages), id, (talk) => conversations.withStored(talk, page.messages));
  return changeTimeline(state, id, (timeline) => timelines.pageLoaded(timeline, request.id, page));
}

/** Closes the open conversation and opens another, if any. @param {State} state @param {string | undefined} id @returns {State} */
export function conversationOpened(state, id) {
  if (state.openID) state = changeTimeline(state, state.openID, timelines.closed);
  return { ...id ? unreadCounted(callsNoticed(state, id), id) : state, openID: id };
}

/** Takes the counts from which the divider will be placed. @param {State} state @param {string} id @returns {State} */
export function unreadCounted(state, id) {
  const talk = talkOf(state, id), unread = conversations.unreadSpan(talk);
  const readSeq = backlogIn(talk) ? readPosition(talk) : talk.readSeq;
  return changeTimeline(state, id, (timeline) => timelines.opened(timeline, unread, talk.last_seq, readSeq));
}
