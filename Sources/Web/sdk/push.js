// For the service worker: the text of a push notification comes from the server, which cannot know that of an
// encrypted chat.

import { judgePush } from "./boundary.js";
import { KEY_PREFIX } from "./encrypted-conversations.js";

/** @import { Json } from "./types.d.ts" */

const TIMEOUT_MS = 2_000;

/** Reads the store of martlet.js, and never creates it. In doubt, a chat is encrypted. @param {string} store @param {string} id @returns {Promise<boolean>} */
const isEncrypted = (store, id) =>
  new Promise((resolve) => {
    const opening = indexedDB.open(store);
    setTimeout(resolve, TIMEOUT_MS, true);
    opening.onupgradeneeded = () => {
      resolve(false);
      opening.transaction?.abort();
    };
    opening.onerror = () => resolve(true);
    opening.onsuccess = () => {
      const reading = opening.result.transaction("martlet").objectStore("martlet").get(KEY_PREFIX + id);
      reading.onsuccess = () => resolve(!!reading.result);
      reading.onerror = () => resolve(true);
      opening.result.close();
    };
  });

/** The payload as it may be shown. @param {Json} payload @param {string} store The name of the page's store. */
export async function checkPush(payload, store) {
  const id = String(payload.conversation_id).toLowerCase();
  return await isEncrypted(store, id).catch(() => true) ? { ...judgePush(payload), encrypted: true } : payload;
}
