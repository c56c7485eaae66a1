// This device's keys and the account's secret. One random secret, shown as the recovery code, yields the account's
// signature key and archive key. A device without it is locked: nobody adds it to a group. Both outlast a session.

import { utf8 } from "../../../mls/bytes.js";
import { random, signatureKeyPair } from "../../../mls/crypto.js";
import { expandWithLabel } from "../../../mls/labeled.js";
import { openRecord, sealRecord } from "../base/ciphers.js";
import { decode, encode, listOf } from "../base/encoding.js";
import { failure, isRejection } from "../base/errors.js";
import { publishDevice } from "./key-packages.js";
import { OwnDevices } from "./own-devices.js";
import { archiveIfPossible, findParcel, packBackup, unpackBackup } from "./parcels.js";
import { expect, LISTING, listKeys, lookUpRecords } from "../base/responses.js";
import { certify, deviceOf } from "../base/signatures.js";
import { heirsAmong } from "../core/devices.js";
import { FORMER_MAX } from "../core/pins.js";
import { checkOf } from "./codes.js";
import { publishStandby } from "./standby.js";
import { bequeath, inherit } from "./succession.js";

/** @import { LastResort } from "./key-packages.js" */
/** @import { Bytes, DeviceProof, Host, Json, KeyPair, Listing, Parcel } from "../types.d.ts" */
/** @import { Vault } from "../base/vault.js" */

const SECRET_BYTES = 32;
const EARLIER_KEYS_MAX = 200, SKIPPED_MAX = 2_000;
/** With this many, a marker fits into an archive record. */
const MARKER_KEYS_MAX = 24;
/** How many revocations a device can miss and still get the secret. */
const SUCCESSIONS_MAX = 16;

/** The archive keys in a list that a thief may have written. @param {unknown} list */
const keysIn = (list) => listOf(list).filter((key) => typeof key === "string" && /^[\w-]{43}$/.test(key));

/**
 * @typedef {object} Saved
 * @property {string} device_id
 * @property {Bytes} seed Of the device's signature key.
 * @property {Bytes} [secret]
 * @property {Bytes} [nextSecret] Becomes the secret once the server has its key.
 * @property {{ parcels: Parcel[], revoked: string[], isReset?: boolean }} [succession] Gives `nextSecret` to the devices
 *   that were not revoked. It is missing if the user has asked for a new secret.
 * @property {{ secret: Bytes, revoked: string[] }[]} [offered] The secrets that other devices have handed down, up to the
 *   account's present one. They count once the user confirms the last.
 * @property {"replaced" | "exposed"} [retired] Why `secret` must not be used again, whatever the server lists (T15).
 * @property {string[]} replaces The account keys that this device has replaced.
 * @property {string[]} [owned] Those of them whose secrets it had. The others are only the server's claims.
 * @property {string} [abandons] An account key that this device may replace, but has no reason to take for the user's.
 * @property {string} [replacing] The listed key that `nextSecret` is to replace.
 * @property {string[]} earlier The archive keys of former secrets. None is ever dropped, because each proves a replacement.
 * @property {string[]} [skipped] Those of secrets that this device never used, but knows to be replaced. They stay on it.
 * @property {number} [learned] How many of them are from the present secret's backup, which a thief can fill.
 * @property {string[]} [inherited] The keys in the backup of a secret that another device has made. That secret may be
 *   an old one of a thief's, so no other key is ever sealed under it.
 * @property {string[]} [entered] Those of other secrets that the user has entered. They may be later ones than this
 *   device's, which a thief may have, so they stay on it.
 * @property {DeviceProof} [proof] Set while the server lists the secret's key.
 * @property {boolean} [isResumed] The device has signed in again, and does not know yet whether its secret is current.
 * @property {string} [joinedWith] The certificate with which the device has joined all conversations.
 * @property {LastResort} [lastResort]
 * @property {number} [standbyAt] When this device last gave the standby a key package.
 */

