// The server clears a chat's unread count when the user sends, but leaves the read position, which rows do not have.
// So from queueing a message until everything is read, this device counts from the position itself.

/** @import { Message } from "../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "./types.d.ts" */

import { countsAsUnread } from "./message.js";

/** With more own and system messages among the unread ones, the server's count applies again. */
const UNCOUNTED_MAX = 1_000;

/** The seq after which the unread messages begin. @param {Talk} talk @param {readonly Message[]} messages Those that are known. */
export function readPosition(talk, messages = []) {
  const { backlog, last_seq, unread_count, readSeq, dismissedSeq, goneSeq = 0 } = talk;
  const after = backlog?.after ?? messages.reduceRight(
    (seq, each) => each.seq > seq && each.seq <= last_seq && !countsAsUnread(each) ? seq - 1 : seq,
    last_seq - unread_count,
  );
  return Math.max(after, readSeq, dismissedSeq, goneSeq);
}

/** How many messages after `seq` are unread, including those that have yet to arrive. @param {Talk} talk */
export function backlogIn(talk, seq = 0) {
  const { backlog, last_seq, waiting } = talk;
  if (!backlog) return 0;
  const after = Math.max(seq, readPosition(talk));
  // A row can include own messages whose acknowledgements are still on their way.
  const end = Math.min(last_seq, Math.max(backlog.newest, last_seq - waiting.length));
  return Math.max(0, end - after - backlog.uncounted.filter((each) => each > after && each <= end).length);
}

/** Starts to count. @param {Talk} talk @param {readonly Message[]} messages @returns {Talk} */
export function withBacklog(talk, messages) {
  if (talk.backlog || !talk.last_seq) return talk;
  const backlog = { after: readPosition(talk, messages), newest: talk.last_seq, uncounted: [] };
  return noted({ ...talk, backlog }, messages);
}

/** @param {Talk} talk @param {readonly Message[]} messages @returns {Talk} */
export function noted(talk, messages) {
  if (!talk.backlog) return talk;
  const after = readPosition(talk), newest = Math.max(talk.backlog.newest, ...messages.map(({ seq }) => seq));
  const seqs = messages.filter((each) => !countsAsUnread(each)).map(({ seq }) => seq);
  const uncounted = [...new Set([...talk.backlog.uncounted, ...seqs])].filter((seq) => seq > after);
  return { ...talk, backlog: uncounted.length > UNCOUNTED_MAX ? undefined : { after, newest, uncounted } };
}

/** @param {Talk} talk @returns {Talk} */
export const withoutEmptyBacklog = (talk) =>
  !talk.backlog || talk.waiting.length || backlogIn(talk) || talk.backlog.newest > talk.last_seq
    ? talk
    : { ...talk, backlog: undefined };
