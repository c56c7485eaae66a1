// What users do with their keys: set up, recover, link, replace and verify.

import { confirmationCode, recoveryCode, safetyNumber, secretOf } from "./codes.js";
import { failure, isRejection } from "./errors.js";
import { unlessRefused } from "./key-finder.js";
import { KeyRequests } from "./key-requests.js";
import { collect, createLinkKeys, POLL_MS, REQUEST_LIFETIME_MS, sealForLink } from "./linking.js";
import { hasID } from "./own-devices.js";
import { mergePreference } from "./preferences.js";
import { Recovery } from "./recovery.js";
import { isStandby } from "./standby.js";

/** @import { Conversations } from "./conversations.js" */
/** @import { Parts } from "./session.js" */
/** @import { Bytes, Json, KeyPair } from "./types.d.ts" */

export class Keys {
  #parts;
  #conversations;

  /** @param {Parts} parts @param {Conversations} conversations */
  constructor(parts, conversations) {
    this.recovery = new Recovery(parts, (secret) => this.#restore(secret));
    this.requests = new KeyRequests(parts, {
      take: (keys, context) => this.#take(keys, context),
      give: (key, context) => this.handOver(key, context),
    });
    this.#parts = parts;
    this.#conversations = conversations;
  }

  /** @param {string} name @param {import("../martlet-types.d.ts").Preference} [own] */
  preference(name, own) {
    return mergePreference(this.#parts, name, own);
  }

  /** Publishes this device's keys. Call it at every connection. */
  async setUp() {
    const { host, identity } = this.#parts;
    await identity.publish();
    await this.recovery.arrive();
    if (!identity.proof && host.linkKeys) {
      const secret = await this.#collect(host.linkKeys);
      if (secret) await identity.restore(secret);
    }
    // A user who needs a reset link has no device to get the keys from. The old recovery code still opens the history.
    if (!identity.proof && host.wasReset) await identity.replace();
    if (!identity.proof && await this.#hasNothingToLose()) await identity.startOver().catch(unlessRefused);
    if (identity.proof) host.linkKeys = undefined;
    host.wasReset = false;
    await this.recovery.repair().catch(unlessRefused);
    await this.recovery.refresh();
    if (!identity.hasJoinedAll) await this.#joinAll().catch(() => {});
  }

  /** Whether the account has neither an encrypted conversation nor a device with its keys. */
  async #hasNothingToLose() {
    const { host, vault, identity } = this.#parts;
    // The rest is the server's claim, which must not make a device give up keys that it has.
    if (vault.isTemporary || identity.accountKey) return false;
    /** @type {Json[]} */
    const devices = (await identity.listing()).devices;
    const others = devices.filter((device) => device.device_id !== host.device_id && !isStandby(device));
    // A device that has just made the account's keys publishes its certificate next, and the standby last.
    if (others.some(({ certificate }) => certificate) || others.length && !devices.some(isStandby)) return false;
    return !(await this.#conversations.rows()).some(({ encrypted }) => encrypted);
  }

  /** @param {boolean} [isCommitting] */
  #joinAll(isCommitting) {
    return this.#conversations.joinAll(isCommitting);
  }

  /** @param {KeyPair} keys @param {Bytes} [context] */
  async #collect(keys, context) {
    const { host, identity } = this.#parts;
    return collect(host, keys, (await identity.listing()).backup, context);
  }

  /** Unlocks this device if another has handed the secret over. @param {KeyPair} keys @param {Bytes} [context] */
  async #take(keys, context) {
    const secret = await this.#collect(keys, context);
    if (secret) await this.#restore(secret);
    return !!secret;
  }

  async recoveryCode() {
    const { identity, keyring } = this.#parts;
    await identity.load();
    const code = await recoveryCode(identity.unlocked().secret);
    await Promise.allSettled([keyring.archive(), this.recovery.refresh()]);
    return code;
  }

  /** @param {string} code */
  async restore(code) {
    const secret = await secretOf(String(code));
    if (!secret) throw failure("invalid_recovery_code", "the recovery code is incomplete or has a typing error");
    await this.#restore(secret);
  }

