// Subscribing to presence.

/** @import { Session } from "../../ui/session.js" */

/** Half of the server's limit, because two sets overlap for a moment. */
const WATCHED_MAX = 100;

/** @type {WeakMap<Session, { key: string, stop: () => void }>} */
const subscriptions = new WeakMap();

/** Follows the presence of these people instead of those before. @param {Session} session @param {string[]} user_ids */
export function watchPresence(session, user_ids) {
  const ids = [...new Set(user_ids)].slice(0, WATCHED_MAX).sort(), key = ids.join();
  const current = subscriptions.get(session);
  if (current?.key === key) return;
  subscriptions.set(session, { key, stop: session.chat.watch(ids) });
  // In this order, the server keeps the subscriptions that are in both sets.
  current?.stop();
}
