// Welcome messages, with which added devices join (RFC 9420, section 12.4.3.1).

import { EMPTY, equal } from "./bytes.js";
import { decode, encode } from "./codec.js";
import { open, seal, verifyMac } from "./crypto.js";
import { check } from "./errors.js";
import { checkGroupInfo, describeJoin } from "./group-info.js";
import { beginEpoch, checkPolicy, pskSecretOf } from "./group.js";
import { decodeKeyPackage, referenceOf } from "./key-package.js";
import { epochSecretsOf, welcomeSecretOf } from "./key-schedule.js";
import { decryptWithLabel, deriveMessageKey, encryptorWithLabel } from "./labeled.js";
import { isOrdinaryPsk } from "./proposals.js";
import { leavesOf } from "./tree.js";
import { followPath, keysOfSteps } from "./treekem.js";
import { CIPHER_SUITE, decodeMessage, encodeMessage, GroupInfo, GroupSecrets, LeafNode } from "./wire.js";

/** @import { Bytes, Changes, Device, Group, JoinOptions, OwnKeyPackage, Policy } from "./types.d.ts" */
/** @import { KeyPackage, PreSharedKeyID } from "./wire.js" */

/** @type {(joinerSecret: Bytes, pskSecret: Bytes) => ReturnType<typeof deriveMessageKey>} */
const welcomeKey = async (joinerSecret, pskSecret) =>
  deriveMessageKey(await welcomeSecretOf(joinerSecret, pskSecret), EMPTY);

/**
 * @param {GroupInfo} info
 * @param {{joinerSecret: Bytes, pskSecret: Bytes, psks: PreSharedKeyID[]}} epoch
 * @param {{keyPackage: KeyPackage, pathSecret: Bytes | null}[]} joiners
 */
export async function createWelcome(info, { joinerSecret, pskSecret, psks }, joiners) {
  const encryptedGroupInfo = await seal(await welcomeKey(joinerSecret, pskSecret), EMPTY, encode(GroupInfo, info));
  const encrypt = await encryptorWithLabel("Welcome", encryptedGroupInfo);
  const secrets = await Promise.all(joiners.map(async ({ keyPackage, pathSecret }) => ({
    reference: await referenceOf(keyPackage),
    sealed: await encrypt(keyPackage.initKey, encode(GroupSecrets, { joinerSecret, pathSecret, psks })),
  })));
  return encodeMessage({ type: "welcome", value: { cipherSuite: CIPHER_SUITE, secrets, encryptedGroupInfo } });
}

/**
 * Decrypts a welcome without validating its content.
 * @param {Bytes} bytes
 * @param {OwnKeyPackage[]} keyPackages
 * @param {Policy} policy
 */
export async function openWelcome(bytes, keyPackages, policy) {
  const message = decodeMessage(bytes);
  check(message.type === "welcome", "wire_format");
  const { cipherSuite, secrets, encryptedGroupInfo } = message.value;
  check(cipherSuite === CIPHER_SUITE, "cipher_suite");
  const match = keyPackages
    .map((own) => ({ own, entry: secrets.find(({ reference }) => equal(reference, own.reference)) }))
    .find(({ entry }) => entry);
  check(match?.entry, "welcome_recipient");
  const { own, entry } = match;
  const { initKey, leaf } = decodeKeyPackage(own.message);
  const keys = { publicKey: initKey, privateKey: own.initPrivateKey };
  const plaintext = await decryptWithLabel(keys, "Welcome", encryptedGroupInfo, entry.sealed);
  const { joinerSecret, pathSecret, psks } = decode(GroupSecrets, plaintext);
  check(psks.every(isOrdinaryPsk), "welcome_resumption");
  const pskSecret = await pskSecretOf(psks, policy);
  const info = decode(GroupInfo, await open(await welcomeKey(joinerSecret, pskSecret), EMPTY, encryptedGroupInfo));
  return { own, leaf, info, joinerSecret, pathSecret, pskSecret };
}

/**
 * Joins from a welcome, and reports which of the device's key packages it used.
 * @param {Device} device
 * @param {Bytes} welcome
 * @param {OwnKeyPackage[]} keyPackages
 * @param {JoinOptions} options
 * @returns {Promise<{group: Group, keyPackage: OwnKeyPackage, changes: Changes}>}
 */
export async function joinGroup(device, welcome, keyPackages, options) {
  const { own, leaf, info, joinerSecret, pathSecret, pskSecret } = await openWelcome(welcome, keyPackages, options);
  check(equal(leaf.signatureKey, device.signatureKeys.publicKey), "argument", "the key package is another device's");
  const { context } = info;
  const tree = await checkGroupInfo(info, options);
  const found = leavesOf(tree).find((member) => equal(member.leaf.signatureKey, leaf.signatureKey));
  check(found && equal(encode(LeafNode, found.leaf), encode(LeafNode, leaf)), "welcome_leaf");
  const { leafIndex } = found;
  const steps = pathSecret ? (await followPath(tree, info.signer, leafIndex, pathSecret)).steps : [];
  const leafKeys = { publicKey: leaf.encryptionKey, privateKey: new Uint8Array(own.leafPrivateKey) };
  const nodeKeys = new Map([[2 * leafIndex, leafKeys], ...keysOfSteps(steps)]);
  const secrets = await epochSecretsOf(joinerSecret, pskSecret, context);
  const isConfirmed = await verifyMac(secrets.confirmation, context.confirmedTranscriptHash, info.confirmationTag);
  check(isConfirmed, "welcome_confirmation");
  const changes = describeJoin(info, tree);
  await checkPolicy(changes, options);
  const signatureKey = device.signatureKeys.privateKey;
  const state = { context, tree, leafIndex, signatureKey, nodeKeys, resumptionPsks: [], isClosed: false };
  return { group: await beginEpoch(state, secrets), keyPackage: own, changes };
}
