// Subscribing to presence.

/** @import { Session } from "../../ui/session.js" */

const WATCHED_MAX = 150;

/** @type {WeakMap<Session, { key: string, stop: () => void }>} */
const subscriptions = new WeakMap();

/** Follows the presence of these people instead of those before. @param {Session} session @param {string[]} user_ids */
export function watchPresence(session, user_ids) {
  const ids = [...new Set(user_ids)].slice(0, WATCHED_MAX).sort(), key = ids.join();
  const current = subscriptions.get(session);
  if (current?.key === key) return;
  current?.stop();
  subscriptions.set(session, { key, stop: session.chat.watch(ids) });
}
