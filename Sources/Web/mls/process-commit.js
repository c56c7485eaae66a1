// Validates and applies another device's commit (RFC 9420, section 12.4.2).

import { hex } from "./bytes.js";
import { verifyMac, ZEROS } from "./crypto.js";
import { check } from "./errors.js";
import { beginEpoch, checkPolicy, memberLeaf, pskSecretOf } from "./group.js";
import { receiveExternalInit } from "./key-schedule.js";
import { checkSuccessor } from "./leaf.js";
import { applyProposals, checkProposal } from "./proposals.js";
import { addedLeaves, deriveEpoch, describeChanges, provisionalContext } from "./transition.js";
import { checkMembers } from "./tree-validation.js";
import { freeLeaf } from "./tree.js";
import { currentKeys, decryptPath, keysOfSteps, mergePath } from "./treekem.js";

/** @import { Group, Policy, Processed, SentProposal } from "./types.d.ts" */
/** @import { AuthenticatedContent, Commit, Sender } from "./wire.js" */

/**
 * Pending proposals were checked when they arrived.
 * @type {(group: Group, commit: Commit, sender: Sender, policy: Policy) => Promise<SentProposal[]>}
 */
function resolveProposals({ epochState, messageState }, commit, sender, policy) {
  const pending = new Map(messageState.proposals.map((entry) => [hex(entry.reference), entry]));
  return Promise.all(commit.proposals.map(async (entry) => {
    if (entry.type === "value") {
      const sent = { proposal: entry.proposal, sender };
      await checkProposal(epochState, sent, "receiving", policy);
      return sent;
    }
    check(sender.type === "member", "external_reference");
    const sent = pending.get(hex(entry.reference));
    check(sent, "proposal_unknown");
    return sent;
  }));
}

/** @type {(group: Group, signed: AuthenticatedContent, commit: Commit, policy: Policy) => Promise<Processed>} */
export async function processCommit(group, signed, commit, policy) {
  const state = group.epochState;
  const { sender, groupId, authenticatedData } = signed.content;
  const { path } = commit;
  const applied = applyProposals(state, await resolveProposals(group, commit, sender, policy), sender);
  const { draft: tree, effects, kemOutput, isClosed } = applied;
  check(path || !applied.needsPath, "path_required");
  const isExternal = sender.type !== "member";
  const committer = isExternal ? freeLeaf(tree) : sender.leafIndex;
  const added = addedLeaves(applied);
  if (path) {
    const replaced = isExternal ? effects.removed.at(0)?.leafIndex : committer;
    if (replaced !== undefined) checkSuccessor(memberLeaf(state.tree, replaced), path.leaf);
    await mergePath(tree, { groupId, leafIndex: committer }, path, added);
  }
  checkMembers(tree, applied.context.extensions);
  const changes = describeChanges(state.tree, applied, committer, isExternal, authenticatedData);
  if (effects.removed.some(({ leafIndex }) => leafIndex === state.leafIndex)) {
    // A removed member does not learn the next epoch's secrets, so it cannot verify the confirmation tag.
    await checkPolicy(changes, policy);
    return { type: "removed", group: null, changes };
  }

  const provisional = await provisionalContext(applied);
  const keys = [...state.nodeKeys];
  for (const updateKeys of group.messageState.updateKeys) keys.push([2 * state.leafIndex, updateKeys]);
  const { steps, commitSecret } = path
    ? await decryptPath(
      tree,
      { committer, path, added, context: provisional },
      state.leafIndex,
      currentKeys(tree, keys),
    )
    : { steps: [], commitSecret: ZEROS };
  const initSecret = kemOutput ? await receiveExternalInit(state.secrets.external, kemOutput) : state.secrets.init;
  const inputs = { initSecret, commitSecret, pskSecret: await pskSecretOf(applied.psks, policy, state) };
  const { context, secrets } = await deriveEpoch(provisional, state.confirmationTag, signed, inputs);
  const { confirmationTag } = signed.auth;
  check(await verifyMac(secrets.confirmation, context.confirmedTranscriptHash, confirmationTag), "confirmation_tag");
  await checkPolicy(changes, policy);
  const nodeKeys = currentKeys(tree, [...keys, ...keysOfSteps(steps)]);
  return { type: "commit", group: await beginEpoch({ ...state, context, tree, nodeKeys, isClosed }, secrets), changes };
}
