// Derives an account's keys from a secret, and converts core/secrets.js's state to and from the stored record.

import { equal, utf8 } from "../../../mls/bytes.js";
import { signatureKeyPair } from "../../../mls/crypto.js";
import { expandWithLabel } from "../../../mls/labeled.js";
import { encode } from "../base/encoding.js";
import { failure } from "../base/errors.js";
import { NO_SECRETS } from "../core/secrets.js";

/** @import { NextSecret, Secret, Secrets } from "../core/types.d.ts" */
/** @import { Bytes } from "../types.d.ts" */

export const SECRET_BYTES = 32;

/**
 * Existing stores have these fields, so their names stay.
 * @typedef {Partial<Omit<Secrets, "present" | "next" | "offered">> & Omit<NextSecret, "secret"> & {
 *   secret?: Bytes, nextSecret?: Bytes, offered?: { secret: Bytes, revoked: string[] }[]
 * }} StoredSecrets
 */

/** @param {string} user_id @param {Bytes} secret @param {string} purpose */
export function derive(user_id, secret, purpose) {
  if (secret.length !== SECRET_BYTES) throw failure("invalid_request", `a secret has ${SECRET_BYTES} bytes`);
  return expandWithLabel(secret, "martlet " + purpose, utf8(user_id));
}

/** @param {string} user_id @param {Bytes} secret */
export const accountKeysOf = async (user_id, secret) => signatureKeyPair(await derive(user_id, secret, "account"));

/** @param {string} user_id @param {Bytes} bytes @returns {Promise<Secret>} */
export async function describe(user_id, bytes) {
  const [{ publicKey }, archive] = await Promise.all([
    accountKeysOf(user_id, bytes),
    derive(user_id, bytes, "archive"),
  ]);
  return { bytes, account: encode(publicKey), archive: encode(archive) };
}

/** @param {string} user_id @param {StoredSecrets} stored @param {Secrets} before Saves deriving the same keys again. @returns {Promise<Secrets>} */
export async function secretsIn(user_id, stored, before) {
  const known = [before.present, before.next?.secret, ...(before.offered ?? []).map(({ secret }) => secret)];
  /** @param {Bytes} bytes */
  const described = async (bytes) =>
    known.find((each) => each && equal(each.bytes, bytes)) ?? await describe(user_id, bytes);
  const { secret, nextSecret, replacing, succession, offered, retired, inherited } = stored;
  const { replaces, owned, earlier, skipped, entered, learned } = { ...NO_SECRETS, ...stored };
  return {
    present: secret && await described(secret),
    next: nextSecret && { secret: await described(nextSecret), replacing, succession },
    offered: offered &&
      await Promise.all(offered.map(async (each) => ({ ...each, secret: await described(each.secret) }))),
    retired,
    inherited,
    replaces,
    owned,
    earlier,
    skipped,
    entered,
    learned,
  };
}

/** @param {Secrets} secrets @returns {StoredSecrets} */
export const storedSecrets = ({ present, next, offered, ...others }) => ({
  ...others,
  secret: present?.bytes,
  nextSecret: next?.secret.bytes,
  replacing: next?.replacing,
  succession: next?.succession,
  offered: offered?.map((each) => ({ ...each, secret: each.secret.bytes })),
});
