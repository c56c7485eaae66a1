// Prints forged proposals and commits with this implementation's verdicts, for comparison with another one's:
// verdicts.js SEED COUNT. The output includes the receiver's key package and history, so both can judge from one state.

import process from "node:process";
import { EMPTY, utf8 } from "../../Sources/Web/mls/bytes.js";
import { encode } from "../../Sources/Web/mls/codec.js";
import { ZEROS } from "../../Sources/Web/mls/crypto.js";
import * as mls from "../../Sources/Web/mls/mls.js";
import { applyProposals } from "../../Sources/Web/mls/proposals.js";
import { treeHash } from "../../Sources/Web/mls/tree-hash.js";
import { freeLeaf, leafAt } from "../../Sources/Web/mls/tree.js";
import { createPath, encryptPath } from "../../Sources/Web/mls/treekem.js";
import * as wire from "../../Sources/Web/mls/wire.js";
import {
  byValue,
  commitBody,
  emptyExtension,
  forgeKeyPackage,
  forgeMessage,
  forgeUpdate,
  proposalBody,
  signAs,
} from "./forge.js";
import { commitAll, createCandidate, createMembers, generator, join, range, receive, show, unhex } from "./support.js";

const [seed, count] = process.argv.slice(2).map(Number);
const random = generator(seed);

// Leaf 0 commits, leaf 1 proposes, leaf 2 joins again by an external commit, and leaf 3 judges.
const founders = await createMembers(3);
const candidate = await createCandidate("m3");
const { groups: older, welcome } = await commitAll(founders.groups, 0, { add: [candidate.own.message] });
let groups = [...older, await join(candidate, welcome)];
const history = [];
for (const index of range(9)) {
  const result = await commitAll(groups, index % 3);
  history.push(result.message);
  groups = result.groups;
}
const { tree, context } = groups[0].epochState;
const keyOf = (node) => tree.nodes[node].value.encryptionKey;

const nameOf = ([name]) => name;
const family = (name, values, create) => values.map((value) => [`${name} ${value}`, create(value)]);

const ODD_POINTS = [
  "00".repeat(31) + "80",
  "01" + "00".repeat(31),
  ...["ec", "ed", "ee", "ef"].map((first) => first + "ff".repeat(30) + "7f"),
  "e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800",
  "5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f11d7",
  "ff".repeat(32),
];

const leafEdits = [
  ["unchanged", () => {}],
  ...family("key of node", range(7), (node) => (leaf) => leaf.encryptionKey = keyOf(node)),
  ...family("key", ODD_POINTS, (point) => (leaf) => leaf.encryptionKey = unhex(point)),
  ...family("identity", ["", "m0", "m1", "m2"], (name) => (leaf) => leaf.credential.data = utf8(name)),
  ...family("credential", [0, 2], (type) => (leaf) => leaf.credential.type = type),
  ...family("extension", [0, 1, 2, 3, 5, 6, 10], (type) => (leaf) => leaf.extensions = [emptyExtension(type)]),
  ...["versions", "cipherSuites", "extensions", "proposals", "credentials"].flatMap((field) =>
    family(field, [0, 256], (size) => (leaf) => leaf.capabilities[field] = range(size).map((type) => type % 9))
  ),
  ...family("size", [8192, 8193], (size) => (leaf) => {
    leaf.extensions = [{ type: 1, data: new Uint8Array(100) }];
    const present = encode(wire.Proposal, { type: "update", leaf }).length - 2;
    leaf.extensions[0].data = new Uint8Array(100 + size - present);
  }),
  ...family("lifetime", [-1n, 0n, 34_560_000n, 34_560_001n], (length) => (leaf) => {
    leaf.source = { ...packageSource, notBefore: 5n, notAfter: 5n + length };
  }),
];
const packageSource = (await forgeKeyPackage()).leaf.source;

const add = (options) => async () => ({ type: "add", keyPackage: await forgeKeyPackage(options) });
const psk = (fields) => () => ({ type: "psk", psk: { nonce: ZEROS, ...fields } });
const resume = (age) =>
  psk({ type: "resumption", usage: { type: "application" }, groupId: context.groupId, epoch: context.epoch - age });
