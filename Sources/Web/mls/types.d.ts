import type { Bytes } from "./bytes.js";
import type { KeyPair } from "./crypto.js";
import type { EpochSecrets } from "./key-schedule.js";
import type { SecretTree } from "./secret-tree.js";
import type { Tree } from "./tree.js";
import type { Extension, GroupContext, Proposal, Sender } from "./wire.js";

export type { Bytes, Extension, KeyPair, Sender };

export interface Device {
  /** The basic credential. It must be unique in a group, so it names the device and not only its user. */
  identity: Bytes;
  signatureKeys: KeyPair;
  leafExtensions?: Extension[];
  /** The group context extensions that this device understands. */
  supportedExtensions?: number[];
}

export interface Member {
  /** Identifies the member within one epoch. A removed member's index is reused. */
  leafIndex: number;
  identity: Bytes;
  signatureKey: Bytes;
  extensions: Extension[];
  supportedExtensions: number[];
}

/** Publish only `message`. Delete the rest once a welcome has used it, unless it is the last resort. */
export interface OwnKeyPackage {
  message: Bytes;
  reference: Bytes;
  lastResort: boolean;
  /** In milliseconds since 1970. */
  expiresAt: number;
  initPrivateKey: Bytes;
  leafPrivateKey: Bytes;
}

export interface KeyPackageInfo extends Omit<Member, "leafIndex"> {
  reference: Bytes;
  lastResort: boolean;
}

/** One member's view of a group. It is plain data, and no operation modifies it. */
export interface Group {
  readonly epochState: EpochState;
  readonly messageState: MessageState;
}

/** The large part, which changes only with the epoch. It cannot derive any message key. */
export interface EpochState {
  context: GroupContext;
  confirmationTag: Bytes;
  tree: Tree;
  leafIndex: number;
  signatureKey: Bytes;
  /** The key pairs of this member's leaf and of nodes above it, by node index. */
  nodeKeys: Map<number, KeyPair>;
  secrets: Omit<EpochSecrets, "encryption" | "confirmation" | "resumption">;
  resumptionPsks: { epoch: bigint; secret: Bytes }[];
  /** Set by a ReInit proposal. */
  isClosed: boolean;
}

/** The small part, which changes with every message. */
export interface MessageState {
  secretTree: SecretTree;
  proposals: PendingProposal[];
  /** The leaf keys of this member's pending Update proposals. */
  updateKeys: KeyPair[];
}

export interface SentProposal {
  proposal: Proposal;
  sender: Sender;
}

export interface PendingProposal extends SentProposal {
  reference: Bytes;
}

/** The effect of a commit. For a join, `added` lists all members and `committer` is the group info's signer. */
export interface Changes {
  kind: "commit" | "externalCommit" | "join";
  groupId: Bytes;
  /** The epoch after the change. */
  epoch: number;
  committer: Member;
  /** `proposer` is absent for a join. */
  added: (Member & { proposer?: Sender })[];
  removed: (Member & { proposer: Sender })[];
  /** Members with a new leaf, whose signature key and extensions may differ from the old one's. */
  updated: { before: Member; after: Member }[];
  /** The group context extensions, if the change sets them. */
  extensions: Extension[] | null;
  authenticatedData: Bytes;
}

export interface LifetimeOptions {
  /** The clock, in milliseconds since 1970. Defaults to `Date.now`. */
  now?: () => number;
  maxLifetimeSeconds?: number;
  /** Also rejects received leaves that have expired. Members may then disagree about a commit. */
  checkReceivedLifetimes?: boolean;
}

export interface KeyPackageOptions extends LifetimeOptions {
  lastResort?: boolean;
  lifetimeSeconds?: number;
}

export interface Policy extends LifetimeOptions {
  /**
   * Authenticates members and authorizes changes; only `true` accepts. MLS itself lets anyone with a group info join.
   * It may be called for changes that never take effect, so it should have no side effects.
   */
  accept: (changes: Changes) => boolean | Promise<boolean>;
  /** Looks up an external pre-shared key. */
  findPsk?: (id: Bytes) => Bytes | undefined;
}

export interface SendOptions {
  /** Signed, but visible to the server. */
  authenticatedData?: Bytes;
  /** Pads the plaintext to a multiple of this many bytes. */
  padTo?: number;
}

export interface HandshakeOptions extends SendOptions, LifetimeOptions {
  /** Sends the message signed but not encrypted. */
  public?: boolean;
}

export type ProposalRequest =
  | { type: "add"; keyPackage: Bytes }
  | { type: "remove"; leafIndex: number }
  | { type: "update"; leafExtensions?: Extension[] }
  | { type: "extensions"; extensions: Extension[] };

export interface CommitOptions extends Policy, HandshakeOptions {
  /** Key package messages. */
  add?: Bytes[];
  /** Leaf indexes. */
  remove?: number[];
  /** Replaces all group context extensions. */
  extensions?: Extension[];
  /** Replaces the extensions of this member's leaf. */
  leafExtensions?: Extension[];
  /** The IDs of external pre-shared keys to mix into the next epoch. */
  psks?: Bytes[];
  /** `false` skips the renewal of this member's keys where the RFC allows it, as in a commit that only adds. */
  renewKeys?: boolean;
  /** Both default to `true`. Without the tree, joiners need the result of `exportTree(next)`. */
  treeInWelcome?: boolean;
  treeInGroupInfo?: boolean;
}

export interface CommitResult {
  message: Bytes;
  /** The current epoch without the key that encrypted the commit. It applies until the commit is accepted. */
  group: Group;
  /** The state to use once the commit is accepted. */
  next: Group;
  welcome: Bytes | null;
  groupInfo: Bytes;
  changes: Changes;
}

export interface JoinOptions extends Policy {
  /** The ratchet tree, if the group info does not contain it. */
  tree?: Bytes;
  /** Rejects any other group. */
  groupId?: Bytes;
  /** Rejects these groups, which the device is already in. */
  otherGroupIds?: Bytes[];
}

export interface ExternalJoinOptions extends JoinOptions {
  authenticatedData?: Bytes;
  treeInGroupInfo?: boolean;
}

export interface ProcessOptions extends Policy {
  /** How many messages of one sender a message may be overtaken by: 0 to 32, by default 32. */
  reorderWindow?: number;
}

export type Processed =
  | { type: "application"; group: Group; sender: Member; data: Bytes; authenticatedData: Bytes }
  | { type: "proposal"; group: Group; sender: Sender; proposalType: Proposal["type"]; authenticatedData: Bytes }
  | { type: "commit"; group: Group; changes: Changes }
  | { type: "removed"; group: null; changes: Changes };

/** The unauthenticated header of a message. */
export type MessageHeader =
  | { type: "application" | "proposal" | "commit"; groupId: Bytes; epoch: number; authenticatedData: Bytes }
  | { type: "groupInfo"; groupId: Bytes; epoch: number }
  | { type: "welcome"; references: Bytes[] }
  | { type: "keyPackage" };
