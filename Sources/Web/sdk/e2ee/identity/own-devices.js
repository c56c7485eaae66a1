// Stores what core/devices.js knows of the user's other devices, and announces new ones.

import { listKeys } from "../base/responses.js";
import { isCertified } from "../base/signatures.js";
import { nextDevices } from "../core/devices.js";
import { isStandby } from "./standby.js";

/** @import { Vault } from "../base/vault.js" */
/** @import { DeviceEvent, OwnDevice, Sighting } from "../core/types.d.ts" */
/** @import { DeviceProof, Host, Listing } from "../types.d.ts" */
/** @import { Identity } from "./identity.js" */

const KEY = "own devices";

export class OwnDevices {
  #host;
  #vault;
  #identity;

  /** @param {Host} host @param {Vault} vault @param {Identity} identity */
  constructor(host, vault, identity) {
    this.#host = host;
    this.#vault = vault;
    this.#identity = identity;
  }

  /** @returns {Promise<OwnDevice[]>} */
  async all() {
    return (await this.#vault.get([KEY]))[0] ?? [];
  }

  /** @param {DeviceEvent} event */
  apply(event) {
    return this.#vault.lock(KEY, async () => {
      /** @type {(OwnDevice[] | undefined)[]} */
      const [before] = await this.#vault.get([KEY]), after = nextDevices(before, event);
      if (JSON.stringify(before) === JSON.stringify(after)) return;
      await this.#vault.write([[KEY, after]], true);
      for (const { device_id, state, account } of after ?? []) {
        const earlier = before?.find((each) => each.device_id === device_id && each.state === "new");
        const isNews = state === "new" && (!earlier || !earlier.account && account);
        if (isNews) this.#host.emit({ kind: "device_added", device_id, has_keys: !!account });
      }
    });
  }

  /** The devices that the directory lists now, including this one. */
  async listed() {
    const [listing] = await listKeys(this.#host, [this.#host.user_id]);
    const devices = (listing?.devices ?? []).filter((device) => !isStandby(device));
    return await Promise.all(devices.map(async (device) => ({
      device_id: device.device_id,
      has_keys: await this.#hasKeys(listing, device),
      current: device.device_id === this.#host.device_id,
      signed_out: !!device.signed_out,
    })));
  }

  /** Whether the account's current key certifies a device of the directory. @param {Listing} listing @param {Listing["devices"][0]} device */
  async #hasKeys(
    { user_id, account_key },
    { device_id, signature_key, certificate },
    current = this.#identity.proof?.account_key,
  ) {
    return (!current || current === account_key) &&
      await isCertified({ user_id, device_id, signature_key, account_key, certificate });
  }

  /** Takes the directory's entry for this user. @param {Listing} listing @param {string} [offered] A device that moves to this key is no new one. */
  async noteListing(listing, offered) {
    const account = offered && listing.account_key === offered ? this.#identity.accountKey : listing.account_key;
    /** @type {Sighting[]} */
    const seen = [];
    for (const device of listing.devices) {
      const { device_id, signature_key: key } = device;
      if (device_id === this.#host.device_id || key === this.#identity.key || isStandby(device)) continue;
      seen.push({ device_id, key, account: await this.#hasKeys(listing, device, offered) ? account : undefined });
    }
    await this.apply({ type: "listed", seen, now: this.#host.clock.now() });
  }

  /**
   * The server can hide a device from one list, but not from the groups in which it reads.
   * @param {DeviceProof[]} proofs
   * @param {boolean} areNew Otherwise they were in a group before this device, and may have signed out long ago.
   */
  async noteJoined(proofs, areNew = true) {
    const { proof, key: own } = this.#identity;
    const seen = proofs.filter((each) =>
      each.signature_key !== own && each.account_key === proof?.account_key && !isStandby(each)
    )
      .map(({ device_id, signature_key: key, account_key: account }) => ({ device_id, key, account }));
    if (seen.length) await this.apply({ type: "joined", seen, areNew, now: this.#host.clock.now() });
  }

  async forgetFailedSignOuts() {
    for (const { device_id } of (await this.all()).filter(({ isRevoked, hasFailed }) => isRevoked && hasFailed)) {
      await this.apply({ type: "revoked", device_id, isRevoked: false, now: this.#host.clock.now() });
    }
  }

  async unacknowledged() {
    return (await this.all()).filter(({ state }) => state === "new")
      .map(({ device_id, account, seenAt }) => ({ device_id, has_keys: !!account, timestamp: seenAt }));
  }
}
