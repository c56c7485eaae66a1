// Signed statements, and the certificates that tie a device's key to an account.

import { signWithLabel, verifyWithLabel } from "../../../mls/labeled.js";
import { decode, encode, jsonBytes } from "./encoding.js";
import { invalid } from "./errors.js";

/** @import { DeviceProof, KeyPair } from "../types.d.ts" */

/** A leaf extension with the 32-byte public keys of invites. */
export const INVITES_EXTENSION = 0xf001;
const VERIFIED_MAX = 20_000;

/** @param {KeyPair} keys @param {string} label @param {unknown[]} statement */
export const sign = async (keys, label, statement) =>
  encode(await signWithLabel(keys.privateKey, label, jsonBytes(statement)));

/** @type {Set<string>} */
const verified = new Set();

/** @param {string} key @param {string} label @param {unknown[]} statement @param {string} signature */
export async function verify(key, label, statement, signature) {
  const name = JSON.stringify([key, label, statement, signature]);
  if (verified.has(name)) return true;
  if (!await verifyWithLabel(decode(key), label, jsonBytes(statement), decode(signature)).catch(invalid)) return false;
  if (verified.size > VERIFIED_MAX) verified.clear();
  verified.add(name);
  return true;
}

/** @type {(account: KeyPair, user_id: string, device_id: string, signature_key: string) => Promise<DeviceProof>} */
export async function certify(account, user_id, device_id, signature_key) {
  const certificate = await sign(account, "martlet device", [user_id, device_id, signature_key]);
  return { user_id, device_id, signature_key, account_key: encode(account.publicKey), certificate };
}

/** @param {Partial<DeviceProof> | undefined} proof */
export async function isCertified(proof) {
  const { user_id, device_id, signature_key, account_key, certificate } = proof ?? {};
  const statement = [user_id, device_id, signature_key];
  if (!account_key || !certificate || !statement.every((field) => typeof field === "string")) return false;
  return await verify(account_key, "martlet device", statement, certificate);
}

/** Compares keys, because one statement can have many valid signatures. @param {DeviceProof | undefined} one @param {DeviceProof | undefined} other */
export const isSameDevice = (one, other) =>
  !!one && one.user_id === other?.user_id && one.signature_key === other.signature_key &&
  one.account_key === other.account_key;

/** The MLS device with these keys. Its credential is its signature key. @param {KeyPair} keys */
export const deviceOf = (keys) => (
  { identity: keys.publicKey, signatureKeys: keys, supportedExtensions: [INVITES_EXTENSION] }
);
