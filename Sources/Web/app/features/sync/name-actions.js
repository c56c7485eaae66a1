// Keeps people's names in the browser's storage, so that a reload without a connection does not show their IDs.

/** @import { Session } from "../../ui/session.js" */

const KEY = "martlet names";
const NAMES_MAX = 3_000;
const SAVE_DELAY_MS = 400;

/** @param {Session} session @returns {[user_id: string, name: string | null][]} */
function storedNames({ storage }) {
  try {
    return [...new Map(JSON.parse(storage.getItem(KEY) ?? "[]"))];
  } catch {
    return [];
  }
}

/** @param {Session} session */
export function followNames(session) {
  const { chat, storage, signal } = session;
  session.savedNames = new Map(storedNames(session));
  /** @type {Session["savedNames"]} */
  const unsaved = new Map();
  const save = () => {
    // Another tab may have saved other names. The latest come last.
    const names = [...storedNames(session).filter(([user_id]) => !unsaved.has(user_id)), ...unsaved];
    try {
      if (unsaved.size && !signal.aborted) storage.setItem(KEY, JSON.stringify(names.slice(-NAMES_MAX)));
    } catch { /* Without space, names wait for the server. */ }
    unsaved.clear();
  };
  chat.on("profile", ({ user_id, name, deleted }) => {
    if (!unsaved.size) setTimeout(save, SAVE_DELAY_MS);
    unsaved.set(user_id, deleted ? null : name);
  });
  addEventListener("pagehide", save, { signal });
}
