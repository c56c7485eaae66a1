// Sends application messages and proposals, and receives every message of a group.

import { equal } from "./bytes.js";
import { decode, encode } from "./codec.js";
import { encryptionKeyPair } from "./crypto.js";
import { check } from "./errors.js";
import { protect, signContent, unprotect } from "./framing.js";
import { memberAt, memberLeaf } from "./group.js";
import { decodeKeyPackage } from "./key-package.js";
import { refHash } from "./labeled.js";
import { signLeaf, withExtensions } from "./leaf.js";
import { LIMITS } from "./limits.js";
import { processCommit } from "./process-commit.js";
import { checkProposal } from "./proposals.js";
import { AuthenticatedContent, CONTENT_TYPE, decodeMessage, Proposal } from "./wire.js";

/**
 * @import {
 *   Bytes, Group, HandshakeOptions, KeyPair, MessageHeader, Processed, ProcessOptions, ProposalRequest, Sender,
 *   SendOptions
 * } from "./types.d.ts"
 */

/**
 * Save the returned state before sending the message. Encrypting twice from one state would reuse a key.
 * @type {(group: Group, data: Bytes, options?: SendOptions) => Promise<{message: Bytes, group: Group}>}
 */
export async function encrypt(group, data, options = {}) {
  const state = group.epochState;
  check(!state.isClosed, "reinitialized");
  check(group.messageState.proposals.length === 0, "proposals_pending");
  const { authenticatedData } = options;
  /** @type {Sender} */
  const sender = { type: "member", leafIndex: state.leafIndex };
  return protect(
    group,
    await signContent(state, sender, { type: "application", data }, { authenticatedData }),
    options,
  );
}

/** @type {(group: Group, signed: AuthenticatedContent, proposal: Proposal, keys?: KeyPair) => Promise<Group>} */
async function rememberProposal({ epochState, messageState }, signed, proposal, keys) {
  const reference = await refHash("MLS 1.0 Proposal Reference", encode(AuthenticatedContent, signed));
  check(!messageState.proposals.some((other) => equal(other.reference, reference)), "proposal_repeated");
  check(messageState.proposals.length < LIMITS.pendingProposals, "pending_count");
  const proposals = [...messageState.proposals, { reference, proposal, sender: signed.content.sender }];
  const updateKeys = keys ? [...messageState.updateKeys, keys] : messageState.updateKeys;
  return { epochState, messageState: { ...messageState, proposals, updateKeys } };
}

/** @type {(group: Group, request: ProposalRequest) => Promise<{proposal: Proposal, keys?: KeyPair}>} */
async function buildProposal({ epochState: { tree, context, leafIndex, signatureKey } }, request) {
  if (request.type === "add") return { proposal: { type: "add", keyPackage: decodeKeyPackage(request.keyPackage) } };
  if (request.type !== "update") return { proposal: decode(Proposal, encode(Proposal, request)) };
  const keys = await encryptionKeyPair();
  const unsigned = {
    ...withExtensions(memberLeaf(tree, leafIndex), request.leafExtensions),
    encryptionKey: keys.publicKey,
  };
  const position = { groupId: context.groupId, leafIndex };
  const leaf = await signLeaf({ ...unsigned, source: { type: "update" } }, signatureKey, position);
  return { proposal: { type: "update", leaf }, keys };
}

/**
 * Proposes a change for another member to commit. A member leaves by proposing its own removal.
 * @param {Group} group
 * @param {ProposalRequest} request
 * @param {HandshakeOptions} [options]
 * @returns {Promise<{message: Bytes, group: Group}>}
 */
export async function propose(group, request, options = {}) {
  const state = group.epochState;
  check(!state.isClosed, "reinitialized");
  const { proposal, keys } = await buildProposal(group, request);
  /** @type {Sender} */
  const sender = { type: "member", leafIndex: state.leafIndex };
  await checkProposal(state, { proposal, sender }, "sending", options);
  const signed = await signContent(state, sender, { type: "proposal", proposal }, options);
  return protect(await rememberProposal(group, signed, proposal, keys), signed, options);
}

/**
 * Processes another device's message of the current epoch. After an error, the given state is still valid.
 * @type {(group: Group, message: Bytes, options: ProcessOptions) => Promise<Processed>}
 */
export async function processMessage(current, message, options) {
  check(!current.epochState.isClosed, "reinitialized");
  const { signed, group } = await unprotect(current, message, options);
  const { body, sender, authenticatedData } = signed.content;
  switch (body.type) {
    case "application": {
      check(sender.type === "member", "sender_blank");
      const member = memberAt(group.epochState.tree, sender.leafIndex);
      return { type: "application", group, sender: member, data: body.data, authenticatedData };
    }
    case "proposal": {
      const { proposal } = body;
      await checkProposal(group.epochState, { proposal, sender }, "receiving", options);
      const next = await rememberProposal(group, signed, proposal);
      return { type: "proposal", group: next, sender, proposalType: proposal.type, authenticatedData };
    }
    case "commit":
      return processCommit(group, signed, body.commit, options);
  }
}

/**
 * Reads what is needed to route a message. None of it is authenticated yet.
 * @type {(message: Bytes) => MessageHeader}
 */
export function describeMessage(bytes) {
  const { type, value } = decodeMessage(bytes);
  switch (type) {
    case "public": {
      const { body, groupId, epoch, authenticatedData } = value.content;
      return { type: body.type, groupId, epoch: Number(epoch), authenticatedData };
    }
    case "private": {
      const { contentType, groupId, epoch, authenticatedData } = value;
      const names = /** @type {(keyof typeof CONTENT_TYPE)[]} */ (Object.keys(CONTENT_TYPE));
      const name = names.find((name) => CONTENT_TYPE[name] === contentType);
      check(name, "unknown_type");
      return { type: name, groupId, epoch: Number(epoch), authenticatedData };
    }
    case "groupInfo":
      return { type, groupId: value.context.groupId, epoch: Number(value.context.epoch) };
    case "welcome":
      return { type, references: value.secrets.map(({ reference }) => reference) };
    case "keyPackage":
      return { type };
  }
}
