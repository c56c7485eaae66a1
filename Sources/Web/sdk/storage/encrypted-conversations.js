/** @import { Json, Store } from "../types.d.ts" */

import { isIDOfSeq } from "../basics/ids.js";

export const KEY_PREFIX = "encrypted ";
/** The start of a conversation's encryption, while only the fact is known. */
export const UNKNOWN_START = Number.MAX_SAFE_INTEGER;

export const HAS_KEYS = "has keys";
const WAS_DEFAULT = "default encryption";

/**
 * The conversations that this device has ever seen encrypted, and those in which its user allows plaintext. The server can
 * add to the first, but take none away.
 */
export class EncryptedConversations {
  /** Whether this device or its account has ever seen the server encrypt by default. */
  wasDefault = false;

  /** Whether this device has ever published keys. */
  #hasKeys = false;
  #store;
  /** `since` is the seq from which there is no plaintext. @type {Map<string, { id: string, since: number, at?: number }>} */
  #known = new Map();

  /** @param {Store} store */
  constructor(store) {
    this.#store = store;
  }

  async load() {
    for (const entry of await this.#store.all(KEY_PREFIX)) this.#known.set(entry.id, entry);
    this.wasDefault ||= !!await this.#store.get(WAS_DEFAULT);
    this.#hasKeys ||= !!await this.#store.get(HAS_KEYS);
  }

  rememberKeys() {
    if (!this.#hasKeys) this.#store.set(HAS_KEYS, this.#hasKeys = true);
  }

  /** Returns whether that is news. */
  rememberDefault() {
    if (this.wasDefault) return false;
    this.#store.set(WAS_DEFAULT, this.wasDefault = true);
    return true;
  }

  /** @param {string} user_id @param {string} id */
  allow(user_id, id) {
    return this.#store.update(`plaintext ${user_id} ${id}`, () => true);
  }

  /** Another tab may have stored the choice. @param {string} user_id @param {string} id */
  async isAllowed(user_id, id) {
    return !!await this.#store.get(`plaintext ${user_id} ${id}`);
  }

  get isEmpty() {
    return !this.#known.size;
  }

  /** @param {string} id */
  has(id) {
    return this.#known.has(id);
  }

  /** @param {string} id */
  since = (id) => this.#known.get(id)?.since;

  /** When this device learned that the conversation is encrypted; Infinity if it has not. @param {string} id */
  knownAt(id) {
    return this.has(id) ? this.#known.get(id)?.at ?? 0 : Infinity;
  }

  /** The start of encryption only ever moves back. @param {string} id @param {number} since */
  remember = (id, since = UNKNOWN_START) => {
    const earlier = this.#known.get(id);
    if (earlier && !(since < earlier.since)) return;
    const entry = { id, since, at: earlier ? earlier.at : Date.now() };
    this.#known.set(id, entry);
    this.#store.set(KEY_PREFIX + id, entry);
  };

  /** Learns from a frame or a message, and returns whether its conversation is encrypted. @param {Json} item */
  learn({ conversation_id: id, message_id = "", seq, message_type, event, content, encrypted, annotations }) {
    const isStart = event === "encrypted" || message_type === "system" && content?.startsWith('{"event":"encrypted"');
    if (isStart || message_type === "encrypted") this.remember(id, isIDOfSeq(message_id, seq) ? seq : undefined);
    if (encrypted || annotations?.some((/** @type {Json} */ each) => each.encrypted)) this.remember(id);
    return this.has(id);
  }
}
