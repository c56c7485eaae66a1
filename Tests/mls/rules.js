// For each rule in errors.js, inputs that break it. A case passes only if that very rule rejects it.

import { concat, EMPTY, utf8 } from "../../Sources/Web/mls/bytes.js";
import { decode, encode, opaque } from "../../Sources/Web/mls/codec.js";
import { random, ZEROS } from "../../Sources/Web/mls/crypto.js";
import { RULES } from "../../Sources/Web/mls/errors.js";
import { sealPrivate, signContent } from "../../Sources/Web/mls/framing.js";
import { signGroupInfo } from "../../Sources/Web/mls/group-info.js";
import * as mls from "../../Sources/Web/mls/mls.js";
import { decodeTree, freeLeaf, leafAt } from "../../Sources/Web/mls/tree.js";
import * as wire from "../../Sources/Web/mls/wire.js";
import {
  byValue,
  commitBody,
  commitOf,
  emptyExtension,
  externalSenders,
  forgeKeyPackage,
  forgeMessage,
  forgePath,
  forgeState,
  forgeUpdate,
  forgeWelcome,
  proposalBody,
  signAs,
  tamper,
} from "./forge.js";
import {
  ANYONE,
  commitAll,
  createCandidate,
  createDevice,
  createMembers,
  flipped,
  join,
  once,
  range,
  receive,
  rejects,
  same,
} from "./support.js";

const { LIMITS, EXTENSION } = mls;
const DAY = 86_400_000;
const NOBODY = { accept: () => false };
const CUSTOM = emptyExtension(0xf001);

// Members a, b, c and d have leaves 0 to 3. The parents 1 and 3 are set, and d is unmerged at the root, node 3.
const world = once(async () => {
  const server = await createDevice("server");
  const { groups, devices } = await createMembers(3, { extensions: [externalSenders(server)] });
  const last = await createCandidate("m3");
  const added = await commitAll(groups, 0, { add: [last.own.message], renewKeys: false });
  const [a, b, c] = added.groups;
  const { welcome, groupInfo } = added;
  const outsider = await createDevice("outsider");
  return { a, b, c, d: await join(last, welcome), devices, last, welcome, groupInfo, outsider, server };
});

const remove = (leafIndex) => ({ type: "remove", leafIndex });
const psk = (fields) => ({ type: "psk", psk: { type: "external", id: utf8("id"), nonce: ZEROS, ...fields } });
const resumption = (usage, fields) =>
  psk({ type: "resumption", usage: { type: usage }, groupId: EMPTY, epoch: 0n, ...fields });
const reinit = (fields) => ({ type: "reinit", groupId: EMPTY, version: 1, cipherSuite: 1, extensions: [], ...fields });
const setExtensions = (...extensions) => ({ type: "extensions", extensions });
const externalInit = { type: "externalInit", kemOutput: ZEROS };
const requiring = (fields) => ({
  type: EXTENSION.requiredCapabilities,
  data: encode(wire.RequiredCapabilities, { extensions: [], proposals: [], credentials: [], ...fields }),
});
const keyOf = (group, node) => group.epochState.tree.nodes[node].value.encryptionKey;
const hello = async (group) => (await mls.encrypt(group, utf8("hello"))).message;

// Each of these returns a case: a function of the world. Member a sends, and b receives.
const sends = (body, as) => async (w) => receive(w.b, await forgeMessage(w.a, body, await as?.(w)));
const commits = (...proposals) => sends(commitBody(proposals.map(byValue)));
const editsPath = (edit) => async (w) => receive(w.b, await forgePath(w.a, (path) => edit(path, w)));
const editsPrivate = (edit) => async (w) => receive(w.b, tamper(await hello(w.a), edit));
const updates = (fields, position) => async (w) =>
  sends(proposalBody(await forgeUpdate(w.a, fields?.(w), position)))(w);
const asServer = (senderIndex) => (w) => ({
  sender: { type: "external", senderIndex },
  signatureKey: w.server.signatureKeys.privateKey,
});
const sealsPrivate = (plaintext, editSender) => async (w) => {
  const sender = structuredClone(w.a);
  editSender?.(sender);
  const header = { contentType: 1, authenticatedData: EMPTY };
  return receive(w.b, (await sealPrivate(sender, header, await plaintext(w))).message);
};

