// Reads the server's directory of keys. A lookup is only a claim, and changes no trust.

import { batches } from "../base/encoding.js";
import { listKeys } from "../base/responses.js";
import { isCertified } from "../base/signatures.js";

/** @import { DeviceProof, Host, Listing } from "../types.d.ts" */

const LOOKUP_MAX = 200;

/**
 * @typedef {object} Contact
 * @property {string | undefined} account_key
 * @property {DeviceProof[]} devices The certified ones.
 * @property {string[]} device_ids All that the server lists with a certificate.
 * @property {boolean} hasPlainDevice One has published no key, as a client without MLS.
 * @property {boolean} keepsKeys A certified one has a store.
 * @property {boolean} isAway It has no device at all.
 */

/** Users that do not exist are missing. @param {Host} host @param {string[]} user_ids */
export async function lookUp(host, user_ids) {
  /** @type {Map<string, Contact>} */
  const contacts = new Map();
  for (const batch of batches(user_ids, LOOKUP_MAX)) {
    const listings = await listKeys(host, batch), found = await Promise.all(listings.map(contactOf));
    for (const [index, { user_id }] of listings.entries()) contacts.set(user_id, found[index]);
  }
  return contacts;
}

/** The account keys of those who have one. @param {Map<string, Contact>} contacts @returns {Map<string, string>} */
export const accountsOf = (contacts) =>
  new Map([...contacts].flatMap(([user, { account_key }]) => account_key ? [[user, account_key]] : []));

/** @param {Listing} listing @returns {Promise<Contact>} */
async function contactOf({ user_id, account_key, devices: listed }) {
  const devices = [];
  let keepsKeys = false;
  for (const { device_id, signature_key, certificate, temporary } of listed) {
    const proof = { user_id, device_id, signature_key, account_key, certificate };
    if (!await isCertified(proof)) continue;
    devices.push(/** @type {DeviceProof} */ (proof));
    keepsKeys ||= !temporary;
  }
  return {
    account_key,
    devices,
    device_ids: listed.flatMap(({ certificate, device_id }) => certificate ? [device_id] : []),
    hasPlainDevice: listed.some(({ signature_key }) => !signature_key),
    keepsKeys,
    isAway: !listed.length,
  };
}
