// Gives the account's secret to a new device. That device shows a public key in a QR code, and the secret is encrypted
// to it and left on the server. The server never sees the key, so it can neither read the secret nor plant its own.

import { concat, utf8 } from "../../mls/bytes.js";
import { encryptionKeyPair, hash } from "../../mls/crypto.js";
import { decryptWithLabel, encryptWithLabel } from "../../mls/labeled.js";
import { decode, encode, jsonBytes } from "./encoding.js";
import { failure, invalid } from "./errors.js";
import { findParcel } from "./parcels.js";

/** @import { Bytes, Host, KeyPair, Parcel } from "./types.d.ts" */

const LABEL = "martlet link";
const KEY_BYTES = 32;

/** @param {Bytes} publicKey */
const recordID = async (publicKey) => encode(await hash(jsonBytes([LABEL, encode(publicKey)])));

/** `key` is for the QR code. */
export async function createLinkKeys() {
  const keys = await encryptionKeyPair();
  return { keys, key: encode(keys.publicKey) };
}

/** @param {Host} host @param {string} key The public key from the QR code. @param {Bytes} secret @returns {Promise<Parcel>} */
export async function sealForLink(host, key, secret) {
  const publicKey = decode(key);
  const sealed = publicKey.length === KEY_BYTES &&
    await encryptWithLabel(publicKey, LABEL, utf8(host.user_id), secret).catch(invalid);
  if (!sealed) throw failure("invalid_request", "the key in the link code is incomplete");
  return { id: await recordID(publicKey), data: encode(concat(sealed.kemOutput, sealed.ciphertext)) };
}

/** Undefined until another device has handed the secret over. @param {Host} host @param {KeyPair} keys @param {string | undefined} backup */
export async function collect(host, keys, backup) {
  const bytes = decode(await findParcel(host, await recordID(keys.publicKey), backup));
  if (!bytes.length) return undefined;
  const sealed = { kemOutput: bytes.slice(0, KEY_BYTES), ciphertext: bytes.slice(KEY_BYTES) };
  return await decryptWithLabel(keys, LABEL, utf8(host.user_id), sealed).catch(invalid);
}
