// What the server keeps for each of the account's secrets: its public key, the archive keys of the secrets before it, and
// the proof of its replacement.

import { openRecord, sealRecord } from "../base/ciphers.js";
import { decode, encode, listOf } from "../base/encoding.js";
import { expect, LISTING, listKeys, lookUpRecords } from "../base/responses.js";
import { BACKUP_KEYS_MAX } from "../core/secrets.js";
import { archiveIfPossible, findParcel, packBackup, unpackBackup } from "./parcels.js";
import { derive } from "./secret-record.js";

/** @import { Secret } from "../core/types.d.ts" */
/** @import { Host, Listing, Parcel } from "../types.d.ts" */

/** With this many, a marker fits into an archive record. */
const MARKER_KEYS_MAX = 24;

/** The archive keys in a list that a thief may have written. @param {unknown} list */
const keysIn = (list) => listOf(list).filter((key) => typeof key === "string" && /^[\w-]{43}$/.test(key));

/** @param {Host} host @param {Secret} secret @param {string} purpose */
const nameOf = async ({ user_id }, { bytes }, purpose) => encode(await derive(user_id, bytes, purpose));

/** The directory's entry for this user. @param {Host} host @returns {Promise<Listing>} */
export const ownListing = async (host) =>
  (await listKeys(host, [host.user_id]))[0] ?? { user_id: host.user_id, devices: [] };

/** The earlier archive keys that the account has stored under a secret. @param {Listing} listing @param {Secret | undefined} secret @returns {Promise<string[]>} */
export async function backupKeys({ backup }, secret) {
  const sealed = unpackBackup(backup).earlier;
  return keysIn(secret && sealed && await openRecord([decode(secret.archive)], "backup", sealed))
    .slice(-BACKUP_KEYS_MAX);
}

/**
 * Every secret leaves a marker in the archive, with the archive keys of the secrets before it. Unlike the account's
 * backup, it outlasts a reset. Undefined if the secret was never used.
 * @param {Host} host @param {Secret} secret @returns {Promise<string[] | undefined>}
 */
export async function markerKeys(host, secret) {
  const [record] = await lookUpRecords(host, [await nameOf(host, secret, "marker")]);
  const earlier = record && await openRecord([decode(secret.archive)], "marker", record.data);
  return earlier && keysIn(earlier).slice(-MARKER_KEYS_MAX);
}

/** Tells the devices that have a secret that it was replaced. The server cannot make it up. @param {Host} host @param {Secret} secret @returns {Promise<Parcel>} */
export const farewellOf = async (host, secret) => ({
  id: await nameOf(host, secret, "replaced id"),
  data: await nameOf(host, secret, "replaced"),
});

/** @param {Host} host @param {Listing} listing @param {Secret} secret */
export async function hasFarewell(host, { backup }, secret) {
  const { id, data } = await farewellOf(host, secret);
  return await findParcel(host, id, backup) === data;
}

/**
 * Makes a secret the account's, in place of the listed one. Returns the new listing.
 * @param {Host} host
 * @param {Listing} listing
 * @param {{ secret: Secret, earlier: string[], parcels: Parcel[] }} account
 * @returns {Promise<Listing>}
 */
export async function putAccountKey(host, listing, { secret, earlier, parcels }) {
  const { account: account_key } = secret, archiveKey = decode(secret.archive);
  const replaces = listing.account_key === account_key ? undefined : listing.account_key;
  const data = await sealRecord(archiveKey, "marker", earlier.slice(-MARKER_KEYS_MAX));
  const marker = { id: await nameOf(host, secret, "marker"), data };
  const isFull = (await archiveIfPossible(host, [marker, ...parcels])).length > 0;
  const kept = [...unpackBackup(listing.backup).parcels, ...isFull ? parcels : []];
  const backup = packBackup(await sealRecord(archiveKey, "backup", earlier), kept);
  const request = host.request("PUT", "/v1/users/me/account-key", { account_key, replaces, backup });
  return expect(LISTING, request).catch((error) => {
    if (error.code !== "duplicate_mismatch") throw error;
    return ownListing(host);
  });
}