  /** @param {Bytes} secret */
  async #restore(secret) {
    await this.#parts.identity.restore(secret);
    await this.recovery.refresh();
    await this.#joinAll().catch(() => {});
    this.#parts.host.emit({ kind: "readable" });
  }

  async replaceKeys() {
    await this.#parts.identity.replace();
    await this.#joinAll();
    return this.recoveryCode();
  }

  /**
   * Signs out another device. If it has the account's secret, the secret is replaced on all the others.
   * @param {string} device_id
   * @param {() => Promise<Json>} request
   */
  async revoke(device_id, request) {
    const { host, identity, ownDevices } = this.#parts;
    /** @param {boolean} isRevoked */
    const mark = (isRevoked) =>
      ownDevices.update((known) => known?.map((each) => hasID(each, device_id) ? { ...each, isRevoked } : each));
    await identity.publish();
    const account = identity.proof?.account_key;
    const entries = (await ownDevices.all()).filter((each) => hasID(each, device_id));
    const hasKeys = !!account && entries.some((each) => each.account === account);
    // Once this is stored, the secret is replaced even if the program ends now.
    await mark(hasKeys);
    const result = await request().catch(async (error) => {
      // The server may only pretend not to know the device.
      if (hasKeys && error.code === "not_found") return { device_id };
      if (isRejection(error)) await mark(false);
      throw error;
    });
    await ownDevices.acknowledge(entries.map((each) => each.device_id));
    // The server knew a device that it has never listed, so nothing says that it had no keys.
    const wasHidden = !!account && !entries.length && device_id !== host.device_id;
    if (wasHidden) {
      await ownDevices.update((known = []) => [...known, { device_id, account, seenAt: Date.now(), isRevoked: true }]);
    } else if (!hasKeys) return result;
    await identity.publish();
    if (identity.accountKey === account) throw failure("unavailable", "the device's keys are not replaced yet; retry");
    await this.#joinAll(true).catch(() => {});
    return { ...result, recovery_code: await this.recoveryCode() };
  }

  /** @param {string} key */
  confirmationOf(key) {
    return confirmationCode(key);
  }

  /** @param {(code: string, confirmation: string) => void} show @param {{ signal?: AbortSignal }} options */
  async requestKeys(show, { signal } = {}) {
    const { keys, key } = await createLinkKeys();
    show("keys#key=" + key, await confirmationCode(key));
    for (const deadline = Date.now() + REQUEST_LIFETIME_MS; Date.now() < deadline;) {
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
      signal?.throwIfAborted();
      if (this.#parts.vault.isClosed) break;
      if (await this.#take(keys)) return;
    }
    throw failure("gone", "no device has approved the request in time");
  }

  /** Gives a new device the secret, once the archive has everything so far. @param {string} key @param {Bytes} [context] */
  async handOver(key, context) {
    const { host, identity } = this.#parts;
    await identity.load();
    const { secret } = identity.unlocked();
    const parcel = await sealForLink(host, key, secret, context);
    await this.#joinAll(true).catch(() => {});
    await identity.leave(parcel);
  }

  /** @param {string} user_id */
  async #account(user_id) {
    const { host, identity, contacts } = this.#parts, own = identity.unlocked().proof.account_key;
    if (user_id !== host.user_id) await contacts.pin(await contacts.lookUp([user_id]), true);
    const [pin] = user_id === host.user_id ? [{ key: own, isVerified: true }] : await contacts.pins([user_id]);
    if (!pin) throw failure("encryption_unavailable", "this user has no encryption keys", { user_ids: [user_id] });
    return { pin, number: await safetyNumber([[host.user_id, own], [user_id, pin.key]]) };
  }

  /** @param {string} user_id */
  async safetyNumber(user_id) {
    const { pin, number } = await this.#account(user_id);
    return { number, verified: !!pin.isVerified, changed: !!pin.needsApproval };
  }

  /** @param {string} user_id @param {string} compared The number that the user saw. */
  async verify(user_id, compared, isVerified = true) {
    const { pin, number } = await this.#account(user_id);
    if (String(compared).replace(/\s/g, "") !== number.replaceAll(" ", "")) {
      throw failure("keys_changed", "this is not the current safety number", { user_ids: [user_id] });
    }
    await this.#parts.contacts.mark(user_id, pin.key, isVerified);
    this.#parts.onTrustChanged();
  }
}
