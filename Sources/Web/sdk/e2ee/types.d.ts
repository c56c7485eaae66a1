// Types that the engine's modules share. Keys and other bytes in JSON are base64url.

import type { Bytes, KeyPair } from "../../mls/types.d.ts";
import type { Log } from "../basics/log.js";
import type { Json, Request } from "../types.d.ts";
import type { Clock } from "./base/clock.js";
import type { Vault } from "./base/vault.js";
import type { CommitFacts, Decisions, EpochNumber, GroupState, Intents, StoredNotice } from "./core/types.d.ts";
import type { AccountRecords } from "./identity/account-records.js";
import type { Identity } from "./identity/identity.js";
import type { OwnDevices } from "./identity/own-devices.js";
import type { Trust } from "./identity/trust.js";
import type { Archive } from "./messages/archive.js";
import type { ArchiveRetention } from "./messages/archive-retention.js";
import type { Keyring } from "./messages/keyring.js";
import type { MessageRecords } from "./messages/message-records.js";

export type { Bytes, Json, KeyPair, Request };
export type { Changes, Group, Member } from "../../mls/types.d.ts";

/** All that the engine has of the world. martlet.js gives it. */
export interface Host {
  user_id: string;
  device_id: string;
  /** The name of a database in browsers, a file elsewhere. Without one, keys are kept in memory. */
  storeName: string | undefined;
  limits: Record<string, number>;
  /** Builds the search index without waiting for the first search. */
  searchIndex?: boolean;
  /** The device signed in with an operator's reset link, and makes new keys if it is locked. */
  wasReset: boolean;
  /** A bot without the account's secret may make a new one. */
  replacesLostKeys?: boolean;
  /** The device ID, if this session has taken the place of a restored store's. */
  restoredAs?: string;
  /** The key pair whose public key the device showed when it was linked. */
  linkKeys: KeyPair | undefined;
  /** What the recovery code or passkey that signed the device in has yielded, until the engine has used it. */
  signedInWith?: { passkey_id?: string; output?: Bytes };
  /** The option of `connect`. It also unlocks a session that is resumed. */
  recovery_code?: string;
  request: Request;
  upload(file: Blob, options: Json): Promise<Json>;
  /** The URL of a file as the server has it. */
  locate(media_id: string): Promise<{ url: string }>;
  emit(event: Json): void;
  /** Sends the receipts of a conversation that were held back. */
  acknowledge(conversation_id: string): void;
  /** The cluster's ID, which changes with every restore from a backup. */
  cluster(): string | undefined;
  /** The seq after which a conversation has only encrypted messages, if it is known to be encrypted. */
  since(conversation_id: string): number | undefined;
  remember(conversation_id: string, since?: number): void;
  clock: Clock;
  /** For times that other devices judge too, so that a wrong date changes nothing (K13). It is only a claim. */
  serverTime: () => number;
  log: Log;
}

/** The owners of the device's stored state. */
export interface Parts {
  host: Host;
  vault: Vault;
  identity: Identity;
  ownDevices: OwnDevices;
  choices: AccountRecords;
  trust: Trust;
  keyring: Keyring;
  archive: Archive;
  retention: ArchiveRetention;
  records: MessageRecords;
}

/** The directory's entry for a user. */
export interface Listing {
  user_id: string;
  account_key?: string;
  backup?: string;
  devices: {
    device_id: string;
    signature_key?: string;
    certificate?: string;
    temporary?: boolean;
    lasting?: boolean;
    signed_out?: boolean;
    key_packages?: number;
  }[];
}

/** An entry of a conversation's encryption log. `epoch` is the one that a commit ends. */
export interface LogEntry extends EpochNumber {
  position: number;
  kind: "commit" | "application";
  after_seq: number;
  timestamp: number;
  message?: string;
  proofs?: string;
  welcome?: boolean;
}

/** The server's description of a conversation's encryption. */
export interface View extends EpochNumber {
  encrypted: boolean;
  since_seq: number;
  last_seq: number;
  position: number;
  gone_up_to?: number;
  keys_gone_up_to?: number;
  member_epoch: number;
  disappearing_ms: number;
  active: boolean;
  new: boolean;
  hooks: boolean;
  entries: LogEntry[];
  has_more: boolean;
  member_ids?: string[];
}

/** A conversation, and the other user if it is a direct one. */
export interface Target {
  id: string;
  peer?: string;
}

/** Storage with atomic writes, whose failures are reported. */
export interface Storage {
  /** If `prefixes` are given, each key starts with one of them. */
  get(keys: string[], prefixes?: string[]): Promise<Json[]>;
  /** Entries whose keys are at least `lower` and less than `upper`. */
  range(lower: string, upper: string, limit: number): Promise<[string, Json][]>;
  /** An undefined value deletes its key. With `isDurable`, the changes survive a power failure. */
  write(changes: Map<string, Json>, isDurable: boolean): Promise<void>;
  /** Deletes everything, and closes the storage. */
  destroy(): Promise<void>;
  close(): void;
}

/** Binds a device's MLS signature key to an account. */
export interface DeviceProof {
  user_id: string;
  device_id: string;
  signature_key: string;
  account_key: string;
  certificate: string;
}

