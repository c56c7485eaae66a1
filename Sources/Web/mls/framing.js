// Signs, encrypts and authenticates the messages of one epoch (RFC 9420, section 6).

import { concat, EMPTY, equal } from "./bytes.js";
import { decode, encode, Reader, u16, u32 } from "./codec.js";
import { HASH_BYTES, mac, open, random, seal, verifyMac } from "./crypto.js";
import { check } from "./errors.js";
import { externalSendersOf } from "./extensions.js";
import { deriveMessageKey, signWithLabel, verifyWithLabel } from "./labeled.js";
import { takeKey } from "./secret-tree.js";
import { leafAt } from "./tree.js";
import {
  authDataOf,
  Body,
  CONTENT_TYPE,
  decodeMessage,
  encodeMessage,
  FramedContent,
  GroupContext,
  PrivateContentAAD,
  SenderData,
  SenderDataAAD,
  VERSION,
  WIRE_FORMAT,
} from "./wire.js";

/** @import { Bytes } from "./bytes.js" */
/** @import { MessageKey } from "./crypto.js" */
/** @import { SecretTree } from "./secret-tree.js" */
/** @import { EpochState, Group, ProcessOptions, SendOptions } from "./types.d.ts" */
/** @import { AuthenticatedContent, PrivateMessage, PublicMessage, Sender } from "./wire.js" */
/** @typedef {{signed: AuthenticatedContent, group: Group}} Opened */

const EXTERNAL_PROPOSALS = ["add", "remove", "psk", "reinit", "extensions"];
const MAX_PAD_TO = 65_536;

/** @type {(group: Group, secretTree: SecretTree) => Group} */
const withSecretTree = (group, secretTree) => ({ ...group, messageState: { ...group.messageState, secretTree } });

/** @type {(contentType: number) => "application" | "handshake"} */
const ratchetFor = (contentType) => contentType === CONTENT_TYPE.application ? "application" : "handshake";

/** @type {(key: MessageKey, reuseGuard: number) => MessageKey} */
export function guardKey({ key, nonce }, reuseGuard) {
  const guard = encode(u32, reuseGuard);
  return { key, nonce: nonce.map((byte, index) => byte ^ (guard[index] ?? 0)) };
}

/** @type {(secret: Bytes, ciphertext: Bytes) => Promise<MessageKey>} */
export const senderDataKey = (secret, ciphertext) => deriveMessageKey(secret, ciphertext.subarray(0, HASH_BYTES));

/** @type {(wireFormat: number, content: FramedContent, context: GroupContext) => Bytes} */
function signedBytes(wireFormat, content, context) {
  const knowsContext = content.sender.type === "member" || content.sender.type === "newMemberCommit";
  const suffix = knowsContext ? encode(GroupContext, context) : EMPTY;
  return concat(encode(u16, VERSION), encode(u16, wireFormat), encode(FramedContent, content), suffix);
}

/** @type {(signed: AuthenticatedContent, context: GroupContext) => Bytes} */
const taggedBytes = ({ wireFormat, content, auth }, context) =>
  concat(signedBytes(wireFormat, content, context), encode(authDataOf(content.body), auth));

/**
 * A commit's confirmation tag depends on this signature, so the caller adds it afterwards.
 * @param {{context: GroupContext, signatureKey: Bytes}} signer
 * @param {Sender} sender
 * @param {Body} body
 * @param {{authenticatedData?: Bytes, public?: boolean}} options
 * @returns {Promise<AuthenticatedContent>}
 */
export async function signContent({ context, signatureKey }, sender, body, options) {
  const wireFormat = options.public ? WIRE_FORMAT.public : WIRE_FORMAT.private;
  const { authenticatedData = EMPTY } = options;
  const content = { groupId: context.groupId, epoch: context.epoch, sender, authenticatedData, body };
  const signature = await signWithLabel(signatureKey, "FramedContentTBS", signedBytes(wireFormat, content, context));
  return { wireFormat, content, auth: { signature, confirmationTag: EMPTY } };
}

/**
 * Encrypts an encoded PrivateMessageContent with this member's next key.
 * @param {Group} group
 * @param {{contentType: number, authenticatedData: Bytes}} header
 * @param {Bytes} plaintext
 */
export async function sealPrivate(group, { contentType, authenticatedData }, plaintext) {
  const { context: { groupId, epoch }, leafIndex, secrets } = group.epochState;
  const header = { groupId, epoch, contentType, authenticatedData };
  const { key, generation, secretTree } = await takeKey(
    group.messageState.secretTree,
    leafIndex,
    ratchetFor(contentType),
  );
  const reuseGuard = decode(u32, random(4));
  const ciphertext = await seal(guardKey(key, reuseGuard), encode(PrivateContentAAD, header), plaintext);
  const encryptedSenderData = await seal(
    await senderDataKey(secrets.senderData, ciphertext),
    encode(SenderDataAAD, header),
    encode(SenderData, { leafIndex, generation, reuseGuard }),
  );
  const message = encodeMessage({ type: "private", value: { ...header, encryptedSenderData, ciphertext } });
  return { message, group: withSecretTree(group, secretTree) };
}

