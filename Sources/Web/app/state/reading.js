// Which messages the user has had the time to see. The list never scrolls past the others by itself.

/** @import { Message } from "../../sdk/martlet-types.d.ts" */

import { countsAsUnread } from "./message.js";

/** A message stays on the screen for at least this long. */
export const DWELL_MS = 3_000;

/** The messages up to `passed` may leave the screen. `shown` says when later ones came onto it. @typedef {Readonly<{ passed: number, shown: readonly (readonly [seq: number, time: number])[] }>} Progress */

/** @param {Message} message */
export const needsReading = (message) => countsAsUnread(message) && !message.unreadable;

/** @param {number} passed @returns {Progress} */
export const startAt = (passed) => ({ passed, shown: [] });

/** @param {readonly Message[]} messages */
export const startAfter = (messages) => startAt(messages.findLast(countsAsUnread)?.seq ?? 0);

/** @param {Progress} progress @param {number} now */
const passedAt = ({ passed, shown }, now) =>
  Math.max(passed, shown.findLast(([, time]) => now - time >= DWELL_MS)?.[0] ?? 0);

/** The seqs from `first` to `last` are on a visible screen. @param {Progress} progress @param {number} first @param {number} last @param {number} now @returns {Progress} */
export function viewed(progress, first, last, now) {
  const passed = Math.max(passedAt(progress, now), Math.min(first - 1, last));
  const shown = progress.shown.filter(([seq]) => seq > passed);
  return { passed, shown: last > (shown.at(-1)?.[0] ?? passed) ? [...shown, [last, now]] : shown };
}

/** The first message that must stay in view. @param {Progress} progress @param {readonly Message[]} messages @param {number} now */
export function firstUnseen(progress, messages, now, readSeq = 0) {
  const passed = Math.max(passedAt(progress, now), readSeq);
  return messages.find((message) => message.seq > passed && needsReading(message));
}
