// This device's keys and the account's secret. One random secret, shown as the recovery code, yields the account's
// signature key and archive key. A device without it is locked: nobody adds it to a group.

import { utf8 } from "../mls/bytes.js";
import { random, signatureKeyPair } from "../mls/crypto.js";
import { createKeyPackage } from "../mls/key-package.js";
import { expandWithLabel } from "../mls/labeled.js";
import { openRecord, sealRecord } from "./ciphers.js";
import { decode, encode, listOf } from "./encoding.js";
import { failure, isRejection } from "./errors.js";
import { certify, INVITES_EXTENSION } from "./roster.js";

/** @import { Bytes, DeviceProof, Host, Json, KeyPair } from "./types.d.ts" */
/** @import { Vault } from "./vault.js" */

const DAY_MS = 86_400_000;
const PACKAGE_LIFETIME_MS = 365 * DAY_MS, RENEW_PACKAGES_AFTER_MS = 30 * DAY_MS;
const PACKAGE_STOCK = 10;
const EARLIER_KEYS_MAX = 200;
/** With this many, a marker fits into an archive record. */
const MARKER_KEYS_MAX = 24;

/**
 * @typedef {object} Saved
 * @property {string} device_id
 * @property {Bytes} seed Of the device's signature key.
 * @property {Bytes} [secret]
 * @property {Bytes} [nextSecret] Becomes the secret once the server has its key.
 * @property {string[]} replaces The account keys that this device has replaced.
 * @property {string[]} earlier The archive keys of former secrets.
 * @property {DeviceProof} [proof] Set while the server lists the secret's key.
 * @property {string} [joinedWith] The certificate with which the device has joined all conversations.
 * @property {{ message: string, at: number }} [lastResort]
 */

export class Identity {
  #host;
  #vault;
  /** @type {Saved} */
  #saved = { device_id: "", seed: new Uint8Array(0), replaces: [], earlier: [] };
  /** @type {KeyPair} */
  #keys = { publicKey: new Uint8Array(0), privateKey: new Uint8Array(0) };

  /** @param {Host} host @param {Vault} vault */
  constructor(host, vault) {
    this.#host = host;
    this.#vault = vault;
  }

  /** Undefined while the device is locked. */
  get proof() {
    return this.#saved.proof;
  }

