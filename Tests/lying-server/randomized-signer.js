// Ed25519 signatures that are valid but differ each time, as Safari's do.

import { Buffer } from "node:buffer";
import { createHash, generateKeyPairSync, KeyObject } from "node:crypto";

/** The order of the curve's base point (RFC 8032, section 5.1). */
const ORDER = 2n ** 252n + 0x14def9dea2f79cd65812631a5cf5d3edn;

const sha512 = (...parts) => createHash("sha512").update(Buffer.concat(parts)).digest();
const fromLittleEndian = (bytes) => bytes.reduceRight((sum, byte) => sum * 256n + BigInt(byte), 0n);
const toLittleEndian = (number) =>
  Buffer.from(Array.from({ length: 32 }, (_, at) => Number(number >> BigInt(8 * at) & 255n)));

/** A private key's scalar, and the encoded point that belongs to it (section 5.1.5). */
function expand(privateKey) {
  const { d, x } = privateKey.export({ format: "jwk" }), bytes = sha512(Buffer.from(d, "base64url")).subarray(0, 32);
  bytes[0] &= 248;
  bytes[31] = bytes[31] & 127 | 64;
  return { scalar: fromLittleEndian(bytes), point: Buffer.from(x, "base64url") };
}

/** For `Device.subtle`. A new key pair supplies the random nonce and its point, so this needs no curve arithmetic. */
export const RANDOMIZED_SIGNER = {
  sign(realSign, algorithm, key, data) {
    if (key.algorithm.name !== "Ed25519") return realSign(algorithm, key, data);
    const signer = expand(KeyObject.from(key)), nonce = expand(generateKeyPairSync("ed25519").privateKey);
    const challenge = fromLittleEndian(sha512(nonce.point, signer.point, Buffer.from(data)));
    const proof = toLittleEndian((nonce.scalar + challenge * signer.scalar) % ORDER);
    return Promise.resolve(new Uint8Array([...nonce.point, ...proof]).buffer);
  },
};
