// This device's keys and the account's secret. One random secret, shown as the recovery code, yields the account's
// signature key and archive key. A device without it is locked: nobody adds it to a group. Both outlast a session.
// core/secrets.js decides which secret counts; this file stores that, and brings the server in line with it.

import { equal } from "../../../mls/bytes.js";
import { random, signatureKeyPair } from "../../../mls/crypto.js";
import { isBotAccount } from "../../basics/ids.js";
import { decode, encode } from "../base/encoding.js";
import { failure, isRejection } from "../base/errors.js";
import { certify, deviceOf } from "../base/signatures.js";
import {
  keysForNext,
  mayPublish,
  needsRepair,
  nextSecrets,
  NO_SECRETS,
  offeredSecret,
  openingKeys,
  planSuccession,
  sealableKeys,
  seeksSuccessor,
  standingOf,
  usable,
} from "../core/secrets.js";
import { backupKeys, farewellOf, hasFarewell, markerKeys, ownListing, putAccountKey } from "./account-key.js";
import { checkOf } from "./codes.js";
import { publishDevice } from "./key-packages.js";
import { OwnDevices } from "./own-devices.js";
import { archiveIfPossible } from "./parcels.js";
import { accountKeysOf, derive, describe, SECRET_BYTES, secretsIn, storedSecrets } from "./secret-record.js";
import { publishStandby, STANDBY_ID } from "./standby.js";
import { bequeath, findSuccessors } from "./succession.js";

/** @import { LastResort } from "./key-packages.js" */
/** @import { StoredSecrets } from "./secret-record.js" */
/** @import { NextSecret, Secret, SecretEvent } from "../core/types.d.ts" */
/** @import { Bytes, DeviceProof, Host, Json, KeyPair, Listing, Parcel } from "../types.d.ts" */
/** @import { Vault } from "../base/vault.js" */

/**
 * @typedef {object} StoredDevice
 * @property {string} device_id
 * @property {Bytes} seed Of the device's signature key.
 * @property {DeviceProof} [proof] Set while the server lists the secret's key.
 * @property {boolean} [isResumed] The device has signed in again, and does not know yet whether its secret is current.
 * @property {boolean} [hasSeenKey] The account has had a key, so a directory that lists none permits no new secret.
 * @property {string} [joinedWith] The certificate with which the device has joined all conversations.
 * @property {boolean} [isRekeying] The device has replaced the secret, and has not committed that in all conversations yet.
 * @property {LastResort} [lastResort]
 * @property {number} [standbyAt] When this device last gave the standby a key package.
 */
/** @typedef {StoredDevice & StoredSecrets} Saved */

export class Identity {
  #host;
  #vault;
  /** @type {Saved} */
  #saved = { device_id: "", seed: new Uint8Array(0), ...storedSecrets(NO_SECRETS) };
  #secrets = NO_SECRETS;
  /** @type {KeyPair} */
  #keys = { publicKey: new Uint8Array(0), privateKey: new Uint8Array(0) };

  /** @param {Host} host @param {Vault} vault */
  constructor(host, vault) {
    this.#host = host;
    this.#vault = vault;
    this.ownDevices = new OwnDevices(host, vault, this);
  }

  /** The public key of this device's secret, even if the account has another one now. */
  get accountKey() {
    return this.#secrets.present?.account;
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
    return this.#secrets.replaces;
  }

  /** The former account keys for which this device can vouch. */
  get ownedAccountKeys() {
    return this.#secrets.owned;
  }

  /** A server that has standbys also has notes, so a message can wait for somebody without keys. */
  get hasStandby() {
    return !!this.#saved.standbyAt;
  }

  get hasJoinedAll() {
    return this.#saved.joinedWith === this.proof?.certificate;
  }

