// The codes that people read: the recovery code, safety numbers, and those that link a device.

import { concat, equal } from "../../../mls/bytes.js";
import { hash } from "../../../mls/crypto.js";
import { jsonBytes } from "../base/encoding.js";

/** @import { Bytes } from "../types.d.ts" */

/** Crockford's base 32. */
const DIGITS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const SECRET_BYTES = 32, CHECK_BYTES = 3, CODE_LENGTH = 56;

/** @param {Bytes} secret */
const withChecksum = async (secret) => concat(secret, (await hash(secret)).slice(0, CHECK_BYTES));

/** @param {Iterable<number>} values @param {number} from @param {number} to Bits per value. */
function regroup(values, from, to) {
  const bits = [...values].map((value) => value.toString(2).padStart(from, "0")).join("");
  return Array.from({ length: bits.length / to }, (_, index) => parseInt(bits.slice(index * to, (index + 1) * to), 2));
}

/** The secret and a checksum, in 14 groups of four characters. @param {Bytes} secret */
export async function recoveryCode(secret) {
  const text = regroup(await withChecksum(secret), 8, 5).map((value) => DIGITS[value]).join("");
  return text.replace(/(.{4})(?=.)/g, "$1-");
}

/** The beginning of the recovery code, by which a user tells their new code from a thief's. @param {Bytes} secret */
export const checkOf = async (secret) => (await recoveryCode(secret)).slice(0, 9);

/** Ignores case, spacing and look-alike letters. @param {string} code */
export const normalized = (code) =>
  code.normalize("NFKC").toUpperCase().replace(/[^0-9A-Z]/g, "").replace(/O/g, "0").replace(/[IL]/g, "1");

/** Undefined for a mistyped code. @param {string} code */
export async function secretOf(code) {
  const text = normalized(code);
  if (text.length !== CODE_LENGTH || text.includes("U")) return undefined;
  const bytes = new Uint8Array(regroup([...text].map((digit) => DIGITS.indexOf(digit)), 5, 8));
  const secret = bytes.slice(0, SECRET_BYTES);
  return equal(bytes, await withChecksum(secret)) ? secret : undefined;
}

/** 60 digits that are the same for both users: 30 from each account. @param {[string, string][]} accounts IDs and keys. */
export async function safetyNumber(accounts) {
  const halves = await Promise.all(accounts.map(async (account) => {
    const digest = await hash(jsonBytes(["martlet safety number", ...account]));
    return regroup(digest.slice(0, 30), 8, 40).map((value) => String(value % 100_000).padStart(5, "0")).join(" ");
  }));
  return halves.sort().join(" ");
}

/** What a locked device shows beside its QR code, to be typed on the device that unlocks it. @param {string} key Its link key. */
export async function confirmationCode(key) {
  const digest = await hash(jsonBytes(["martlet confirmation", key]));
  return regroup(digest.slice(0, 5), 8, 5).map((value) => DIGITS[value]).join("").replace(/.{4}/, "$&-");
}

/** What a device shows when it asks the others: 60 bits, in three groups. @param {Bytes} bytes Eight random ones. */
export const requestCode = (bytes) =>
  regroup(bytes, 8, 5).map((value) => DIGITS[value]).join("").replace(/(.{4})(?=.)/g, "$1-");
