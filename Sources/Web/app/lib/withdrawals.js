// Decides which notifications of messages and reactions no longer apply.

/**
 * A `clear`, from the server or a page.
 * @typedef {object} Withdrawal
 * @property {string} [conversation_id]
 * @property {number} [seq] The user has read up to here.
 * @property {number} [changed_seq] Only this message is concerned.
 * @property {string} [change] "deleted", "edited", or "reaction" if `user_id` has taken one back.
 * @property {string} [user_id]
 * @property {string} [body] The text after an edit.
 * @property {Record<string, number>} [settled] By conversation, up to where nothing is unread.
 * @property {boolean} [all] The user has signed out.
 */

/** @param {{ conversation_id?: string, seq?: number, user_id?: string, call_id?: string }} data A notification's. Only a reaction has `user_id`. @param {Withdrawal} withdrawal */
export function isWithdrawn(data, { conversation_id, seq = Infinity, changed_seq, change, user_id, settled, all }) {
  if (all || data.call_id) return !!all;
  if (settled) return !data.user_id && Number(data.seq) <= settled[data.conversation_id ?? ""];
  if (data.conversation_id !== conversation_id) return false;
  if (!changed_seq) return !!data.user_id || !(Number(data.seq) > seq);
  if (data.seq !== changed_seq) return false;
  return change === "reaction" ? !!user_id && data.user_id === user_id : change === "deleted" || !data.user_id;
}
