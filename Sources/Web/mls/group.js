// Creates a group's state and reads from it (RFC 9420, section 11).

import { EMPTY, equal } from "./bytes.js";
import { decode, encode } from "./codec.js";
import { HASH_BYTES, mac, random } from "./crypto.js";
import { check } from "./errors.js";
import { checkContextExtensions } from "./extensions.js";
import { createInitialLeaf } from "./key-package.js";
import { combinePsks, expandEpochSecret, exportFromEpoch } from "./key-schedule.js";
import { memberOf } from "./leaf.js";
import { LIMITS } from "./limits.js";
import { createSecretTree } from "./secret-tree.js";
import { treeHash } from "./tree-hash.js";
import { checkMembers } from "./tree-validation.js";
import { encodeTree, leafAt, leafCount, leavesOf, treeOf } from "./tree.js";
import { CIPHER_SUITE, GroupContext, VERSION } from "./wire.js";

/** @import { EpochSecrets } from "./key-schedule.js" */
/** @import { Tree } from "./tree.js" */
/** @import { Bytes, Changes, Device, EpochState, Extension, Group, LifetimeOptions, Member, Policy } from "./types.d.ts" */
/** @import { LeafNode, PreSharedKeyID } from "./wire.js" */

/**
 * Builds the state at the start of an epoch. The encryption secret goes only into the part that messages consume.
 * @param {Omit<EpochState, "secrets" | "confirmationTag">} state with the resumption PSKs of earlier epochs
 * @param {EpochSecrets} epochSecrets
 * @returns {Promise<Group>}
 */
export async function beginEpoch(state, { encryption, confirmation, resumption, ...secrets }) {
  const { context, tree, leafIndex, nodeKeys, isClosed } = state;
  const confirmationTag = await mac(confirmation, context.confirmedTranscriptHash);
  const resumptionPsks = [...state.resumptionPsks, { epoch: context.epoch, secret: resumption }]
    .slice(-LIMITS.resumptionEpochs);
  const signatureKey = new Uint8Array(state.signatureKey);
  return {
    epochState: {
      context,
      confirmationTag,
      tree,
      leafIndex,
      signatureKey,
      nodeKeys,
      secrets,
      resumptionPsks,
      isClosed,
    },
    messageState: { secretTree: createSecretTree(encryption, leafCount(tree)), proposals: [], updateKeys: [] },
  };
}

/** @type {(device: Device, options?: LifetimeOptions & {groupId?: Bytes, extensions?: Extension[]}) => Promise<Group>} */
export async function createGroup(device, options = {}) {
  const { groupId = random(HASH_BYTES), extensions = [] } = options;
  const { leaf, keys } = await createInitialLeaf(device, options);
  const tree = treeOf(leaf);
  const fields = { version: VERSION, cipherSuite: CIPHER_SUITE, groupId, epoch: 0n, extensions };
  const encoded = encode(GroupContext, { ...fields, treeHash: await treeHash(tree), confirmedTranscriptHash: EMPTY });
  const context = decode(GroupContext, encoded);
  checkContextExtensions(context.extensions);
  checkMembers(tree, context.extensions);
  const own = { leafIndex: 0, signatureKey: device.signatureKeys.privateKey, nodeKeys: new Map([[0, keys]]) };
  const secrets = await expandEpochSecret(random(HASH_BYTES));
  return beginEpoch({ context, tree, ...own, resumptionPsks: [], isClosed: false }, secrets);
}

/**
 * Returns the leaf of a member that an earlier check has found in the tree.
 * @type {(tree: Tree, leafIndex: number) => LeafNode}
 */
export function memberLeaf(tree, leafIndex) {
  const leaf = leafAt(tree, leafIndex);
  check(leaf, "sender_blank");
  return leaf;
}

/** @type {(tree: Tree, leafIndex: number) => Member} */
export const memberAt = (tree, leafIndex) => memberOf(leafIndex, memberLeaf(tree, leafIndex));

/** @type {(tree: Tree) => Member[]} */
export const membersOf = (tree) => leavesOf(tree).map(({ leafIndex, leaf }) => memberOf(leafIndex, leaf));

/** @type {(changes: Changes, policy: Policy) => Promise<void>} */
export async function checkPolicy(changes, policy) {
  check(typeof policy?.accept === "function", "argument", "accept must be a function");
  check(await policy.accept(changes) === true, "policy");
}

/** @type {(ids: PreSharedKeyID[], policy: Policy, state?: EpochState) => Promise<Bytes>} */
export function pskSecretOf(ids, policy, state) {
  return combinePsks(ids.map((id) => {
    const secret = id.type === "external"
      ? policy.findPsk?.(id.id)
      : state?.resumptionPsks.find(({ epoch }) => epoch === id.epoch && equal(id.groupId, state.context.groupId))
        ?.secret;
    check(secret, "psk_unknown");
    return { id, secret };
  }));
}

/** @type {(group: Group) => Member[]} */
export const roster = (group) => membersOf(group.epochState.tree);

/** @param {Group} group */
export const describeGroup = ({ epochState, messageState }) => ({
  groupId: epochState.context.groupId,
  epoch: Number(epochState.context.epoch),
  leafIndex: epochState.leafIndex,
  extensions: epochState.context.extensions,
  /** Equal for all members who agree on the group's state. */
  epochAuthenticator: epochState.secrets.authenticator,
  pendingProposals: messageState.proposals.length,
  isClosed: epochState.isClosed,
});

/** @type {(group: Group) => Bytes} */
export const exportTree = (group) => encodeTree(group.epochState.tree);

/**
 * Derives a secret that all members of this epoch share.
 * @type {(group: Group, label: string, context: Bytes, length: number) => Promise<Bytes>}
 */
export const exportSecret = (group, label, context, length) =>
  exportFromEpoch(group.epochState.secrets.exporter, label, context, length);
