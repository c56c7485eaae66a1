// Keeps the list and the latest messages of all chats on this device, and shows them while there is no connection.

/** @import { Change, Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */
/** @import { Copy } from "./copies.js" */

import { LIST, storedValue, storeValue } from "../../lib/device-store.js";
import { forgetPictures, forgetPlain } from "../../lib/file-links.js";
import { callsSeen } from "../../state/calls.js";
import { listed } from "../../state/conversations.js";
import { savedRow } from "../../state/saved-view.js";
import { addTalk, changeTimeline, timelineOf } from "../../state/state.js";
import { settled } from "../../state/timeline.js";
import { DUE_PREFIX, STALE_PREFIX } from "./changes.js";
import { CHATS_MAX, copyOf, isDue, MESSAGES_MAX, withChange } from "./copies.js";

const ROUND_MS = 2_000;
/** A chat whose copy keeps falling behind is fetched at most this often. */
const REFETCH_MS = 60_000;
const INDEX = "index";

/** @param {string} id @returns {Promise<Copy | undefined>} */
const storedCopy = (id) => storedValue("chat " + id);

/** Returns no messages if an edit or a deletion has not reached the stored copy yet. @param {Session} session @param {string} id */
export const storedMessages = async ({ storage }, id) =>
  storage.getItem(STALE_PREFIX + id) ? [] : (await storedCopy(id))?.messages ?? [];

/** @param {Session} session */
export const keptChats = ({ state: { conversations } }) =>
  [...listed(conversations), ...listed(conversations, true)].slice(0, CHATS_MAX);

/** @param {Session} session @param {Map<string, Change[]>} changes */
export function keepCopies(session, changes) {
  const copies = new Copies(session, changes), { chat, signal } = session;
  if (signal.aborted) return;
  chat.on("encryption", (event) => void (event.kind === "readable" && copies.outdate(event.conversation_id)));
  const timer = setInterval(() => session.refetch("offline copies", () => copies.round()), ROUND_MS);
  signal.addEventListener("abort", () => clearInterval(timer));
  session.subscribe(() => copies.show());
  copies.show();
}

class Copies {
  #session;
  /** What has happened since the last round, by conversation. @type {Map<string, Change[]>} */
  #changes;
  /** How far each stored copy goes. @type {Map<string, Omit<Copy, "messages">> | undefined} */
  #index;
  #isIndexChanged = false;
  /** @type {Map<string, number>} */
  #fetchedAt = new Map();
  /** @type {unknown} */
  #savedList;
  /** The chat whose copy was looked for since the connection was lost; empty for the list. @type {string | undefined} */
  #shown;

  /** @param {Session} session @param {Map<string, Change[]>} changes */
  constructor(session, changes) {
    this.#session = session;
    this.#changes = changes;
  }

  /** @param {string | undefined} id Undefined for all chats. */
  outdate(id) {
    for (const [each, copy] of this.#index ?? []) if (each === (id ?? each)) copy.at = 0;
    this.#isIndexChanged = true;
  }

  async round() {
    const session = this.#session, end = performance.now() + ROUND_MS / 2;
    const index = this.#index ??= new Map(await storedValue(INDEX) ?? []);
    for (const [id, changes] of [...this.#changes]) {
      this.#changes.delete(id);
      const copy = await storedCopy(id);
      const isVoid = changes.some((change) => "cut" in change && [0, Infinity].includes(change.cut));
      if (copy) await this.#store(id, { ...changes.reduce(withChange, copy), at: isVoid ? 0 : index.get(id)?.at ?? 0 });
      if (!this.#changes.has(id)) {
        for (const prefix of [STALE_PREFIX, DUE_PREFIX]) session.storage.removeItem(prefix + id);
      }
    }
    if (session.account.isListed && session.account.connection === "online") {
      const talks = keptChats(session), ids = new Set(talks.map(({ conversation_id }) => conversation_id));
      for (const id of index.keys()) if (!ids.has(id)) await this.#store(id, undefined);
      await this.#storeList(talks);
      for (const talk of talks.filter((talk) => isDue(index.get(talk.conversation_id), talk, Date.now()))) {
        if (performance.now() < end && !document.hidden) await this.#renew(talk);
      }
    }
    if (!this.#isIndexChanged) return;
    this.#isIndexChanged = false;
    // Another tab may have stored further copies.
    for (const [id, entry] of await storedValue(INDEX) ?? []) {
      if (!index.has(id) && await storedCopy(id)) index.set(id, entry);
    }
    await storeValue(INDEX, [...index]);
  }

  /** @param {Talk[]} talks */
  async #storeList(talks) {
    const { state } = this.#session;
    if (state.conversations === this.#savedList) return;
    this.#savedList = state.conversations;
    await storeValue(LIST, talks.map((talk) => savedRow(state, talk)));
  }

  /** @param {Talk} talk */
  async #renew(talk) {
    const session = this.#session, id = talk.conversation_id, timeline = timelineOf(session.state, id);
    let { messages } = timeline;
    if (!timeline.isFresh || timeline.hasNewer) {
      if (Date.now() - Number(this.#fetchedAt.get(id)) < REFETCH_MS) return;
      this.#fetchedAt.set(id, Date.now());
      const page = await session.chat.history(talk, { limit: MESSAGES_MAX }).catch(() => undefined);
      if (!page) return;
      messages = page.toReversed();
      session.dispatch(callsSeen, messages);
    }
    await this.#store(id, copyOf(messages, Math.max(talk.last_seq, messages.at(-1)?.seq ?? 0), Date.now()));
  }

  /** @param {string} id @param {Copy | undefined} copy */
  async #store(id, copy) {
    if (!copy) forgetPictures(id, 0, Infinity);
    // The old copy may lack a change that the server will not repeat.
    if (!await storeValue("chat " + id, copy)) await storeValue("chat " + id, undefined);
    if (copy) this.#index?.set(id, { last_seq: copy.last_seq, at: copy.at });
    else this.#index?.delete(id);
    this.#isIndexChanged = true;
  }

  /** Without a connection, completes the list and the open chat from the copies. */
  async show() {
    const session = this.#session, { account: { isCutOff, isListed }, openID: id = "" } = session.state;
    const before = this.#shown;
    this.#shown = isCutOff ? id : undefined;
    if (!isCutOff || id === before) return;
    if (before === undefined && !isListed) {
      for (const row of await storedValue(LIST) ?? []) if (!session.account.isListed) session.dispatch(addTalk, row);
    }
    if (!id || timelineOf(session.state, id).isFresh) return;
    const messages = await storedMessages(session, id);
    messages.forEach(forgetPlain);
    session.dispatch(changeTimeline, id, (timeline) => {
      if (timeline.isFresh) return timeline;
      const isBetter = messages.length > timeline.messages.length &&
        messages[messages.length - 1].seq >= (timeline.messages.at(-1)?.seq ?? 0);
      return settled(isBetter ? { ...timeline, messages, hasOlder: messages[0].seq > 1 } : timeline);
    });
  }
}
