// Decides whether a commit is valid, and who is in the MLS group after it. Every member reaches the same result.
//
// A device needs a certificate from its account key. A user enters by a member's commit that adds one of its devices,
// or by an invite key in a member's leaf. Whether that user may stay is for admissions.js to say.

import { equal } from "../../mls/bytes.js";
import { findExtension } from "../../mls/extensions.js";
import { roster as leavesOf } from "../../mls/group.js";
import { signWithLabel, verifyWithLabel } from "../../mls/labeled.js";
import { isDirectID, isPeerOf } from "../ids.js";
import { decode, encode, jsonBytes } from "./encoding.js";

/** @import { Contact } from "./contacts.js" */
/** @import { Changes, DeviceProof, Group, KeyPair, LoggedCommit, Member, Proofs, Roster } from "./types.d.ts" */

/** A leaf extension with the 32-byte public keys of its device's invites. */
export const INVITES_EXTENSION = 0xf001;
const VERIFIED_MAX = 20_000;

/** @typedef {{ id: string, self: string, peer?: string, generation: number }} Place A conversation's MLS group. */

/** @param {KeyPair} keys @param {string} label @param {unknown[]} statement */
export const sign = async (keys, label, statement) =>
  encode(await signWithLabel(keys.privateKey, label, jsonBytes(statement)));

/** @type {Set<string>} */
const verified = new Set();

/** @param {string} key @param {string} label @param {unknown[]} statement @param {string} signature */
export async function verify(key, label, statement, signature) {
  const name = JSON.stringify([key, label, statement, signature]);
  if (verified.has(name)) return true;
  if (!await verifyWithLabel(decode(key), label, jsonBytes(statement), decode(signature)).catch(() => false)) {
    return false;
  }
  if (verified.size > VERIFIED_MAX) verified.clear();
  verified.add(name);
  return true;
}

/** @type {(account: KeyPair, user_id: string, device_id: string, signature_key: string) => Promise<DeviceProof>} */
export async function certify(account, user_id, device_id, signature_key) {
  const certificate = await sign(account, "martlet device", [user_id, device_id, signature_key]);
  return { user_id, device_id, signature_key, account_key: encode(account.publicKey), certificate };
}

/** @param {DeviceProof | undefined} proof */
export async function isCertified(proof) {
  const { user_id, device_id, signature_key, account_key, certificate } = proof ?? {};
  const statement = [user_id, device_id, signature_key];
  if (!account_key || !certificate || !statement.every((field) => typeof field === "string")) return false;
  return await verify(account_key, "martlet device", statement, certificate);
}

/** Compares keys, because one statement can have many valid signatures. @param {DeviceProof | undefined} one @param {DeviceProof | undefined} other */
export const isSameDevice = (one, other) =>
  !!one && one.user_id === other?.user_id && one.signature_key === other.signature_key &&
  one.account_key === other.account_key;

/** @param {Place} place @param {{ key: string, signature: string }} invite @param {DeviceProof} joiner */
export const isInviteProven = ({ id }, { key, signature }, { user_id, account_key }) =>
  verify(key, "martlet invite", [id, user_id, account_key], signature);

/** @param {KeyPair} invite @param {Place} place @param {DeviceProof} joiner */
export const proveInvite = async (invite, { id }, { user_id, account_key }) => ({
  key: encode(invite.publicKey),
  signature: await sign(invite, "martlet invite", [id, user_id, account_key]),
});

/** @param {KeyPair} device @param {Place} place @param {number} epoch The one that the commit starts. @param {[string, string][]} users */
export const proveAbsent = async (device, { id, generation }, epoch, users) => ({
  users,
  by: encode(device.publicKey),
  signature: await sign(device, "martlet absent", [id, generation, epoch, users]),
});

/** @param {Member[]} leaves */
export function invitesOf(leaves) {
  const keys = [];
  for (const { extensions } of leaves) {
    const data = findExtension(extensions, INVITES_EXTENSION) ?? [];
    for (let at = 0; at + 32 <= data.length; at += 32) keys.push(encode(new Uint8Array(data.slice(at, at + 32))));
  }
  return keys;
}

/** @param {Proofs} proofs @param {Place} place @param {number} epoch @param {(key: string) => boolean} maySign */
async function absentUsers({ absent }, { id, generation }, epoch, maySign) {
  const isSigned = absent && maySign(absent.by) &&
    await verify(absent.by, "martlet absent", [id, generation, epoch, absent.users], absent.signature);
  return isSigned ? absent.users.filter((pair) => pair.length === 2) : [];
}

