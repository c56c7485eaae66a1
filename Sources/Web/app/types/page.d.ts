// Types that the page's modules share.

import type { Conversation, Message } from "../../sdk/martlet-types.d.ts";
import type { Json } from "../../sdk/types.d.ts";

export type { Model } from "../model.js";

/** Anything that Preact can render. */
export type Children = unknown;

/** The response of `groups.get`. */
export interface Group {
  name: string;
  description: string;
  role: "owner" | "admin" | "member";
  member_count: number;
  members: { user_id: string; role: "owner" | "admin" | "member" }[];
  next_cursor: string | null;
  deleted: boolean;
  settings: Record<string, Json>;
}

/** A conversation with the page's state for it. `Model.talks` describes the fields. */
export type Talk = Conversation & { messages: Message[]; group?: Group | null } & Record<string, Json>;