export class Identity {
  /** The public key of this device's secret, even if the account has another one now. @type {string | undefined} */
  accountKey;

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
    this.ownDevices = new OwnDevices(host, vault, this);
  }

  /** Undefined while the device is locked. */
  get proof() {
    return this.#saved.proof;
  }

  /** The MLS device. Its credential is its signature key; `proof` ties that to the account. */
  get device() {
    return deviceOf(this.#keys);
  }

  get key() {
    return encode(this.#keys.publicKey);
  }

  get formerAccountKeys() {
    return this.#saved.replaces;
  }

  /** The former account keys for which this device can vouch. */
  get ownedAccountKeys() {
    return this.#saved.owned ?? [];
  }

  /** A server that has standbys also has notes, so a message can wait for somebody without keys. */
  get hasStandby() {
    return !!this.#saved.standbyAt;
  }

  /** The archive keys that the present secret's backup may have. */
  get #sealable() {
    return (this.#saved.inherited ?? this.#saved.earlier).slice(-EARLIER_KEYS_MAX);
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
    if (secret.length !== SECRET_BYTES) throw failure("invalid_request", `a secret has ${SECRET_BYTES} bytes`);
    return expandWithLabel(secret, "martlet " + purpose, utf8(this.#host.user_id));
  }

  /** The current key first. */
  async archiveKeys() {
    const { secret, earlier, entered = [] } = this.#saved;
    return secret ? [await this.derive(secret, "archive"), ...[...earlier, ...entered].map(decode)] : [];
  }

  /** Takes the stored record, which another tab may have changed. @param {Saved | undefined} saved */
  async adopt(saved) {
    if (saved?.device_id !== this.#host.device_id) return;
    const before = this.#saved, isOther = (/** @type {Json} */ a, /** @type {Json} */ b) => String(a) !== String(b);
    if (isOther(saved.seed, before.seed)) this.#keys = await signatureKeyPair(saved.seed);
    if (saved.secret && isOther(saved.secret, before.secret)) this.accountKey = await this.#accountKeyOf(saved.secret);
    this.#saved = saved;
    const isChanged = before.device_id && before.proof?.account_key !== saved.proof?.account_key;
    const isOffered = before.device_id && !before.offered !== !saved.offered;
    if (isChanged || isOffered) this.#host.emit({ kind: "status", status: saved.proof ? "ready" : "locked" });
  }

  /** @param {Partial<Saved>} changes @param {[string, Json][]} more */
  async #save(changes, more = []) {
    const saved = { ...this.#saved, ...changes, ...changes.retired && { proof: undefined } };
    await this.#vault.write([["identity", saved], ...more], true);
    await this.adopt(saved);
  }

  /** Runs `work` on the stored record. A new session has a new device ID, but the same keys. @type {<T>(work: () => Promise<T>) => Promise<T>} */
  #change(work) {
    return this.#vault.lock("identity", async () => {
      const [saved] = await this.#vault.get(["identity"]), { device_id } = this.#host;
      if (saved?.device_id === device_id) await this.adopt(saved);
      else await this.#save({ seed: random(SECRET_BYTES), ...saved, device_id, proof: undefined, isResumed: !!saved });
      return work();
    });
  }

  load() {
    return this.#change(() => Promise.resolve());
  }

  /** Brings the server's directory in line with this device, also after the cluster was restored from a backup. @param {boolean} [isSigningOut] The user is signing a device out just now. */
  publish(isSigningOut) {
    return this.#change(async () => this.#publish(await this.listing(), isSigningOut));
  }

  /**
   * Replaces the secret. Contacts see that the keys changed, and the user's other devices become locked.
   * @param {boolean} [isExposed] The server knows the present one. The user has to be told.
   */
  replace(isExposed) {
    return this.#change(async () => {
      if (isExposed) await this.#save({ retired: "exposed", proof: undefined });
      const listing = await this.listing();
      await this.#prepareReset(listing, isExposed);
      await this.#publish(listing);
    });
  }

  /** @param {Listing} listing @param {boolean} [isUnasked] */
  async #prepareReset(listing, isUnasked) {
    const revoked = (await this.ownDevices.all()).filter(({ isRevoked }) => isRevoked).map(({ key = "" }) => key);
    const succession = isUnasked || revoked.length ? { parcels: [], revoked, isReset: true } : undefined;
    await this.#save({ nextSecret: random(SECRET_BYTES), succession, replacing: listing.account_key });
  }

  /** Gives a device that never had the secret a new one. */
  startOver() {
    return this.#change(async () => {
      const listing = await this.listing();
      await this.#save({ nextSecret: random(SECRET_BYTES), abandons: listing.account_key });
      await this.#publish(listing);
    });
  }

  /**
   * Takes the account's secret, or a former one, which opens only its part of the archive.
   * @param {Bytes} secret
   * @param {boolean} [isExposed] The server knows it, so it is replaced before any device is certified.
   */
  restore(secret, isExposed) {
    return this.#change(async () => {
      const listing = await this.listing(), key = await this.#accountKeyOf(secret);
      // The server could list a replaced secret again, which a thief knows (T15).
      const isFormer = key === this.accountKey ? !!this.#saved.retired : await this.#isFormer(secret);
      const isCurrent = key === listing.account_key && !isFormer;
      // The user has the new secret from a device of their own, so a sign-out that failed here must not replace it.
      if (isCurrent && this.accountKey && key !== this.accountKey) await this.ownDevices.forgetFailedSignOuts();
      const marker = isCurrent ? undefined : await this.#marker(secret), was_replaced = !!marker || isFormer;
      // A restore from a backup can bring back a secret that was replaced before this device's time.
      const isRolledBack = isFormer && key === listing.account_key && !this.#saved.retired;
      const refusal = failure("wrong_recovery_code", "this is not the account's current recovery code", {
        was_replaced,
      });
      if (!isCurrent && !isRolledBack && !(this.proof && was_replaced)) throw refusal;
      const isOwnPast = isFormer && this.#saved.replaces.includes(key);
      if (isRolledBack) await this.#save({ replaces: this.#replacesWith(key) });
      if (isOwnPast) await this.#save({ earlier: await this.#earlierWith(secret, marker) });
      else if (!isCurrent) await this.#keepEntered(secret, marker);
      else if (await this.#offeredKey() === key) await this.#takeOffered();
      else await this.#takeSecret(secret, isExposed ? { retired: "exposed" } : {});
      await this.#publish(listing);
      if (isRolledBack && !this.proof) throw refusal;
    });
  }

  /** @param {Bytes} secret @param {string[]} before The archive keys of the secrets before it. */
  async #keepEntered(secret, before = []) {
    const [own] = (await this.archiveKeys()).map(encode),
      keys = [...before, encode(await this.derive(secret, "archive"))];
    const entered = [...new Set([...this.#saved.entered ?? [], ...keys])].filter((key) => key !== own);
    await this.#save({
      entered: entered.slice(-EARLIER_KEYS_MAX),
      skipped: this.#skippedWith(before),
      ...before.includes(own) && { retired: "replaced" },
    });
  }

  /** Whether this device has replaced it, or a later secret lists it among the earlier ones. @param {Bytes} secret */
  async #isFormer(secret) {
    const { replaces, earlier, skipped = [] } = this.#saved, key = encode(await this.derive(secret, "archive"));
    return replaces.includes(await this.#accountKeyOf(secret)) || earlier.includes(key) || skipped.includes(key);
  }

  /** @param {{ secret: Bytes }[]} chain */
  async #archiveKeysOf(chain) {
    return (await Promise.all(chain.map(({ secret }) => this.derive(secret, "archive")))).map(encode);
  }

  /** @param {string[]} keys */
  #skippedWith(keys) {
    return [...new Set([...this.#saved.skipped ?? [], ...keys])].slice(0, SKIPPED_MAX);
  }

  /** The beginning of the recovery code of a secret that waits for the user's confirmation. */
  async offeredCheck() {
    const last = this.#saved.offered?.at(-1);
    return last && await checkOf(last.secret);
  }

  /** @param {string} check The one that the user was shown. */
  confirmOffered(check) {
    return this.#change(async () => {
      if (await this.offeredCheck() !== check) throw failure("gone", "this is not the secret that waits now");
      await this.#takeOffered();
      await this.#publish(await this.listing());
    });
  }

  async #offeredKey() {
    const last = this.#saved.offered?.at(-1);
    return last && await this.#accountKeyOf(last.secret);
  }

  async #takeOffered() {
    for (const { secret, revoked } of this.#saved.offered ?? []) {
      const to = await this.#accountKeyOf(secret);
      await this.ownDevices.apply({ type: "replaced", from: this.accountKey, to, revoked, isOwn: false });
      // Whoever has made it had the present secret, and so learns nothing from these.
      const [present] = (await this.archiveKeys()).map(encode);
      await this.#takeSecret(secret, { inherited: [...this.#sealable, present] });
    }
  }

  /** Leaves something for another device of this user. @param {Parcel} parcel */
  leave(parcel) {
    return this.#change(() => this.#leave(parcel));
  }

  /** @param {Parcel} parcel */
  async #leave(parcel) {
    const parcels = await archiveIfPossible(this.#host, [parcel]);
    if (parcels.length) {
      await this.#publishAccount(await this.listing(), this.unlocked().secret, this.#sealable, parcels);
    }
  }

  /** @param {string} certificate */
  markJoined(certificate) {
    return this.#change(() => this.#save({ joinedWith: certificate }));
  }

  /** The directory's entry for this user. @returns {Promise<Listing>} */
  async listing() {
    const { user_id } = this.#host;
    return (await listKeys(this.#host, [user_id]))[0] ?? { user_id, devices: [] };
  }

  /** @param {Bytes} secret */
  async #accountKeys(secret) {
    return signatureKeyPair(await this.derive(secret, "account"));
  }

  /** @param {Bytes} secret */
  async #accountKeyOf(secret) {
    return encode((await this.#accountKeys(secret)).publicKey);
  }

  /** @param {(string | undefined)[]} keys */
  #replacesWith(...keys) {
    return [...new Set([...this.#saved.replaces, ...keys.filter((key) => key !== undefined)])].slice(-EARLIER_KEYS_MAX);
  }

  /** @param {Bytes | undefined} secret @param {string[]} more */
  async #earlierWith(secret, more = []) {
    const added = secret ? [encode(await this.derive(secret, "archive"))] : [];
    return [...new Set([...this.#saved.earlier, ...more, ...added])];
  }

  /** Retires the present secret. @param {Bytes} secret @param {Partial<Saved>} more */
  async #takeSecret(secret, more = {}) {
    const isNew = await this.#accountKeyOf(secret) !== this.accountKey;
    const former = isNew && {
      retired: undefined,
      proof: undefined,
      inherited: [],
      learned: 0,
      earlier: await this.#earlierWith(this.#saved.secret),
      replaces: this.#replacesWith(this.accountKey),
      owned: this.ownedAccountKeys.concat(this.accountKey ?? []).slice(-FORMER_MAX),
    };
    await this.#save({ secret, nextSecret: undefined, succession: undefined, offered: undefined, ...former, ...more });
  }

  /**
   * Every secret leaves a marker in the archive, with the archive keys of the secrets before it. Unlike the account's
   * backup, it outlasts a reset. Undefined if the secret was never used.
   * @param {Bytes} secret
   * @returns {Promise<string[] | undefined>}
   */
  async #marker(secret) {
    const [record] = await lookUpRecords(this.#host, [encode(await this.derive(secret, "marker"))]);
    const earlier = record && await openRecord([await this.derive(secret, "archive")], "marker", record.data);
    return earlier && keysIn(earlier).slice(-MARKER_KEYS_MAX);
  }

  /** @param {Listing} listing @param {boolean} [isSigningOut] */
  async #publish(listing, isSigningOut) {
    if (!listing.account_key && !this.#saved.secret && !this.#saved.nextSecret) {
      await this.#save({ nextSecret: random(SECRET_BYTES) });
    }
    await this.#collectOffered(listing);
    await this.ownDevices.noteListing(listing, await this.#offeredKey());
    await this.#dropOvertaken(listing);
    const { retired, nextSecret } = this.#saved;
    if (retired === "exposed" && !nextSecret && listing.account_key === this.accountKey) {
      await this.#prepareReset(listing, true);
    }
    // A secret that was already on its way may go to a device that has been signed out since.
    for (let round = 0; round < 2; round++) {
      await this.#prepareSuccession(listing, isSigningOut);
      if (this.#saved.nextSecret) listing = await this.#publishNextSecret(listing, this.#saved.nextSecret);
      if (this.#saved.nextSecret) break;
    }
    const secret = this.#saved.retired ? undefined : this.#saved.secret;
    let proof;
    if (secret) {
      const backup = await this.#backupOf(listing);
      await this.#learn(backup);
      if (listing.account_key !== this.accountKey || this.#sealable.some((key) => !backup.includes(key))) {
        listing = await this.#publishAccount(listing, secret, this.#sealable);
      }
      if (listing.account_key === this.accountKey) proof = await this.#certify(secret);
    }
    // It may have been revoked because its keys were stolen, so they must not be certified again.
    if (!proof && this.#saved.isResumed) {
      await this.#save({ seed: random(SECRET_BYTES), lastResort: undefined, isResumed: false });
    }
    const parts = { host: this.#host, vault: this.#vault, identity: this }, { lastResort } = this.#saved;
    listing = await publishDevice(
      parts,
      { listing, proof, lastResort },
      (lastResort, more) => this.#save({ lastResort }, more),
    );
    if (proof !== this.proof) await this.#save({ proof, isResumed: false });
    // The next connection tries again.
    if (proof && secret) {
      await this.#publishStandby(listing, secret).catch(this.#host.log.failed("publishing the standby"));
    }
  }

  /** @param {string[]} backup The keys in the present secret's. */
  async #learn(backup) {
    const { earlier, inherited: before, learned = 0 } = this.#saved;
    const added = backup.filter((key) => !earlier.includes(key)).slice(0, Math.max(0, EARLIER_KEYS_MAX - learned));
    const inherited = before && (backup.length ? backup : before);
    if (!added.length && String(inherited) === String(before)) return;
    await this.#save({ earlier: [...earlier, ...added], inherited, learned: learned + added.length });
  }

  /** A server has standbys if it keeps the keys of this device. @param {Listing} listing @param {Bytes} secret */
  async #publishStandby(listing, secret) {
    const own = listing.devices.find(({ device_id }) => device_id === this.#host.device_id);
    if (!own?.lasting) return;
    const [accountKeys, archiveKey] = [await this.#accountKeys(secret), await this.derive(secret, "archive")];
    const state = { listing, accountKeys, archiveKey, publishedAt: this.#saved.standbyAt };
    if (await publishStandby(this.#host, state, (parcel) => this.#leave(parcel))) {
      await this.#save({ standbyAt: this.#host.clock.now() });
    }
  }

  /** Some browsers randomize signatures, so a certificate that still holds is kept. @param {Bytes} secret */
  async #certify(secret) {
    const { proof } = this, { user_id, device_id } = this.#host;
    const holds = proof?.account_key === this.accountKey && proof?.signature_key === this.key;
    return holds ? proof : await certify(await this.#accountKeys(secret), user_id, device_id, this.key);
  }

  /** Finds the secrets that other devices made when they revoked a third. @param {Listing} listing */
  async #collectOffered({ account_key, backup }) {
    if (await this.#offeredKey() === account_key) return;
    const chain = [], parts = { host: this.#host, vault: this.#vault };
    let { secret } = this.#saved, key = this.accountKey;
    const isNew = !!account_key && !this.#saved.replaces.includes(account_key);
    while (isNew && secret && key !== account_key && chain.length < SUCCESSIONS_MAX) {
      const next = await inherit(parts, secret, this.key, backup);
      if (!next) break;
      chain.push(next);
      key = await this.#accountKeyOf(secret = next.secret);
    }
    const offered = chain.length && secret && key === account_key && !await this.#isFormer(secret) ? chain : undefined;
    const skipped = this.#skippedWith(await this.#archiveKeysOf(chain.slice(0, -1)));
    if (chain.length) await this.#save({ offered, skipped, retired: this.#saved.retired ?? "replaced" });
    else if (isNew && secret && key !== account_key) {
      const { id, data } = await this.#farewell(secret);
      const isReplaced = !this.#saved.retired && await findParcel(this.#host, id, backup) === data;
      if (isReplaced || this.#saved.offered) await this.#save({ offered, retired: this.#saved.retired ?? "replaced" });
    }
  }

  /** Tells the devices that have a secret that it was replaced. The server cannot make it up. @param {Bytes} secret */
  async #farewell(secret) {
    const [id, data] = await Promise.all(["replaced id", "replaced"].map((purpose) => this.derive(secret, purpose)));
    return { id: encode(id), data: encode(data) };
  }

  /** A secret that is still on its way may be known to a device that another one has signed out since. @param {Listing} listing */
  async #dropOvertaken({ account_key }) {
    const { nextSecret, succession, replacing } = this.#saved;
    if (!nextSecret || !succession) return;
    const key = await this.#accountKeyOf(nextSecret);
    if ([key, replacing, this.accountKey, undefined].includes(account_key)) return;
    await this.#save({ nextSecret: undefined, succession: undefined, replaces: this.#replacesWith(key) });
  }

  /**
   * Makes a new secret if the user has signed out a device that had one. If the account has another secret than this
   * device, a thief may have made that, and may have certified any device, so none is given the new one.
   * That locks all others, so it does not happen in the background (K8).
   * @param {Listing} listing
   * @param {boolean} [isSigningOut]
   */
  async #prepareSuccession(listing, isSigningOut) {
    const { secret: old, nextSecret } = this.#saved, present = listing.account_key;
    const devices = await this.ownDevices.all(), revoked = devices.filter(({ isRevoked }) => isRevoked);
    if (!old || nextSecret || !revoked.length) return;
    const isReset = present !== this.accountKey || !!this.#saved.retired;
    if (isReset && !isSigningOut) return;
    const heirs = present && !isReset ? heirsAmong(devices, present) : [], next = random(SECRET_BYTES);
    const parcels = await bequeath(this.#host, { old, next }, heirs, revoked);
    const succession = { parcels, revoked: revoked.map(({ key = "" }) => key), isReset };
    await this.#save({ nextSecret: next, succession, replacing: present });
  }

  /** Returns the new listing. A secret that seems not to have been taken is kept, in case that is untrue. @param {Listing} listing @param {Bytes} secret */
  async #publishNextSecret(listing, secret) {
    const { succession, replacing, secret: old, offered = [] } = this.#saved;
    const skipped = await this.#archiveKeysOf(offered);
    const all = await this.#earlierWith(old, [...await this.#backupOf(listing), ...skipped]);
    const earlier = all.slice(-EARLIER_KEYS_MAX);
    const parcels = [...succession?.parcels ?? [], ...old ? [await this.#farewell(old)] : []];
    const ids = succession?.parcels.map(({ id }) => id) ?? [];
    try {
      // The archive keeps the first record with an ID, which may be from another device's failed attempt.
      if (ids.length) await this.#host.request("POST", "/v1/users/me/archive/delete", { ids });
      listing = await this.#publishAccount(listing, secret, earlier, parcels, [this.accountKey, replacing]);
    } catch (error) {
      // Earlier releases note their present key as replaced before they try.
      const replaces = this.#saved.replaces.filter((key) => key !== this.accountKey);
      if (isRejection(error)) await this.#save({ nextSecret: undefined, succession: undefined, replaces });
      throw error;
    }
    const to = await this.#accountKeyOf(secret), from = succession?.isReset ? undefined : this.accountKey;
    if (listing.account_key !== to) return listing;
    if (succession) {
      await this.ownDevices.apply({ type: "replaced", from, to, revoked: succession.revoked, isOwn: true });
    }
    await this.#takeSecret(secret, {
      proof: undefined,
      inherited: undefined,
      skipped: this.#skippedWith(skipped),
      replaces: this.#replacesWith(this.accountKey, replacing),
    });
    if (succession) this.#host.emit({ kind: "recovery_code_changed" });
    return listing;
  }

  /** The earlier archive keys that the account has stored. @param {Listing} listing @returns {Promise<string[]>} */
  async #backupOf({ backup }) {
    const sealed = unpackBackup(backup).earlier;
    return keysIn(sealed && await openRecord((await this.archiveKeys()).slice(0, 1), "backup", sealed)).slice(
      -EARLIER_KEYS_MAX,
    );
  }

  /** Returns the new listing. Leaves another device's key alone. @param {Listing} listing @param {Bytes} secret @param {string[]} earlier @param {Parcel[]} parcels @param {(string | undefined)[]} replacing */
  async #publishAccount(listing, secret, earlier, parcels = [], replacing = []) {
    const account_key = await this.#accountKeyOf(secret), present = listing.account_key;
    const replaces = present === account_key ? undefined : present;
    if (replaces && ![...this.#saved.replaces, this.#saved.abandons, ...replacing].includes(replaces)) return listing;
    const archiveKey = await this.derive(secret, "archive");
    const data = await sealRecord(archiveKey, "marker", earlier.slice(-MARKER_KEYS_MAX));
    const marker = { id: encode(await this.derive(secret, "marker")), data };
    const isFull = (await archiveIfPossible(this.#host, [marker, ...parcels])).length > 0;
    const kept = [...unpackBackup(listing.backup).parcels, ...isFull ? parcels : []];
    const backup = packBackup(await sealRecord(archiveKey, "backup", earlier), kept);
    const request = this.#host.request("PUT", "/v1/users/me/account-key", { account_key, replaces, backup });
    return expect(LISTING, request).catch((error) => {
      if (error.code !== "duplicate_mismatch") throw error;
      return this.listing();
    });
  }
}
