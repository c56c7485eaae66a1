// The values that the core decides on. Keys are base64url. No value is ever modified.

import type { SecurityNotice } from "../../martlet-types.d.ts";

export interface EpochNumber {
  generation: number;
  epoch: number;
}

// Contacts

/** A contact's account key. Nothing is encrypted to another one, or to anybody whose pin has `offered`. */
export interface Pin {
  key: string;
  isVerified?: boolean;
  /** The key that waits for the user's decision. It equals `key` if the directory has gone back to that. */
  offered?: string;
  /** `key` has replaced another, and the user has not acknowledged the notice. */
  isUnconfirmed?: boolean;
  former?: string[];
  /** Earlier keys that were never pinned here. Like the former ones, they are held if they return. */
  passed?: string[];
  /** The same, by the user's own statements. It is derived from those, and not stored. */
  retired?: string[];
  /** The same, by the statements of keys that were never pinned here. Only a decision on this device pins one. */
  outdated?: string[];
  /** When this device first saw the latest key, held or not, and the one before it, unless the user has decided since. */
  seenAt?: number;
  formerSeenAt?: number;
  /** When the user last verified or accepted a key; 0 if the archive has no such decision. */
  decidedAt?: number;
  /** The user's account key at the time, if `key` counts only by a decision on another device. */
  borrowedUnder?: string;
  /** A later key has been seen, and the user has not decided on this device since. */
  isOvertaken?: boolean;
  /** `key` was borrowed under a secret that has been replaced, and does not count until the user decides. */
  isHeldAgain?: boolean;
  isSelf?: boolean;
}

/** What has been signed with an account key about the keys before it. */
export interface Statement {
  account: string;
  former_keys: string[];
}

export interface Verification {
  key: string;
  isVerified: boolean;
  at: number;
  /** Keys that the deciding device had seen before this one. */
  earlier?: string[];
  /** It was made under an earlier secret, so possibly by a thief. */
  isCarried?: boolean;
}

export type PinEvent =
  /** A conversation is about to use this key, or has found it in its group. */
  | { type: "met"; key: string; now: number }
  /** The same, and the directory lists it. */
  | { type: "listed"; key: string; now: number }
  /** A message has come under a key that the directory does not list. */
  | { type: "contradicted" }
  | { type: "acknowledged"; key: string }
  /** The user has decided on this device. */
  | { type: "decided"; verification: Verification }
  /** What the archive of the secret `account` has of the user's other devices. */
  | { type: "synchronized"; verification: Verification | undefined; account: string };

/**
 * `held` waits for the user's decision. A `former` key is one that a conversation still uses, because it has not read up
 * to the change; after that it is `retired`.
 */
export type Standing = "current" | "held" | "former" | "retired" | "unknown";

/** The key that one conversation uses for a user, and has told its user about. */
export interface KeyInUse {
  key: string;
  offered?: string;
  /** Messages from this epoch on were meant for this key. It is missing if this device has never known another. */
  since?: EpochNumber;
  /** It has replaced another while the user was in the conversation. */
  isChanged?: boolean;
}

/** `keys` are the users' account keys that a `keys_changed` notice is about. */
export type StoredNotice = SecurityNotice & { keys?: [string, string][] };

// Groups

/** The key of an invite link. `tag` names its code, and is empty for a key that was only found in a leaf. */
export interface Link {
  key: string;
  tag: string;
  by: string;
  /** The account key of its maker. The link's secret follows from that account's. */
  account: string;
  /** The time of the decision that opened it. */
  at?: number;
  /** Part of what its secret is derived from. */
  salt?: string;
  /** This device has seen its maker open it. A restatement could pass on what the server told a new device. */
  isOpened?: boolean;
}

/** What a member tells the others with a commit. docs/encryption-protocol.md explains the fields. */
export interface Decisions {
  /** The signer's time in milliseconds, but later than all decisions that it knew. */
  at?: number;
  all?: boolean;
  keep?: string[];
  admit?: string[];
  /** Those of `admit` whom the signer only saw another member bring back. */
  returned?: string[];
  /** The account keys that the signer has for itself and for those whom it admits. */
  keys?: { user: string; key: string }[];
  rejoined?: string[];
  /** The members whom a decision has brought back, and when. */
  returns?: { user: string; at: number }[];
  remove?: string[];
  leave?: string[];
  links?: Link[];
  known_links?: Link[];
  /** Invite keys that no longer admit anybody. */
  invites?: string[];
  ended_tags?: string[];
  revoked_tags?: string[];
  removed_at?: number;
  timer?: number;
  known_timer?: number;
  timer_at?: number;
  history?: number;
  known_history?: number;
  history_at?: number;
  /** The account keys that the signer had before its present one. */
  former_keys?: string[];
}

