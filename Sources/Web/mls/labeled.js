// The labeled operations that separate one use of a key from another (RFC 9420, sections 5.1, 5.2 and 8).

import { concat, EMPTY, utf8 } from "./bytes.js";
import { encode, opaque, struct, u16 } from "./codec.js";
import { expand, hash, HASH_BYTES, KEY_BYTES, NONCE_BYTES, open, seal, sign, verify } from "./crypto.js";
import { messageKeyOf, scheduleFor, setUpRecipient, setUpSender } from "./hpke.js";

/** @import { Bytes } from "./bytes.js" */
/** @import { KeyPair, MessageKey } from "./crypto.js" */
/** @import { HPKECiphertext } from "./wire.js" */

const Labeled = struct({ label: opaque, content: opaque });

/** @type {(label: string, content: Bytes) => Bytes} */
const labeled = (label, content) => encode(Labeled, { label: utf8(`MLS 1.0 ${label}`), content });

/** @type {(label: string, content: Bytes) => Promise<Bytes>} */
export const refHash = (label, content) => hash(encode(Labeled, { label: utf8(label), content }));

/** @type {(secret: Bytes, label: string, context: Bytes, length?: number) => Promise<Bytes>} */
export const expandWithLabel = (secret, label, context, length = HASH_BYTES) =>
  expand(secret, concat(encode(u16, length), labeled(label, context)), length);

/** @type {(secret: Bytes, label: string) => Promise<Bytes>} */
export const deriveSecret = (secret, label) => expandWithLabel(secret, label, EMPTY);

/** @type {(secret: Bytes, context: Bytes) => Promise<MessageKey>} */
export async function deriveMessageKey(secret, context) {
  const [key, nonce] = await Promise.all([
    expandWithLabel(secret, "key", context, KEY_BYTES),
    expandWithLabel(secret, "nonce", context, NONCE_BYTES),
  ]);
  return { key, nonce };
}

/** @type {(privateKey: Bytes, label: string, content: Bytes) => Promise<Bytes>} */
export const signWithLabel = (privateKey, label, content) => sign(privateKey, labeled(label, content));

/** @type {(publicKey: Bytes, label: string, content: Bytes, signature: Bytes) => Promise<boolean>} */
export const verifyWithLabel = (publicKey, label, content, signature) =>
  verify(publicKey, labeled(label, content), signature);

/**
 * EncryptWithLabel for many recipients of one label and context.
 * @param {string} label
 * @param {Bytes} context
 * @returns {Promise<(publicKey: Bytes, plaintext: Bytes) => Promise<HPKECiphertext>>}
 */
export async function encryptorWithLabel(label, context) {
  const schedule = await scheduleFor(labeled(label, context));
  return async (publicKey, plaintext) => {
    const sender = await setUpSender(publicKey, schedule);
    return {
      kemOutput: sender.kemOutput,
      ciphertext: await seal(await messageKeyOf(sender.context), EMPTY, plaintext),
    };
  };
}

/** @type {(publicKey: Bytes, label: string, context: Bytes, plaintext: Bytes) => Promise<HPKECiphertext>} */
export const encryptWithLabel = async (publicKey, label, context, plaintext) =>
  (await encryptorWithLabel(label, context))(publicKey, plaintext);

/** @type {(keys: KeyPair, label: string, context: Bytes, sealed: HPKECiphertext) => Promise<Bytes>} */
export async function decryptWithLabel(keys, label, context, { kemOutput, ciphertext }) {
  const recipient = await setUpRecipient(keys, kemOutput, await scheduleFor(labeled(label, context)));
  return open(await messageKeyOf(recipient), EMPTY, ciphertext);
}