/** A bad key package must be rejected both by the member who adds it and by those who receive the commit. */
const adds = (options) => [
  async (w) => commits({ type: "add", keyPackage: await forgeKeyPackage(await options(w)) })(w),
  async (w) => {
    const message = wire.encodeMessage({ type: "keyPackage", value: await forgeKeyPackage(await options(w)) });
    return mls.createCommit(w.a, { ...ANYONE, add: [message] });
  },
];
const addsLeaf = (editLeaf) => adds((w) => ({ editLeaf: (leaf) => editLeaf(leaf, w) }));
const addsPackage = (edit) => adds(() => ({ edit }));

/** Gives a commit a valid path, so that the checks after the path are reached. */
const commitsWithPath = (proposal) => async (w) => {
  const { path } = commitOf((await mls.createCommit(w.a, { ...ANYONE, public: true })).message);
  return sends(commitBody([byValue(proposal)], path))(w);
};
const setsExtension = (extension) => [
  commitsWithPath(setExtensions(extension)),
  (w) => mls.createCommit(w.a, { ...ANYONE, extensions: [extension] }),
  (w) => mls.createGroup(w.outsider, { extensions: [extension] }),
  ...editsState((state) => state.context.extensions = [extension]),
];

const joinsExternally = (edit) => async (w) => {
  const commit = commitOf((await mls.joinExternally(w.outsider, w.groupInfo, ANYONE)).message);
  edit(commit);
  const as = { sender: { type: "newMemberCommit" }, signatureKey: w.outsider.signatureKeys.privateKey };
  return sends({ type: "commit", commit }, () => as)(w);
};
const alsoProposes = (...proposals) => joinsExternally((commit) => commit.proposals.push(...proposals.map(byValue)));

/** A bad epoch must be rejected in both ways of joining it. */
const editsState = (edit) => [
  async (w) => join(w.last, await forgeWelcome(await forgeState(w.a, (state) => edit(state, w)), w.last)),
  async (w) => {
    const groupInfo = await mls.createGroupInfo(await forgeState(w.a, (state) => edit(state, w)));
    return mls.joinExternally(w.outsider, groupInfo, ANYONE);
  },
];
const editsNode = (node, edit) => editsState((state, w) => edit(state.tree.nodes[node].value, w));
const signsInfo = (fields, extensions, withTree = true) => async (w) => {
  const value = await signGroupInfo({ ...w.a.epochState, ...fields?.(w) }, extensions ?? [], withTree);
  return mls.joinExternally(w.outsider, wire.encodeMessage({ type: "groupInfo", value }), ANYONE);
};
const welcomes = (options) => async (w) => join(w.last, await forgeWelcome(w.a, w.last, options));

/** Member c proposes an update, which a commit of `committer` refers to. */
const refersToUpdate = (committer, ...others) => async (w) => {
  const { group } = await receive(w.b, (await mls.propose(w.c, { type: "update" })).message);
  const entries = [{ type: "reference", reference: group.messageState.proposals[0].reference }, ...others.map(byValue)];
  return receive(group, await forgeMessage(w[committer], commitBody(entries)));
};

const atGeneration = (generation) => async (w) => {
  const { group } = await mls.encrypt(w.a, EMPTY);
  group.messageState.secretTree.senders.get(0).application.generation = generation;
  return receive(w.b, await hello(group));
};
const closed = (w) => ({ ...w.a, epochState: { ...w.a.epochState, isClosed: true } });

