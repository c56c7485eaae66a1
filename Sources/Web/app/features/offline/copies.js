// The stored copy of a chat's latest messages. These functions are pure.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */
/** @import { Change, Talk } from "../../state/types.d.ts" */

import { disappears } from "../../state/message.js";
import { changed, EMPTY } from "../../state/timeline.js";

export const CHATS_MAX = 500, MESSAGES_MAX = 30;
const CHARACTERS_MAX = 40_000;
/** Changes can be missed while the page is closed, so no copy stays unchecked for longer. */
const AGE_MS_MAX = 7 * 86_400_000;

/** `last_seq` can be that of a message which is not kept. @typedef {{ messages: Message[], last_seq: number, at: number }} Copy */

/** Keeps the newest messages that fit, and none that disappears. @param {readonly Message[]} all Oldest first. @param {number} last_seq @param {number} at @returns {Copy} */
export function copyOf(all, last_seq, at) {
  let room = CHARACTERS_MAX;
  const kept = all.slice(-MESSAGES_MAX).filter((message) => !disappears(message) && !message.expires_in_ms)
    .map((message) => /** @type {Message} */ ({ ...message, sender: /** @type {any} */ (undefined) }));
  const start = kept.findLastIndex((message) => (room -= JSON.stringify(message).length) < 0) + 1;
  return { messages: kept.slice(start), last_seq, at };
}

/** A message that would leave a gap is left out. @param {Copy} copy @param {Change} change @returns {Copy} */
export function withChange({ messages, last_seq, at }, change) {
  if (!("message" in change)) return copyOf(changed({ ...EMPTY, messages }, change).messages, last_seq, at);
  const isNext = change.message.seq === last_seq + 1;
  return isNext ? copyOf([...messages, change.message], last_seq + 1, at) : { messages, last_seq, at };
}

/** @param {Omit<Copy, "messages"> | undefined} copy @param {Talk} talk @param {number} now */
export const isDue = (copy, { last_seq }, now) =>
  last_seq > 0 && (copy?.last_seq !== last_seq || Math.abs(now - copy.at) > AGE_MS_MAX);
