// Types of the key sharing.

import type { Verdict } from "../core/entitlement.js";
import type { DeviceProof } from "../types.d.ts";

/** Where a member's messages begin, and how far it has received them, according to the server. */
export interface Range {
  user_id: string;
  first_seq: number;
  joined_seq: number;
  delivered_seq: number;
}

/** A `Share`, encrypted to the standby's key package `reference`, and signed. */
export interface SealedShare {
  type: "keys";
  signer: DeviceProof;
  reference: string;
  kem: string;
  ciphertext: string;
  signature: string;
}

/** Its range is its sender's. */
export interface Note extends Range {
  id: string;
  conversation_id: string;
  timestamp: number;
  content?: { type: "missed" | "released"; seqs?: number[] } | { type: "held"; key: string } | {
    type: "history";
    before: number;
  } | SealedShare;
}

export interface SharedKey {
  /** The hash of the body. */
  id: string;
  key: string;
  sender: string;
  /** The sharer wrote the body, and its device has confirmed that. */
  own?: true;
  expires_at?: number;
}

/** The keys of messages and reactions between two seqs. */
export interface Share {
  from: number;
  to: number;
  keys: SharedKey[];
}

/** What a member asks for. */
export interface Topic {
  conversation_id: string;
  user_id: string;
  kind: "missed" | "history";
}

/** A body whose key needs the user's agreement. The others are reactions and annotations. */
export interface Withheld {
  id: string;
  isMessage: boolean;
  verdict: Verdict;
}

/** The lists have the hashes of bodies. `count` is the number of messages in `open`. */
export interface Question {
  id: string;
  topic: Topic;
  account: string;
  count: number;
  again?: true;
  open: string[];
  agreed: string[];
  declined: string[];
}

/** The messages of a conversation that this device waits for. */
export interface Gap {
  first: number;
  last: number;
  /** When it first asked for them. */
  askedAt?: number;
  /** The last request to each sender: for which account key and time of joining, up to which seq, and when. */
  asked: Map<string, { account: string; seq: number; at: number }>;
}
