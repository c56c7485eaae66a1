// The keys of a pair of seats, with which signals are encrypted. docs/encryption-protocol.md describes them.

import { agree, expand, extract, KEY_BYTES, NONCE_BYTES, open, seal } from "../../mls/crypto.js";
import { decode, encode, jsonBytes } from "../e2ee/base/encoding.js";

/** @import { Bytes } from "../e2ee/types.d.ts" */
/** @import { CallName, Party } from "./types.d.ts" */

const LABEL = "martlet call signals";
/** A hello serves for a whole call, and clocks differ. */
const HELLO_LIFETIME_MS = 7 * 86_400_000;
const NOTHING = new Uint8Array(0);

/** What a device signs. It fits one seat in one call. @param {CallName} call @param {Party} party */
export const statementOf = ({ conversation_id, call_id }, { session_id, user_id, key, time }) => [
  conversation_id,
  call_id,
  session_id,
  user_id,
  key,
  time,
];

/** @param {Party} party @param {number} now */
export const isFresh = ({ time }, now) => Math.abs(now - time) < HELLO_LIFETIME_MS;

/**
 * The later joiner makes every offer, so offers never cross. The hellos decide who that is, because the two ends can
 * see the server's list at different times.
 * @type {(own: Party, peer: Party) => boolean}
 */
export const makesOffers = (own, peer) =>
  own.time === peer.time ? own.session_id > peer.session_id : own.time > peer.time;

/** @param {Bytes} key @param {number} n */
function numbered(key, n) {
  const nonce = new Uint8Array(NONCE_BYTES);
  new DataView(nonce.buffer).setBigUint64(NONCE_BYTES - 8, BigInt(n));
  return { key, nonce };
}

/**
 * One key for each direction. Rejects if the peer's public key is unusable. Each `n` must be sealed only once.
 * @param {CallName} call
 * @param {CryptoKey} privateKey
 * @param {Party} own
 * @param {Party} peer
 */
export async function pairCipher(call, privateKey, own, peer) {
  const secret = await extract(jsonBytes(LABEL), await agree(privateKey, decode(peer.key)));
  /** @param {Party} from @param {Party} to */
  const keyFor = (from, to) => expand(secret, jsonBytes([statementOf(call, from), statementOf(call, to)]), KEY_BYTES);
  const [sending, receiving] = await Promise.all([keyFor(own, peer), keyFor(peer, own)]);
  return {
    /** @param {number} n @param {Bytes} bytes */
    seal: async (n, bytes) => encode(await seal(numbered(sending, n), NOTHING, bytes)),
    /** Undefined unless the peer has sealed this box with this number. @param {number} n @param {string} box */
    open: (n, box) => open(numbered(receiving, n), NOTHING, decode(box)).catch(() => undefined),
  };
}

/** @typedef {Awaited<ReturnType<typeof pairCipher>>} Cipher */
