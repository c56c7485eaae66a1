// Builds what a dishonest member could send: correctly signed and encrypted, but with any content.

import { EMPTY } from "../../Sources/Web/mls/bytes.js";
import { encode } from "../../Sources/Web/mls/codec.js";
import { mac, random, ZEROS } from "../../Sources/Web/mls/crypto.js";
import { protect, signContent } from "../../Sources/Web/mls/framing.js";
import { signGroupInfo } from "../../Sources/Web/mls/group-info.js";
import { decodeKeyPackage, signKeyPackage } from "../../Sources/Web/mls/key-package.js";
import { epochSecretsOf } from "../../Sources/Web/mls/key-schedule.js";
import { NO_POSITION, signLeaf } from "../../Sources/Web/mls/leaf.js";
import * as mls from "../../Sources/Web/mls/mls.js";
import { treeHash } from "../../Sources/Web/mls/tree-hash.js";
import { leafAt } from "../../Sources/Web/mls/tree.js";
import { createWelcome } from "../../Sources/Web/mls/welcome.js";
import { decodeMessage, encodeMessage, ExternalSenders } from "../../Sources/Web/mls/wire.js";
import { ANYONE, createCandidate } from "./support.js";

export const proposalBody = (proposal) => ({ type: "proposal", proposal });
export const byValue = (proposal) => ({ type: "value", proposal });
export const commitBody = (proposals, path = null) => ({ type: "commit", commit: { proposals, path } });
export const commitOf = (message) => decodeMessage(message).value.content.body.commit;

export const externalSenders = ({ identity, signatureKeys }) => ({
  type: mls.EXTENSION.externalSenders,
  data: encode(ExternalSenders, [{ signatureKey: signatureKeys.publicKey, credential: { type: 1, data: identity } }]),
});

/** A public message, by default from the member whose state is given. A commit's confirmation tag is wrong. */
export async function forgeMessage(group, body, { sender, signatureKey, context } = {}) {
  const state = group.epochState;
  const signer = { context: { ...state.context, ...context }, signatureKey: signatureKey ?? state.signatureKey };
  const signed = await signContent(signer, sender ?? { type: "member", leafIndex: state.leafIndex }, body, {
    public: true,
  });
  return (await protect(group, { ...signed, auth: { ...signed.auth, confirmationTag: ZEROS } }, {})).message;
}

/** `editLeaf` runs before the leaf is signed, and `edit` before the package is. */
export async function forgeKeyPackage({ name = "new", device, editLeaf, edit } = {}) {
  const candidate = await createCandidate(name, device);
  const { privateKey } = candidate.device.signatureKeys;
  const keyPackage = decodeKeyPackage(candidate.own.message);
  editLeaf?.(keyPackage.leaf);
  keyPackage.leaf = await signLeaf(keyPackage.leaf, privateKey, NO_POSITION);
  edit?.(keyPackage);
  return signKeyPackage(keyPackage, privateKey);
}

export function signAs({ epochState: { signatureKey, context, leafIndex } }, leaf, position) {
  return signLeaf(leaf, signatureKey, { groupId: context.groupId, leafIndex, ...position });
}

export async function forgeUpdate(group, fields, position) {
  const { tree, leafIndex } = group.epochState;
  const encryptionKey = (await mls.encryptionKeyPair()).publicKey;
  const leaf = { ...leafAt(tree, leafIndex), encryptionKey, source: { type: "update" }, ...fields };
  return { type: "update", leaf: await signAs(group, leaf, position) };
}

/** A real commit whose path is edited, after which its leaf and the message are signed again. */
export async function forgePath(group, edit) {
  const commit = commitOf((await mls.createCommit(group, { ...ANYONE, public: true })).message);
  await edit(commit.path);
  commit.path.leaf = await signAs(group, commit.path.leaf);
  return forgeMessage(group, { type: "commit", commit });
}

/** A copy of the group with an edited state, and a tree hash that matches the edited tree. */
export async function forgeState(group, edit) {
  const copy = structuredClone(group);
  const state = copy.epochState;
  await edit(state);
  state.tree.hashes.fill(null);
  state.context.treeHash = await treeHash(state.tree);
  return copy;
}

/** A welcome to the given epoch with a new joiner secret, for a candidate whose leaf is already in its tree. */
export async function forgeWelcome({ epochState }, candidate, { pathSecret = null, psks = [], confirmationTag } = {}) {
  const joinerSecret = random(32);
  const { confirmation } = await epochSecretsOf(joinerSecret, ZEROS, epochState.context);
  confirmationTag ??= await mac(confirmation, epochState.context.confirmedTranscriptHash);
  const info = await signGroupInfo({ ...epochState, confirmationTag }, [], true);
  const keyPackage = decodeKeyPackage(candidate.own.message);
  return createWelcome(info, { joinerSecret, pskSecret: ZEROS, psks }, [{ keyPackage, pathSecret }]);
}

/** Edits a message without signing it again. */
export function tamper(bytes, edit) {
  const message = decodeMessage(bytes);
  edit(message.value);
  return encodeMessage(message);
}

export const emptyExtension = (type) => ({ type, data: EMPTY });
