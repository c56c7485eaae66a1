// Leaves a few encrypted bytes for another device of the user. They go into the archive or, if that is full, beside the
// list of earlier archive keys in the account's `backup`.

import { conformJSON, list, object, text } from "../../basics/schema.js";
import { decode, encode, jsonBytes } from "../base/encoding.js";
import { lookUpRecords } from "../base/responses.js";

/** @import { Host, Parcel } from "../types.d.ts" */

const KEPT_MAX = 20, BACKUP_BYTES_MAX = 16_384;
const BACKUP = object({ earlier: text, parcels: list(object({ id: text, data: text })) });

/** Without parcels, a backup is just the sealed list. @param {string} earlier @param {Parcel[]} parcels */
export function packBackup(earlier, parcels) {
  // Any session can leave parcels here, which must not keep a new secret from being published.
  for (const kept = parcels.slice(-KEPT_MAX); kept.length; kept.shift()) {
    const bytes = jsonBytes({ earlier, parcels: kept });
    if (bytes.length <= BACKUP_BYTES_MAX) return encode(bytes);
  }
  return earlier;
}

/** @param {string | undefined} backup @returns {{ earlier: string | undefined, parcels: Parcel[] }} */
export const unpackBackup = (backup) =>
  conformJSON(BACKUP, new TextDecoder().decode(decode(backup))) ?? { earlier: backup, parcels: [] };

/** Returns the records that the archive has no room for. @param {Host} host @param {Parcel[]} records @returns {Promise<Parcel[]>} */
export const archiveIfPossible = (host, records) =>
  host.request("POST", "/v1/users/me/archive", { records })
    .then(() => [], (error) => error.code === "storage_full" ? records : Promise.reject(error));

/** @param {Host} host @param {string} id @param {string | undefined} backup That of the account. */
export const findParcel = async (host, id, backup) =>
  (unpackBackup(backup).parcels.find((parcel) => parcel.id === id) ?? (await lookUpRecords(host, [id]))[0])?.data;