  get isRekeying() {
    return !!(this.proof && this.#saved.isRekeying);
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
    return derive(this.#host.user_id, secret, purpose);
  }

  /** The current key first. */
  archiveKeys() {
    return openingKeys(this.#secrets).map(decode);
  }

  /** Takes the stored record, which another tab may have changed. @param {Saved | undefined} saved */
  async adopt(saved) {
    if (saved?.device_id !== this.#host.device_id) return;
    const keys = equal(saved.seed, this.#saved.seed) ? this.#keys : await signatureKeyPair(saved.seed);
    const secrets = await secretsIn(this.#host.user_id, saved, this.#secrets), before = this.#saved;
    const isChanged = before.proof?.account_key !== saved.proof?.account_key ||
      !offeredSecret(this.#secrets) !== !offeredSecret(secrets);
    [this.#saved, this.#keys, this.#secrets] = [saved, keys, secrets];
    if (before.device_id && isChanged) this.#host.emit({ kind: "status", status: saved.proof ? "ready" : "locked" });
  }

  /** Another tab may have replaced the secret. Unlike `load`, this does not wait for a change that is under way. */
  async reload() {
    await this.adopt((await this.#vault.get(["identity"]))[0]);
  }

  /** @param {Partial<Saved>} changes @param {[string, Json][]} more */
  async #save(changes, more = []) {
    const saved = { ...this.#saved, ...changes };
    await this.#vault.write([["identity", saved], ...more], true);
    await this.adopt(saved);
  }

  /** @param {SecretEvent} event @param {Partial<Saved>} [changes] Are stored in the same write. */
  async #apply(event, changes) {
    const after = nextSecrets(this.#secrets, event), { proof } = this;
    if (after === this.#secrets) return;
    await this.#save({
      ...changes,
      ...storedSecrets(after),
      proof: proof?.account_key === usable(after)?.account ? proof : undefined,
    });
  }

  /** @param {Omit<NextSecret, "secret">} next */
  async #makeSecret(next = {}) {
    await this.#apply({ type: "made", next: { ...next, secret: await this.#randomSecret() } });
  }

  #randomSecret() {
    return describe(this.#host.user_id, random(SECRET_BYTES));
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

  listing() {
    return ownListing(this.#host);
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
      if (isExposed) await this.#apply({ type: "exposed" });
      const listing = await this.listing();
      await this.#prepareReset(listing, isExposed);
      await this.#publish(listing);
    });
  }

  /** @param {Listing} listing @param {boolean} [isUnasked] */
  async #prepareReset(listing, isUnasked) {
    const revoked = (await this.ownDevices.all()).filter(({ isRevoked }) => isRevoked).map(({ key = "" }) => key);
    const succession = isUnasked || revoked.length ? { parcels: [], revoked, isReset: true } : undefined;
    await this.#makeSecret({ succession, replacing: listing.account_key });
  }

  /**
   * Takes the account's secret, or another one of its secrets, which opens only its part of the archive.
   * @param {Bytes} bytes
   * @param {boolean} [isExposed] The server knows it, so it is replaced before any device is certified.
   */
  restore(bytes, isExposed) {
    return this.#change(async () => {
      const listing = await this.listing(), listed = listing.account_key;
      const secret = await describe(this.#host.user_id, bytes), standing = standingOf(this.#secrets, secret, listed);
      const marker = standing === "current" ? undefined : await markerKeys(this.#host, secret);
      const was_replaced = standing !== "unknown" || !!marker;
      const refusal = failure("wrong_recovery_code", "this is not the account's current recovery code", {
        was_replaced,
      });
      if (standing !== "current" && standing !== "restored" && !(this.proof && was_replaced)) {
        if (marker) await this.#apply({ type: "marker", keys: marker });
        throw refusal;
      }
      if (standing === "current" && !isExposed) {
        // The user has the new secret from a device of their own, so a sign-out that failed here must not replace it.
        if (this.accountKey && listed !== this.accountKey) await this.ownDevices.forgetFailedSignOuts();
        if (listed === offeredSecret(this.#secrets)?.account) await this.#moveDevices();
      }
      await this.#apply({ type: "entered", secret, listed, marker, isExposed });
      await this.#publish(listing);
      if (standing === "restored" && !this.proof) throw refusal;
    });
  }

  /** The beginning of the recovery code of a secret that waits for the user's confirmation. */
  async offeredCheck() {
    const secret = offeredSecret(this.#secrets);
    return secret && await checkOf(secret.bytes);
  }

  /** @param {string} check The one that the user was shown. */
  confirmOffered(check) {
    return this.#change(async () => {
      if (await this.offeredCheck() !== check) throw failure("gone", "this is not the secret that waits now");
      await this.#moveDevices();
      await this.#apply({ type: "confirmed" });
      await this.#publish(await this.listing());
    });
  }

  /** Notes which of the user's other devices were given the offered secrets. */
  async #moveDevices() {
    let from = this.accountKey;
    for (const { secret: { account: to }, revoked } of this.#secrets.offered ?? []) {
      await this.ownDevices.apply({ type: "replaced", from, to, revoked, isOwn: false });
      from = to;
    }
  }

  /** Leaves something for another device of this user. @param {Parcel} parcel */
  leave(parcel) {
    return this.#change(() => this.#leave(parcel));
  }

  /** @param {Parcel} parcel */
  async #leave(parcel) {
    const parcels = await archiveIfPossible(this.#host, [parcel]);
    if (!parcels.length) return;
    const secret = await describe(this.#host.user_id, this.unlocked().secret);
    await this.#putAccountKey(await this.listing(), secret, sealableKeys(this.#secrets), parcels);
  }

  /** @param {string} certificate */
  markJoined(certificate) {
    return this.#change(async () => {
      // The secret may have been replaced again meanwhile.
      if (certificate === this.proof?.certificate) await this.#save({ joinedWith: certificate, isRekeying: undefined });
    });
  }

  /** @param {Listing} listing @param {boolean} [isSigningOut] */
  async #publish(listing, isSigningOut) {
    const listed = listing.account_key;
    if (!this.#secrets.present && !this.#secrets.next && !this.#saved.hasSeenKey) {
      await (listed || this.#host.recovery_code ? this.#save({ hasSeenKey: true }) : this.#makeSecret());
    }
    if (this.#hasLostSecret(listing)) await this.#prepareReset(listing);
    await this.#findSuccessors(listing);
    await this.ownDevices.noteListing(listing, offeredSecret(this.#secrets)?.account);
    await this.#apply({ type: "listed", listed });
    if (needsRepair(this.#secrets, listed)) await this.#prepareReset(listing, true);
    // A secret that was already on its way may go to a device that has been signed out since.
    for (let round = 0; round < 2; round++) {
      await this.#prepareSuccession(listing, isSigningOut);
      if (this.#secrets.next) listing = await this.#publishNext(listing, this.#secrets.next);
      if (this.#secrets.next) break;
    }
    const secret = usable(this.#secrets);
    if (secret) listing = await this.#publishPresent(listing, secret);
    await this.#publishDevice(listing, secret?.account === listing.account_key ? secret : undefined);
  }

  /**
   * Whether this is a bot with a new token and an empty store. Each token is a device, and a new one removes the others.
   * A second instance with a running bot's token finds that bot's keys listed.
   * @param {Listing} listing
   */
  #hasLostSecret({ account_key, devices }) {
    const { user_id, device_id, replacesLostKeys, recovery_code } = this.#host, { present, next } = this.#secrets;
    if (!isBotAccount(user_id) || !replacesLostKeys || recovery_code || this.#vault.isTemporary) return false;
    const [own, ...others] = devices.filter((each) => each.device_id !== STANDBY_ID);
    return !!account_key && !present && !next && !others.length && own?.device_id === device_id && !own.signature_key;
  }

  /** Finds the secrets that other devices made when they revoked a third. @param {Listing} listing */
  async #findSuccessors(listing) {
    const { present, retired } = this.#secrets, listed = listing.account_key;
    if (!present || !seeksSuccessor(this.#secrets, listed)) return;
    const chain = await findSuccessors({ host: this.#host, vault: this.#vault }, listing, present, this.key);
    const isProven = !chain.length && !retired && await hasFarewell(this.#host, listing, present);
    await this.#apply({ type: "succeeded", chain, hasFarewell: isProven, listed });
  }

  /** @param {Listing} listing @param {boolean} [isSigningOut] */
  async #prepareSuccession({ account_key: listed }, isSigningOut) {
    const plan = planSuccession(this.#secrets, { devices: await this.ownDevices.all(), listed, isSigningOut });
    const { present } = this.#secrets;
    if (!plan || !present) return;
    const secret = await this.#randomSecret();
    const parcels = await bequeath(this.#host, { old: present.bytes, next: secret.bytes }, plan.heirs, plan.revoked);
    const succession = { parcels, revoked: plan.revoked.map(({ key = "" }) => key), isReset: plan.isReset };
    await this.#apply({ type: "made", next: { secret, succession, replacing: listed } });
  }

  /** Returns the new listing. A secret that seems not to have been taken is kept, in case that is untrue. @param {Listing} listing @param {NextSecret} next */
  async #publishNext(listing, { secret, succession, replacing }) {
    const { present } = this.#secrets, earlier = keysForNext(this.#secrets, await backupKeys(listing, present));
    const parcels = [...succession?.parcels ?? [], ...present ? [await farewellOf(this.#host, present)] : []];
    const ids = succession?.parcels.map(({ id }) => id) ?? [];
    try {
      // The archive keeps the first record with an ID, which may be from another device's failed attempt.
      if (ids.length) await this.#host.request("POST", "/v1/users/me/archive/delete", { ids });
      listing = await this.#putAccountKey(listing, secret, earlier, parcels);
    } catch (error) {
      if (isRejection(error)) await this.#apply({ type: "refused" });
      throw error;
    }
    if (listing.account_key !== secret.account) return listing;
    if (succession) {
      const from = succession.isReset ? undefined : present?.account, { revoked } = succession;
      await this.ownDevices.apply({ type: "replaced", from, to: secret.account, revoked, isOwn: true });
    }
    await this.#apply({ type: "published" }, present || replacing ? { isRekeying: true } : {});
    if (succession) this.#host.emit({ kind: "recovery_code_changed" });
    return listing;
  }

  /** Returns the new listing. @param {Listing} listing @param {Secret} secret */
  async #publishPresent(listing, secret) {
    const keys = await backupKeys(listing, secret);
    await this.#apply({ type: "backup", keys });
    const earlier = sealableKeys(this.#secrets);
    const isComplete = listing.account_key === secret.account && earlier.every((key) => keys.includes(key));
    return isComplete ? listing : this.#putAccountKey(listing, secret, earlier);
  }

  /** @param {Listing} listing @param {Secret} secret @param {string[]} earlier @param {Parcel[]} parcels */
  async #putAccountKey(listing, secret, earlier, parcels = []) {
    if (!mayPublish(this.#secrets, secret, listing.account_key)) return listing;
    return await putAccountKey(this.#host, listing, { secret, earlier, parcels });
  }

  /** @param {Listing} listing @param {Secret | undefined} secret Undefined lists the device as locked. */
  async #publishDevice(listing, secret) {
    const proof = secret && await this.#certify(secret);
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
    if (secret) await this.#publishStandby(listing, secret).catch(this.#host.log.failed("publishing the standby"));
  }

  /** A server has standbys if it keeps the keys of this device. @param {Listing} listing @param {Secret} secret */
  async #publishStandby(listing, secret) {
    const { user_id, device_id } = this.#host;
    if (!listing.devices.find((device) => device.device_id === device_id)?.lasting) return;
    const accountKeys = await accountKeysOf(user_id, secret.bytes), archiveKey = decode(secret.archive);
    const state = { listing, accountKeys, archiveKey, publishedAt: this.#saved.standbyAt };
    if (await publishStandby(this.#host, state, (parcel) => this.#leave(parcel))) {
      await this.#save({ standbyAt: this.#host.serverTime() });
    }
  }

  /** Some browsers randomize signatures, so a certificate that still holds is kept. @param {Secret} secret */
  async #certify(secret) {
    const { proof } = this, { user_id, device_id } = this.#host;
    const holds = proof?.account_key === secret.account && proof.signature_key === this.key;
    return holds ? proof : await certify(await accountKeysOf(user_id, secret.bytes), user_id, device_id, this.key);
  }
}
