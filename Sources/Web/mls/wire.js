// The structures of RFC 9420 that appear in messages. Names follow the RFC.

import { decode, encode, list, opaque, optional, struct, u16, u32, u64, u8, variant } from "./codec.js";
import { check } from "./errors.js";
import { LIMITS } from "./limits.js";

/** @import { Bytes } from "./bytes.js" */
/** @import { Codec, Value } from "./codec.js" */

export const VERSION = 1;
/** MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519 */
export const CIPHER_SUITE = 1;
export const BASIC_CREDENTIAL = 1;
export const WIRE_FORMAT = { public: 1, private: 2 };
export const CONTENT_TYPE = { application: 1, proposal: 2, commit: 3 };

/** @typedef {{type: number, data: Bytes}} Extension */
export const Extensions = list(struct({ type: u16, data: opaque }), LIMITS.extensions);

/** `data` is a basic credential's identity. An X.509 chain has the same outer form, and stays unparsed. */
const Credential = struct({ type: u16, data: opaque });
const CodePoints = list(u16, LIMITS.capabilities);
export const RequiredCapabilities = struct({ extensions: CodePoints, proposals: CodePoints, credentials: CodePoints });
export const ExternalSenders = list(struct({ signatureKey: opaque, credential: Credential }), LIMITS.extensions);

const leafFields = {
  encryptionKey: opaque,
  signatureKey: opaque,
  credential: Credential,
  capabilities: struct({
    versions: CodePoints,
    cipherSuites: CodePoints,
    extensions: CodePoints,
    proposals: CodePoints,
    credentials: CodePoints,
  }),
  source: variant(u8, {
    keyPackage: [1, { notBefore: u64, notAfter: u64 }],
    update: [2, {}],
    commit: [3, { parentHash: opaque }],
  }),
  extensions: Extensions,
};
export const UnsignedLeafNode = struct(leafFields);
/** @typedef {Value<typeof LeafNode>} LeafNode */
export const LeafNode = struct({ ...leafFields, signature: opaque });

/** @typedef {Value<typeof ParentNode>} ParentNode */
export const ParentNode = struct({ encryptionKey: opaque, parentHash: opaque, unmerged: list(u32, LIMITS.leaves) });
const Node = variant(u8, { leaf: [1, { value: LeafNode }], parent: [2, { value: ParentNode }] });
/** @typedef {Value<typeof RatchetTree>} RatchetTree */
export const RatchetTree = list(optional(Node), 2 * LIMITS.leaves - 1);

const keyPackageFields = { version: u16, cipherSuite: u16, initKey: opaque, leaf: LeafNode, extensions: Extensions };
export const KeyPackageTBS = struct(keyPackageFields);
/** @typedef {Value<typeof KeyPackage>} KeyPackage */
export const KeyPackage = struct({ ...keyPackageFields, signature: opaque });

/** @typedef {Value<typeof PreSharedKeyID>} PreSharedKeyID */
export const PreSharedKeyID = variant(u8, {
  external: [1, { id: opaque, nonce: opaque }],
  resumption: [2, {
    usage: variant(u8, { application: [1, {}], reinit: [2, {}], branch: [3, {}] }),
    groupId: opaque,
    epoch: u64,
    nonce: opaque,
  }],
});

/** @typedef {Value<typeof Proposal>} Proposal */
export const Proposal = variant(u16, {
  add: [1, { keyPackage: KeyPackage }],
  update: [2, { leaf: LeafNode }],
  remove: [3, { leafIndex: u32 }],
  psk: [4, { psk: PreSharedKeyID }],
  reinit: [5, { groupId: opaque, version: u16, cipherSuite: u16, extensions: Extensions }],
  externalInit: [6, { kemOutput: opaque }],
  extensions: [7, { extensions: Extensions }],
});

/** @typedef {Value<typeof HPKECiphertext>} HPKECiphertext */
const HPKECiphertext = struct({ kemOutput: opaque, ciphertext: opaque });
const UpdatePathNode = struct({ encryptionKey: opaque, secrets: list(HPKECiphertext, LIMITS.leaves) });
/** @typedef {Value<typeof UpdatePath>} UpdatePath */
export const UpdatePath = struct({ leaf: LeafNode, nodes: list(UpdatePathNode, Math.log2(LIMITS.leaves)) });

const ProposalOrRef = variant(u8, { value: [1, { proposal: Proposal }], reference: [2, { reference: opaque }] });
/** @typedef {Value<typeof Commit>} Commit */
export const Commit = struct({ proposals: list(ProposalOrRef, LIMITS.proposals), path: optional(UpdatePath) });

/** @typedef {Value<typeof GroupContext>} GroupContext */
export const GroupContext = struct({
  version: u16,
  cipherSuite: u16,
  groupId: opaque,
  epoch: u64,
  treeHash: opaque,
  confirmedTranscriptHash: opaque,
  extensions: Extensions,
});

const groupInfoFields = { context: GroupContext, extensions: Extensions, confirmationTag: opaque, signer: u32 };
export const GroupInfoTBS = struct(groupInfoFields);
/** @typedef {Value<typeof GroupInfo>} GroupInfo */
export const GroupInfo = struct({ ...groupInfoFields, signature: opaque });