  /** The MLS device. Its credential is its signature key; `proof` ties that to the account. */
  get device() {
    return { identity: this.#keys.publicKey, signatureKeys: this.#keys, supportedExtensions: [INVITES_EXTENSION] };
  }

  get key() {
    return encode(this.#keys.publicKey);
  }

  get hasJoinedAll() {
    return this.#saved.joinedWith === this.proof?.certificate;
  }

  /** Throws while the device is locked. */
  unlocked() {
    const { proof, secret } = this.#saved;
    if (proof && secret) return { proof, secret };
    throw failure(
      "keys_locked",
      "this device lacks the account's keys: enter the recovery code, or link it by QR code",
    );
  }

  /** @param {Bytes} secret @param {string} purpose */
  derive(secret, purpose) {
    return expandWithLabel(secret, "martlet " + purpose, utf8(this.#host.user_id));
  }

  /** The current key first. */
  async archiveKeys() {
    const { secret, earlier } = this.#saved;
    return secret ? [await this.derive(secret, "archive"), ...earlier.map(decode)] : [];
  }

  /** Takes the stored record, which another tab may have changed. @param {Saved | undefined} saved */
  async adopt(saved) {
    if (saved?.device_id !== this.#host.device_id) return;
    const before = this.#saved;
    if (encode(saved.seed) !== encode(before.seed)) this.#keys = await signatureKeyPair(saved.seed);
    this.#saved = saved;
    const isChanged = before.device_id && before.proof?.certificate !== saved.proof?.certificate;
    if (isChanged) this.#host.emit({ kind: "status", status: saved.proof ? "ready" : "locked" });
  }

  /** @param {Partial<Saved>} changes @param {[string, Json][]} more */
  async #save(changes, more = []) {
    const saved = { ...this.#saved, ...changes };
    await this.#vault.write([["identity", saved], ...more], true);
    await this.adopt(saved);
  }

  /** Runs `work` on the stored record. A new sign-in gets a new device key. @type {<T>(work: () => Promise<T>) => Promise<T>} */
  #change(work) {
    return this.#vault.lock("identity", async () => {
      const [saved] = await this.#vault.get(["identity"]), { device_id } = this.#host;
      if (saved?.device_id === device_id) await this.adopt(saved);
      else await this.#save({ ...saved, device_id, seed: random(32), proof: undefined, lastResort: undefined });
      return work();
    });
  }

  load() {
    return this.#change(() => Promise.resolve());
  }

  /** Brings the server's directory in line with this device, also after the cluster was restored from a backup. */
  publish() {
    return this.#change(async () => this.#publish(await this.#listing()));
  }

  /** Replaces the secret. Contacts see that the keys changed, and the user's other devices become locked. */
  replace() {
    return this.#change(async () => {
      const listing = await this.#listing();
      const replaces = [...this.#saved.replaces, listing.account_key].filter(Boolean).slice(-EARLIER_KEYS_MAX);
      await this.#save({ nextSecret: random(32), replaces });
      await this.#publish(listing);
    });
  }

  /** Takes the account's secret, or a former one, which opens only its part of the archive. @param {Bytes} secret */
  restore(secret) {
    return this.#change(async () => {
      const listing = await this.#listing();
      const isCurrent = encode((await this.#accountKeys(secret)).publicKey) === listing.account_key;
      const marker = isCurrent ? undefined : await this.#marker(secret), was_replaced = !!marker;
      if (!isCurrent && !(this.proof && was_replaced)) {
        throw failure("wrong_recovery_code", "this is not the account's current recovery code", { was_replaced });
      }
      const former = isCurrent ? this.#saved.secret : secret;
      await this.#save({
        earlier: await this.#earlierWith(former, marker),
        ...(isCurrent && { secret, nextSecret: undefined }),
      });
      await this.#publish(listing);
    });
  }

  /** @param {string} certificate */
  markJoined(certificate) {
    return this.#change(() => this.#save({ joinedWith: certificate }));
  }

  async #listing() {
    const { users } = await this.#host.request("POST", "/v1/encryption/devices", { user_ids: [this.#host.user_id] });
    return users[0] ?? { devices: [] };
  }

  /** @param {Bytes} secret */
  async #accountKeys(secret) {
    return signatureKeyPair(await this.derive(secret, "account"));
  }

  /** @param {Bytes | undefined} secret @param {string[]} more */
  async #earlierWith(secret, more = []) {
    const added = secret ? [encode(await this.derive(secret, "archive"))] : [];
    return [...new Set([...this.#saved.earlier, ...more, ...added])].slice(-EARLIER_KEYS_MAX);
  }

  /**
   * Every secret leaves a marker in the archive, with the archive keys of the secrets before it. Unlike the account's
   * backup, it outlasts a reset. Undefined if the secret was never used.
   * @param {Bytes} secret
   * @returns {Promise<string[] | undefined>}
   */
  async #marker(secret) {
    const ids = [encode(await this.derive(secret, "marker"))];
    const { records: [record] } = await this.#host.request("POST", "/v1/users/me/archive/lookup", { ids });
    return record && listOf(await openRecord([await this.derive(secret, "archive")], "marker", record.data));
  }

  /** @param {Json} listing */
  async #publish(listing) {
    if (!listing.account_key && !this.#saved.secret && !this.#saved.nextSecret) {
      await this.#save({ nextSecret: random(32) });
    }
    const { nextSecret } = this.#saved;
    if (nextSecret) {
      const earlier = await this.#earlierWith(this.#saved.secret);
      try {
        listing = await this.#publishAccount(listing, nextSecret, earlier);
      } catch (error) {
        if (isRejection(error)) await this.#save({ nextSecret: undefined, replaces: [] });
        throw error;
      }
      const isTaken = listing.account_key === encode((await this.#accountKeys(nextSecret)).publicKey);
      await this.#save({ nextSecret: undefined, ...(isTaken && { secret: nextSecret, earlier, proof: undefined }) });
    }
    const { secret } = this.#saved;
    let proof;
    if (secret) {
      const backup = listOf(listing.backup && await openRecord(await this.archiveKeys(), "backup", listing.backup));
      const earlier = await this.#earlierWith(undefined, backup), keys = await this.#accountKeys(secret);
      if (listing.account_key !== encode(keys.publicKey) || earlier.length > backup.length) {
        listing = await this.#publishAccount(listing, secret, earlier);
      }
      if (earlier.length > this.#saved.earlier.length) await this.#save({ earlier });
      const { user_id, device_id } = this.#host;
      if (listing.account_key === encode(keys.publicKey)) proof = await certify(keys, user_id, device_id, this.key);
    }
    await this.#publishDevice(listing, proof);
    if (proof?.certificate !== this.proof?.certificate) await this.#save({ proof });
  }

  /** Returns the new listing. Leaves another device's key alone. @param {Json} listing @param {Bytes} secret @param {string[]} earlier */
  async #publishAccount(listing, secret, earlier) {
    const account_key = encode((await this.#accountKeys(secret)).publicKey), present = listing.account_key;
    const replaces = present === account_key ? undefined : present;
    if (replaces && !this.#saved.replaces.includes(replaces)) return listing;
    const archiveKey = await this.derive(secret, "archive"), backup = await sealRecord(archiveKey, "backup", earlier);
    const data = await sealRecord(archiveKey, "marker", earlier.slice(-MARKER_KEYS_MAX));
    const marker = { id: encode(await this.derive(secret, "marker")), data };
    await this.#host.request("POST", "/v1/users/me/archive", { records: [marker] });
    return this.#host.request("PUT", "/v1/users/me/account-key", { account_key, replaces, backup }).catch((error) => {
      if (error.code !== "duplicate_mismatch") throw error;
      return this.#listing();
    });
  }

  /** @param {Json} listing @param {DeviceProof | undefined} proof */
  async #publishDevice(listing, proof) {
    const { device_id } = this.#host, now = Date.now();
    const listed = listOf(listing.devices).find((device) => device.device_id === device_id);
    const isListed = listed?.signature_key === this.key && listed.certificate === proof?.certificate;
    const isOld = !(now - (this.#saved.lastResort?.at ?? 0) < RENEW_PACKAGES_AFTER_MS);
    const stock = isListed && !isOld ? listed.key_packages : 0;
    if (isListed && (!proof || stock >= PACKAGE_STOCK / 2)) return;

    /** @param {boolean} lastResort */
    const create = (lastResort) =>
      createKeyPackage(this.device, { lastResort, lifetimeSeconds: PACKAGE_LIFETIME_MS / 1_000 });
    const oneTime = await Promise.all(Array.from({ length: proof ? PACKAGE_STOCK - stock : 0 }, () => create(false)));
    const renewed = proof && isOld ? [await create(true)] : [];
    const expired = (await this.#vault.list("package ")).filter(([, own]) => own.expiresAt + PACKAGE_LIFETIME_MS < now);
    // The private keys are stored before anyone can use the packages.
    await this.#save(renewed.length ? { lastResort: { message: encode(renewed[0].message), at: now } } : {}, [
      ...[...oneTime, ...renewed].map((
        own,
      ) => /** @type {[string, Json]} */ (["package " + encode(own.reference), own])),
      ...expired.map(([key]) => /** @type {[string, Json]} */ ([key, undefined])),
    ]);
    await this.#host.request("PUT", `/v1/users/me/devices/${encodeURIComponent(device_id)}/key-packages`, {
      signature_key: this.key,
      certificate: proof?.certificate,
      temporary: this.#vault.isTemporary,
      last_resort: this.#saved.lastResort?.message,
      key_packages: oneTime.map(({ message }) => encode(message)),
    });
  }
}
