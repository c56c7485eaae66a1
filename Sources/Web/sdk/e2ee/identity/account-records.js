// The user's choices that hold on all the account's devices: verifications, preferences and consent to plaintext. They
// are in the archive, under IDs that tell the server nothing. The server can withhold one, but can neither make one up
// nor bring back one that this device knows to be outdated (T15).

import { conform, flag, list, name, number, object } from "../../basics/schema.js";
import { openRecord, sealRecord } from "../base/ciphers.js";
import { batches, encode } from "../base/encoding.js";
import { lookUpRecords } from "../base/responses.js";

/** @import { Vault } from "../base/vault.js" */
/** @import { Host } from "../types.d.ts" */
/** @import { Identity } from "./identity.js" */

/** @typedef {{ at: number, isOn?: boolean, key?: string, isVerified?: boolean, isCarried?: boolean, earlier?: string[] }} Choice The later one wins. */
/** @typedef {{ choice: Choice, account?: string }} Stored The archive of the secret `account` has it. */

/** A time that is further ahead counts as none, so that a thief cannot outrank all later choices. */
export const CLOCK_SKEW_MAX_MS = 3 * 86_400_000;
export const RECORD_PREFIX = "record ";
const BATCH_MAX = 200, STORED_MAX = 100_000;
const CHOICE = object({ at: number }, {
  isOn: flag,
  key: name,
  isVerified: flag,
  isCarried: flag,
  earlier: list(name),
});

export class AccountRecords {
  #host;
  #vault;
  #identity;

  /** @param {Host} host @param {Vault} vault @param {Identity} identity */
  constructor(host, vault, identity) {
    this.#host = host;
    this.#vault = vault;
    this.#identity = identity;
  }

  /** The choices that this device has. @param {string[]} names @returns {Promise<(Choice | undefined)[]>} */
  async stored(names) {
    const entries = await this.#vault.get(names.map((name) => RECORD_PREFIX + name), [RECORD_PREFIX]);
    return entries.map((entry) => entry?.choice);
  }

  /**
   * The later of this device's and the archive's choice, for each name.
   * @param {string[]} names
   * @param {boolean} [isKept] The archive's are stored, and so outlast the secret. A thief could have made them.
   */
  async fetch(names, isKept = true) {
    const account = this.#identity.proof?.account_key, archived = await this.#lookUp(names);
    /** @type {[string, Stored][]} */
    const found = archived.flatMap(({ choice }, at) => choice ? [[names[at], { choice, account }]] : []);
    if (isKept) await this.#store(found);
    return (await this.stored(names)).map((own, at) => {
      const { choice } = archived[at] ?? {};
      return choice && choice.at > (own?.at ?? -1) ? choice : own;
    });
  }

  /** Stores a choice, unless this device has a later one. `upload` sends it. @param {string} name @param {Choice} choice */
  put(name, choice) {
    return this.#store([[name, { choice }]]);
  }

  /** Records a fact that never changes. @param {string} name */
  async mark(name) {
    if ((await this.stored([name]))[0]) return;
    await this.put(name, { at: 1 });
    await this.upload();
  }

  /** @param {[string, Stored][]} entries @param {boolean} [isUploaded] */
  async #store(entries, isUploaded) {
    if (!entries.length) return;
    await this.#vault.lock("records", async () => {
      const stored = await this.stored(entries.map(([name]) => name));
      const due = entries.filter(([, { choice, account }], at) =>
        choice.at > (stored[at]?.at ?? -1) || isUploaded && choice.at === stored[at]?.at ||
        // This device's date was wrong then.
        !account && Number(stored[at]?.at) > this.#host.clock.now() + CLOCK_SKEW_MAX_MS
      );
      if (due.length) await this.#vault.write(due.map(([name, entry]) => [RECORD_PREFIX + name, entry]), true);
    });
  }

  /** Empty while the device is locked. A revoked device has the earlier archive keys, so only the current one counts. @param {string[]} names */
  async #lookUp(names) {
    await this.#identity.reload();
    if (!this.#identity.proof) return [];
    const { secret } = this.#identity.unlocked(), key = await this.#identity.derive(secret, "archive");
    const ids = (await Promise.all(names.map((name) => this.#identity.derive(secret, name)))).map(encode);
    const records = new Map();
    for (const batch of batches(ids, BATCH_MAX)) {
      for (const { id, data } of await lookUpRecords(this.#host, batch)) records.set(id, data);
    }
    await this.#identity.reload();
    const isCurrent = String(this.#identity.unlocked().secret) === String(secret);
    return await Promise.all(ids.map(async (id) => {
      const data = records.get(id);
      /** @type {Choice | undefined} */
      const choice = data && isCurrent ? conform(CHOICE, await openRecord([key], id, data)) : undefined;
      // A thief's choice must not outrank all later ones.
      const isPlausible = Number(choice?.at) < this.#host.clock.now() + CLOCK_SKEW_MAX_MS;
      return { id, key, choice: isPlausible ? choice : undefined, exists: !!data };
    }));
  }

  /** Uploads the choices that are new, and all after the account's secret has changed. The next connection retries. */
  upload() {
    const { request, log } = this.#host;
    return this.#vault.lock("uploading records", async () => {
      const account = this.#identity.proof?.account_key;
      /** @type {[string, Stored][]} */
      const all = account ? await this.#vault.list(RECORD_PREFIX, STORED_MAX) : [];
      for (const due of batches(all.filter(([, entry]) => entry.account !== account), BATCH_MAX)) {
        const names = due.map(([name]) => name.slice(RECORD_PREFIX.length));
        const later = (await this.#lookUp(names)).map((archived, at) => ({ ...archived, own: due[at][1].choice }))
          .filter(({ choice, own }) => !choice || choice.at < own.at);
        const ids = later.filter(({ exists }) => exists).map(({ id }) => id);
        const records = await Promise.all(
          later.map(async ({ id, key, own }) => ({ id, data: await sealRecord(key, id, own) })),
        );
        // The archive keeps the first record with an ID.
        if (ids.length) await request("POST", "/v1/users/me/archive/delete", { ids });
        if (records.length) await request("POST", "/v1/users/me/archive", { records });
        if (this.#identity.proof?.account_key !== account) return;
        await this.#store(due.map(([, { choice }], at) => [names[at], { choice, account }]), true);
      }
    }).catch(log.failed("uploading choices"));
  }
}