export interface Admitter {
  /** The user whose decision or link it was. It is missing if a member has only passed the admission on. */
  by?: string;
  /** The account key with which they made it. */
  account?: string;
  /** The admitted user's account key, if the decision names it. */
  key?: string;
  /** A link's key has signed `key`, so its holder has the link, whatever keys the user had before. */
  isInvited?: boolean;
}

export type Admission = EpochNumber & Admitter & { returnedAt?: number };

export interface Departure {
  wasRemoved: boolean;
  at?: number;
  /** The seq of the server's event, until a commit has told the others. */
  reportedAt?: number;
}

/** A conversation's readers, invite keys, timer and history setting. */
export interface GroupState extends EpochNumber {
  /** The admitted users, and the seq at which each was admitted. */
  members: Map<string, number>;
  /** The first authenticated epoch in which each user is known to have been admitted, since they last were. */
  admittedIn: Map<string, Admission>;
  former: Map<string, Departure>;
  /** The times of the signed departures that an admission which this device could not check has outdated. */
  leftAt?: [user: string, at: number][];
  /** Members whose admission no signed decision shows yet. */
  unsigned: string[];
  /** Those of them who had departed before, and whom a member has brought back or a link has. */
  returned: string[];
  rejoined: string[];
  /** Another member's commit has dismissed this user, and the server has not confirmed that. */
  isEvicted?: boolean;
  links: Link[];
  deadInvites: string[];
  /** The tags of links that have ended. */
  endedTags: string[];
  /** Those of revoked codes, for which no key opens again. */
  revokedTags?: string[];
  /** The time of the latest removal. It has ended all earlier links, also those that this device learns of later. */
  removedAt?: number;
  timer: number;
  /** How many earlier messages a newcomer gets; undefined until a member has signed that. */
  history?: number;
  /** The times of the latest decision, and of those on the two settings. */
  at: number;
  timerAt?: number;
  historyAt?: number;
  /** The last generation with a signed list of all members. */
  listedIn: number;
  /** Held keys under which decisions were made, and the state that holds if the user accepts them all. */
  awaited?: { keys: [string, string][]; state: GroupState };
}

/** What this device has verified about a commit. `epoch` is the one that it starts. */
export interface CommitFacts extends EpochNumber {
  seq: number;
  /** The committer, if its account key is the pinned or a held one. */
  author?: string;
  account?: string;
  isHeld?: boolean;
  /** Only the server says in which epoch it was made. */
  isEpochClaimed?: boolean;
  /** This device has only its signed decisions. */
  isMissed?: boolean;
  /** This device made it. */
  isOwn?: boolean;
  decisions?: Decisions;
  /** The users whom it brings into the group. */
  added?: string[];
  /** The users in the group that it welcomes this device to. */
  vouched?: string[];
  /** The user who joins by it, and the admitted member's invite key that has signed their `account`. `onlyIf` is about the held keys. */
  invited?: { user: string; key: string; account?: string; onlyIf?: "accepted" | "dropped" };
}

export type GroupEvent =
  | CommitFacts & { type: "commit" }
  /** `leafLinks` are the invite keys in the epoch's tree. `isBack` means that this device has skipped epochs. */
  | EpochNumber & { type: "entered"; leafLinks: Link[]; hasNewKeys: boolean; isJoining?: boolean; isBack?: boolean }
  /** The server has reported it, and the user has been shown it. */
  | { type: "departed"; user_ids: string[]; wasRemoved: boolean; seq: number }
  /** The seqs after this one will be used again. */
  | { type: "restored"; seq: number }
  /** The user has accepted all awaited keys, or has decided against one of them. */
  | { type: "resolved"; isAccepted: boolean }
  /** A client that signs no decisions may have added these again. */
  | { type: "readded"; user_ids: string[]; seq?: number }
  /** Nobody who could admit this user is left. */
  | { type: "abandoned"; seq: number };

/** What this user has chosen, until a commit has told the others. */
export interface Intents {
  /** Users to admit, and when they were chosen. */
  admitting: [user: string, at: number, seq?: number, key?: string][];
  removing?: string[];
  /** When the latest removal was chosen. An earlier commit does not end it. */
  removingAt?: number;
  opening?: Link[];
  /** Invite keys to end. */
  ending?: string[];
  /** The tags of codes to end. The server may be withholding their keys. */
  revoking?: string[];
  timer?: number;
  history?: number;
  /** When the two settings were chosen. */
  timerAt?: number;
  historyAt?: number;
}

