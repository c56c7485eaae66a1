// Stores the search index in the vault, so that it is deleted with the keys. Changes are written in batches, together
// with the seqs that they cover: what a closed tab has not written is fetched again.

import { OVERWRITTEN } from "../base/file-storage.js";
import { applyChange, blockOf, blocksFor, emptyState, storedBlock } from "./index-changes.js";
import { lookUp } from "./index-lookup.js";

/** @import { Entry, IndexChange, IndexState } from "./index-types.d.ts" */
/** @import { Pattern } from "./search-pattern.js" */
/** @import { Host, Json } from "../types.d.ts" */
/** @import { Vault } from "../base/vault.js" */

const STATE = "index state ", TERMS = "index terms ", MESSAGES = "index messages ";
const ALL = 2 ** 31 - 1;
const WRITE_DELAY_MS = 2_000;
/** If this many changes cannot be written, the conversation is indexed anew. */
const UNWRITTEN_MAX = 1_000;

/** @param {unknown} a @param {unknown} b */
const isSame = (a, b) => JSON.stringify(a) === JSON.stringify(b);

/** @param {IndexChange} change */
const removesText = (change) =>
  change.kind === "update" ? ["edited", "deleted"].includes(change.update.change) : !/add|check/.test(change.kind);

export class SearchIndex {
  /** Until then, nothing is added. */
  isOn = false;

  #vault;
  /** @type {Map<string, IndexChange[]>} */
  #unwritten = new Map();
  /** The conversations whose changes are being written. @type {Set<string>} */
  #writing = new Set();
  #isScheduled = false;
  #host;

  /** @param {Host} host @param {Vault} vault */
  constructor(host, vault) {
    this.#host = host;
    this.#vault = vault;
  }

  /** @returns {Promise<IndexState[]>} */
  async states(limit = ALL) {
    return (await this.#vault.list(STATE, limit)).map(([, state]) => state);
  }

  /** @param {string} id @returns {Promise<IndexState | undefined>} */
  async state(id) {
    await this.flush(id);
    return (await this.#vault.get([STATE + id]))[0];
  }

  /** Applies a change soon. @param {string} id @param {IndexChange} change */
  note(id, change) {
    if (this.#vault.isClosed || change.kind === "add" && !this.isOn) return;
    const changes = this.#unwritten.get(id) ?? [];
    changes.push(change);
    this.#unwritten.set(id, changes);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#host.clock.after(WRITE_DELAY_MS, () => {
      this.#isScheduled = false;
      for (const id of this.#unwritten.keys()) this.tryFlush(id);
    });
  }

  /** @param {string} id */
  tryFlush(id) {
    return this.flush(id).catch(this.#host.log.failed("writing the index"));
  }

  /** Applies a change now. If that fails, it is repeated before the conversation is searched. @param {string} id @param {IndexChange} change */
  async change(id, change) {
    this.note(id, change);
    await this.tryFlush(id);
  }

  /** Writes the changes that would not be fetched again. */
  async flushUpdates() {
    const due = [...this.#unwritten].filter(([, changes]) => changes.some(({ kind }) => !/add|check/.test(kind)));
    for (const id of [...this.#writing, ...due.map(([id]) => id)]) await this.flush(id);
  }

  /** @param {string} id */
  isWritten(id) {
    return !this.#unwritten.has(id) && !this.#writing.has(id);
  }

  /** @param {string} id */
  async flush(id) {
    if (this.isWritten(id)) return;
    await this.#vault.lock("index " + id, async () => {
      const changes = this.#unwritten.get(id);
      if (!changes) return;
      this.#unwritten.delete(id);
      this.#writing.add(id);
      try {
        await this.#write(id, changes);
      } catch (error) {
        const all = [...changes, ...this.#unwritten.get(id) ?? []];
        this.#unwritten.set(id, all.length > UNWRITTEN_MAX ? [{ kind: "drop" }] : all);
        throw error;
      } finally {
        this.#writing.delete(id);
      }
    });
  }

  /** @param {string} id @param {IndexChange[]} changes */
  async #write(id, changes) {
    const [saved, identity] = await this.#vault.get([STATE + id, "identity"]), now = this.#host.clock.now();
    // Without an identity, another tab has signed out.
    if (!identity || !saved && !this.isOn) return;
    /** @type {IndexState} */
    let state = saved ?? emptyState(id, now);
    /** @type {Map<number, Entry[]>} */
    const loaded = new Map(), entries = new Map();
    for (const change of changes) {
      const blocks = [...new Set(blocksFor(state, change, now))].filter((block) => !loaded.has(block));
      const stored = blocks.length ? await this.#vault.get(blocks.map((block) => `${MESSAGES}${id} ${block}`)) : [];
      for (const [at, block] of blocks.entries()) {
        loaded.set(block, stored[at] ?? []);
        for (const entry of stored[at] ?? []) entries.set(entry.message.seq, entry);
      }
      state = applyChange(state, entries, change, now);
    }

    /** @type {Map<string, Json>} */
    const writes = new Map(), blocks = { ...state.blocks };
    const byBlock = Map.groupBy(entries.values(), ({ message }) => blockOf(message.seq));
    for (const block of new Set([...loaded.keys(), ...byBlock.keys()])) {
      const next = storedBlock(id, byBlock.get(block) ?? [], now), isEmpty = !next.entries.length;
      if (isEmpty) delete blocks[block];
      else blocks[block] = next.expiresAt;
      if (isSame(next.entries, loaded.get(block))) continue;
      writes.set(`${MESSAGES}${id} ${block}`, isEmpty ? undefined : next.entries);
      writes.set(`${TERMS}${id} ${block}`, isEmpty ? undefined : next.terms);
    }
    if (writes.size && changes.some(removesText)) writes.set(OVERWRITTEN, undefined);
    state = { ...state, blocks };
    if (changes.at(-1)?.kind === "drop") writes.set(STATE + id, undefined);
    else if (!isSame(state, saved)) writes.set(STATE + id, state);
    if (writes.size) await this.#vault.write(writes);
  }

  /** Deletes the messages that have expired. */
  async purge() {
    for (const state of await this.states()) {
      if (blocksFor(state, { kind: "expire" }, this.#host.clock.now()).length) {
        await this.change(state.id, { kind: "expire" });
      }
    }
    for (const id of [...this.#unwritten.keys()]) await this.flush(id);
  }

  /** Like `lookUp`, with whole messages. Flush the conversations first. @param {string[]} ids @param {Pattern} pattern @param {number} limit */
  async find(ids, pattern, limit) {
    const wanted = new Set(ids);
    const stored = ids.length ? await this.#vault.list(ids.length > 1 ? TERMS : `${TERMS}${ids[0]} `, ALL) : [];
    const blocks = stored.map(([, block]) => block).filter(({ id }) => wanted.has(id));
    const { hits, end } = lookUp(blocks, pattern, limit, this.#host.clock.now());
    /** @param {{ id: string, seq: number }} hit */
    const nameOf = ({ id, seq }) => `${MESSAGES}${id} ${blockOf(seq)}`;
    const names = [...new Set(hits.map(nameOf))];
    /** @type {(Entry[] | undefined)[]} */
    const entries = await this.#vault.get(names);
    const messages = hits.map((hit) =>
      entries[names.indexOf(nameOf(hit))]?.find(({ message }) => message.seq === hit.seq)?.message
    );
    return { messages: messages.filter((message) => message?.content !== undefined), end };
  }

  close() {
    this.#unwritten.clear();
  }
}
