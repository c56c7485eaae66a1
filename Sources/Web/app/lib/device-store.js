// What the page keeps on this device for use without a connection. Signing out deletes it. Every call can fail or find
// nothing, because the browser may clear this storage at any time.

import { SUFFIX } from "./site.js";

/** Stored pictures take at most this much together, and each at most the second size. */
const PICTURES_BYTES_MAX = 100_000_000, PICTURE_BYTES_MAX = 5_000_000;
/** A `blob:` URL has the page's origin, so no type that can run scripts is kept. */
const PICTURE_TYPE = /^image\/(jpeg|png|gif|webp|avif)$/;
const VALUES = "martlet offline" + SUFFIX, PICTURES = "martlet pictures" + SUFFIX;

/** Aborted unless a user who may store things is signed in. */
let lifetime = AbortSignal.abort();
/** The total size of the pictures, once they have been counted. @type {number | undefined} */
let pictureBytes;

/** @param {AbortSignal} signal Ends with the session. */
export const openDeviceStore = (signal) => void (lifetime = signal);

export async function clearDeviceStore() {
  pictureBytes = undefined;
  await Promise.all([VALUES, PICTURES].map((name) => globalThis.caches?.delete(name).catch(() => {})));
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

/** Undefined deletes it. @param {string} name @param {unknown} value */
export const storeValue = (name, value) =>
  using(
    VALUES,
    (cache) =>
      value === undefined ? cache.delete(keyOf(name)).then(() => {}) : cache.put(keyOf(name), Response.json(value)),
  );

/** @param {string} name */
export const storedForm = (name) => using(VALUES, async (cache) => (await cache.match(keyOf(name)))?.formData());

/** @param {string} name @param {FormData} form */
export const storeForm = (name, form) => using(VALUES, (cache) => cache.put(keyOf(name), new Response(form)));

/** @param {string} name */
export const storedPicture = (name) => using(PICTURES, async (cache) => (await cache.match(keyOf(name)))?.blob());

/** @param {string[]} names */
export const dropPictures = (names) =>
  using(PICTURES, (cache) => Promise.all(names.map((name) => cache.delete(keyOf(name)))));

/** The pictures that were stored first make room. @param {string} name @param {Blob} file */
export const storePicture = (name, file) =>
  using(PICTURES, async (cache) => {
    if (file.size > PICTURE_BYTES_MAX || !PICTURE_TYPE.test(file.type)) return;
    // The size is a header of the key, so that counting reads no picture.
    await cache.put(new Request(keyOf(name), { headers: { size: String(file.size) } }), new Response(file));
    if (pictureBytes !== undefined && (pictureBytes += file.size) <= PICTURES_BYTES_MAX) return;
    const keys = await cache.keys(), sizeOf = (/** @type {Request} */ key) => Number(key.headers.get("size"));
    pictureBytes = keys.reduce((sum, key) => sum + sizeOf(key), 0);
    for (const key of keys) {
      if (pictureBytes <= PICTURES_BYTES_MAX) break;
      pictureBytes -= sizeOf(key);
      await cache.delete(key);
    }
  });
