// Keeps body keys on the server for the user's future devices, encrypted with the archive key. They go into blocks, which
// are uploaded when they are complete, or after ten minutes. The standby covers a device that is lost meanwhile.
// A key that no block can take is a record of its own, named by its body's hash if that is still free.

import { utf8 } from "../../../mls/bytes.js";
import { expandWithLabel } from "../../../mls/labeled.js";
import { openRecord, sealRecord } from "../base/ciphers.js";
import { batches, encode } from "../base/encoding.js";
import { expect, lookUpRecords, RECORDS } from "../base/responses.js";
import { countsIn, nameOf } from "../core/body-names.js";
import { blockID, blockOf, openBlock, sealBlock } from "./key-blocks.js";

/** @import { Vault } from "../base/vault.js" */
/** @import { Identity } from "../identity/identity.js" */
/** @import { BodyKey, Bytes, Host, Parcel } from "../types.d.ts" */
/** @import { Named } from "./keyring.js" */

/** @typedef {{ archiveKey: Bytes, number: number }} Block */
/** @typedef {BodyKey & { sent?: { after: number, tag: string } }} Unplaced `sent` finds an own key's entry in the log. */

const BATCH_MAX = 200, ATTEMPTS_MAX = 3;
const SOON_MS = 300, RETRY_MS = 5_000, WAIT_MS = 600_000;
/** An upload takes up to three requests, so it waits for this many keys. */
const UPLOAD_KEYS = 64;
/** A record begins with its random nonce, which has this many characters. */
const NONCE_LENGTH = 16;
export const KEYS = "block keys ";
const UPLOAD = "block upload ", SINGLE = "unarchived ";
/** For each conversation, the position before which retention has freed its blocks. */
export const ARCHIVED_FROM = "archived from ";
/** The account key under whose secret this device's keys were archived. */
const ARCHIVED_UNDER = "archived under";
const WAITING_SINCE = "archive waits since";

/** The record of a key whose hash names another record already. No member can compute this ID. @param {Bytes} archiveKey @param {Named} body */
const spareID = async (archiveKey, body) =>
  encode(await expandWithLabel(archiveKey, "martlet spare", utf8(nameOf(body))));

/** @param {Bytes[]} archiveKeys @param {Named[]} bodies */
const spareIDs = (archiveKeys, bodies) =>
  Promise.all(archiveKeys.flatMap((archiveKey) => bodies.map((body) => spareID(archiveKey, body))));

export class Archive {
  #host;
  #vault;
  #identity;
  #place;
  /** The keys that were queued since the last upload. */
  #queued = 0;
  #isScheduled = false;
  #isWaiting = false;
  #promptUntil = 0;

  /** @param {Host} host @param {Vault} vault @param {Identity} identity @param {(keys: Unplaced[]) => Promise<void>} place Moves own keys into their blocks. */
  constructor(host, vault, identity, place) {
    this.#host = host;
    this.#vault = vault;
    this.#identity = identity;
    this.#place = place;
  }

  /** @param {string[]} ids */
  async #lookUp(ids) {
    const records = [];
    for (const batch of batches([...new Set(ids)], BATCH_MAX)) records.push(...await lookUpRecords(this.#host, batch));
    return records;
  }

  /** Resolves to the other records that the archive has kept in their places. @param {(Parcel & { replaces?: string })[]} records */
  async #post(records) {
    /** @type {Parcel[]} */
    const kept = [];
    for (const batch of batches(records, BATCH_MAX)) {
      const response = this.#host.request("POST", "/v1/users/me/archive", { records: batch, bulk: true });
      kept.push(...(await expect(RECORDS, response)).records);
    }
    return kept.filter((each) => records.some(({ id, data }) => id === each.id && data !== each.data));
  }