/** @type {(group: Group, signed: AuthenticatedContent, options: SendOptions) => Promise<{message: Bytes, group: Group}>} */
export async function protect(group, signed, { padTo = 1 }) {
  const { content, auth } = signed;
  if (signed.wireFormat === WIRE_FORMAT.public) {
    const { context, secrets } = group.epochState;
    const membershipTag = await mac(secrets.membership, taggedBytes(signed, context));
    return { message: encodeMessage({ type: "public", value: { content, auth, membershipTag } }), group };
  }
  check(Number.isInteger(padTo) && padTo >= 1 && padTo <= MAX_PAD_TO, "argument", `padTo must be 1 to ${MAX_PAD_TO}`);
  // The body's first byte is its content type, which a private message carries in its header.
  const body = encode(Body, content.body);
  const plaintext = concat(body.subarray(1), encode(authDataOf(content.body), auth));
  const padding = new Uint8Array((padTo - plaintext.length % padTo) % padTo);
  const header = { contentType: body[0], authenticatedData: content.authenticatedData };
  return sealPrivate(group, header, concat(plaintext, padding));
}

/** @type {(context: GroupContext, header: {groupId: Bytes, epoch: bigint}) => void} */
function checkEpoch(context, { groupId, epoch }) {
  check(equal(groupId, context.groupId), "group_id");
  check(epoch >= context.epoch, "past_epoch");
  check(epoch <= context.epoch, "later_epoch");
}

/** @type {(state: EpochState, leafIndex: number) => Bytes} */
function otherMemberKey(state, leafIndex) {
  const leaf = leafAt(state.tree, leafIndex);
  check(leaf, "sender_blank");
  check(leafIndex !== state.leafIndex, "own_message");
  return leaf.signatureKey;
}

/**
 * Also checks that this kind of sender may send this content.
 * @type {(state: EpochState, content: FramedContent) => Bytes}
 */
function signatureKeyOf(state, { sender, body }) {
  switch (sender.type) {
    case "member":
      return otherMemberKey(state, sender.leafIndex);
    case "external": {
      check(body.type === "proposal" && EXTERNAL_PROPOSALS.includes(body.proposal.type), "external_content");
      const listed = externalSendersOf(state.context.extensions)[sender.senderIndex];
      check(listed, "sender_external");
      return listed.signatureKey;
    }
    case "newMemberProposal":
      check(body.type === "proposal" && body.proposal.type === "add", "new_member_proposal");
      return body.proposal.keyPackage.leaf.signatureKey;
    case "newMemberCommit":
      check(body.type === "commit" && body.commit.path, "new_member_commit");
      return body.commit.path.leaf.signatureKey;
  }
}

/** @type {(group: Group, message: PublicMessage) => Promise<Opened>} */
async function openPublic(group, { content, auth, membershipTag }) {
  const { context, secrets } = group.epochState;
  checkEpoch(context, content);
  check(content.body.type !== "application", "public_application");
  const signed = { wireFormat: WIRE_FORMAT.public, content, auth };
  if (content.sender.type === "member") {
    check(await verifyMac(secrets.membership, taggedBytes(signed, context), membershipTag), "membership_tag");
  }
  return { signed, group };
}

/** @type {(group: Group, message: PrivateMessage, reorderWindow?: number) => Promise<Opened>} */
async function openPrivate(group, message, reorderWindow) {
  const { epochState, messageState } = group;
  const { groupId, epoch, contentType, authenticatedData, ciphertext } = message;
  checkEpoch(epochState.context, message);
  const senderKey = await senderDataKey(epochState.secrets.senderData, ciphertext);
  const senderData = await open(senderKey, encode(SenderDataAAD, message), message.encryptedSenderData);
  const { leafIndex, generation, reuseGuard } = decode(SenderData, senderData);
  otherMemberKey(epochState, leafIndex);
  const taken = await takeKey(messageState.secretTree, leafIndex, ratchetFor(contentType), generation, reorderWindow);
  const plaintext = await open(guardKey(taken.key, reuseGuard), encode(PrivateContentAAD, message), ciphertext);
  const reader = new Reader(concat([contentType], plaintext));
  const body = Body.read(reader);
  const auth = authDataOf(body).read(reader);
  check(reader.take(reader.remaining).every((byte) => byte === 0), "padding");
  /** @type {FramedContent} */
  const content = { groupId, epoch, sender: { type: "member", leafIndex }, authenticatedData, body };
  return { signed: { wireFormat: WIRE_FORMAT.private, content, auth }, group: withSecretTree(group, taken.secretTree) };
}

/**
 * Authenticates a message, except for a commit's confirmation tag.
 * @type {(group: Group, bytes: Bytes, options: Pick<ProcessOptions, "reorderWindow">) => Promise<Opened>}
 */
export async function unprotect(group, bytes, { reorderWindow }) {
  const message = decodeMessage(bytes);
  check(message.type === "public" || message.type === "private", "wire_format");
  const opened = message.type === "public"
    ? await openPublic(group, message.value)
    : await openPrivate(group, message.value, reorderWindow);
  const { wireFormat, content, auth } = opened.signed;
  const key = signatureKeyOf(group.epochState, content);
  const signed = signedBytes(wireFormat, content, group.epochState.context);
  check(await verifyWithLabel(key, "FramedContentTBS", signed, auth.signature), "message_signature");
  return opened;
}
