// Fetching and changing the list of conversations.

/** @import { Chat } from "../../../sdk/martlet-types.d.ts" */
/** @import { Row, Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { directConversation } from "martlet";
import { callsNoticed } from "../../state/calls.js";
import { blank, owesReceipt } from "../../state/conversations.js";
import { readUpTo, rowArrived } from "../../state/reducers.js";
import { addTalk, changeTalk, talkOf, timelineOf } from "../../state/state.js";
import { lastReadable } from "../../state/timeline.js";
import { loadBlocks } from "./block-actions.js";
import { markRow, watchEdits } from "./stored-list.js";

/** A bot can edit its last message without a pause. */
const ATTEMPTS_MAX = 3;
/** The fields that matter even while a row is out of view. */
const LIST_FIELDS = /** @type {const} */ (["last_seq", "unread_count", "archived", "pinned", "muted_until"]);

/** @param {Session} session @param {Row} row */
export function applyRow(session, row) {
  session.dispatch(rowArrived, row);
  const talk = talkOf(session.state, row.conversation_id);
  if (row.deleted || row.cleared_seq) {
    session.observers.onChange?.(row.conversation_id, { cut: row.cleared_seq ?? talk.last_seq });
  }
  // The user may have blocked or unblocked the person on another device.
  const isBlocked = session.account.blocks.has(talk.peer_id ?? "");
  if ("pins" in row && !!row.blocked !== isBlocked) loadBlocks(session).catch(() => {});
  return talk;
}

/** Fetches a row, which also has what the list omits, such as pinned messages. @param {Session} session @param {string} conversation_id */
export async function refresh(session, conversation_id) {
  const known = session.state.conversations.get(conversation_id);
  let row, isEdited, attempts = 0;
  do {
    isEdited = watchEdits(session);
    row = await session.chat.conversation(known ?? { conversation_id });
  } while (isEdited(conversation_id) && ++attempts < ATTEMPTS_MAX);
  const talk = applyRow(session, row);
  // Retention leaves no mark, and neither do views that earlier releases saved.
  if (known?.isUnchecked && LIST_FIELDS.some((name) => known[name] !== talk[name])) markRow(session, conversation_id);
  return talk;
}

/** A conversation, which is fetched if it is not known yet. @param {Session} session @param {string} id */
export const meet = async (session, id) => session.state.conversations.get(id) ?? await refresh(session, id);

/** The conversation with a person. It enters the state when it is opened or has a message. @param {Session} session @param {string} user_id */
export function chatWith(session, user_id) {
  const conversation_id = directConversation(session.me, user_id);
  return session.state.conversations.get(conversation_id) ??
    blank({ conversation_id, peer_id: user_id, title: user_id });
}

/** @param {Session} session @param {Talk} talk The result of `chatWith`. */
export const addChat = (session, talk) => session.dispatch(addTalk, talk);

/** The user has looked at the list of calls. @param {Session} session */
export const noticeCalls = (session) => session.dispatch(callsNoticed);

/** Mutes, pins, archives and the like. @param {Session} session @param {Talk} talk @param {Parameters<Chat["set"]>[1]} settings */
export const changeSettings = async (session, talk, settings) =>
  applyRow(session, await session.chat.set(talk, settings));

/** Clears the badge, and reports as read only what the user can read. @param {Session} session @param {string} id */
export async function markAllRead(session, id) {
  const talk = talkOf(session.state, id), timeline = timelineOf(session.state, id);
  const isKnown = !talk.encrypted || !owesReceipt(talk) || timeline.isFresh && !timeline.hasNewer;
  const messages = isKnown ? timeline.messages : (await session.chat.history(talk, { limit: 100 })).toReversed();
  const seq = lastReadable({ ...timeline, messages, isFresh: true }, talk);
  // Unreadable messages may begin before the first one that is loaded.
  const isUnsure = seq < talk.last_seq && seq < messages[0]?.seq;
  markRead(session, id, isUnsure ? 0 : seq);
  if (seq >= talk.last_seq || talk.dismissedSeq >= talk.last_seq) return;
  session.observers.onRead(id, talk.last_seq);
  session.dispatch(changeTalk, id, (each) => ({ ...each, dismissedSeq: talk.last_seq, heldSeq: talk.last_seq }));
}

/** @param {Session} session @param {string} conversation_id @param {number} seq */
export function markRead(session, conversation_id, seq) {
  const talk = talkOf(session.state, conversation_id);
  if (talk.marked_unread) {
    session.chat.queue("set", talk, { marked_unread: false }).catch(() => {});
    session.dispatch(changeTalk, conversation_id, (each) => ({ ...each, marked_unread: false }));
  }
  if (!owesReceipt(talk) || seq <= talk.readSeq) return;
  session.chat.read({ conversation_id, seq });
  markRow(session, conversation_id);
  session.observers.onRead(conversation_id, seq);
  session.dispatch(readUpTo, conversation_id, seq);
}
