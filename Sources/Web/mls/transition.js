// The steps from one epoch to the next that a commit's sender and its receivers share (RFC 9420, section 12.4).

import { memberAt } from "./group.js";
import { confirmedHashOf, epochSecretsOf, interimHashOf, joinerSecretOf } from "./key-schedule.js";
import { treeHash } from "./tree-hash.js";

/** @import { Applied } from "./proposals.js" */
/** @import { Tree } from "./tree.js" */
/** @import { Bytes, Changes } from "./types.d.ts" */
/** @import { AuthenticatedContent, GroupContext } from "./wire.js" */

/** @type {(applied: Applied) => Set<number>} */
export const addedLeaves = (applied) => new Set(applied.joiners.map(({ leafIndex }) => leafIndex));

/**
 * The context that path secrets are encrypted under: the new tree with the old transcript.
 * @type {(applied: Applied) => Promise<GroupContext>}
 */
export const provisionalContext = async ({ context, draft }) => ({ ...context, treeHash: await treeHash(draft) });

/**
 * @param {GroupContext} provisional
 * @param {Bytes} previousTag The confirmation tag of the epoch that ends.
 * @param {AuthenticatedContent} commit
 * @param {{initSecret: Bytes, commitSecret: Bytes, pskSecret: Bytes}} inputs
 */
export async function deriveEpoch(provisional, previousTag, commit, { initSecret, commitSecret, pskSecret }) {
  const interimHash = await interimHashOf(provisional.confirmedTranscriptHash, previousTag);
  const context = { ...provisional, confirmedTranscriptHash: await confirmedHashOf(interimHash, commit) };
  const joinerSecret = await joinerSecretOf(initSecret, commitSecret, context);
  return { context, joinerSecret, secrets: await epochSecretsOf(joinerSecret, pskSecret, context) };
}

/**
 * Describes a commit, including the effect of its path if that is already in the draft.
 * @type {(oldTree: Tree, applied: Applied, leafIndex: number, isExternal: boolean, data: Bytes) => Changes}
 */
export function describeChanges(oldTree, { draft, context, effects }, leafIndex, isExternal, authenticatedData) {
  const committer = memberAt(draft, leafIndex);
  const common = { ...effects, groupId: context.groupId, epoch: Number(context.epoch), committer, authenticatedData };
  if (isExternal) {
    return { ...common, kind: "externalCommit", added: [{ ...committer, proposer: { type: "newMemberCommit" } }] };
  }
  const hasPath = oldTree.nodes[2 * leafIndex] !== draft.nodes[2 * leafIndex];
  const renewal = hasPath ? [{ before: memberAt(oldTree, leafIndex), after: committer }] : [];
  return { ...common, kind: "commit", updated: [...effects.updated, ...renewal] };
}
