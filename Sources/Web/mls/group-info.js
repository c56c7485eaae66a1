// The signed description of an epoch that new members start from (RFC 9420, section 12.4.3).

import { EMPTY, equal } from "./bytes.js";
import { encode, opaque } from "./codec.js";
import { check } from "./errors.js";
import { checkContextExtensions, checkExtensions, EXTENSION, findExtension } from "./extensions.js";
import { memberAt, membersOf } from "./group.js";
import { deriveKeyPair } from "./hpke.js";
import { signWithLabel, verifyWithLabel } from "./labeled.js";
import { checkLifetime } from "./leaf.js";
import { treeHash } from "./tree-hash.js";
import { checkMembers, checkTree } from "./tree-validation.js";
import { decodeTree, encodeTree, leafAt, leavesOf } from "./tree.js";
import { checkSuite, encodeMessage, GroupInfoTBS } from "./wire.js";

/** @import { Tree } from "./tree.js" */
/** @import { Bytes, Changes, EpochState, Extension, Group, JoinOptions } from "./types.d.ts" */
/** @import { GroupInfo } from "./wire.js" */

/** Keeps epochs exact as JavaScript numbers. */
const MAX_JOIN_EPOCH = 2n ** 52n;

/** @type {(state: EpochState, extensions: Extension[], withTree: boolean) => Promise<GroupInfo>} */
export async function signGroupInfo({ context, confirmationTag, leafIndex, tree, signatureKey }, extensions, withTree) {
  if (withTree) extensions = [...extensions, { type: EXTENSION.ratchetTree, data: encodeTree(tree) }];
  const unsigned = { context, extensions, confirmationTag, signer: leafIndex };
  return { ...unsigned, signature: await signWithLabel(signatureKey, "GroupInfoTBS", encode(GroupInfoTBS, unsigned)) };
}

/**
 * Returns a message that allows one external commit in this epoch. It is not encrypted.
 * @type {(group: Group, options?: {withTree?: boolean}) => Promise<Bytes>}
 */
export async function createGroupInfo({ epochState }, { withTree = true } = {}) {
  const { publicKey } = await deriveKeyPair(epochState.secrets.external);
  const externalPub = { type: EXTENSION.externalPub, data: encode(opaque, publicKey) };
  return encodeMessage({ type: "groupInfo", value: await signGroupInfo(epochState, [externalPub], withTree) });
}

/**
 * Validates a group info and returns its tree. Only the application can tell whether the members are genuine.
 * @type {(info: GroupInfo, options: JoinOptions) => Promise<Tree>}
 */
export async function checkGroupInfo(info, options) {
  const { context } = info;
  checkSuite(context);
  check(context.epoch <= MAX_JOIN_EPOCH, "epoch_range");
  check(!options.groupId || equal(options.groupId, context.groupId), "group_unexpected");
  check(!options.otherGroupIds?.some((groupId) => equal(groupId, context.groupId)), "group_duplicate");
  checkExtensions(info.extensions);
  checkContextExtensions(context.extensions);
  const encodedTree = findExtension(info.extensions, EXTENSION.ratchetTree) ?? options.tree;
  check(encodedTree, "tree_absent");
  const tree = decodeTree(encodedTree);
  const signer = leafAt(tree, info.signer);
  check(signer, "group_info_signer");
  const signed = encode(GroupInfoTBS, info);
  check(await verifyWithLabel(signer.signatureKey, "GroupInfoTBS", signed, info.signature), "group_info_signature");
  check(equal(await treeHash(tree), context.treeHash), "tree_hash");
  checkMembers(tree, context.extensions);
  await checkTree(tree, context.groupId);
  for (const { leaf } of leavesOf(tree)) checkLifetime(leaf, "receiving", options);
  return tree;
}

/** @type {(info: GroupInfo, tree: Tree) => Changes} */
export const describeJoin = ({ context, signer }, tree) => ({
  kind: "join",
  groupId: context.groupId,
  epoch: Number(context.epoch),
  committer: memberAt(tree, signer),
  added: membersOf(tree),
  removed: [],
  updated: [],
  extensions: context.extensions,
  authenticatedData: EMPTY,
});