/** Nobody else is in a direct conversation, whose ID follows from its two users. @param {Place} place @param {string[]} users */
const fitsConversation = ({ id, self }, users) =>
  !isDirectID(id) || users.every((user) => user === self || isPeerOf(id, self, user));

/** @type {(place: Place, devices: Map<string, DeviceProof>, absent: Iterable<[string, string]>) => Roster | undefined} */
function complete(place, devices, absent) {
  const users = new Map(absent);
  for (const { user_id, account_key } of devices.values()) users.set(user_id, account_key);
  return fitsConversation(place, [...users.keys()]) ? { devices, users } : undefined;
}

/**
 * The roster of a group that this device joins; undefined unless every leaf is certified.
 * @param {Place} place
 * @param {Member[]} leaves
 * @param {LoggedCommit[]} commits Those of the generation so far.
 * @param {(users: string[]) => Promise<Map<string, Contact>>} lookUp Asks the server's directory.
 */
export async function rosterAtJoin(place, leaves, commits, lookUp) {
  /** Latest first. @type {Map<string, DeviceProof[]>} */
  const claims = new Map(leaves.map(({ signatureKey }) => [encode(signatureKey), []]));
  for (const proof of commits.flatMap(({ proofs }) => proofs?.devices ?? [])) {
    claims.get(proof.signature_key)?.unshift(proof);
  }
  const candidates = await Promise.all([...claims.values()].map(async (proofs) => {
    const areCertified = await Promise.all(proofs.map(isCertified));
    return proofs.filter((_, index) => areCertified[index]);
  }));
  if (candidates.some((proofs) => !proofs.length)) return undefined;
  // Any member can publish a certificate for another's key. The directory then says whose it is.
  const disputed = candidates.filter((proofs) => proofs.some((proof) => !isSameDevice(proof, proofs[0]))).flat();
  const contacts = await lookUp([...new Set(disputed.map(({ user_id }) => user_id))]);
  /** @param {DeviceProof} proof */
  const isListed = (proof) => contacts.get(proof.user_id)?.devices.some((listed) => isSameDevice(listed, proof));
  const chosen = candidates.map((proofs) => proofs.findLast(isListed) ?? proofs[0]);
  const devices = new Map(chosen.map((proof) => [proof.signature_key, proof]));
  const last = commits.findLast(({ proofs }) => !proofs?.external);
  const absent = last?.proofs ? await absentUsers(last.proofs, place, last.epoch + 1, (key) => devices.has(key)) : [];
  return complete(place, devices, absent);
}

/**
 * The roster after a commit; undefined if the commit must be rejected. It is the same object if nothing changes.
 * @param {Place} place
 * @param {Roster} before
 * @param {Changes} changes
 * @param {Proofs} proofs
 * @param {Group | Member[]} group As it was before the commit.
 * @returns {Promise<Roster | undefined>}
 */
export async function rosterAfter(place, before, changes, proofs, group) {
  const { kind, added, removed, updated, committer } = changes;
  if (changes.extensions || !updated.every((leaf) => equal(leaf.before.signatureKey, leaf.after.signatureKey))) return;
  const byKey = new Map(proofs.devices?.map((proof) => [proof.signature_key, proof]));
  const joiners = /** @type {DeviceProof[]} */ (added.map(({ signatureKey }) => byKey.get(encode(signatureKey))));
  if (!(await Promise.all(joiners.map(isCertified))).every(Boolean)) return;
  /** @type {Iterable<[string, string]>} */
  let absent = before.users;
  if (kind === "externalCommit") {
    // MLS lets a joiner replace any leaf whose identity it claims.
    if (!removed.every((leaf) => equal(leaf.signatureKey, committer.signatureKey))) return;
    const [joiner] = joiners, { invite } = proofs;
    const isInvited = async () =>
      invite && invitesOf(Array.isArray(group) ? group : leavesOf(group)).includes(invite.key) &&
      await isInviteProven(place, invite, joiner);
    if (!before.users.has(joiner.user_id) && !isDirectID(place.id) && !await isInvited()) return;
  } else {
    absent = await absentUsers(proofs, place, changes.epoch, (key) => key === encode(committer.signatureKey));
  }
  const devices = new Map(before.devices);
  for (const { signatureKey } of removed) devices.delete(encode(signatureKey));
  for (const proof of joiners) devices.set(proof.signature_key, proof);
  const after = complete(place, devices, absent);
  const isSame = !added.length && !removed.length && after?.users.size === before.users.size &&
    [...after.users].every(([user, key]) => before.users.get(user) === key);
  return isSame ? before : after;
}