export const GroupSecrets = struct({
  joinerSecret: opaque,
  pathSecret: optional(opaque),
  psks: list(PreSharedKeyID, LIMITS.psks),
});
/** @typedef {Value<typeof Welcome>} Welcome */
const Welcome = struct({
  cipherSuite: u16,
  secrets: list(struct({ reference: opaque, sealed: HPKECiphertext }), LIMITS.leaves),
  encryptedGroupInfo: opaque,
});

/** @typedef {Value<typeof Sender>} Sender */
export const Sender = variant(u8, {
  member: [1, { leafIndex: u32 }],
  external: [2, { senderIndex: u32 }],
  newMemberProposal: [3, {}],
  newMemberCommit: [4, {}],
});

/** @typedef {Value<typeof Body>} Body */
export const Body = variant(u8, {
  application: [CONTENT_TYPE.application, { data: opaque }],
  proposal: [CONTENT_TYPE.proposal, { proposal: Proposal }],
  commit: [CONTENT_TYPE.commit, { commit: Commit }],
});

/** @typedef {Value<typeof FramedContent>} FramedContent */
export const FramedContent = struct({
  groupId: opaque,
  epoch: u64,
  sender: Sender,
  authenticatedData: opaque,
  body: Body,
});

/** @typedef {{signature: Bytes, confirmationTag: Bytes}} AuthData Only commits have a confirmation tag. */
/** @type {(body: Body) => Codec<AuthData>} */
export const authDataOf = (body) => ({
  read: (reader) => ({
    signature: opaque.read(reader),
    confirmationTag: body.type === "commit" ? opaque.read(reader) : new Uint8Array(0),
  }),
  write(writer, auth) {
    opaque.write(writer, auth.signature);
    if (body.type === "commit") opaque.write(writer, auth.confirmationTag);
  },
});

/** @typedef {{wireFormat: number, content: FramedContent, auth: AuthData}} AuthenticatedContent */
/** @type {Codec<AuthenticatedContent>} */
export const AuthenticatedContent = {
  read(reader) {
    const wireFormat = u16.read(reader);
    const content = FramedContent.read(reader);
    return { wireFormat, content, auth: authDataOf(content.body).read(reader) };
  },
  write(writer, { wireFormat, content, auth }) {
    u16.write(writer, wireFormat);
    FramedContent.write(writer, content);
    authDataOf(content.body).write(writer, auth);
  },
};

/** @typedef {{content: FramedContent, auth: AuthData, membershipTag: Bytes}} PublicMessage Only members add a tag. */
/** @type {Codec<PublicMessage>} */
const PublicMessage = {
  read(reader) {
    const content = FramedContent.read(reader);
    const auth = authDataOf(content.body).read(reader);
    return { content, auth, membershipTag: content.sender.type === "member" ? opaque.read(reader) : new Uint8Array(0) };
  },
  write(writer, { content, auth, membershipTag }) {
    FramedContent.write(writer, content);
    authDataOf(content.body).write(writer, auth);
    if (content.sender.type === "member") opaque.write(writer, membershipTag);
  },
};

const senderDataAADFields = { groupId: opaque, epoch: u64, contentType: u8 };
const contentAADFields = { ...senderDataAADFields, authenticatedData: opaque };
export const SenderDataAAD = struct(senderDataAADFields);
export const PrivateContentAAD = struct(contentAADFields);
export const SenderData = struct({ leafIndex: u32, generation: u32, reuseGuard: u32 });
/** @typedef {Value<typeof PrivateMessage>} PrivateMessage */
const PrivateMessage = struct({ ...contentAADFields, encryptedSenderData: opaque, ciphertext: opaque });

/** @typedef {Value<typeof Payload>} Message */
const Payload = variant(u16, {
  public: [WIRE_FORMAT.public, { value: PublicMessage }],
  private: [WIRE_FORMAT.private, { value: PrivateMessage }],
  welcome: [3, { value: Welcome }],
  groupInfo: [4, { value: GroupInfo }],
  keyPackage: [5, { value: KeyPackage }],
});

/** @type {Codec<Message>} */
const MLSMessage = {
  read(reader) {
    check(u16.read(reader) === VERSION, "version");
    return Payload.read(reader);
  },
  write(writer, message) {
    u16.write(writer, VERSION);
    Payload.write(writer, message);
  },
};

/** @type {(bytes: Bytes) => Message} */
export const decodeMessage = (bytes) => decode(MLSMessage, bytes);

/** @type {(message: Message) => Bytes} */
export function encodeMessage(message) {
  const bytes = encode(MLSMessage, message);
  check(bytes.length <= LIMITS.messageBytes, "input_size");
  return bytes;
}

/** @type {(parameters: {version: number, cipherSuite: number}) => void} */
export function checkSuite({ version, cipherSuite }) {
  check(version === VERSION, "version");
  check(cipherSuite === CIPHER_SUITE, "cipher_suite");
}
