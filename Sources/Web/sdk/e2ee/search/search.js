// Searches encrypted conversations in this device's index, and merges the server's results for the others.

import { isRejection } from "../base/errors.js";
import { newestFirst } from "./index-lookup.js";
import { patternOf } from "./search-pattern.js";

/** @import { Indexer } from "./indexer.js" */
/** @import { Host, Json } from "../types.d.ts" */

const LIMIT = 50;
const CURSOR = /^before-(\d+)$/;
/** How long a search fills the index before it returns what there is: with a user waiting, and in other programs. */
const PATIENCE_MS = 1_500, FIRST_USE_PATIENCE_MS = 10_000;
/** How often searches probe the groups, how many at a time, and how long one waits for that. */
const PROBE_MS = 60_000, PROBES_MAX = 4, PROBE_PATIENCE_MS = 300;

export class Search {
  #host;
  #indexer;
  #probedAt = 0;

  /** @param {Host} host @param {Indexer} indexer */
  constructor(host, indexer) {
    this.#host = host;
    this.#indexer = indexer;
  }

  /** @param {string} id @param {Json} fields */
  async inConversation(id, fields) {
    this.#indexer.turnOn();
    const last_seq = await this.#indexer.probe(id).catch((error) => isRejection(error) ? 0 : undefined);
    const page = await this.#find([{ conversation_id: id, last_seq: last_seq ?? 0 }], fields, undefined);
    return { ...page, partial: page.partial || last_seq === undefined };
  }

  /** Undefined if no conversation is encrypted. The words go to the server only if one is not. @param {Json} fields @param {(fields: Json) => Promise<Json>} onServer */
  async everywhere(fields, onServer) {
    const { rows, isPartial } = await this.#indexer.list(), encrypted = rows.filter((row) => row.encrypted);
    if (rows.length && !encrypted.length && !isPartial) return undefined;
    if (encrypted.length) this.#indexer.turnOn();
    await this.#probeGroups(encrypted);
    /** The operator may have turned the server's search off. @param {Json} asked */
    const tolerant = (asked) =>
      onServer(asked).catch((error) =>
        error.code === "forbidden" ? { messages: [], partial: true } : Promise.reject(error)
      );
    // A partial list can omit `encrypted`, so only a readable preview shows then that a conversation is plain.
    const hasPlain = rows.some((row) =>
      !row.encrypted && !(isPartial && ["", "[encrypted]"].includes(row.last_message_preview))
    );
    const page = await this.#find(encrypted, fields, hasPlain ? tolerant : undefined);
    return { ...page, partial: page.partial || isPartial };
  }

  /**
   * No event says that a group's retention has deleted messages which this device has received, but a probe removes them
   * from the index. Probing only the groups with hits would tell the server where the words occur.
   * @param {Json[]} rows
   */
  async #probeGroups(rows) {
    if (Math.abs(this.#host.clock.now() - this.#probedAt) < PROBE_MS) return;
    this.#probedAt = this.#host.clock.now();
    const groups = rows.filter(({ kind }) => kind === "group").values();
    const work = async () => {
      for (const { conversation_id } of groups) {
        await this.#indexer.probe(conversation_id).catch(this.#host.log.failed("probing"));
      }
    };
    await this.#host.clock.within(PROBE_PATIENCE_MS, Promise.all(Array.from({ length: PROBES_MAX }, work)));
  }

  /** @param {Json[]} rows @param {Json} fields @param {number} limit */
  async #findLocally(rows, fields, limit) {
    const deadline = this.#host.clock.now() + (this.#host.searchIndex ? PATIENCE_MS : FIRST_USE_PATIENCE_MS), ids = [];
    const isComplete = await this.#indexer.complete(rows, () => this.#host.clock.now() < deadline);
    for (const { conversation_id: id } of rows) {
      // Changes that cannot be written may be deletions.
      if (await this.#indexer.index.flush(id).then(() => true, () => false)) ids.push(id);
    }
    const partial = !isComplete || ids.length < rows.length,
      indexing = !isComplete && this.#host.clock.now() >= deadline;
    if (indexing) this.#indexer.schedule();
    const { messages, end = 0 } = await this.#indexer.index.find(ids, patternOf(fields), limit);
    // The start of encryption may have moved back since a message was indexed.
    const isShown = (/** @type {Json} */ { before_encryption, conversation_id, seq }) =>
      !before_encryption || seq < Number(this.#host.since(conversation_id));
    return { messages: messages.filter(isShown), end, partial, indexing };
  }

  /**
   * Returns a page like that of the server's search.
   * @param {Json[]} rows The encrypted conversations.
   * @param {Json} fields
   * @param {((fields: Json) => Promise<Json>) | undefined} onServer Searches the other conversations.
   */
  async #find(rows, { cursor, ...fields }, onServer) {
    const before = Math.min(fields.before ?? Infinity, Number(CURSOR.exec(cursor ?? "")?.[1] ?? Infinity));
    if (before < Infinity) fields.before = before;
    const limit = fields.limit >= 1 ? Math.floor(fields.limit) : LIMIT;
    const [local, plain = { messages: [] }] = await Promise.all([
      this.#findLocally(rows, fields, limit),
      onServer?.(fields),
    ]);
    const isPlain = (/** @type {Json} */ hit) => this.#host.since(hit.conversation_id) === undefined;
    const found = [...local.messages, ...plain.messages.filter(isPlain)].sort(newestFirst);
    // Either side may have more after its last hit, so the page ends there.
    const serverEnd = plain.next_cursor ? plain.messages.at(-1)?.timestamp : undefined;
    const end = Math.max(found.length > limit ? found[limit - 1].timestamp : 0, local.end, serverEnd ?? 0);
    return {
      messages: found.filter(({ timestamp }) => timestamp >= end),
      next_cursor: end ? `before-${end}` : null,
      partial: local.partial || !!plain.partial || !!plain.next_cursor && !serverEnd,
      ...local.indexing && { indexing: true },
    };
  }
}
