// The user's other devices, as this device has seen them. Every new one is announced until the user acknowledges it.

import { listKeys } from "./responses.js";
import { isCertified } from "./roster.js";
import { isStandby } from "./standby.js";

/** @import { DeviceProof, Host, Json } from "./types.d.ts" */
/** @import { Identity } from "./identity.js" */
/** @import { Vault } from "./vault.js" */

const KEY = "own devices";
/** A device publishes its signature key this soon after it has signed in, unless it has no MLS. */
export const PUBLISHING_MS = 3_000;
const DEVICES_MAX = 100, IDS_MAX = 8;

/**
 * @typedef {object} OwnDevice
 * @property {string} device_id It changes with every sign-in.
 * @property {string[]} [ids] All that it has had.
 * @property {string} [key] Its signature key, which stays.
 * @property {string} [account] The account key whose secret it has.
 * @property {number} seenAt
 * @property {"unidentified" | "new"} [state] Missing once the user knows the device.
 * @property {boolean} [isUnlisted] The server no longer lists it, so the user could not sign it out. It gets no new secret.
 * @property {boolean} [isRevoked] The user has removed it, and the secret that it has must be replaced.
 */

/** @param {OwnDevice} device @param {string} id */
export const hasID = ({ device_id, ids = [] }, id) => device_id === id || ids.includes(id);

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

  /** `change` gets undefined before the first listing. @param {(devices: OwnDevice[] | undefined) => OwnDevice[] | undefined} change */
  update(change) {
    return this.#vault.lock(KEY, async () => {
      /** @type {(OwnDevice[] | undefined)[]} */
      const [before] = await this.#vault.get([KEY]), after = change(structuredClone(before))?.slice(-DEVICES_MAX);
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
    const devices = (listing?.devices ?? []).filter((/** @type {Json} */ device) => !isStandby(device));
    return await Promise.all(devices.map(async (/** @type {Json} */ device) => ({
      device_id: device.device_id,
      has_keys: await this.#hasKeys(listing, device),
      current: device.device_id === this.#host.device_id,
      signed_out: !!device.signed_out,
    })));
  }

  /** Whether the account's current key certifies a device of the directory. @param {Json} listing @param {Json} device */
  async #hasKeys({ user_id, account_key }, { device_id, signature_key, certificate }) {
    const current = this.#identity.proof?.account_key;
    return (!current || current === account_key) &&
      await isCertified({ user_id, device_id, signature_key, account_key, certificate });
  }

  /** Takes the directory's entry for this user. The devices in the first one count as known. @param {Json} listing */
  async noteListing(listing) {
    /** @type {Omit<OwnDevice, "seenAt">[]} */
    const seen = [];
    for (const device of listing.devices) {
      const { device_id, signature_key: key } = device;
      if (device_id === this.#host.device_id || key === this.#identity.key || isStandby(device)) continue;
      seen.push({ device_id, key, account: await this.#hasKeys(listing, device) ? listing.account_key : undefined });
    }
    await this.update((known) => {
      if (!known) return seen.map((device) => ({ ...device, seenAt: Date.now() }));
      // A device that the server leaves out still has the secret. It is announced again if it comes back.
      return merged(known, seen, true).map((each) => {
        const isListed = seen.some(({ device_id, key }) => device_id === each.device_id && (!key || key === each.key));
        if (isListed) return { ...each, isUnlisted: undefined, state: each.isUnlisted ? "new" : each.state };
        return { ...each, isUnlisted: true, state: each.state === "new" ? "new" : undefined };
      });
    });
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
    if (!seen.length) return;
    await this.update((known) => {
      if (!known || areNew) return known && merged(known, seen, false);
      const [listed, hidden] = [true, false].map((isKnown) =>
        seen.filter(({ device_id, key }) =>
          known.some((each) => each.key === key || hasID(each, device_id)) === isKnown
        )
      );
      const unlisted = hidden.map((device) => ({ ...device, seenAt: Date.now(), isUnlisted: true }));
      return [...unlisted, ...merged(known, listed, false)];
    });
  }

  async unacknowledged() {
    return (await this.all()).filter(({ state }) => state === "new")
      .map(({ device_id, account, seenAt }) => ({ device_id, has_keys: !!account, timestamp: seenAt }));
  }

  /** @param {string[]} [device_ids] All if undefined. */
  acknowledge(device_ids) {
    const isChosen = (/** @type {OwnDevice} */ { state, device_id }) =>
      state === "new" && (device_ids?.includes(device_id) ?? true);
    return this.update((known) => known?.map((device) => isChosen(device) ? { ...device, state: undefined } : device));
  }
}

/** @param {OwnDevice[]} known @param {Omit<OwnDevice, "seenAt">[]} seen @param {boolean} areIDsCurrent */
function merged(known, seen, areIDsCurrent) {
  for (const { device_id, key, account } of seen) {
    const same = key ? known.find((each) => each.key === key) : undefined;
    const unidentified = known.find((each) => each.device_id === device_id && (!each.key || !key));
    if (same && unidentified && same !== unidentified) known = known.filter((each) => each !== unidentified);
    let device = same ?? unidentified;
    if (!device) known.push(device = { device_id, seenAt: Date.now(), state: "unidentified" });
    const isIdentified = key || Date.now() - device.seenAt >= PUBLISHING_MS;
    if (device.state === "unidentified" && isIdentified) device.state = "new";
    if (account && account !== device.account) Object.assign(device, { account, state: "new" });
    device.ids = [...new Set([...device.ids ?? [], device.device_id, device_id])].slice(-IDS_MAX);
    device.key = key ?? device.key;
    if (areIDsCurrent) device.device_id = device_id;
  }
  return known;
}
