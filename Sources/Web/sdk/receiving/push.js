// For the service worker: the text of a push notification comes from the server, which cannot know that of an
// encrypted chat.

import { KEY_PREFIX } from "../storage/encrypted-conversations.js";

/** @import { Json } from "../types.d.ts" */

const TIMEOUT_MS = 2_000;

/** Reads the store of martlet.js, and never creates it. @param {string} store @param {string} key @returns {Promise<boolean>} */
const has = (store, key) =>
  new Promise((resolve, reject) => {
    const opening = indexedDB.open(store);
    setTimeout(reject, TIMEOUT_MS);
    opening.onupgradeneeded = () => {
      resolve(false);
      opening.transaction?.abort();
    };
    opening.onerror = reject;
    opening.onsuccess = () => {
      const reading = opening.result.transaction("martlet").objectStore("martlet").get(key);
      reading.onsuccess = () => resolve(!!reading.result);
      reading.onerror = reject;
      opening.result.close();
    };
  });

/** A push notification for an encrypted conversation. The server cannot know any text of it. @param {Json} claimed */
const judgePush = ({ type, title, conversation_id, message_id, seq, user_id, call_id, video, state }) => ({
  type,
  title,
  conversation_id,
  message_id,
  seq,
  user_id,
  ...type === "call" && { call_id, video, state },
});

/** The payload as it may be shown. @param {Json} payload @param {string} store The name of the page's store. */
export async function checkPush(payload, store) {
  const id = String(payload.conversation_id).toLowerCase();
  // In doubt, a chat is encrypted.
  return await has(store, KEY_PREFIX + id).catch(() => true) ? { ...judgePush(payload), encrypted: true } : payload;
}
