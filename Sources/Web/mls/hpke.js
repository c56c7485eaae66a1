// HPKE (RFC 9180) in base mode with DHKEM(X25519, HKDF-SHA256), HKDF-SHA256 and AES-128-GCM.
// Each context protects one message, so the nonce is always the base nonce.

import { concat, EMPTY, utf8 } from "./bytes.js";
import { encode, u16 } from "./codec.js";
import {
  agree,
  encryptionKeyPair,
  ephemeralKeyPair,
  expand,
  extract,
  HASH_BYTES,
  importAgreementKey,
  KEY_BYTES,
  NONCE_BYTES,
} from "./crypto.js";

/** @import { Bytes } from "./bytes.js" */
/** @import { KeyPair, MessageKey } from "./crypto.js" */
/** @typedef {{secret: Bytes, schedule: Bytes}} Context */

const KEM = concat(utf8("HPKE-v1KEM"), [0, 0x20]);
const SUITE = concat(utf8("HPKE-v1HPKE"), [0, 0x20, 0, 1, 0, 1]);
const MODE_BASE = 0;

/** @type {(prefix: Bytes, salt: Bytes, label: string, keyMaterial: Bytes) => Promise<Bytes>} */
const labeledExtract = (prefix, salt, label, keyMaterial) => extract(salt, concat(prefix, utf8(label), keyMaterial));

/** @type {(prefix: Bytes, secret: Bytes, label: string, info: Bytes, length: number) => Promise<Bytes>} */
const labeledExpand = (prefix, secret, label, info, length) =>
  expand(secret, concat(encode(u16, length), prefix, utf8(label), info), length);

/** @type {(keyMaterial: Bytes) => Promise<KeyPair>} */
export async function deriveKeyPair(keyMaterial) {
  const secret = await labeledExtract(KEM, EMPTY, "dkp_prk", keyMaterial);
  return encryptionKeyPair(await labeledExpand(KEM, secret, "sk", EMPTY, HASH_BYTES));
}

/**
 * The `key_schedule_context`. It does not depend on the recipient, so a large `info` is hashed once for all of them.
 * @type {(info: Bytes) => Promise<Bytes>}
 */
export async function scheduleFor(info) {
  const pskIdHash = await labeledExtract(SUITE, EMPTY, "psk_id_hash", EMPTY);
  return concat([MODE_BASE], pskIdHash, await labeledExtract(SUITE, EMPTY, "info_hash", info));
}

/** @type {(agreed: Bytes, kemOutput: Bytes, recipientKey: Bytes, schedule: Bytes) => Promise<Context>} */
async function createContext(agreed, kemOutput, recipientKey, schedule) {
  const extracted = await labeledExtract(KEM, EMPTY, "eae_prk", agreed);
  const shared = await labeledExpand(KEM, extracted, "shared_secret", concat(kemOutput, recipientKey), HASH_BYTES);
  return { secret: await labeledExtract(SUITE, shared, "secret", EMPTY), schedule };
}

/** @type {(recipientKey: Bytes, schedule: Bytes) => Promise<{kemOutput: Bytes, context: Context}>} */
export async function setUpSender(recipientKey, schedule) {
  const { publicKey: kemOutput, privateKey } = await ephemeralKeyPair();
  const agreed = await agree(privateKey, recipientKey);
  return { kemOutput, context: await createContext(agreed, kemOutput, recipientKey, schedule) };
}

/** @type {(keys: KeyPair, kemOutput: Bytes, schedule: Bytes) => Promise<Context>} */
export async function setUpRecipient(keys, kemOutput, schedule) {
  const agreed = await agree(await importAgreementKey(keys.privateKey), kemOutput);
  return createContext(agreed, kemOutput, keys.publicKey, schedule);
}

/** @type {(context: Context) => Promise<MessageKey>} */
export const messageKeyOf = async ({ secret, schedule }) => ({
  key: await labeledExpand(SUITE, secret, "key", schedule, KEY_BYTES),
  nonce: await labeledExpand(SUITE, secret, "base_nonce", schedule, NONCE_BYTES),
});

/** @type {(context: Context, exporterContext: Bytes, length: number) => Promise<Bytes>} */
export async function exportFrom({ secret, schedule }, exporterContext, length) {
  const exporterSecret = await labeledExpand(SUITE, secret, "exp", schedule, HASH_BYTES);
  return labeledExpand(SUITE, exporterSecret, "sec", exporterContext, length);
}
