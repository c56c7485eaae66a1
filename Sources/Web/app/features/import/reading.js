// Fetches an import's history and attachments.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */
/** @import { Session } from "../../ui/session.js" */
/** @import { Attached, Entry } from "./stored.js" */

import { fileOf, forgetPlain, offerFile } from "../../lib/file-links.js";
import { messageTypeOf, typeOf } from "./attachments.js";
import { decodeHistory, historyID, packID } from "./stored.js";

/** @typedef {(Message | undefined)[]} Carriers */

const HISTORIES_MAX = 8, PACKS_MAX = 4;

/** @type {WeakMap<Session, { histories: Map<string, Promise<Entry[]>>, packs: Map<string, Promise<Blob>> }>} */
const caches = new WeakMap();
/** The conversations in which this visit has met an import. @type {WeakMap<Session, Set<string>>} */
const met = new WeakMap();

/** @param {Session} session */
export function conversationsWithImports(session) {
  if (!met.has(session)) met.set(session, new Set());
  return /** @type {Set<string>} */ (met.get(session));
}

/** @param {Session} session */
function cacheOf(session) {
  const cache = caches.get(session) ?? { histories: new Map(), packs: new Map() };
  caches.set(session, cache);
  return cache;
}

/**
 * Keeps the results that were used last, and no failure.
 * @template T
 * @param {Map<string, Promise<T>>} cache
 * @param {number} sizeMax
 * @param {Carriers} carriers
 * @param {string | undefined} media_id
 * @param {(file: Blob) => T | Promise<T>} read
 * @returns {Promise<T>}
 */
function cached(cache, sizeMax, carriers, media_id, read) {
  // A plain file must not stand in for an encrypted one with the same ID.
  const key = `${carriers[0]?.encrypted} ${media_id}`;
  const load = async () => {
    for (const carrier of carriers) if (carrier) forgetPlain(carrier);
    const file = media_id && await fileOf(media_id);
    if (!file) throw { code: "gone" };
    return read(file);
  };
  const result = cache.get(key) ?? load();
  result.catch(() => cache.delete(key));
  cache.delete(key);
  cache.set(key, result);
  if (cache.size > sizeMax) cache.delete([...cache.keys()][0]);
  return result;
}

/** @param {Session} session @param {Carriers} carriers */
export function historyOf(session, carriers) {
  if (carriers[0]) conversationsWithImports(session).add(carriers[0].conversation_id);
  return cached(cacheOf(session).histories, HISTORIES_MAX, carriers, historyID(carriers), decodeHistory);
}

/** @param {Session} session @param {Carriers} carriers @param {Attached} file */
export async function attachmentOf(session, carriers, file) {
  const pack = await cached(cacheOf(session).packs, PACKS_MAX, carriers, packID(carriers, file), (blob) => blob);
  return pack.slice(file.offset, file.offset + file.size, typeOf(file.name));
}

/**
 * An entry's attachment in the form that the page's players and viewer take; undefined if its pack is missing.
 * @param {Session} session
 * @param {Carriers} carriers
 * @param {Entry} entry
 */
export function attachmentMessage(session, carriers, { file, text, name, time }) {
  const pack = file && packID(carriers, file);
  if (!pack) return undefined;
  const key = JSON.stringify([carriers[0]?.encrypted, pack, file.offset, file.size, file.name]);
  const media_id = offerFile(key, () => attachmentOf(session, carriers, file));
  const content = JSON.stringify({ ...file, text });
  return {
    message_id: media_id,
    message_type: messageTypeOf(file),
    content,
    media: [media_id],
    claimed: name,
    timestamp: time,
  };
}
