// Joins a group without the help of a member (RFC 9420, section 12.4.3.2).

import { EMPTY, equal } from "./bytes.js";
import { decode, opaque } from "./codec.js";
import { ZEROS } from "./crypto.js";
import { check } from "./errors.js";
import { EXTENSION, findExtension } from "./extensions.js";
import { signContent } from "./framing.js";
import { checkGroupInfo, createGroupInfo, describeJoin } from "./group-info.js";
import { beginEpoch, checkPolicy } from "./group.js";
import { sendExternalInit } from "./key-schedule.js";
import { templateOf } from "./leaf.js";
import { applyProposals } from "./proposals.js";
import { deriveEpoch, describeChanges, provisionalContext } from "./transition.js";
import { checkMembers } from "./tree-validation.js";
import { freeLeaf, leavesOf } from "./tree.js";
import { createPath, encryptPath, keysOfSteps } from "./treekem.js";
import { decodeMessage, encodeMessage } from "./wire.js";

/** @import { Bytes, CommitResult, Device, ExternalJoinOptions } from "./types.d.ts" */
/** @import { Proposal, Sender } from "./wire.js" */

/**
 * If the group has a leaf with the device's identity, the commit replaces it. `accept` is asked about the members
 * that the group info lists.
 * @param {Device} device
 * @param {Bytes} groupInfo
 * @param {ExternalJoinOptions} options
 * @returns {Promise<Omit<CommitResult, "group" | "welcome">>}
 */
export async function joinExternally(device, groupInfo, options) {
  const message = decodeMessage(groupInfo);
  check(message.type === "groupInfo", "wire_format");
  const info = message.value;
  const oldTree = await checkGroupInfo(info, options);
  const externalPub = findExtension(info.extensions, EXTENSION.externalPub);
  check(externalPub, "external_pub");
  await checkPolicy(describeJoin(info, oldTree), options);

  const { kemOutput, initSecret } = await sendExternalInit(decode(opaque, externalPub));
  /** @type {Proposal[]} */
  const proposals = [{ type: "externalInit", kemOutput }];
  const former = leavesOf(oldTree).find(({ leaf }) => equal(leaf.credential.data, device.identity));
  if (former) proposals.push({ type: "remove", leafIndex: former.leafIndex });
  /** @type {Sender} */
  const sender = { type: "newMemberCommit" };
  const list = proposals.map((proposal) => ({ proposal, sender }));
  const applied = applyProposals({ tree: oldTree, context: info.context }, list, sender);

  const tree = applied.draft;
  const leafIndex = freeLeaf(tree);
  const signatureKey = device.signatureKeys.privateKey;
  const path = await createPath(tree, { groupId: info.context.groupId, leafIndex }, templateOf(device), signatureKey);
  checkMembers(tree, info.context.extensions);
  const provisional = await provisionalContext(applied);
  const commit = {
    proposals: proposals.map((proposal) => /** @type {const} */ ({ type: "value", proposal })),
    path: await encryptPath(tree, path, new Set(), provisional),
  };
  const signer = { context: info.context, signatureKey };
  const signed = await signContent(signer, sender, { type: "commit", commit }, { ...options, public: true });

  const inputs = { initSecret, commitSecret: path.commitSecret, pskSecret: ZEROS };
  const { context, secrets } = await deriveEpoch(provisional, info.confirmationTag, signed, inputs);
  const nodeKeys = new Map([[2 * leafIndex, path.leafKeys], ...keysOfSteps(path.steps)]);
  const state = { context, tree, leafIndex, signatureKey, nodeKeys, resumptionPsks: [], isClosed: false };
  const next = await beginEpoch(state, secrets);
  const auth = { ...signed.auth, confirmationTag: next.epochState.confirmationTag };
  return {
    message: encodeMessage({ type: "public", value: { content: signed.content, auth, membershipTag: EMPTY } }),
    next,
    groupInfo: await createGroupInfo(next, { withTree: options.treeInGroupInfo }),
    changes: describeChanges(oldTree, applied, leafIndex, true, signed.content.authenticatedData),
  };
}
