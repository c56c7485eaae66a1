// The fuzz target. An input's first byte chooses a sample, and each further four bytes edit it. Most samples are signed
// again after the edits, so that they reach the checks behind the signature. Any error other than an MlsError fails.

import { concat, equal, utf8 } from "../../Sources/Web/mls/bytes.js";
import { decode, encode } from "../../Sources/Web/mls/codec.js";
import { signKeyPackage } from "../../Sources/Web/mls/key-package.js";
import { NO_POSITION, signLeaf } from "../../Sources/Web/mls/leaf.js";
import * as mls from "../../Sources/Web/mls/mls.js";
import { decodeTree } from "../../Sources/Web/mls/tree.js";
import * as wire from "../../Sources/Web/mls/wire.js";
import { externalSenders, forgeMessage, forgeState, forgeWelcome, signAs } from "./forge.js";
import { ANYONE, assert, commitAll, createCandidate, createMembers, join, once, receive } from "./support.js";

/** Each edit is an operation, a 16-bit position and a value. */
export function mutate(bytes, edits) {
  for (let at = 0; at + 4 <= edits.length; at += 4) {
    const [operation, high, low, value] = edits.subarray(at, at + 4);
    const position = (high * 256 + low) % (bytes.length || 1);
    const old = bytes[position];
    const replacements = [[value], [value % 8], [old ^ (1 << (value % 8))], [old + 1], [old - 1], [], [value, old]];
    const replacement = replacements[operation % replacements.length];
    bytes = concat(bytes.subarray(0, position), replacement, bytes.subarray(position + 1));
  }
  return bytes;
}

export const randomInput = (random) => random.bytes(1 + 4 * random.pick([1, 1, 1, 2, 3, 8]));

export const samples = once(async () => {
  const [last, candidate] = await Promise.all(["last", "new"].map((name) => createCandidate(name)));
  const extensions = [externalSenders(candidate.device)];
  const { groups, devices } = await createMembers(5, { extensions });
  const { groups: [a, b], welcome, groupInfo } = await commitAll(groups, 0, {
    add: [last.own.message],
    renewKeys: false,
  });
  const findPsk = () => utf8("secret");
  const changes = { ...ANYONE, add: [candidate.own.message], remove: [3], extensions, psks: [utf8("id")], findPsk };
  const commit = (await mls.createCommit(a, { ...changes, public: true })).message;
  const update = (await mls.propose(a, { type: "update" }, { public: true })).message;
  const external = (await mls.joinExternally(devices[2], groupInfo, ANYONE)).message;
  const privateMessages = [(await mls.encrypt(a, utf8("text"))).message, (await mls.createCommit(a, changes)).message];
  const deliver = (message) => receive(b, message, { findPsk });

  /** Without a new signature, any change must be rejected. */
  const unsigned = (bytes, consume) => [bytes, async (edited) => {
    await consume(edited);
    assert(equal(edited, bytes), "a damaged message was accepted");
  }];
  const resigned = (message, signatureKey) => {
    const { content } = wire.decodeMessage(message).value;
    return [encode(wire.FramedContent, content), async (edited) => {
      const { body, sender } = decode(wire.FramedContent, edited);
      const holder = body.commit?.path ?? body.proposal;
      if (holder?.leaf && !signatureKey) holder.leaf = await signAs(a, holder.leaf);
      await deliver(await forgeMessage(a, body, { sender, signatureKey }));
    }];
  };
  const joinEdited = async (edit) => join(last, await forgeWelcome(await forgeState(a, edit), last));

  const targets = [
    ...[commit, update, external, ...privateMessages].map((message) => unsigned(message, deliver)),
    unsigned(welcome, (edited) => join(last, edited)),
    unsigned(groupInfo, (edited) => mls.joinExternally(candidate.device, edited, ANYONE)),
    unsigned(candidate.own.message, mls.inspectKeyPackage),
    resigned(commit),
    resigned(update),
    resigned(external, devices[2].signatureKeys.privateKey),
    [mls.exportTree(a), (edited) => joinEdited((state) => state.tree = decodeTree(edited))],
    [
      encode(wire.GroupContext, a.epochState.context),
      (edited) => joinEdited((state) => state.context = decode(wire.GroupContext, edited)),
    ],
    [candidate.own.message.slice(4), async (edited) => {
      const keyPackage = decode(wire.KeyPackage, edited);
      const { privateKey } = candidate.device.signatureKeys;
      keyPackage.leaf = await signLeaf(keyPackage.leaf, privateKey, NO_POSITION);
      const value = await signKeyPackage(keyPackage, privateKey);
      const add = [wire.encodeMessage({ type: "keyPackage", value })];
      const { message } = await mls.createCommit(a, { ...ANYONE, add });
      await deliver(message).catch((error) => assert(false, `only the committer accepted a key package: ${error}`));
    }],
    [mls.saveEpochState(b), (edited) => mls.loadGroup(edited, mls.saveMessageState(b))],
  ];
  return {
    targets,
    messages: [commit, update, external, ...privateMessages, welcome, groupInfo, candidate.own.message],
  };
});

/** Returns the sample's number with the rule that rejected the input, or with "accepted". */
export async function runInput(input) {
  const { targets } = await samples();
  const number = (input[0] ?? 0) % targets.length;
  const [bytes, consume] = targets[number];
  try {
    await consume(mutate(bytes, input.subarray(1)));
    return `${number} accepted`;
  } catch (error) {
    if (error instanceof mls.MlsError) return `${number} ${error.rule}`;
    throw error;
  }
}
