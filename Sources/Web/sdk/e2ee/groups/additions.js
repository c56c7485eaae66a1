// Chooses the devices that one commit adds, and gets their key packages. A large group takes several commits. Each of
// them carries the whole tree twice, so each adds as many devices as the server's limits allow.

import { equal } from "../../../mls/bytes.js";
import { inspectKeyPackage } from "../../../mls/key-package.js";
import { batches, decode, encode, jsonBytes } from "../base/encoding.js";
import { invalid } from "../base/errors.js";
import { claimPackages } from "../base/responses.js";

/** @import { Bytes, DeviceProof, Host, Member } from "../types.d.ts" */

/** @typedef {{ proof: DeviceProof, message: Bytes }} Addition */

/** About 400 devices. The rest of a commit's 256 KiB of proofs is for the lists of users. */
export const PROOF_BYTES_MAX = 120_000;
/** The rest of a commit's 700,000 bytes is for its removals and its path, which has up to 82 bytes for each leaf. */
export const PACKAGE_BYTES_MAX = 300_000;
const CLAIM_MAX = 200;

/** The longest beginning of a list that fits. @type {<T>(list: T[], bytesOf: (item: T) => Bytes, max: number) => T[]} */
function fitting(list, bytesOf, max) {
  let total = 0;
  const end = list.findIndex((item) => (total += bytesOf(item).length) > max);
  return end < 0 ? list : list.slice(0, Math.max(1, end));
}

/**
 * Divides the missing devices into those to add now and those for a later commit. One with a bad key package must not
 * block the others, so it goes into `unusable`.
 * @param {Host} host
 * @param {DeviceProof[]} missing
 * @param {Member[]} leaves Those that stay in the group.
 * @param {Set<string>} unusable Signature keys.
 * @returns {Promise<{ add: Addition[], later: DeviceProof[] }>}
 */
export async function claimBatch(host, missing, leaves, unusable) {
  const devices = fitting(missing, jsonBytes, PROOF_BYTES_MAX);
  /** @type {Bytes[]} */
  const messages = [];
  for (const batch of batches(devices, CLAIM_MAX)) messages.push(...(await claimPackages(host, batch)).map(decode));
  const taken = fitting(messages, (message) => message, PACKAGE_BYTES_MAX);
  const infos = await Promise.all(
    taken.map((message) => inspectKeyPackage(message, { now: host.serverTime }).catch(invalid)),
  );
  const identities = new Set(leaves.map(({ identity }) => encode(identity))), add = [];
  for (const [index, info] of infos.entries()) {
    const proof = devices[index];
    // An identity of a key's length must be the device's own key, so that nobody can take another device's.
    const isValid = info && encode(info.signatureKey) === proof.signature_key &&
      !identities.has(encode(info.identity)) &&
      (info.identity.length !== info.signatureKey.length || equal(info.identity, info.signatureKey));
    if (isValid) {
      identities.add(encode(info.identity));
      add.push({ proof, message: taken[index] });
    } else {
      unusable.add(proof.signature_key);
    }
  }
  return { add, later: missing.slice(taken.length) };
}