const update = (edit) => async (group) => {
  const leaf = structuredClone((await forgeUpdate(group)).leaf);
  edit(leaf);
  return { type: "update", leaf: await signAs(group, leaf) };
};
const removals = family("remove", range(5), (leafIndex) => () => ({ type: "remove", leafIndex }));
const proposals = [
  ...removals,
  ...leafEdits.map(([name, editLeaf]) => [`add with ${name}`, add({ editLeaf })]),
  ...leafEdits.map(([name, edit]) => [`update with ${name}`, update(edit)]),
  ...family("add device", range(3), (index) => add({ device: founders.devices[index] })),
  ...family("add with init key", [0, 1], (node) => add({ edit: (value) => value.initKey = keyOf(node) })),
  ...family("package extension", [1, 6, 10], (type) =>
    add({
      edit: (value) => value.extensions = [emptyExtension(type)],
      editLeaf: (leaf) => leaf.capabilities.extensions = [],
    })),
  ...family("resume", [-1n, 0n, 7n, 8n, 9n], resume),
  ["external key", psk({ type: "external", id: EMPTY })],
  ...family(
    "group extension",
    [1, 2, 3, 4, 5, 6],
    (type) => () => ({ type: "extensions", extensions: [emptyExtension(type)] }),
  ),
  ...family("reinit", range(3), (version) => () => (
    { type: "reinit", groupId: EMPTY, version, cipherSuite: 1, extensions: [] }
  )),
];

/** Returns null if the proposals cannot be applied. */
async function pathFor(list, sender, group, editLeaf) {
  const removed = list.flatMap(({ proposal }) => proposal.leafIndex ?? []);
  const isImpossible = (index, at) =>
    index >= groups.length || index === sender.leafIndex || removed.indexOf(index) < at;
  if (removed.some(isImpossible)) return null;
  try {
    const { draft } = applyProposals(group.epochState, list, sender);
    const position = { groupId: context.groupId, leafIndex: sender.leafIndex ?? freeLeaf(draft) };
    const newLeaves = list.flatMap(({ proposal }) => proposal.keyPackage?.leaf ?? []);
    const added = new Set(range(8).filter((index) => newLeaves.includes(draft.nodes[2 * index]?.value)));
    const { leafIndex, signatureKey } = group.epochState;
    const own = await createPath(draft, position, leafAt(tree, leafIndex), signatureKey);
    const edited = structuredClone(leafAt(draft, position.leafIndex));
    editLeaf(edited);
    const leaf = await signAs(group, edited, position);
    draft.nodes[2 * position.leafIndex] = { type: "leaf", value: leaf };
    draft.hashes.fill(null);
    const extensions = list.find(({ proposal }) => proposal.type === "extensions")?.proposal.extensions ?? [];
    const next = { ...context, extensions, epoch: context.epoch + 1n, treeHash: await treeHash(draft) };
    return { ...await encryptPath(draft, own, added, next), leaf };
  } catch (error) {
    if (error instanceof mls.MlsError) return null;
    throw error;
  }
}

const cases = [];

async function forge({ proposed = [], inline = [], path = leafEdits[0], isExternal = false }) {
  const name = show({
    proposed: proposed.map(nameOf),
    inline: inline.map(nameOf),
    path: path && nameOf(path),
    isExternal,
  });
  const [messages, verdicts] = [[], []];
  let judge = groups[3];
  const deliver = async (message) => {
    messages.push(message);
    try {
      judge = (await receive(judge, message)).group;
      verdicts.push("accepted");
    } catch (error) {
      if (!(error instanceof mls.MlsError)) throw error;
      verdicts.push(error.rule);
    }
    return verdicts.at(-1) === "accepted";
  };

  const committer = groups[isExternal ? 2 : 0];
  const sender = isExternal ? { type: "newMemberCommit" } : { type: "member", leafIndex: 0 };
  const list = isExternal ? [{ proposal: { type: "externalInit", kemOutput: keyOf(0) }, sender }] : [];
  for (const [, create] of inline) list.push({ proposal: await create(committer), sender });
  const entries = list.map(({ proposal }) => byValue(proposal));
  for (const [, create] of proposed) {
    const proposal = await create(groups[1]);
    if (!await deliver(await forgeMessage(groups[1], proposalBody(proposal)))) continue;
    list.push({ proposal, sender: { type: "member", leafIndex: 1 } });
    entries.push({ type: "reference", reference: judge.messageState.proposals.at(-1).reference });
  }
  const body = commitBody(entries, path && await pathFor(list, sender, committer, path[1]));
  await deliver(await forgeMessage(committer, body, { sender }));
  cases.push({ name, messages, verdicts });
}

const plans = [
  ...proposals.flatMap((proposal) => [{ proposed: [proposal] }, { proposed: [proposal], inline: [removals[3]] }]),
  ...leafEdits.flatMap((
    path,
  ) => [{ path }, { path, inline: [removals[2]] }, { path, inline: [removals[2]], isExternal: true }]),
];
const some = (items) => range(random.below(3)).map(() => random.pick(items));
for (const _ of range(count)) {
  const path = random.pick([null, leafEdits[0], leafEdits[0], random.pick(leafEdits)]);
  const inline = [...some(removals), ...some(proposals)].filter(() => random.below(3));
  plans.push({ proposed: some(proposals), inline, path, isExternal: random.below(6) === 0 });
}
for (const plan of plans) await forge(plan);
const { message, initPrivateKey, leafPrivateKey } = candidate.own;
console.log(show({ keyPackage: [message, initPrivateKey, leafPrivateKey], welcome, history, cases }));
