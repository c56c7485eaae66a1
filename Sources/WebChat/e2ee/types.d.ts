// Types that the engine's modules share. Keys and other bytes in JSON are base64url.

import type { SecurityNotice } from "../martlet-types.d.ts";
import type { Bytes, KeyPair } from "../mls/types.d.ts";
import type { Json, Request } from "../sdk/types.d.ts";

export type { Bytes, Json, KeyPair, Request, SecurityNotice };
export type { Changes, Group, Member } from "../mls/types.d.ts";

/** What martlet.js gives the engine. */
export interface Host {
  user_id: string;
  device_id: string;
  /** The name of a database in browsers, a file elsewhere. Without one, keys are kept in memory. */
  storeName: string | undefined;
  limits: Record<string, number>;
  /** Encrypts new conversations whenever every member can. */
  encryptsNew: boolean;
  /** The device signed in with an operator's reset link. */
  wasReset: boolean;
  /** The key pair whose public key the device showed when it was linked. */
  linkKeys: KeyPair | undefined;
  request: Request;
  upload(file: Blob, options: Json): Promise<Json>;
  download(media_id: string): Promise<Blob>;
  emit(event: Json): void;
  /** The seq after which a conversation has only encrypted messages, if it is known to be encrypted. */
  since(conversation_id: string): number | undefined;
  remember(conversation_id: string, since: number): void;
  MartletError: new (error: Json) => Error;
}

/** A conversation, and the other user if it is a direct one. */
export interface Target {
  id: string;
  peer?: string;
}

/** Storage with atomic writes, whose failures are reported. */
export interface Storage {
  get(keys: string[]): Promise<Json[]>;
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
}

/** Who can read an epoch. It is never modified. */
export interface Roster {
  /** By signature key. */
  devices: Map<string, DeviceProof>;
  /** The account key of every admitted user, including those without a device. */
  users: Map<string, string>;
}

/** A commit whose fate the log has not shown yet. */
export interface PendingCommit {
  body: Json;
  epochState: Bytes;
  messageState: Bytes;
  roster: Roster;
}

/** The small part of a conversation's state. */
export interface Head {
  /** The last processed entry of the encryption log, and its `after_seq`. */
  position?: number;
  afterSeq: number;
  /** The latest epoch that this device has been in or has seen start. It never goes back. */
  generation: number;
  epoch: number;
  since?: number;
  /** The other user of a direct conversation. */
  peer?: string;
  /** The generation has an invalid commit. */
  isBroken?: boolean;
  /** The roster is that of the latest valid commit: the device has neither been removed nor missed an entry. */
  isInStep?: boolean;
  /** Users whom this user has chosen to admit, and when. */
  admitting: [string, number][];
  /** Users who appeared with a new generation, without having been admitted. */
  distrusted: string[];
  /** The public keys of this device's invites, and the secret of the invite with which this user joins. */
  invites: string[];
  inviteSecret?: string;
  notices: SecurityNotice[];
  renewedAt: number;
}

/** Opens one body, whose SHA-256 is `id`. */
export interface BodyKey {
  id: string;
  key: string;
  sender: string;
  generation: number;
  /** Its place in the encryption log; unknown for own messages. */
  position?: number;
  /** By this device's clock. Such a key is never archived. */
  expiresAt?: number;
}

/** Opens one uploaded file. */
export interface FileKey {
  media_id: string;
  key: string;
  hash: string;
  name: string;
  type: string;
}
