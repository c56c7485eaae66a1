// Types that the modules share. The public types are in ../martlet-types.d.ts.

import type { Outgoing } from "../martlet-types.d.ts";

/** A frame or response body, as parsed from JSON. The API documents define its fields. */
// deno-lint-ignore no-explicit-any
export type Json = any;

/** Makes an authenticated request and resolves to the response body. */
export type Request = (method: string, path: string, body?: object) => Promise<Json>;

/** The signed-in user. The ID can change at the first connection; see `Credentials.identify`. */
export interface Self {
  readonly user_id: string;
}

/** A persistent key-value store. */
export interface Store {
  /** Removes deleted values from a file. */
  compact?(): Promise<void>;
  get(key: string): Promise<Json>;
  /** Deletes the key if there is no value. Resolves even if the write fails. */
  set(key: string, value?: Json): Promise<void>;
  /**
   * Replaces a value atomically, and resolves with the new one. Rejects if the write fails.
   * `change` can run more than once.
   */
  update(key: string, change: (value: Json) => Json): Promise<Json>;
  clear(): Promise<void>;
  /** The values of all keys with this prefix, sorted by key. */
  all(prefix: string): Promise<Json[]>;
}

/** A message in the outbox. */
export interface OutboxEntry {
  item: Outgoing;
  /** Its key in the store. Keys sort in the order of sending. */
  key: string;
  /** The recipient as first given. Messages with the same value stay in order. */
  to: string;
}