  /**
   * Changes blocks, which the user's other devices change too. Resolves to the new content of those that it could not
   * write; that is undefined if it is too large.
   * @param {Map<string, Block>} blocks
   * @param {(keys: BodyKey[], id: string) => BodyKey[]} revise Either adds keys or removes some.
   */
  async #revise(blocks, revise) {
    /** @type {Map<string, string | undefined>} */
    const failed = new Map();
    let present = await this.#lookUp([...blocks.keys()]), due = [...blocks];
    for (let attempts = 1; due.length; attempts++) {
      const writes = [];
      for (const [id, { archiveKey, number }] of due) {
        const record = present.find((each) => each.id === id);
        const before = record ? await openBlock(archiveKey, record, number) : [], after = revise(before, id);
        if (after.length === before.length) continue;
        const data = await sealBlock(archiveKey, id, after);
        if (!data || attempts > ATTEMPTS_MAX) failed.set(id, data);
        else writes.push({ id, data, replaces: record?.data.slice(0, NONCE_LENGTH) });
      }
      present = await this.#post(writes);
      due = due.filter(([id]) => present.some((each) => each.id === id));
    }
    return failed;
  }

  /** The blocks that may have these bodies' keys, by ID. @param {Bytes[]} archiveKeys @param {string} conversation @param {Named[]} bodies */
  async #blocksFor(archiveKeys, conversation, bodies) {
    const numbers = [...new Set(bodies.filter(({ position }) => Number(position) > 0).map(blockOf))];
    const blocks = archiveKeys.flatMap((archiveKey) => numbers.map((number) => ({ archiveKey, number })));
    const ids = await Promise.all(blocks.map(({ archiveKey, number }) => blockID(archiveKey, conversation, number)));
    return new Map(ids.map((id, at) => [id, blocks[at]]));
  }

  /** @param {string} conversation @param {Named[]} wanted */
  async find(conversation, wanted) {
    // While a device is being unlocked, it cannot tell the current archive key from a retired one. This waits for that.
    if (!this.#identity.proof) await this.#identity.load();
    const archiveKeys = this.#identity.archiveKeys(), bodies = new Map(wanted.map((body) => [nameOf(body), body]));
    /** @type {Map<string, BodyKey>} */
    const found = new Map();
    /** @param {Bytes[]} blockKeys @param {Named[]} missing @param {string[]} singles */
    const search = async (blockKeys, missing, singles) => {
      const blocks = await this.#blocksFor(blockKeys, conversation, missing);
      const records = await this.#lookUp([...blocks.keys(), ...singles]);
      // The secret may have been replaced while the server held the response back.
      const [current] = this.#identity.proof ? this.#identity.archiveKeys() : [], { accountKey } = this.#identity;
      for (const record of records) {
        const { archiveKey, keys } = await openEither(record, blocks.get(record.id), archiveKeys);
        for (const key of keys.filter((key) => bodies.has(nameOf(key)) && countsIn(key, conversation))) {
          // A revoked device has the earlier archive keys too, so they prove nothing about the sender.
          const origin = String(archiveKey) !== String(current) && RETIRED;
          const candidate = {
            ...key,
            conversation,
            position: key.position ?? bodies.get(nameOf(key))?.position,
            isArchived: true,
            // A thief could name the next account key.
            fetchedUnder: (key.fetchedUnder ?? accountKey) === accountKey ? accountKey : "earlier",
            ...origin,
          };
          const before = found.get(nameOf(key));
          if (!before || before.isFromRetiredArchive && !origin) found.set(nameOf(key), candidate);
        }
      }
    };
    if (archiveKeys.length) await search(archiveKeys.slice(0, 1), wanted, wanted.map(({ id }) => id));
    const missing = wanted.filter((body) => !found.has(nameOf(body)));
    if (missing.length) await search(archiveKeys.slice(1), missing, await spareIDs(archiveKeys, missing));
    return found;
  }

  /** Call it with the changes that were written. @param {Map<string, unknown>} changes */
  stored(changes) {
    const { length } = [...changes.keys()].filter((name) => name.startsWith(UPLOAD) || name.startsWith(SINGLE));
    this.#queued += length;
    if (length) this.schedule();
  }

  /** A new device should not have to wait, also not for the keys that this one is about to get. */
  hurry() {
    this.#promptUntil = this.#host.clock.now() + WAIT_MS;
    this.#uploadAfter(0, true, true);
  }

  /** Uploads complete blocks soon, and the rest within ten minutes, even if the program is restarted meanwhile. */
  async schedule() {
    const { clock, log } = this.#host, isPrompt = !this.#identity.hasStandby || clock.now() < this.#promptUntil;
    if (isPrompt || this.#queued >= UPLOAD_KEYS) this.#uploadAfter(SOON_MS, isPrompt);
    if (isPrompt || this.#isWaiting) return;
    this.#isWaiting = true;
    const now = clock.now(), failed = log.failed("timing the archive");
    const [since = now] = await this.#vault.get([WAITING_SINCE]).catch(failed) ?? [];
    if (since === now) await this.#vault.write([[WAITING_SINCE, now]]).catch(failed);
    clock.after(WAIT_MS - Math.abs(now - since), async () => {
      await this.#vault.write([[WAITING_SINCE, undefined]]).catch(failed);
      this.#isWaiting = false;
      this.#uploadAfter(SOON_MS, true, true);
    });
  }

  /** @param {number} delay @param {boolean} isAll @param {boolean} [isExtra] Also if another upload is scheduled. */
  #uploadAfter(delay, isAll, isExtra) {
    const { clock, log } = this.#host;
    if (this.#isScheduled && !isExtra) return;
    this.#isScheduled = true;
    clock.after(delay, () => {
      this.#isScheduled = false;
      this.upload(isAll).catch((error) => log.failed("archiving")(error) ?? this.#uploadAfter(RETRY_MS, true));
    });
  }

  /** Uploads the keys that are not in the archive yet. A full archive is announced. @param {boolean} isAll Otherwise only complete blocks. */
  upload(isAll = true) {
    const vault = this.#vault;
    return vault.lock("archive", async () => {
      this.#queued = 0;
      await this.#renewIfDue();
      for (let isOver = false; this.#identity.proof && !isOver;) {
        const unplaced = await vault.list(SINGLE, BATCH_MAX);
        await this.#place(unplaced.map(([, key]) => key));
        const singles = (isAll ? await vault.list(SINGLE, BATCH_MAX) : [])
          .filter(([name]) => unplaced.some(([each]) => each === name));
        const stored = await vault.list(UPLOAD, BATCH_MAX), queued = queuedBlocks(stored, isAll);
        // The server can delay `place` until the secret is replaced. Later keys must not go under the old one (T8).
        await this.#identity.reload();
        if (!this.#identity.proof) return;
        const [archiveKey] = this.#identity.archiveKeys();
        const rest = await this.#uploadBlocks(archiveKey, queued.map((block) => block.map(([, key]) => key)));
        await this.#uploadSingles(archiveKey, [...singles.map(([, { sent: _, ...key }]) => key), ...rest]);
        const done = [...singles, ...queued.flat()];
        if (done.length) await vault.write(done.map(([name]) => [name, undefined]));
        isOver = !isAll || unplaced.length < BATCH_MAX && stored.length < BATCH_MAX;
      }
    }).catch((error) => {
      if (error.code !== "storage_full") throw error;
      this.#host.log.failed("archiving")(error);
      this.#host.emit({ kind: "archive_full" });
    });
  }

  /** Any member can name any hash, so another key may have that record. @param {Bytes} archiveKey @param {BodyKey[]} keys */
  async #uploadSingles(archiveKey, keys) {
    const sealed = async (/** @type {string} */ id, /** @type {object} */ key) => ({
      id,
      data: await sealRecord(archiveKey, id, key),
    });
    const taken = new Map();
    for (const record of await this.#post(await Promise.all(keys.map(({ id, ...key }) => sealed(id, key))))) {
      taken.set(record.id, (await openEither(record, undefined, [archiveKey])).keys[0]?.sender);
    }
    const displaced = keys.filter(({ id, sender }) => taken.has(id) && taken.get(id) !== sender);
    await this.#post(await Promise.all(displaced.map(async (key) => sealed(await spareID(archiveKey, key), key))));
  }

  /** Returns the keys that the archive's blocks lack afterwards. @param {Bytes} archiveKey @param {BodyKey[][]} queued */
  async #uploadBlocks(archiveKey, queued) {
    /** @type {Map<string, Block & { keys: BodyKey[] }>} */
    const blocks = new Map();
    for (const keys of queued) {
      const number = blockOf(keys[0]);
      blocks.set(await blockID(archiveKey, String(keys[0].conversation), number), { archiveKey, number, keys });
    }
    const keysFor = (/** @type {string} */ id) => blocks.get(id)?.keys ?? [];
    const failed = await this.#revise(
      blocks,
      (known, id) => [...known, ...keysFor(id).filter((key) => !known.some((each) => nameOf(each) === nameOf(key)))],
    );
    return [...failed.keys()].flatMap(keysFor);
  }

  /** A new secret vouches for the keys that this device has, so that later devices show the same history (K9). */
  async #renewIfDue() {
    const account = this.#identity.proof?.account_key, [before] = await this.#vault.get([ARCHIVED_UNDER]);
    if (!account || account === before) return;
    const starts = new Map(await this.#vault.list(ARCHIVED_FROM, 2 ** 31 - 1));
    for (const part of batches(before ? await this.#vault.list(KEYS, 2 ** 31 - 1) : [], BATCH_MAX)) {
      await this.#vault.write(
        uploadsOf(part).filter(([name, { position = 0 }]) =>
          position >= (starts.get(ARCHIVED_FROM + name.split(" ")[2]) ?? 0)
        ),
      );
    }
    await this.#vault.write([[ARCHIVED_UNDER, account]]);
  }

  /** A restore may have undone the upload of keys that others shared, and the standby never had those. @param {string} id */
  async restored(id) {
    const vault = this.#vault;
    // A key that is being deleted must not be queued.
    await vault.lock("keyring", async () => {
      const [start = 0] = await vault.get([ARCHIVED_FROM + id]);
      const shared = uploadsOf(await vault.list(`${KEYS}${id} `, 2 ** 31 - 1))
        .filter(([, { epoch, position = 0 }]) => epoch === undefined && position >= start);
      if (!shared.length) return;
      await vault.write(shared);
      this.hurry();
    });
  }

  /** Deletes the keys of deleted messages. After a failure, the next call continues. */
  prune() {
    // An upload must not bring one of them back.
    return this.#vault.lock("archive", async () => {
      await this.#rewrite();
      for (let unwanted; (unwanted = await this.#vault.list("unwanted ", BATCH_MAX)).length;) {
        const isUnlocked = !!this.#identity.proof;
        for (
          const [conversation, bodies] of Map.groupBy(unwanted.map(([, body]) => body), (body) => body.conversation)
        ) {
          await this.#delete(conversation, bodies);
        }
        // A locked device cannot open what was archived under the next secret, so it tries again later.
        if (!isUnlocked || !this.#identity.proof) return;
        await this.#vault.write(unwanted.map(([name]) => [name, undefined]));
      }
    }).catch(this.#host.log.failed("deleting archived keys"));
  }

  /** Spares a key that is not from the member who named its body. @param {string} conversation @param {Named[]} bodies */
  async #delete(conversation, bodies) {
    const archiveKeys = this.#identity.archiveKeys(),
      blocks = await this.#blocksFor(archiveKeys, conversation, bodies);
    const singles = [...bodies.map(({ id }) => id), ...await spareIDs(archiveKeys, bodies)], ids = [];
    const isUnwanted = (/** @type {BodyKey} */ key) =>
      bodies.some(({ id, sender = key.sender }) => id === key.id && sender === key.sender);
    for (const record of await this.#lookUp(singles)) {
      // A member can name the ID of any record, so one that does not open is spared.
      if ((await openEither(record, undefined, archiveKeys)).keys.some(isUnwanted)) ids.push(record.id);
    }
    for (const [id, data] of await this.#revise(blocks, (keys) => keys.filter((key) => !isUnwanted(key)))) {
      await this.#vault.write([["rewrite " + id, { id, data }]], true);
    }
    await this.#rewrite();
    for (const batch of batches(ids, BATCH_MAX)) {
      await this.#host.request("POST", "/v1/users/me/archive/delete", { ids: batch });
    }
  }

  /** For a server that does not replace records. A block's new content is stored first, because this takes two requests. */
  async #rewrite() {
    for (let due; (due = await this.#vault.list("rewrite ", BATCH_MAX)).length;) {
      await this.#host.request("POST", "/v1/users/me/archive/delete", { ids: due.map(([, { id }]) => id) });
      await this.#post(due.map(([, record]) => record).filter(({ data }) => data));
      await this.#vault.write(due.map(([name]) => [name, undefined]));
    }
  }
}

/** @param {string} name @param {Map<string, BodyKey>} block @returns {[string, BodyKey][]} */
const fieldsOf = (name, block) => [...block].map(([field, key]) => [`${name}\t${field}`, key]);

/** The queue's entries for blocks of this device's keys. @param {[string, Map<string, BodyKey>][]} blocks */
export const uploadsOf = (blocks) => blocks.flatMap(([name, keys]) => fieldsOf(name.replace(KEYS, UPLOAD), keys));

/**
 * The queue's entries, by the archive's block. A block is complete once the log has reached its end.
 * @param {[string, Map<string, BodyKey>][]} stored
 * @param {boolean} isAll
 */
function queuedBlocks(stored, isAll) {
  return [...Map.groupBy(stored, ([name]) => name.split(" ")[2])].flatMap(([conversation, blocks]) => {
    const entries = blocks.flatMap(([name, block]) => fieldsOf(name, block))
      .map(([name, key]) => /** @type {[string, BodyKey]} */ ([name, { ...key, conversation }]));
    const open = blockOf({ position: Math.max(...entries.map(([, { position = 0 }]) => position)) + 1 });
    return [
      ...Map.groupBy(entries.filter(([, key]) => isAll || blockOf(key) < open), ([, key]) => blockOf(key)).values(),
    ];
  });
}

const RETIRED = /** @type {const} */ ({ doubt: "retired_key", isFromRetiredArchive: true });

/**
 * The keys in a record, and the archive key that opens it.
 * @param {Parcel} record
 * @param {Block | undefined} block Undefined for the record of one key.
 * @param {Bytes[]} archiveKeys
 * @returns {Promise<{ archiveKey?: Bytes, keys: BodyKey[] }>}
 */
async function openEither(record, block, archiveKeys) {
  if (block) return { archiveKey: block.archiveKey, keys: await openBlock(block.archiveKey, record, block.number) };
  for (const archiveKey of archiveKeys) {
    const key = await openRecord([archiveKey], record.id, record.data);
    if (key) return { archiveKey, keys: [{ id: record.id, ...key }] };
  }
  return { keys: [] };
}
