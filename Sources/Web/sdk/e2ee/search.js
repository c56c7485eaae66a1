// Searches encrypted conversations on this device, by decrypting their history.

import { parse } from "./encoding.js";

/** @import { Json } from "./types.d.ts" */

/** Only the newest messages of each conversation are searched. */
const MESSAGES_MAX = 10_000;
const PAGE_MAX = 100, LIMIT = 50;
const CURSOR = /^before-(\d+)$/;
const TEXT_FIELDS = ["text", "caption", "name", "filename", "file_name", "title", "address"];
/** @type {Record<string, string[]>} */
const KINDS = { media: ["image", "video"], attachment: ["image", "video", "audio", "file"] };

/** Ignores case and accents. @param {string} text */
const folded = (text) =>
  text.normalize("NFKD").replace(/[\u0300-\u036f\u064b-\u065f]/g, "").toLowerCase().replaceAll("ß", "ss");

/** @param {Json} message */
function textOf({ message_type, content = "" }) {
  if (message_type === "text") return content;
  const fields = parse(content);
  return TEXT_FIELDS.map((name) => fields[name]).filter((value) => typeof value === "string").join("\n");
}

/** The filters of the server's search. @param {Json} fields @returns {(message: Json) => boolean} */
function matcher({ query = "", from, has, before = Infinity, after = -Infinity }) {
  const terms = [...folded(query).matchAll(/"([^"]+)"|[^\s"]+/g)].map(([word, phrase]) => phrase ?? word);
  const kinds = has ? String(has).split(",").flatMap((kind) => KINDS[kind] ?? [kind]) : [];
  return (message) => {
    if (message.deleted || !message.content || message.message_type === "system") return false;
    if (from && message.sender_id !== from || !(message.timestamp < before && message.timestamp > after)) return false;
    const text = folded(textOf(message)), own = [message.message_type];
    if (message.message_type === "text" && message.media) own.push("file");
    if (/https?:\/\/\S|www\.\S/.test(text)) own.push("link");
    return (!kinds.length || own.some((kind) => kinds.includes(kind))) && terms.every((term) => text.includes(term));
  };
}

export class Search {
  #history;
  /** Newest first. It is kept in memory only. @type {Map<string, Json[]>} */
  #scanned = new Map();

  /** @param {(conversation_id: string, options: Json) => Promise<Json>} history Returns a decrypted page. */
  constructor(history) {
    this.#history = history;
  }

  /** Call this when earlier messages have changed. @param {string} [conversation_id] All if undefined. */
  forget(conversation_id) {
    if (conversation_id) this.#scanned.delete(conversation_id);
    else this.#scanned.clear();
  }

  /** @param {string} id */
  async #scan(id) {
    const known = this.#scanned.get(id) ?? [], newest = known[0]?.seq ?? 0, messages = [];
    this.#scanned.set(id, known);
    let cursor;
    do {
      /** @type {Json} */
      const page = await this.#history(id, { limit: newest && !cursor ? 10 : PAGE_MAX, cursor });
      const fresh = page.messages.filter((/** @type {Json} */ message) => message.seq > newest);
      messages.push(...fresh);
      cursor = fresh.length === page.messages.length && page.next_cursor;
    } while (cursor && messages.length < MESSAGES_MAX);
    const all = [...messages, ...known].slice(0, MESSAGES_MAX);
    if (this.#scanned.get(id) === known) this.#scanned.set(id, all);
    return all;
  }

  /**
   * Returns a page like that of the server's search.
   * @param {string[]} ids The encrypted conversations.
   * @param {Json} fields
   * @param {((fields: Json) => Promise<Json>) | undefined} onServer Searches the other conversations.
   */
  async find(ids, { cursor, ...fields }, onServer) {
    const before = Math.min(fields.before ?? Infinity, Number(CURSOR.exec(cursor ?? "")?.[1] ?? Infinity));
    if (before < Infinity) fields.before = before;
    const limit = fields.limit ?? LIMIT, matches = matcher(fields);
    const plain = await onServer?.(fields) ?? { messages: [] };
    let { partial = false } = plain,
      found = plain.messages.filter((/** @type {Json} */ hit) => !ids.includes(hit.conversation_id));
    for (const id of ids) {
      const messages = await this.#scan(id).catch(() => undefined);
      partial ||= !messages || messages.length >= MESSAGES_MAX;
      found.push(...(messages ?? []).filter(matches).map((message) => ({ ...message })));
    }
    found.sort((/** @type {Json} */ a, /** @type {Json} */ b) => b.timestamp - a.timestamp);
    // The server may have more after its last hit, so the page ends there.
    const serverEnd = plain.next_cursor ? plain.messages.at(-1)?.timestamp : undefined;
    const end = Math.max(found.length > limit ? found[limit - 1].timestamp : 0, serverEnd ?? 0);
    found = found.filter((/** @type {Json} */ message) => message.timestamp >= end);
    return {
      messages: found,
      next_cursor: end ? `before-${end}` : null,
      partial: partial || !!plain.next_cursor && !serverEnd,
    };
  }
}
