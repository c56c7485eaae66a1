// The standby is a member of every group that stands for the account itself. It runs nowhere: its keys follow from the
// account's secret, so a device that gets the secret can read what was sent while the account had no device.

import { utf8 } from "../../../mls/bytes.js";
import { signatureKeyPair } from "../../../mls/crypto.js";
import { createKeyPackage } from "../../../mls/key-package.js";
import { expandWithLabel } from "../../../mls/labeled.js";
import { batches, decode, encode } from "../base/encoding.js";
import { openRecord, sealRecord } from "../base/ciphers.js";
import { needsRenewal, packageOptions } from "./lifetimes.js";
import { unpackBackup } from "./parcels.js";
import { lookUpRecords } from "../base/responses.js";
import { certify, deviceOf, isCertified } from "../base/signatures.js";

/** @import { OwnKeyPackage } from "../../../mls/types.d.ts" */
/** @import { Bytes, Host, KeyPair, Listing, Parcel } from "../types.d.ts" */

export const STANDBY_ID = "martlet-standby";
const LOOKUP_MAX = 200;

/** @param {{ device_id: string }} device */
export const isStandby = ({ device_id }) => device_id === STANDBY_ID;

/** The standby's MLS device. A former archive key gives that of its time. @param {Bytes} archiveKey */
export async function standbyDevice(archiveKey) {
  return deviceOf(await signatureKeyPair(await expandWithLabel(archiveKey, "martlet standby", utf8(""))));
}

/**
 * Gives the standby a new key package if it needs one. Returns whether it did.
 * @param {Host} host
 * @param {{ listing: Listing, accountKeys: KeyPair, archiveKey: Bytes, publishedAt?: number }} state
 * @param {(parcel: Parcel) => Promise<void>} leave Stores a record for the user's other devices.
 */
export async function publishStandby(host, { listing, accountKeys, archiveKey, publishedAt }, leave) {
  const { user_id } = host, device = await standbyDevice(archiveKey), signature_key = encode(device.identity);
  const listed = listing.devices.find(isStandby), account_key = encode(accountKeys.publicKey);
  const isListed = listed?.signature_key === signature_key && await isCertified({ ...listed, user_id, account_key });
  if (isListed && !needsRenewal(host, publishedAt)) return false;
  const own = await createKeyPackage(device, packageOptions(host, true));
  const id = encode(own.reference), secrets = [own.message, own.initPrivateKey, own.leafPrivateKey].map(encode);
  // The private keys are stored before anyone can use the package.
  await leave({ id, data: await sealRecord(archiveKey, "standby " + id, secrets) });
  const { certificate } = await certify(accountKeys, user_id, STANDBY_ID, signature_key);
  await host.request("PUT", "/v1/users/me/standby", { signature_key, certificate, last_resort: encode(own.message) });
  return true;
}

/**
 * The standby's key packages among those with these references.
 * @param {Host} host
 * @param {string[]} ids
 * @param {{ archiveKey: Bytes, backup?: string }} account
 */
export async function findStandbyPackages(host, ids, { archiveKey, backup }) {
  const records = unpackBackup(backup).parcels.filter(({ id }) => ids.includes(id));
  for (const batch of batches(ids, LOOKUP_MAX)) records.push(...await lookUpRecords(host, batch));
  /** @type {OwnKeyPackage[]} */
  const packages = [];
  for (const { id, data } of records) {
    const secrets = await openRecord([archiveKey], "standby " + id, data);
    if (!Array.isArray(secrets)) continue;
    const [message, initPrivateKey, leafPrivateKey] = secrets.map(decode);
    packages.push({ message, reference: decode(id), lastResort: true, expiresAt: 0, initPrivateKey, leafPrivateKey });
  }
  return packages;
}
