// Converts public keys from X25519 to Ed25519 (RFC 7748, section 4.1). BigInt is not constant-time: pass no secrets.

/** @import { Bytes } from "./bytes.js" */

const PRIME = 2n ** 255n - 19n;

/** By Fermat's little theorem. @param {bigint} value */
function invert(value) {
  let result = 1n;
  for (const bit of (PRIME - 2n).toString(2)) result = result * result * (bit === "1" ? value : 1n) % PRIME;
  return result;
}

/**
 * Returns the two Ed25519 public keys that correspond to an X25519 public key. They differ in the sign bit.
 * @type {(publicKey: Bytes) => Bytes[]}
 */
export function edwardsKeys(publicKey) {
  const u = publicKey.reduceRight((sum, byte) => sum << 8n | BigInt(byte), 0n);
  const y = (u + PRIME - 1n) * invert(u + 1n) % PRIME;
  return [y, y | 1n << 255n].map((point) => publicKey.map((_, index) => Number(point >> BigInt(8 * index) & 255n)));
}