/** The `proofs` of a commit. */
export interface Proofs {
  devices?: DeviceProof[];
  /** Set for an external commit. */
  external?: true;
  /** The invite key with which a new user joins. */
  invite?: { key: string; signature: string };
  /** Admitted users without a device, and their account keys, signed by the committer. */
  absent?: { users: [string, string][]; by: string; signature: string };
  /** `text` is `Decisions` as JSON. */
  decisions?: { text: string; signer: DeviceProof; signature: string };
}

/** A commit in the encryption log. `proofs` is undefined if they are malformed. */
export type LoggedCommit = Omit<LogEntry, "proofs"> & { proofs: Proofs | undefined };

/** Encrypted bytes for another device of the user. */
export interface Parcel {
  id: string;
  data: string;
}

/** Who is in the MLS group in an epoch. It is never modified. */
export interface Roster {
  /** By signature key. */
  devices: Map<string, DeviceProof>;
  /** The account key of every user, including those without a device. */
  users: Map<string, string>;
}

/** A commit whose fate the log has not shown yet. */
export interface PendingCommit {
  body: EpochNumber & { commit: string };
  epochState: Bytes;
  messageState: Bytes;
  roster: Roster;
  /** What it is based on, if the device has no state yet. */
  admissions?: GroupState;
  decisions?: Decisions;
  renewsStandby?: boolean;
  invited?: CommitFacts["invited"];
  renewsKeys?: boolean;
  isJoining?: boolean;
}

/** What a group was when it last matched the members' devices. */
export interface Checked {
  roster: Roster;
  state: GroupState;
  pinsVersion: string | undefined;
  at: number;
  member_epoch: number;
  recipient_devices?: string[];
  waiting: string[];
}

/** The small part of a conversation's state. Its epoch is the latest that this device has been in, and never goes back. */
export interface Head extends EpochNumber, Intents {
  /** The last processed entry of the encryption log, and its `after_seq`. */
  position?: number;
  afterSeq: number;
  /** A position from before this device entered its epoch. */
  epochStart?: number;
  /** The seq at which this device last joined the group. */
  joinedSeq?: number;
  /** The first epoch that it was in when it last joined, and when it first did. */
  joinedIn?: EpochNumber;
  firstIn?: EpochNumber;
  /** An earlier release was in the group on this device, and did not sign its history setting. */
  isInherited?: boolean;
  since?: number;
  /** The other user of a direct conversation. */
  peer?: string;
  /** The generation has an invalid commit. */
  isBroken?: boolean;
  /** Those whom this user named when creating the group on this device. */
  founders?: { users: string[]; at: number; isEncrypted?: boolean };
  /** That of the pins when all keys in use were last reviewed. */
  pinsVersion?: string;
  /** The secret of the invite with which this user joins. */
  inviteSecret?: string;
  notices: StoredNotice[];
  renewedAt: number;
  /** The host's `restoredAs` at that time. */
  restoredAs?: string;
  /** The position before the commit in which this device last renewed its account's standby. */
  renewedAfter?: number;
  /** The generation of the last rollback that had a notice. */
  rollbackIn?: number;
  /** The users in the roster who may not decide, because no member has admitted them. */
  distrusted: string[];
  /** The keys of this user's unsigned links, in stores from before links were signed. Otherwise it is empty. */
  invites: string[];
}

/** Opens one body, whose SHA-256 is `id`. */
export interface BodyKey {
  id: string;
  key: string;
  sender: string;
  /** Where its sender was judged. Unknown in the archive's blocks, whose IDs say it, and for earlier releases. */
  conversation?: string;
  generation: number;
  /** Unknown for a shared key, and for one that an earlier release stored. */
  epoch?: number;
  /** Its place in the encryption log, which names its block. It is unknown until an own message is read. */
  position?: number;
  /** By this device's clock. Such a key is never archived. */
  expiresAt?: number;
  /** The message that it edits or reacts to. */
  target?: string;
  /** Why its sender could not be confirmed when it arrived, and the account key that it came with. */
  doubt?: "keys_changed" | "retired_key" | "not_admitted" | "shared";
  account?: string;
  /** The member who passed it on, and is the only witness for its sender. */
  sharedBy?: string;
  /** This device has made it, unless it is from the archive. */
  isOwn?: boolean;
  /** This device has it from the archive. */
  isArchived?: boolean;
  /** The account key under which it was first fetched from the archive. Any holder of that secret could have forged it. */
  fetchedUnder?: string;
  isFromRetiredArchive?: boolean;
  /** The account's standby received it, possibly long before this device took it. */
  isFromStandby?: boolean;
  /** Its sender has passed it on, under a key that was replaced before this device took it. */
  isShared?: boolean;
}

/** Opens one uploaded file. */
export interface FileKey {
  media_id: string;
  key: string;
  hash: string;
  name: string;
  type: string;
  /** For streaming: the size of the plaintext, and the hashes of the encrypted chunks. */
  size?: number;
  chunks?: string;
  /** The ID of this device's upload, or false if the file came with a message. Earlier releases store none. */
  origin?: string | false;
}
