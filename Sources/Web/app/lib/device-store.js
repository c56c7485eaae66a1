// What the page keeps on this device for use without a connection. Signing out deletes it. Every call can fail or find
// nothing, because the browser may clear this storage at any time.

import { SUFFIX } from "./site.js";

/** Stored pictures take at most this much together, and each at most the second size. */
const PICTURES_BYTES_MAX = 100_000_000, PICTURE_BYTES_MAX = 5_000_000;
/** A `blob:` URL has the page's origin, so no type that can run scripts is kept. */
const PICTURE_TYPE = /^image\/(jpeg|png|gif|webp|avif)$/;
const VALUES = "martlet offline" + SUFFIX, PICTURES = "martlet pictures" + SUFFIX;
const DRAFTS = "martlet drafts" + SUFFIX;

/** The name of the chat list that is shown without a connection. */
export const LIST = "list";

/** Aborted unless a user who may store things is signed in. */
let lifetime = AbortSignal.abort();
/** The total size of the pictures, once they have been counted. @type {number | undefined} */
let pictureBytes;

/** @param {AbortSignal} signal Ends with the session. */
export const openDeviceStore = (signal) => void (lifetime = signal);

/** @param {{ keepsDrafts?: boolean }} [options] */
export async function clearDeviceStore({ keepsDrafts } = {}) {
  pictureBytes = undefined;
  await Promise.all(
    [VALUES, PICTURES, ...keepsDrafts ? [] : [DRAFTS]].map((name) => globalThis.caches?.delete(name).catch(() => {})),
  );
}

/** @param {string} name */
const keyOf = (name) => "stored?" + encodeURIComponent(name);

/** @template T @param {string} name @param {(cache: Cache) => Promise<T>} work @returns {Promise<T | undefined>} */
async function using(name, work) {
  try {
    return lifetime.aborted ? undefined : await work(await caches.open(name));
  } catch {
    return undefined;
  }
}

/** @param {string} name @returns {Promise<any>} */
export const storedValue = (name) => using(VALUES, async (cache) => (await cache.match(keyOf(name)))?.json());

/** Undefined deletes it. Resolves to true if that has worked. @param {string} name @param {unknown} value */
export const storeValue = (name, value) =>
  using(VALUES, async (cache) => {
    await (value === undefined ? cache.delete(keyOf(name)) : cache.put(keyOf(name), Response.json(value)));
    return true;
  });

/** @param {string} name */
export const storedForm = (name) => using(DRAFTS, async (cache) => (await cache.match(keyOf(name)))?.formData());

/** Undefined deletes it. @param {string} name @param {FormData | undefined} form */
export const storeForm = (name, form) =>
  using(
    DRAFTS,
    async (cache) => void await (form ? cache.put(keyOf(name), new Response(form)) : cache.delete(keyOf(name))),
  );

/** @param {string} name */
export const storedPicture = (name) => using(PICTURES, async (cache) => (await cache.match(keyOf(name)))?.blob());

/** Drops a conversation's pictures in a range of seqs. @param {string} conversation_id @param {number} from @param {number} to */
export const dropPictures = (conversation_id, from, to) =>
  using(PICTURES, async (cache) => {
    for (const key of await cache.keys()) {
      const [id, seq] = key.headers.get("place")?.split(" ") ?? [];
      if (id === conversation_id && Number(seq) >= from && Number(seq) <= to) await cache.delete(key);
    }
  });

/** The pictures that were stored first make room. @param {string} name @param {Blob} file @param {{ conversation_id: string, seq: number }} [message] */
export const storePicture = (name, file, message) =>
  using(PICTURES, async (cache) => {
    if (file.size > PICTURE_BYTES_MAX || !PICTURE_TYPE.test(file.type)) return;
    // These are headers of the key, so that counting and deleting read no picture.
    const headers = { size: String(file.size), place: message ? `${message.conversation_id} ${message.seq}` : "" };
    await cache.put(new Request(keyOf(name), { headers }), new Response(file));
    if (pictureBytes !== undefined && (pictureBytes += file.size) <= PICTURES_BYTES_MAX) return;
    const keys = await cache.keys(), sizeOf = (/** @type {Request} */ key) => Number(key.headers.get("size"));
    pictureBytes = keys.reduce((sum, key) => sum + sizeOf(key), 0);
    for (const key of keys) {
      if (pictureBytes <= PICTURES_BYTES_MAX) break;
      pictureBytes -= sizeOf(key);
      await cache.delete(key);
    }
  });
