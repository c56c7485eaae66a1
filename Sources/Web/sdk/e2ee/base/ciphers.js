// AES-256-GCM for message bodies, files and archive records.

import { concat, equal } from "../../../mls/bytes.js";
import { hash, HASH_BYTES, random } from "../../../mls/crypto.js";
import { decode, encode, jsonBytes, parse } from "./encoding.js";
import { invalid } from "./errors.js";

/** @import { Bytes, Json } from "../types.d.ts" */

const KEY_BYTES = 32, NONCE_BYTES = 12, TAG_BYTES = 16;
const PAD_BYTES = 112;
export const CHUNK_BYTES = 2 ** 20, SEALED_CHUNK_BYTES = CHUNK_BYTES + TAG_BYTES;

/** @param {Bytes} key */
const importKey = (key) => crypto.subtle.importKey("raw", key, "AES-GCM", false, ["encrypt", "decrypt"]);

/** @type {(verb: "encrypt" | "decrypt", key: CryptoKey, iv: Bytes, data: BufferSource, aad?: Bytes) => Promise<Bytes>} */
const gcm = async (verb, key, iv, data, additionalData = new Uint8Array(0)) =>
  new Uint8Array(await crypto.subtle[verb]({ name: "AES-GCM", iv, additionalData }, key, data));

/** Names a body by its hash. @param {Bytes} body */
export const bodyID = async (body) => encode(await hash(body));

/** Pads with spaces, which JSON ignores, by at most an eighth. @param {Bytes} json */
function padded(json) {
  const step = Math.max(PAD_BYTES, 2 ** (Math.floor(Math.log2(json.length)) - 3));
  const result = new Uint8Array(Math.ceil(json.length / step) * step).fill(32);
  result.set(json);
  return result;
}

/**
 * Encrypts a payload with a new key. The key is used once, so the nonce can be zero.
 * @param {Json} payload
 * @param {string[]} context The conversation and the sender.
 */
export async function sealBody(payload, context) {
  const key = random(KEY_BYTES), nonce = new Uint8Array(NONCE_BYTES);
  const body = await gcm("encrypt", await importKey(key), nonce, padded(jsonBytes(payload)), jsonBytes(context));
  return { key: encode(key), id: await bodyID(body), body };
}

/** Returns an empty object if the body is not authentic. @param {Bytes} body @param {string} key @param {string[]} context */
export const openBody = (body, key, context) =>
  importKey(decode(key)).then((secret) => gcm("decrypt", secret, new Uint8Array(NONCE_BYTES), body, jsonBytes(context)))
    .then(parse, () => ({}));

/** Encrypts with a key that is used many times. @param {Bytes} key @param {string} id @param {Json} value */
export async function sealRecord(key, id, value) {
  const nonce = random(NONCE_BYTES);
  return encode(concat(nonce, await gcm("encrypt", await importKey(key), nonce, jsonBytes(value), jsonBytes(id))));
}

/** Tries each key; undefined if none fits. @param {Bytes[]} keys @param {string} id @param {string} record */
export async function openRecord(keys, id, record) {
  const bytes = decode(record), nonce = bytes.slice(0, NONCE_BYTES), sealed = bytes.slice(NONCE_BYTES);
  for (const key of keys) {
    const json = await gcm("decrypt", await importKey(key), nonce, sealed, jsonBytes(id)).catch(invalid);
    if (json) return parse(json);
  }
}

/** @param {number} index @param {number} count */
function chunkNonce(index, count) {
  const nonce = new Uint8Array(NONCE_BYTES);
  new DataView(nonce.buffer).setUint32(NONCE_BYTES - 5, index);
  nonce[NONCE_BYTES - 1] = Number(index === count - 1);
  return nonce;
}

/**
 * The STREAM construction: a chunk's nonce is its number, and a flag on the last one prevents truncation. The hash of
 * the encrypted chunks' hashes keeps other members, who know the key, from replacing the file.
 * @param {"encrypt" | "decrypt"} verb
 * @param {Blob} file
 * @param {Bytes} key
 */
async function transformFile(verb, file, key) {
  const secret = await importKey(key), size = CHUNK_BYTES + (verb === "decrypt" ? TAG_BYTES : 0);
  const count = Math.max(1, Math.ceil(file.size / size)), parts = [], hashes = [];
  for (let index = 0; index < count; index++) {
    const input = new Uint8Array(await file.slice(index * size, (index + 1) * size).arrayBuffer());
    const output = await gcm(verb, secret, chunkNonce(index, count), input);
    hashes.push(await hash(verb === "encrypt" ? output : input));
    parts.push(new Blob([output]));
  }
  const chunks = concat(...hashes);
  return { blob: new Blob(parts), hash: encode(await hash(chunks)), chunks: encode(chunks) };
}

/**
 * An earlier key is used again only if it gives the same ciphertext. With other content, it would repeat its nonces.
 * @param {Blob} file
 * @param {{ key: string, hash: string }} [earlier]
 */
export async function sealFile(file, earlier) {
  const again = earlier && await transformFile("encrypt", file, decode(earlier.key));
  if (again && again.hash === earlier.hash) return { key: earlier.key, ...again };
  const key = random(KEY_BYTES);
  return { key: encode(key), ...await transformFile("encrypt", file, key) };
}

/** Undefined if the file is not authentic. @param {Blob} file @param {{ key: string, hash: string }} expected */
export async function openFile(file, expected) {
  const opened = await transformFile("decrypt", file, decode(expected.key)).catch(invalid);
  return opened && opened.hash === expected.hash ? opened.blob : undefined;
}

/**
 * Returns a function that opens one chunk, or returns undefined if it is not authentic. Returns none unless `chunks` are
 * the hashes behind the file's own.
 * @param {{ key: string, hash: string, chunks?: string, size?: number }} expected
 */
export async function chunkOpener({ key, hash: fileHash, chunks, size = 0 }) {
  const hashes = decode(chunks), count = Math.ceil(size / CHUNK_BYTES);
  if (!count || hashes.length !== count * HASH_BYTES || encode(await hash(hashes)) !== fileHash) return undefined;
  const secret = await importKey(decode(key)).catch(invalid);
  return secret && (async (/** @type {number} */ index, /** @type {Bytes} */ sealed) => {
    const isExpected = sealed.length === Math.min(CHUNK_BYTES, size - index * CHUNK_BYTES) + TAG_BYTES &&
      equal(await hash(sealed), hashes.subarray(index * HASH_BYTES, (index + 1) * HASH_BYTES));
    return isExpected ? await gcm("decrypt", secret, chunkNonce(index, count), sealed).catch(invalid) : undefined;
  });
}
