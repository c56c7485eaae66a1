// What a reload shows before any node has responded: the top of the chat list, with each chat's last messages.

/** @import { Message } from "../sdk/martlet-types.d.ts" */
/** @import { SiteStorage } from "./site.js" */
/** @import { Talk } from "./types/page.d.ts" */

const KEY = "martlet view";
const ROWS_MAX = 40, MESSAGES_MAX = 30, TEXT_MAX = 2_000, MEMBERS_MAX = 12;
/** Browsers keep five million characters for a page. */
const CHARACTERS_MAX = 1_500_000;
/** The fields of a `Talk` that describe only the running page. */
const TRANSIENT = [
  "typists",
  "waiting",
  "late",
  "loading",
  "everyone",
  "found",
  "divider",
  "requests",
  "isOpening",
  "isFresh",
  "isGroupFresh",
  "hasNewer",
  "isReadingUp",
];

/** The plaintext of an encrypted message must not outlive its key. @param {Message | undefined} message */
const disappears = (message) => !!(message?.encrypted && message.expires_in_ms);

/** @param {SiteStorage} storage */
export const forgetView = (storage) => storage.removeItem(KEY);

/** @param {SiteStorage} storage @param {string} me @returns {Talk[]} */
export function loadView(storage, me) {
  try {
    const saved = JSON.parse(storage.getItem(KEY) ?? "{}");
    return saved.me === me ? saved.talks.filter((/** @type {Talk} */ talk) => Array.isArray(talk.messages)) : [];
  } catch {
    return [];
  }
}

/** @param {SiteStorage} storage @param {string} me @param {Talk[]} listed */
export function saveView(storage, me, listed) {
  let room = CHARACTERS_MAX;
  /** @param {Message} message */
  const isOmitted = (message) =>
    disappears(message) || message.text?.length > TEXT_MAX || (room -= message.content?.length ?? 0) < 0;
  const talks = listed.slice(0, ROWS_MAX).map((talk) => {
    const row = Object.fromEntries(Object.entries(talk).filter(([name]) => !TRANSIENT.includes(name)));
    if (talk.group) row.group = { ...talk.group, members: talk.group.members.slice(0, MEMBERS_MAX) };
    if (talk.encrypted && talk.disappearing_ms || disappears(talk.messages.at(-1))) row.last_message_preview = "";
    if (disappears(talk.replyTo)) row.replyTo = undefined;
    // The saved messages have no gap.
    const last = talk.hasNewer ? [] : talk.messages.slice(-MESSAGES_MAX);
    row.messages = last.slice(last.findLastIndex(isOmitted) + 1).map((message) => ({ ...message, sender: undefined }));
    return row;
  });
  try {
    storage.setItem(KEY, JSON.stringify({ me, talks }));
  } catch { /* Without space, a reload waits for the server. */ }
}
