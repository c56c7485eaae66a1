// Other users' keys. An account key is pinned when it is first seen. If a verified one changes, nothing is sent to
// that user until this user has accepted the change.

import { batches, listOf } from "./encoding.js";
import { isCertified } from "./roster.js";

/** @import { DeviceProof, Host, Json } from "./types.d.ts" */
/** @import { Vault } from "./vault.js" */

const LOOKUP_MAX = 200;

/**
 * @typedef {object} Contact
 * @property {string | undefined} account_key
 * @property {DeviceProof[]} devices The certified ones.
 * @property {string[]} device_ids All that the server lists with a certificate.
 * @property {boolean} isCapable No device is without MLS, and a certified one keeps its keys.
 */

/** @typedef {{ key: string, isVerified?: boolean, needsApproval?: boolean }} Pin */

export class Contacts {
  #host;
  #vault;

  /** @param {Host} host @param {Vault} vault */
  constructor(host, vault) {
    this.#host = host;
    this.#vault = vault;
  }

  /** Asks the server's directory. Users that do not exist are missing. @param {string[]} user_ids */
  async lookUp(user_ids) {
    /** @type {Map<string, Contact>} */
    const contacts = new Map();
    for (const batch of batches(user_ids, LOOKUP_MAX)) {
      const { users } = await this.#host.request("POST", "/v1/encryption/devices", { user_ids: batch });
      const asked = listOf(users).filter(({ user_id }) => batch.includes(user_id));
      for (const [index, contact] of (await Promise.all(asked.map(contactOf))).entries()) {
        contacts.set(asked[index].user_id, contact);
      }
    }
    return contacts;
  }

  /** @param {string[]} user_ids @returns {Promise<(Pin | undefined)[]>} */
  pins(user_ids) {
    return this.#vault.get(user_ids.map((user) => "pin " + user));
  }

  /** The verified contacts among these whose new keys have not been accepted. @param {string[]} user_ids */
  async unapproved(user_ids) {
    const pins = await this.pins(user_ids);
    return user_ids.filter((_, index) => pins[index]?.needsApproval);
  }

  /** Pins the directory's keys, and returns the users whose change awaits approval. @param {Map<string, Contact>} contacts */
  pin(contacts) {
    return this.#vault.lock("pins", async () => {
      const users = [...contacts.keys()].filter((user) => user !== this.#host.user_id), pins = await this.pins(users);
      const changes = new Map(), unapproved = [];
      for (const [index, user] of users.entries()) {
        const key = contacts.get(user)?.account_key;
        let pin = pins[index];
        if (key && key !== pin?.key) {
          changes.set("pin " + user, pin = { key, needsApproval: !!(pin?.isVerified || pin?.needsApproval) });
        }
        if (pin?.needsApproval) unapproved.push(user);
      }
      if (changes.size) await this.#vault.write(changes);
      return unapproved;
    });
  }

  /** Pins the keys of users who have none yet. @param {Map<string, string>} accounts */
  pinNew(accounts) {
    return this.#vault.lock("pins", async () => {
      const pins = await this.pins([...accounts.keys()]);
      const unknown = [...accounts].filter((_, index) => !pins[index]);
      if (unknown.length) await this.#vault.write(unknown.map(([user, key]) => ["pin " + user, { key }]));
    });
  }

  /** Also accepts a change. @param {string} user_id @param {string} key @param {boolean} isVerified */
  mark(user_id, key, isVerified) {
    return this.#vault.lock("pins", () => this.#vault.write([["pin " + user_id, { key, isVerified }]], true));
  }
}

/** @param {Json} listing @returns {Promise<Contact>} */
async function contactOf({ user_id, account_key, devices: listed }) {
  const devices = [];
  let keepsKeys = false;
  for (const { device_id, signature_key, certificate, temporary } of listOf(listed)) {
    const proof = { user_id, device_id, signature_key, account_key, certificate };
    if (!await isCertified(proof)) continue;
    devices.push(proof);
    keepsKeys ||= !temporary;
  }
  const isCapable = keepsKeys && listOf(listed).every(({ signature_key }) => signature_key);
  return {
    account_key,
    devices,
    device_ids: listOf(listed).filter(({ certificate }) => certificate).map(({ device_id }) => device_id),
    isCapable,
  };
}
