// Validates proposals, alone and as the list of a commit, and applies them (RFC 9420, sections 12.1 to 12.3).

import { areDistinct, hex } from "./bytes.js";
import { encode } from "./codec.js";
import { HASH_BYTES } from "./crypto.js";
import { check } from "./errors.js";
import { checkContextExtensions, checkExtensions } from "./extensions.js";
import { memberAt, memberLeaf } from "./group.js";
import { checkKeyPackage } from "./key-package.js";
import { checkLeaf, checkLifetime, checkSuccessor, memberOf } from "./leaf.js";
import { LIMITS } from "./limits.js";
import { addLeaf, copyTree, leafAt, removeLeaf, resetLeaf } from "./tree.js";
import { PreSharedKeyID, VERSION } from "./wire.js";

/** @import { Tree } from "./tree.js" */
/** @import { Bytes, Changes, LifetimeOptions, SentProposal } from "./types.d.ts" */
/** @import { GroupContext, KeyPackage, Proposal, Sender } from "./wire.js" */
/** @typedef {{tree: Tree, context: GroupContext}} PublicState */
/**
 * @typedef {object} Applied
 * @property {Tree} draft
 * @property {GroupContext} context The next epoch's number and extensions, with the old hashes.
 * @property {Pick<Changes, "added" | "removed" | "updated" | "extensions">} effects
 * @property {{leafIndex: number, keyPackage: KeyPackage}[]} joiners
 * @property {PreSharedKeyID[]} psks
 * @property {Bytes | undefined} kemOutput
 * @property {boolean} needsPath
 * @property {boolean} isClosed
 */

const PATH_REQUIRED = ["update", "remove", "externalInit", "extensions"];
const IN_EXTERNAL_COMMIT = ["externalInit", "remove", "psk"];

/**
 * @template {Proposal["type"]} T
 * @param {SentProposal[]} list
 * @param {T} type
 */
const ofType = (list, type) => /** @type {{proposal: Extract<Proposal, {type: T}>, sender: Sender}[]} */ (
  list.filter(({ proposal }) => proposal.type === type)
);

/** @type {(sender: Sender) => number} */
function leafIndexOf(sender) {
  check(sender.type === "member", "external_proposal_type");
  return sender.leafIndex;
}

/** @type {(psk: PreSharedKeyID) => boolean} */
export const isOrdinaryPsk = (psk) => psk.type === "external" || psk.usage.type === "application";

/**
 * The checks that do not depend on other proposals.
 * @param {PublicState} state
 * @param {SentProposal} sent
 * @param {"sending" | "receiving"} direction
 * @param {LifetimeOptions} options
 * @returns {Promise<void>}
 */
export async function checkProposal({ tree, context }, { proposal, sender }, direction, options) {
  switch (proposal.type) {
    case "add":
      await checkKeyPackage(proposal.keyPackage);
      return checkLifetime(proposal.keyPackage.leaf, direction, options);
    case "update": {
      const leafIndex = leafIndexOf(sender);
      await checkLeaf(proposal.leaf, "update", { groupId: context.groupId, leafIndex });
      return checkSuccessor(memberLeaf(tree, leafIndex), proposal.leaf);
    }
    case "remove":
      return check(leafAt(tree, proposal.leafIndex), "remove_blank");
    case "psk":
      check(proposal.psk.nonce.length === HASH_BYTES, "psk_nonce");
      return check(isOrdinaryPsk(proposal.psk), "psk_usage");
    case "reinit":
      checkExtensions(proposal.extensions);
      return check(proposal.version >= VERSION, "reinit_version");
    case "externalInit":
      return check(sender.type === "newMemberCommit", "external_init");
    case "extensions":
      return checkContextExtensions(proposal.extensions);
  }
}

/** @type {(list: SentProposal[], committer: number) => void} */
function checkMemberList(list, committer) {
  const updated = ofType(list, "update").map(({ sender }) => leafIndexOf(sender));
  const removed = ofType(list, "remove").map(({ proposal }) => proposal.leafIndex);
  check(!updated.includes(committer), "committer_update");
  check(!removed.includes(committer), "committer_remove");
  check(areDistinct([...updated, ...removed]), "leaf_conflict");
  check(ofType(list, "extensions").length <= 1, "duplicate_context_extensions");
  check(ofType(list, "reinit").length === 0 || list.length === 1, "reinit_alone");
}

/** @type {(list: SentProposal[]) => void} */
function checkExternalList(list) {
  check(list.every(({ proposal }) => IN_EXTERNAL_COMMIT.includes(proposal.type)), "external_proposal_type");
  check(ofType(list, "externalInit").length === 1, "external_init_count");
  check(ofType(list, "remove").length <= 1, "external_remove_count");
}

/**
 * Applies proposals that passed `checkProposal` to a copy of the tree. The caller runs `checkMembers` on the result,
 * after the commit's path.
 * @type {(state: PublicState, list: SentProposal[], committer: Sender) => Applied}
 */
export function applyProposals({ tree, context }, list, committer) {
  if (committer.type === "member") checkMemberList(list, committer.leafIndex);
  else checkExternalList(list);
  const psks = ofType(list, "psk").map(({ proposal }) => proposal.psk);
  check(psks.length <= LIMITS.psks, "psk_count");
  check(areDistinct(psks.map((psk) => hex(encode(PreSharedKeyID, psk)))), "duplicate_psk");

  const draft = copyTree(tree);
  const extensions = ofType(list, "extensions").at(0)?.proposal.extensions ?? null;
  const updated = ofType(list, "update").map(({ proposal, sender }) => {
    const leafIndex = leafIndexOf(sender);
    resetLeaf(draft, leafIndex, proposal.leaf);
    return { before: memberAt(tree, leafIndex), after: memberOf(leafIndex, proposal.leaf) };
  });
  const removed = ofType(list, "remove").map(({ proposal, sender }) => {
    removeLeaf(draft, proposal.leafIndex);
    return { ...memberAt(tree, proposal.leafIndex), proposer: sender };
  });
  const joiners = ofType(list, "add").map(({ proposal: { keyPackage }, sender }) => (
    { leafIndex: addLeaf(draft, keyPackage.leaf), keyPackage, sender }
  ));
  const added = joiners.map(({ leafIndex, sender }) => ({ ...memberAt(draft, leafIndex), proposer: sender }));
  return {
    draft,
    context: { ...context, epoch: context.epoch + 1n, extensions: extensions ?? context.extensions },
    effects: { added, removed, updated, extensions },
    joiners,
    psks,
    kemOutput: ofType(list, "externalInit").at(0)?.proposal.kemOutput,
    needsPath: list.length === 0 || list.some(({ proposal }) => PATH_REQUIRED.includes(proposal.type)),
    isClosed: ofType(list, "reinit").length > 0,
  };
}
