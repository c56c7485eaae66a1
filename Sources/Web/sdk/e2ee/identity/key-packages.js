// Keeps this device listed in the server's directory, with a stock of key packages from which others can add it.

import { createKeyPackage } from "../../../mls/key-package.js";
import { encode } from "../base/encoding.js";
import { expect, LISTING } from "../base/responses.js";
import { LIFETIME_MS, needsRenewal, packageOptions } from "./lifetimes.js";

/** @import { Identity } from "./identity.js" */
/** @import { DeviceProof, Host, Json, Listing } from "../types.d.ts" */
/** @import { Vault } from "../base/vault.js" */

const STOCK = 10;

/** @typedef {{ message: string, at: number }} LastResort */

/** @param {Host} host */
const pathOf = ({ device_id }) => `/v1/users/me/devices/${encodeURIComponent(device_id)}/key-packages`;

/**
 * Returns the listing afterwards.
 * @param {{ host: Host, vault: Vault, identity: Identity }} parts
 * @param {{ listing: Listing, proof: DeviceProof | undefined, lastResort: LastResort | undefined }} state
 * @param {(lastResort: LastResort | undefined, changes: [string, Json][]) => Promise<void>} save
 */
export async function publishDevice({ host, vault, identity }, { listing, proof, lastResort }, save) {
  const { device_id } = host, lasting = !vault.isTemporary;
  const listed = listing.devices.find((device) => device.device_id === device_id);
  const isListed = listed?.signature_key === identity.key && listed.certificate === proof?.certificate;
  const isOld = needsRenewal(host, lastResort?.at);
  const stock = isListed && !isOld ? Math.min(listed.key_packages ?? 0, STOCK) : 0;
  if (isListed && (!proof || stock >= STOCK / 2 && (listed.lasting || !lasting))) return listing;

  /** @param {boolean} isLastResort */
  const create = (isLastResort) => createKeyPackage(identity.device, packageOptions(host, isLastResort));
  const oneTime = await Promise.all(Array.from({ length: proof ? STOCK - stock : 0 }, () => create(false)));
  const renewed = proof && isOld ? [await create(true)] : [];
  if (renewed.length) lastResort = { message: encode(renewed[0].message), at: host.serverTime() };
  const end = Math.min(host.clock.now(), host.serverTime()) - LIFETIME_MS;
  const expired = (await vault.list("package ")).filter(([, own]) => own.expiresAt < end);
  /** @type {[string, Json][]} */
  const changes = [...oneTime, ...renewed].map((own) => ["package " + encode(own.reference), own]);
  for (const [key] of expired) changes.push([key, undefined]);
  // The private keys are stored before anyone can use the packages.
  await save(lastResort, changes);
  const response = host.request("PUT", pathOf(host), {
    signature_key: identity.key,
    certificate: proof?.certificate,
    temporary: !lasting,
    lasting,
    last_resort: lastResort?.message,
    key_packages: oneTime.map(({ message }) => encode(message)),
  });
  return await expect(LISTING, response);
}

/**
 * Makes the server send `devices_changed` for a locked device. It does that whenever an entry changes, and `temporary`
 * means nothing without a certificate.
 * @param {{ host: Host, vault: Vault, identity: Identity }} parts
 */
export const announceDevice = ({ host, vault, identity }) =>
  vault.lock("identity", async () => {
    const lasting = !vault.isTemporary;
    for (const temporary of identity.proof ? [] : [lasting, !lasting]) {
      await host.request("PUT", pathOf(host), { signature_key: identity.key, temporary, lasting });
    }
  });
