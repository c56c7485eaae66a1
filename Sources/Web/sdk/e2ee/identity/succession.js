// Passes a new account secret to the devices that remain after one was revoked. It is encrypted to each device's key
// package, which the revoked device never had, and under the old secret, which the server never had. A thief has
// the old secret too, so the user confirms a new one before it counts (T14).

import { concat, utf8 } from "../../../mls/bytes.js";
import { decodeKeyPackage, inspectKeyPackage } from "../../../mls/key-package.js";
import { decryptWithLabel, encryptWithLabel, expandWithLabel } from "../../../mls/labeled.js";
import { decode, encode } from "../base/encoding.js";
import { invalid } from "../base/errors.js";
import { findParcel } from "./parcels.js";
import { claimPackages } from "../base/responses.js";
import { describe } from "./secret-record.js";

/** @import { OwnDevice, Secret, Successor } from "../core/types.d.ts" */
/** @import { Bytes, Host, Listing, Parcel } from "../types.d.ts" */
/** @import { Vault } from "../base/vault.js" */

const LABEL = "martlet succession";
const KEY_BYTES = 32;
/** How many revocations a device can miss and still get the secret. */
const SUCCESSIONS_MAX = 16;

/** @param {Bytes} secret The old one. @param {string} key The heir's signature key. */
const namesFor = async (secret, key) => ({
  id: encode(await expandWithLabel(secret, LABEL + " id", utf8(key))),
  context: await expandWithLabel(secret, LABEL, utf8(key)),
});

/**
 * An heir without a valid key package gets nothing, and becomes locked.
 * @type {(host: Host, secrets: { old: Bytes, next: Bytes }, heirs: OwnDevice[], revoked: OwnDevice[]) => Promise<Parcel[]>}
 */
export async function bequeath(host, { old, next }, heirs, revoked) {
  const packages = await claimPackages(host, heirs.map(({ device_id }) => ({ user_id: host.user_id, device_id })));
  const plaintext = concat(next, ...revoked.map(({ key }) => decode(key))), parcels = [];
  for (const [index, { key = "" }] of heirs.entries()) {
    const message = decode(packages[index]),
      info = await inspectKeyPackage(message, { now: host.serverTime }).catch(invalid);
    if (!info || encode(info.signatureKey) !== key) continue;
    const { id, context } = await namesFor(old, key);
    const sealed = await encryptWithLabel(decodeKeyPackage(message).initKey, LABEL, context, plaintext).catch(invalid);
    if (sealed) parcels.push({ id, data: encode(concat(info.reference, sealed.kemOutput, sealed.ciphertext)) });
  }
  return parcels;
}

/**
 * The secrets that were handed down to this device after `present`, up to the listed one.
 * @param {{ host: Host, vault: Vault }} parts
 * @param {Listing} listing
 * @param {Secret} present
 * @param {string} key This device's signature key.
 */
export async function findSuccessors(parts, { account_key, backup }, present, key) {
  /** @type {Successor[]} */
  const chain = [];
  for (let last = present; last.account !== account_key && chain.length < SUCCESSIONS_MAX;) {
    const next = await inherit(parts, last.bytes, key, backup);
    if (!next) break;
    last = await describe(parts.host.user_id, next.secret);
    chain.push({ secret: last, revoked: next.revoked });
  }
  return chain;
}

/**
 * The secret that replaced this one, and the signature keys of the revoked devices; undefined if this device is no heir.
 * @type {(parts: { host: Host, vault: Vault }, secret: Bytes, key: string, backup: string | undefined) => Promise<{ secret: Bytes, revoked: string[] } | undefined>}
 */
export async function inherit({ host, vault }, secret, key, backup) {
  const { id, context } = await namesFor(secret, key), bytes = decode(await findParcel(host, id, backup));
  const [own] = await vault.get(["package " + encode(bytes.slice(0, KEY_BYTES))]);
  if (!own) return undefined;
  const keys = { publicKey: decodeKeyPackage(own.message).initKey, privateKey: own.initPrivateKey };
  const sealed = { kemOutput: bytes.slice(KEY_BYTES, 2 * KEY_BYTES), ciphertext: bytes.slice(2 * KEY_BYTES) };
  const plaintext = await decryptWithLabel(keys, LABEL, context, sealed).catch(invalid);
  if (!plaintext || plaintext.length < KEY_BYTES) return undefined;
  const revoked = [];
  for (let at = KEY_BYTES; at < plaintext.length; at += KEY_BYTES) {
    revoked.push(encode(plaintext.slice(at, at + KEY_BYTES)));
  }
  return { secret: plaintext.slice(0, KEY_BYTES), revoked };
}
