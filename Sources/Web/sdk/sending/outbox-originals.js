// The files of messages in preparation. They are stored apart from the message, so they are written only once.

/** @import { OutboxRecords, Store } from "../types.d.ts" */

import { isBrowser } from "../basics/clock.js";
import { KEY_PREFIX } from "./outbox-records.js";

const PREFIX = "original ";

/** Larger files are not worth holding twice. */
const COPIED_BYTES_MAX = 500_000_000;

/**
 * A File only refers to its bytes. IndexedDB copies them, except in Chromium's private windows, which a page cannot
 * recognize. Returns `files` itself if it makes no copies.
 * @param {Blob[]} files
 */
export async function copiesOf(files) {
  if (!/Chrome/.test(globalThis.navigator?.userAgent)) return files;
  /** @param {Blob} file */
  const copy = async (file) =>
    file instanceof File && file.size <= COPIED_BYTES_MAX
      ? new File([await new Response(file.stream()).blob()], file.name, file)
      : file;
  return await Promise.all([...files].map(copy)).catch(() => files);
}

export class Originals {
  #store;
  /** @type {Map<string, Promise<Blob[]>>} */
  #copying = new Map();
  /** The files that are only in memory, by their message's key. @type {Map<string, Blob[]>} */
  unsaved = new Map();
  /** The keys of the messages that this tab has seen in preparation. @type {Set<string>} */
  known = new Set();

  /** @param {Store} store */
  constructor(store) {
    this.#store = store;
  }

  /** @param {string} key @param {Blob[]} own */
  async add(key, own) {
    const copying = copiesOf(own);
    this.unsaved.set(key, own);
    this.#copying.set(key, copying);
    const files = await copying;
    this.#copying.delete(key);
    // The message may have ended meanwhile.
    if (!isBrowser || !this.unsaved.has(key)) return;
    this.unsaved.set(key, files);
    // The store's journal leaves out records of this shape.
    if (await this.#store.set(PREFIX + key, { key, item: { files } }) !== false) this.unsaved.delete(key);
  }

  /** @param {string} key @returns {Promise<Blob[] | undefined>} */
  async get(key) {
    await this.#copying.get(key);
    const stored = await this.#store.get(PREFIX + key).catch((error) => this.unsaved.has(key) || Promise.reject(error));
    return stored?.item?.files ?? this.unsaved.get(key);
  }

  /** @param {string} key */
  delete(key) {
    this.unsaved.delete(key);
    if (this.known.delete(key)) this.#store.set(PREFIX + key);
  }

  /**
   * Reads the outbox's records, and deletes the originals that a crash has left behind. A message
   * is written before its originals, so it is read after them.
   * @returns {Promise<OutboxRecords["messages"]>}
   */
  async sweep() {
    const originals = await this.#store.all(PREFIX), records = await this.#store.all(KEY_PREFIX);
    for (const { key } of originals) {
      if (!records.some((record) => record.key === key && record.item.preparation)) this.#store.set(PREFIX + key);
    }
    return records;
  }
}
