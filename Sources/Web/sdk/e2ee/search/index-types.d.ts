// What the search index stores for each conversation. Messages are in blocks of consecutive seqs.

import type { Range } from "./ranges.js";
import type { Json } from "../types.d.ts";

export interface IndexState {
  id: string;
  version: number;
  /** The blocks that exist, and when the first message of each expires; 0 if none does. */
  blocks: Record<number, number>;
  /** The seqs that have been read. */
  covered: Range[];
  /** Those of them that may look different with other keys. */
  unsettled: Range[];
  /** Those of them that are to be read again. */
  due: Range[];
  /** Messages up to this seq were cleared, or removed by retention. */
  floor: number;
  /** The highest restore number among the messages. */
  restore?: number;
  /** When `unsettled` last became due and with which of the account's keys, and when everything did. */
  checkedAt: number;
  keys?: string;
  rereadAt: number;
}

/** A message as the trust boundary has passed it. One that is deleted or unreadable has no content. */
export interface Entry {
  message: Json;
  /** When its key is deleted. */
  expiresAt?: number;
}

/** What a search reads of a block: one line of `terms`, and one item of each list, for each message. */
export interface BlockTerms {
  id: string;
  terms: string;
  seqs: number[];
  timestamps: number[];
  senders: string[];
  contents: number[];
  /** 0 for a message that does not expire. */
  expiries: number[];
}

export type IndexChange =
  /** With `range`, the entries are all that the conversation has there. */
  | { kind: "add"; entries: Entry[]; range?: Range }
  | { kind: "update"; update: Json }
  | { kind: "cut"; seq: number }
  | { kind: "expire" }
  /** Makes due what is unsettled, if `keys` are new, if it was long ago, or without `keys`. */
  | { kind: "check"; keys?: string }
  | { kind: "drop" };