// The account's devices

export interface OwnDevice {
  /** It changes with every sign-in. */
  device_id: string;
  /** All that it has had. */
  ids?: string[];
  /** Its signature key, which stays. */
  key?: string;
  /** The latest account key whose secret it is known to have had. */
  account?: string;
  seenAt: number;
  /** Missing once the user knows the device. */
  state?: "unidentified" | "new";
  /** The server no longer lists it, so the user could not sign it out. It gets no new secret. */
  isUnlisted?: boolean;
  /** The user has signed it out here, and the secret must be replaced. */
  isRevoked?: boolean;
  /** The user was told that the server did not confirm that. */
  hasFailed?: boolean;
  /** This device has replaced the secret. */
  isLockedOut?: boolean;
  /** It was in the first listing, without a current certificate. */
  isEarlier?: boolean;
  /** This device has handed it the secret, but has not seen its certificate. Its ID is unknown. */
  isAwaited?: boolean;
}

export type Sighting = Pick<OwnDevice, "device_id" | "key" | "account">;

export type DeviceEvent =
  | { type: "listed"; seen: Sighting[]; now: number }
  /** They are in a group. Unless `areNew`, they were there before this device, and may have signed out long ago. */
  | { type: "joined"; seen: Sighting[]; areNew: boolean; now: number }
  | { type: "acknowledged"; device_ids?: string[] }
  | { type: "given"; now: number }
  | { type: "revoked"; device_id: string; isRevoked: boolean; hasFailed?: boolean; now: number }
  /** The secret `to` has replaced `from`, and was not given to the devices with the keys `revoked`. */
  | { type: "replaced"; from: string | undefined; to: string; revoked: string[]; isOwn: boolean };

// The account's secrets

/** A secret with the keys that follow from it: the account's public key, and the archive key. */
export interface Secret {
  bytes: Uint8Array<ArrayBuffer>;
  account: string;
  archive: string;
}

/** A secret that another device has handed down, and the signature keys of the devices that did not get it. */
export interface Successor {
  secret: Secret;
  revoked: string[];
}

/** A secret that this device has made. It becomes the present one when the server lists its key. */
export interface NextSecret {
  secret: Secret;
  /** The listed key that it is to replace. */
  replacing?: string;
  /** Gives it to the devices that were not revoked. It is missing if the user has asked for a new secret. */
  succession?: { parcels: { id: string; data: string }[]; revoked: string[]; isReset?: boolean };
}

export interface Secrets {
  present?: Secret;
  /** Why `present` must not be used again, whatever the server lists. */
  retired?: "replaced" | "exposed";
  next?: NextSecret;
  /** The successors of `present`, up to the listed one. They count once the user confirms the last. */
  offered?: Successor[];
  /** The account keys that this device has replaced. */
  replaces: string[];
  /** Those of them whose secrets it had. The others are only the server's claims. */
  owned: string[];
  /** The archive keys of former secrets. None is ever dropped, because each proves a replacement. */
  earlier: string[];
  /** How many of them are from the present secret's backup. */
  learned: number;
  /** Those of secrets that this device never used, but knows to be replaced. They stay on it. */
  skipped: string[];
  /** Those of other secrets that the user has entered. They may be later than `present`, so they stay on it. */
  entered: string[];
  /** The keys in the backup of a secret that another device has made. That may be an old one of a thief's, so it gets no others. */
  inherited?: string[];
}

/** `restored` is a former secret that the server lists again, as after a restore from a backup. */
export type SecretStanding = "current" | "restored" | "former" | "unknown";

/** `listed` is the account key in the server's directory. */
export type SecretEvent =
  | { type: "made"; next: NextSecret }
  /** The server can compute the present secret. */
  | { type: "exposed" }
  | { type: "listed"; listed: string | undefined }
  /** The server has refused `next`, or lists it. */
  | { type: "refused" | "published" }
  /** What this device has found of the present secret's end: successors, or only the proof that it was replaced. */
  | { type: "succeeded"; chain: Successor[]; hasFarewell: boolean; listed: string | undefined }
  | { type: "confirmed" }
  /** The user has given a secret. `marker` has the archive keys of the secrets before it. */
  | { type: "entered"; secret: Secret; listed: string | undefined; marker?: string[]; isExposed?: boolean }
  /** The archive keys in the marker of a secret that this device has not taken, or in the present one's backup. */
  | { type: "marker" | "backup"; keys: string[] };