const cases = {
  truncated: async (w) => receive(w.b, (await hello(w.a)).slice(0, -1)),
  trailing_bytes: async (w) => receive(w.b, concat(await hello(w.a), [0])),
  length_prefix: [[0x40, 1, 7], [0x80, 0, 0, 1, 7], [0xc0, 0, 0x40, 0]].map((bytes) => () =>
    decode(opaque, concat(bytes))
  ),
  optional_flag: () => decodeTree(concat([1, 2])),
  unknown_type: [
    (w) => receive(w.b, concat([0, 1, 0, 9])),
    () => decode(wire.Proposal, concat([0x0a, 0x0a])),
    async (w) => mls.describeMessage(tamper(await hello(w.a), (message) => message.contentType = 4)),
  ],
  wire_format: [
    (w) => receive(w.b, w.welcome),
    (w) => join(w.last, w.groupInfo),
    (w) => mls.joinExternally(w.outsider, w.welcome, ANYONE),
    (w) => mls.inspectKeyPackage(w.welcome),
  ],
  padding: sealsPrivate(async (w) => {
    const sender = { type: "member", leafIndex: 0 };
    const { auth } = await signContent(w.a.epochState, sender, { type: "application", data: EMPTY }, {});
    return concat([0], encode(opaque, auth.signature), [0, 1, 0]);
  }),

  input_size: [
    (w) => receive(w.b, new Uint8Array(LIMITS.messageBytes + 1)),
    (w) => mls.encrypt(w.a, new Uint8Array(LIMITS.messageBytes)),
  ],
  list_size: [
    () => decodeTree(encode(opaque, new Uint8Array(2 * LIMITS.leaves))),
    (w) => mls.createCommit(w.a, { ...ANYONE, extensions: range(LIMITS.extensions + 1).map(emptyExtension) }),
  ],
  leaf_size: addsLeaf((leaf) => leaf.credential.data = new Uint8Array(LIMITS.leafBytes)),
  group_size: () => freeLeaf({ nodes: Array(2 * LIMITS.leaves - 1).fill({}), hashes: [] }),
  pending_count: async (w) => {
    const proposals = Array(LIMITS.pendingProposals).fill({ reference: ZEROS });
    const full = { ...w.b, messageState: { ...w.b.messageState, proposals } };
    return receive(full, (await mls.propose(w.a, remove(2))).message);
  },
  psk_count: commits(...range(LIMITS.psks + 1).map((index) => psk({ id: concat([index]) }))),
  epoch_range: editsState((state) => state.context.epoch = 2n ** 60n),

  version: [
    async (w) => receive(w.b, flipped(await hello(w.a), 0)),
    ...addsPackage((keyPackage) => keyPackage.version = 2),
    ...editsState((state) => state.context.version = 2),
  ],
  cipher_suite: [
    (w) => join(w.last, tamper(w.welcome, (welcome) => welcome.cipherSuite = 2)),
    ...addsPackage((keyPackage) => keyPackage.cipherSuite = 2),
    ...editsState((state) => state.context.cipherSuite = 2),
  ],
  welcome_resumption: ["reinit", "branch"].map((usage) => welcomes({ psks: [resumption(usage).psk] })),

  public_key: [
    ...addsLeaf((leaf) => leaf.encryptionKey = ZEROS),
    ...addsPackage((keyPackage) => keyPackage.initKey = random(31)),
    editsPath((path) => path.nodes[1].encryptionKey = concat([1], new Uint8Array(31))),
    ...editsNode(3, (parent) => parent.encryptionKey = ZEROS),
  ],
  decryption: [
    ...["ciphertext", "encryptedSenderData"].map((field) =>
      editsPrivate((message) => message[field] = flipped(message[field]))
    ),
    editsPrivate((message) => message.ciphertext = EMPTY),
    editsPrivate((message) => message.authenticatedData = utf8("changed")),
    editsPrivate((message) => message.contentType = 2),
    (w) => join(w.last, flipped(w.welcome)),
  ],
  group_id: [
    editsPrivate((message) => message.groupId = ZEROS),
    sends(proposalBody(remove(2)), () => ({ context: { groupId: ZEROS } })),
  ],
  public_application: sends({ type: "application", data: EMPTY }),
  membership_tag: async (w) => receive(w.b, flipped(await forgeMessage(w.a, proposalBody(remove(2))))),
  sender_blank: [
    sends(proposalBody(remove(2)), () => ({ sender: { type: "member", leafIndex: 2 ** 32 - 1 } })),
    async (w) => {
      const [a, b] = (await commitAll([w.a, w.b], 0, { remove: [2] })).groups;
      return receive(b, await hello({ ...a, epochState: { ...a.epochState, leafIndex: 2 } }));
    },
  ],
  sender_external: sends(proposalBody(remove(2)), asServer(1)),
  external_content: [
    sends(commitBody([]), asServer(0)),
    sends(proposalBody(externalInit), asServer(0)),
    async (w) => sends(proposalBody(await forgeUpdate(w.a)), asServer(0))(w),
  ],
  new_member_proposal: [proposalBody(remove(2)), commitBody([])].map((body) =>
    sends(body, () => ({ sender: { type: "newMemberProposal" } }))
  ),
  new_member_commit: [
    joinsExternally((commit) => commit.path = null),
    sends(proposalBody(remove(2)), () => ({ sender: { type: "newMemberCommit" } })),
  ],
  message_signature: [
    sends(proposalBody(remove(3)), () => ({ sender: { type: "member", leafIndex: 2 } })),
    sends(proposalBody(remove(3)), () => ({ sender: { type: "external", senderIndex: 0 } })),
    sends(proposalBody(remove(3)), () => ({ context: { treeHash: ZEROS } })),
    sealsPrivate(() => concat([0], encode(opaque, random(64)))),
    async (w) => receive(w.b, await hello({ ...w.a, epochState: { ...w.a.epochState, leafIndex: 2 } })),
  ],
  duplicate_extension: [
    ...addsLeaf((leaf) => leaf.extensions = [emptyExtension(1), emptyExtension(1)]),
    ...addsPackage((keyPackage) => keyPackage.extensions = [emptyExtension(10), emptyExtension(10)]),
    commits(setExtensions(CUSTOM, CUSTOM)),
    commits(reinit({ extensions: [CUSTOM, CUSTOM] })),
    signsInfo(undefined, [CUSTOM, CUSTOM]),
    ...editsState((state) => state.context.extensions = [emptyExtension(1), emptyExtension(1)]),
  ],
  leaf_source: [
    ...addsLeaf((leaf) => leaf.source = { type: "update" }),
    updates(() => ({ source: { type: "commit", parentHash: EMPTY } })),
    editsPath((path) => path.leaf.source = { type: "update" }),
  ],
  leaf_signature: [
    ...addsPackage(({ leaf }) => leaf.signature = flipped(leaf.signature, 0)),
    updates(undefined, { leafIndex: 2 }),
    updates(undefined, { groupId: ZEROS }),
    editsPath((path) => path.leaf.signatureKey = random(5)),
    ...editsNode(6, (leaf) => leaf.signature = EMPTY),
  ],
  leaf_suite: ["versions", "cipherSuites"].flatMap((field) => addsLeaf((leaf) => leaf.capabilities[field] = [2])),
  leaf_extension: [...addsLeaf((leaf) => leaf.extensions = [CUSTOM]), updates(() => ({ extensions: [CUSTOM] }))],
  leaf_key_unchanged: [
    updates((w) => ({ encryptionKey: keyOf(w.a, 0) })),
    editsPath((path, w) => path.leaf.encryptionKey = keyOf(w.a, 0)),
  ],
  identity_changed: [
    updates(() => ({ credential: { type: 1, data: utf8("other") } })),
    editsPath((path) => path.leaf.credential.data = utf8("other")),
    alsoProposes(remove(2)),
  ],
  lifetime_length: [
    ...addsLeaf((leaf) => leaf.source.notAfter = 2n ** 64n - 1n),
    (w) => join(w.last, w.welcome, { maxLifetimeSeconds: 60 }),
  ],
  credential_support: [
    ...addsLeaf((leaf) => leaf.capabilities.credentials = [2]),
    ...addsLeaf((leaf) => [leaf.credential.type, leaf.capabilities.credentials] = [2, [1, 2]]),
    async () => {
      const value = await forgeKeyPackage({ editLeaf: (leaf) => leaf.credential.type = 2 });
      return mls.inspectKeyPackage(wire.encodeMessage({ type: "keyPackage", value }));
    },
  ],
  required_capabilities: ["extensions", "proposals", "credentials"].flatMap((field) =>
    setsExtension(requiring({ [field]: [0xf001] }))
  ),
  context_extension: [
    ...setsExtension(CUSTOM),
    async (w) => {
      const group = await mls.createGroup({ ...w.server, supportedExtensions: [CUSTOM.type] }, {
        extensions: [CUSTOM],
      });
      return mls.joinExternally(w.outsider, await mls.createGroupInfo(group), ANYONE);
    },
  ],
  duplicate_signature_key: adds((w) => ({ device: { signatureKeys: w.devices[2].signatureKeys } })),
  duplicate_encryption_key: [
    ...addsLeaf((leaf, w) => leaf.encryptionKey = keyOf(w.a, 4)),
    ...editsNode(1, (parent, w) => parent.encryptionKey = keyOf(w.a, 3)),
  ],
  duplicate_identity: adds(() => ({ name: "m2" })),
  key_package_signature: [
    async (w) => commits({ type: "add", keyPackage: { ...await forgeKeyPackage(), signature: random(64) } })(w),
    (w) => mls.inspectKeyPackage(flipped(w.last.own.message)),
  ],
  key_package_keys: addsPackage((keyPackage) => keyPackage.initKey = keyPackage.leaf.encryptionKey),
  key_package_extension: addsPackage((keyPackage) => keyPackage.extensions = [CUSTOM]),
  remove_blank: [commits(remove(4)), sends(proposalBody(remove(4))), (w) => mls.propose(w.a, remove(4))],
  psk_nonce: commits(psk({ nonce: random(16) })),
  psk_usage: [commits(resumption("reinit")), commits(resumption("branch"))],
  reinit_version: commits(reinit({ version: 0 })),
  external_init: [commits(externalInit), sends(proposalBody(externalInit))],
  committer_update: [refersToUpdate("c"), async (w) => commits(await forgeUpdate(w.a))(w)],
  committer_remove: [commits(remove(0)), (w) => mls.createCommit(w.a, { ...ANYONE, remove: [0] })],
  leaf_conflict: [commits(remove(2), remove(2)), refersToUpdate("a", remove(2))],
  duplicate_psk: commits(psk(), psk()),
  duplicate_context_extensions: commits(setExtensions(), setExtensions()),
  reinit_alone: commits(reinit(), psk()),
  external_init_count: [joinsExternally((commit) => commit.proposals = []), alsoProposes(externalInit)],
  external_remove_count: alsoProposes(remove(2), remove(3)),
  external_proposal_type: [
    alsoProposes(setExtensions()),
    async (w) => alsoProposes({ type: "add", keyPackage: await forgeKeyPackage() })(w),
    async (w) => alsoProposes(await forgeUpdate(w.a))(w),
  ],
  external_reference: joinsExternally((commit) => commit.proposals.push({ type: "reference", reference: ZEROS })),
  path_required: [commits(), commits(remove(2)), commits(setExtensions()), refersToUpdate("a")],
  path_length: [editsPath((path) => path.nodes.pop()), editsPath((path) => path.nodes.push(path.nodes[0]))],
  path_ciphertexts: editsPath((path) => path.nodes[1].secrets.pop()),
  path_key_reused: [
    editsPath((path, w) => path.nodes[1].encryptionKey = keyOf(w.a, 3)),
    editsPath((path, w) => path.leaf.encryptionKey = keyOf(w.a, 1)),
  ],
  path_parent_hash: [
    editsPath((path) => path.leaf.source.parentHash = ZEROS),
    editsPath(async (path) => path.nodes[1].encryptionKey = (await mls.encryptionKeyPair()).publicKey),
  ],
  path_secret: [
    welcomes({ pathSecret: ZEROS }),
    async (w) => {
      const { message, next } = await mls.createCommit(w.a, { ...ANYONE, public: true });
      const { confirmedTranscriptHash } = w.a.epochState.context;
      const context = encode(wire.GroupContext, { ...next.epochState.context, confirmedTranscriptHash });
      const commit = commitOf(message);
      commit.path.nodes[0].secrets[0] = await mls.encryptWithLabel(keyOf(w.a, 2), "UpdatePathNode", context, ZEROS);
      return sends({ type: "commit", commit })(w);
    },
  ],
  confirmation_tag: editsPath(() => {}),
  tree_end: [
    () => decodeTree(concat([0])),
    (w) => decodeTree(encode(wire.RatchetTree, [...w.a.epochState.tree.nodes, null])),
  ],
  tree_node_type: [
    ...editsState(({ tree }) => tree.nodes[1] = tree.nodes[0]),
    ...editsState(({ tree }) => tree.nodes[4] = tree.nodes[1]),
  ],
  tree_hash: signsInfo((w) => ({ context: { ...w.a.epochState.context, treeHash: ZEROS } })),
  tree_parent_hash: [
    ...editsNode(3, async (parent) => parent.encryptionKey = (await mls.encryptionKeyPair()).publicKey),
    ...editsNode(3, (parent) => parent.unmerged = []),
    ...editsNode(3, (parent) => parent.unmerged = [2, 3]),
    ...editsState(({ tree }) => tree.nodes[1] = null),
  ],
  unmerged_order: [[3, 2], [3, 3]].flatMap((unmerged) => editsNode(3, (parent) => parent.unmerged = unmerged)),
  unmerged_leaf: [
    ...editsNode(1, (parent) => parent.unmerged = [3]),
    ...editsState(({ tree }) => [tree.nodes[4], tree.nodes[3].value.unmerged] = [null, [2, 3]]),
  ],
  unmerged_between: editsNode(3, (parent) => parent.unmerged = [1, 3]),
  group_info_signer: editsState((state) => state.leafIndex = 9),
  group_info_signature: editsState((state) => state.leafIndex = 1),
  group_unexpected: (w) => join(w.last, w.welcome, { groupId: ZEROS }),
  group_duplicate: (w) => join(w.last, w.welcome, { otherGroupIds: [ZEROS, mls.describeGroup(w.a).groupId] }),
  external_pub: signsInfo(),
  welcome_leaf: [
    async (w) => {
      const stranger = await createCandidate("stranger");
      return join(stranger, await forgeWelcome(w.a, stranger));
    },
    async (w) => {
      const other = { device: w.last.device, own: await mls.createKeyPackage(w.last.device) };
      return join(other, await forgeWelcome(w.a, other));
    },
  ],
  welcome_confirmation: welcomes({ confirmationTag: ZEROS }),

  lifetime: [
    ...[100 * DAY, -2 * DAY].map((shift) => async (w) => {
      const add = [(await createCandidate("new")).own.message];
      return mls.createCommit(w.a, { ...ANYONE, add, now: () => Date.now() + shift });
    }),
    (w) => mls.inspectKeyPackage(w.last.own.message, { now: () => w.last.own.expiresAt + 1000 }),
    (w) => join(w.last, w.welcome, { checkReceivedLifetimes: true, now: () => 0 }),
  ],
  policy: [
    (w) => join(w.last, w.welcome, NOBODY),
    (w) => join(w.last, w.welcome, { accept: () => "yes" }),
    (w) => mls.joinExternally(w.outsider, w.groupInfo, NOBODY),
    (w) => mls.createCommit(w.a, { ...NOBODY, remove: [2] }),
    async (w) => receive(w.b, (await mls.joinExternally(w.outsider, w.groupInfo, ANYONE)).message, NOBODY),
    ...[1, 2].map((leaf) => async (w) =>
      receive(w.b, (await mls.createCommit(w.a, { ...ANYONE, remove: [leaf] })).message, NOBODY)
    ),
  ],
  past_epoch: [false, true].map((isPublic) => async (w) => {
    const { groups, message } = await commitAll([w.a, w.b], 0, { public: isPublic });
    return receive(groups[1], message);
  }),
  later_epoch: async (w) => receive(w.b, await hello((await mls.createCommit(w.a, ANYONE)).next)),
  own_message: [false, true].map((isPublic) => async (w) => {
    const { group, message } = await mls.createCommit(w.a, { ...ANYONE, public: isPublic });
    return receive(group, message);
  }),
  key_used: async (w) => {
    const message = await hello(w.a);
    return receive((await receive(w.b, message)).group, message);
  },
  proposal_repeated: async (w) => {
    const { message } = await mls.propose(w.a, remove(2), { public: true });
    return receive((await receive(w.b, message)).group, message);
  },
  generation_gap: atGeneration(LIMITS.generationGap + 1),
  proposal_unknown: sends(commitBody([{ type: "reference", reference: ZEROS }])),
  psk_unknown: [
    commits(psk()),
    commits(resumption("application", { epoch: 1n })),
    (w) => commits(resumption("application", { groupId: w.a.epochState.context.groupId, epoch: 99n }))(w),
    welcomes({ psks: [psk().psk] }),
  ],
  path_private_key: async (w) => {
    const keyless = { ...w.b, epochState: { ...w.b.epochState, nodeKeys: new Map() } };
    return receive(keyless, (await mls.createCommit(w.a, ANYONE)).message);
  },
  tree_absent: signsInfo(undefined, [], false),
  welcome_recipient: async (w) => join(await createCandidate("other"), w.welcome),
  proposals_pending: async (w) => hello((await receive(w.b, (await mls.propose(w.a, remove(2))).message)).group),
  ratchet_exhausted: atGeneration(2 ** 32 - 1),
  reinitialized: [
    (w) => hello(closed(w)),
    (w) => mls.propose(closed(w), remove(2)),
    (w) => mls.createCommit(closed(w), ANYONE),
    async (w) => receive(closed(w), await hello(w.b)),
  ],
  state_format: [
    (w) => mls.loadGroup(flipped(mls.saveEpochState(w.a), 0), mls.saveMessageState(w.a)),
    (w) => mls.loadGroup(w.a, mls.saveMessageState(w.a).slice(0, -1)),
  ],
  state_mismatch: [
    async (w) => mls.loadGroup((await mls.createCommit(w.a, ANYONE)).next, mls.saveMessageState(w.a)),
    (w) => mls.loadGroup(w.a, mls.saveMessageState(w.b)),
  ],
  argument: [
    (w) => mls.encrypt(w.a, "text"),
    (w) => mls.encrypt(w.a, EMPTY, { padTo: 0 }),
    (w) => receive(w.b, "text"),
    async (w) => receive(w.b, await hello(w.a), { reorderWindow: 33 }),
    (w) => mls.createCommit(w.a, {}),
    (w) => mls.createCommit(w.a, { ...ANYONE, remove: [1.5] }),
    (w) => mls.createKeyPackage(w.outsider, { lifetimeSeconds: -1 }),
    (w) => mls.exportSecret(w.a, "label", EMPTY, 8161),
    (w) => join({ device: w.outsider, own: w.last.own }, w.welcome),
    () => mls.signatureKeyPair(random(33)),
  ],
  webcrypto: async (w) => {
    Object.defineProperty(crypto, "subtle", { value: undefined, configurable: true });
    try {
      same(await mls.isSupported(), false);
      await hello(w.a);
    } finally {
      delete crypto.subtle;
    }
  },
};

export const ruleTests = {
  "every rule has a case"() {
    same(Object.keys(cases).sort(), Object.values(RULES).flatMap(Object.keys).sort());
  },

  async "forgeries that break no rule are accepted"() {
    const w = await world();
    const keyPackage = await forgeKeyPackage();
    const resigned = (state) => signAs(w.a, leafAt(state.tree, 0)).then((leaf) => state.tree.nodes[0].value = leaf);
    const valid = [updates(), sends(proposalBody({ type: "add", keyPackage }), asServer(0)), ...editsState(resigned)];
    for (const operation of valid) await operation(w);
  },

  ...Object.fromEntries(
    Object.entries(cases).flatMap(([rule, operations]) =>
      [operations].flat().map((operation, index) => [`${rule} ${index}`, async () => {
        const w = await world();
        await rejects(rule, () => operation(w));
      }])
    ),
  ),
};
