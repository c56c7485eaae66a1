// Gives the account's secret to a new device. That device shows a public key in a QR code, and the secret is encrypted
// to it and left on the server. The server never sees the key, so it can neither read the secret nor plant its own.
// If the server does see the key, as in key-requests.js, a secret context takes that role.

import { concat, utf8 } from "../../../mls/bytes.js";
import { encryptionKeyPair, hash } from "../../../mls/crypto.js";
import { decryptWithLabel, encryptWithLabel } from "../../../mls/labeled.js";
import { decode, encode, jsonBytes } from "../base/encoding.js";
import { failure, invalid } from "../base/errors.js";
import { findParcel } from "./parcels.js";

/** @import { Bytes, Host, KeyPair, Parcel } from "../types.d.ts" */

const LABEL = "martlet link";
const KEY_BYTES = 32;

export const POLL_MS = 1_000, REQUEST_LIFETIME_MS = 600_000;

/** @param {string} label @param {string} name */
export const recordID = async (label, name) => encode(await hash(jsonBytes([label, name])));

/** `key` is for the QR code. */
export async function createLinkKeys() {
  const keys = await encryptionKeyPair();
  return { keys, key: encode(keys.publicKey) };
}

/** @param {Host} host @param {string} key The public key from the QR code. @param {Bytes} secret @returns {Promise<Parcel>} */
export async function sealForLink(host, key, secret, context = utf8(host.user_id)) {
  const publicKey = decode(key);
  const sealed = publicKey.length === KEY_BYTES &&
    await encryptWithLabel(publicKey, LABEL, context, secret).catch(invalid);
  if (!sealed) throw failure("invalid_request", "the key in the link code is incomplete");
  return { id: await recordID(LABEL, encode(publicKey)), data: encode(concat(sealed.kemOutput, sealed.ciphertext)) };
}

/** Undefined until another device has handed the secret over. @param {Host} host @param {KeyPair} keys @param {string | undefined} backup */
export async function collect(host, keys, backup, context = utf8(host.user_id)) {
  const bytes = decode(await findParcel(host, await recordID(LABEL, encode(keys.publicKey)), backup));
  if (!bytes.length) return undefined;
  const sealed = { kemOutput: bytes.slice(0, KEY_BYTES), ciphertext: bytes.slice(KEY_BYTES) };
  return await decryptWithLabel(keys, LABEL, context, sealed).catch(invalid);
}
