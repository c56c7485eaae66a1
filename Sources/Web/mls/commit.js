// Creates a member's commit (RFC 9420, section 12.4.1).

import { EMPTY } from "./bytes.js";
import { decode, encode } from "./codec.js";
import { HASH_BYTES, random, ZEROS } from "./crypto.js";
import { check, MlsError } from "./errors.js";
import { protect, signContent } from "./framing.js";
import { createGroupInfo, signGroupInfo } from "./group-info.js";
import { beginEpoch, checkPolicy, memberLeaf, pskSecretOf } from "./group.js";
import { decodeKeyPackage } from "./key-package.js";
import { checkLifetime, withExtensions } from "./leaf.js";
import { applyProposals, checkProposal } from "./proposals.js";
import { addedLeaves, deriveEpoch, describeChanges, provisionalContext } from "./transition.js";
import { covers } from "./tree-math.js";
import { checkMembers } from "./tree-validation.js";
import { createPath, currentKeys, encryptPath, keysOfSteps } from "./treekem.js";
import { createWelcome } from "./welcome.js";
import { Proposal } from "./wire.js";

/** @import { CommitOptions, CommitResult, EpochState, Group, PendingProposal, SentProposal } from "./types.d.ts" */
/** @import { Commit, Sender } from "./wire.js" */

/** @type {(options: CommitOptions) => Proposal[]} */
function requestedProposals({ add = [], remove = [], psks = [], extensions }) {
  /** @type {Proposal[]} */
  const proposals = [];
  if (extensions) proposals.push({ type: "extensions", extensions });
  for (const leafIndex of remove) proposals.push({ type: "remove", leafIndex });
  for (const message of add) proposals.push({ type: "add", keyPackage: decodeKeyPackage(message) });
  for (const id of psks) proposals.push({ type: "psk", psk: { type: "external", id, nonce: random(HASH_BYTES) } });
  // Encoding validates the caller's values, and decoding copies them.
  return proposals.map((proposal) => decode(Proposal, encode(Proposal, proposal)));
}

/**
 * Throws unless this member may commit the list.
 * @type {(state: EpochState, list: SentProposal[], options: CommitOptions) => Promise<void>}
 */
async function checkList(state, list, options) {
  const { tree, leafIndex } = state;
  const applied = applyProposals(state, list, { type: "member", leafIndex });
  for (const { keyPackage } of applied.joiners) checkLifetime(keyPackage.leaf, "sending", options);
  checkMembers(applied.draft, applied.context.extensions);
  await pskSecretOf(applied.psks, options, state);
  await checkPolicy(describeChanges(tree, applied, leafIndex, false, options.authenticatedData ?? EMPTY), options);
}

/**
 * Chooses the pending proposals that are valid together with the member's own. Removals take precedence, and then
 * the most recent proposals. A ReInit is never chosen, because its committer would have to create the next group.
 * @type {(group: Group, own: SentProposal[], options: CommitOptions) => Promise<PendingProposal[]>}
 */
async function choosePending({ epochState, messageState }, own, options) {
  const pending = messageState.proposals.filter(({ proposal }) => proposal.type !== "reinit");
  const removals = pending.filter(({ proposal }) => proposal.type === "remove");
  const candidates = [...removals, ...pending.filter(({ proposal }) => proposal.type !== "remove").reverse()];
  /** @type {(list: PendingProposal[]) => Promise<boolean>} */
  const isValid = (list) =>
    checkList(epochState, [...list, ...own], options).then(() => true, (error) => {
      if (error instanceof MlsError) return false;
      throw error;
    });
  if (candidates.length > 0 && await isValid(candidates)) return candidates;
  const chosen = [];
  for (const candidate of candidates) {
    if (await isValid([...chosen, candidate])) chosen.push(candidate);
  }
  if (chosen.length === 0) await checkList(epochState, own, options);
  return chosen;
}

/**
 * Commits the requested changes and the acceptable pending proposals. Without either, it renews this member's keys.
 * @type {(group: Group, options: CommitOptions) => Promise<CommitResult>}
 */
export async function createCommit(group, options) {
  const state = group.epochState;
  const { leafIndex } = state;
  check(!state.isClosed, "reinitialized");
  /** @type {Sender} */
  const sender = { type: "member", leafIndex };
  const own = requestedProposals(options).map((proposal) => ({ proposal, sender }));
  await Promise.all(own.map((sent) => checkProposal(state, sent, "sending", options)));
  const pending = await choosePending(group, own, options);
  const applied = applyProposals(state, [...pending, ...own], sender);
  const { draft: tree, psks } = applied;

  const hasPath = applied.needsPath || options.renewKeys !== false || options.leafExtensions;
  const template = withExtensions(memberLeaf(tree, leafIndex), options.leafExtensions);
  const position = { groupId: state.context.groupId, leafIndex };
  const path = hasPath ? await createPath(tree, position, template, state.signatureKey) : null;
  const provisional = await provisionalContext(applied);
  /** @type {Commit} */
  const commit = {
    proposals: [
      ...pending.map(({ reference }) => /** @type {const} */ ({ type: "reference", reference })),
      ...own.map(({ proposal }) => /** @type {const} */ ({ type: "value", proposal })),
    ],
    path: path && await encryptPath(tree, path, addedLeaves(applied), provisional),
  };
  const signed = await signContent(state, sender, { type: "commit", commit }, options);

  const pskSecret = await pskSecretOf(psks, options, state);
  const inputs = { initSecret: state.secrets.init, commitSecret: path?.commitSecret ?? ZEROS, pskSecret };
  const { context, joinerSecret, secrets } = await deriveEpoch(provisional, state.confirmationTag, signed, inputs);
  const keys = [...state.nodeKeys];
  if (path) keys.push([2 * leafIndex, path.leafKeys], ...keysOfSteps(path.steps));
  const next = await beginEpoch({ ...state, context, tree, nodeKeys: currentKeys(tree, keys) }, secrets);
  const auth = { ...signed.auth, confirmationTag: next.epochState.confirmationTag };

  const joiners = applied.joiners.map((joiner) => ({
    keyPackage: joiner.keyPackage,
    pathSecret: path?.steps.find(({ node }) => covers(node, joiner.leafIndex))?.secret ?? null,
  }));
  const info = joiners.length > 0 && await signGroupInfo(next.epochState, [], options.treeInWelcome ?? true);
  return {
    ...await protect(group, { ...signed, auth }, options),
    next,
    welcome: info ? await createWelcome(info, { joinerSecret, pskSecret, psks }, joiners) : null,
    groupInfo: await createGroupInfo(next, { withTree: options.treeInGroupInfo }),
    changes: describeChanges(state.tree, applied, leafIndex, false, signed.content.authenticatedData),
  };
}
