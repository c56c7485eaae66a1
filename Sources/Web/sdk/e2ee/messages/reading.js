// Decrypted views of what the server returns: frames, history, previews and search results.

import { judgeRow } from "../../receiving/boundary.js";
import { checkMessages, checkPage } from "../../receiving/claims.js";
import { EVENT } from "../../receiving/shapes.js";
import { query, segment } from "../../basics/encoding.js";
import { isIDOfSeq, seqOf } from "../../basics/ids.js";
import { conformJSON } from "../../basics/schema.js";
import { failure, unlessRefused } from "../base/errors.js";
import { Indexer } from "../search/indexer.js";
import { readLog } from "../groups/log-reader.js";
import { rewound } from "../core/notices.js";
import { Search } from "../search/search.js";
import { searchIndex } from "../search/stored-search.js";

/** @import { Activation } from "../groups/activation.js" */
/** @import { Conversations } from "../groups/conversations.js" */
/** @import { Members } from "../groups/members.js" */
/** @import { Opener } from "./opener.js" */
/** @import { Session } from "../groups/session.js" */
/** @import { Sharing } from "../sharing/sharing.js" */
/** @import { Settings } from "../groups/settings.js" */
/** @import { Json, Parts, Target } from "../types.d.ts" */

/** Characters that always fit into a report. */
const DISCLOSED_MAX = 4_000;
const BATCH_MAX = 200, READERS_MAX = 4;
/** How long a backlog waits for the list, or for a page of history. */
const URGENT_MS = 2_000;

export class Reading {
  #parts;
  #conversations;
  #activation;
  #members;
  #settings;
  #opener;
  #sharing;
  #search;
  /** By frame. @type {WeakMap<object, Json>} */
  #openedAhead = new WeakMap();

  /** @param {Parts} parts @param {{ conversations: Conversations, activation: Activation, members: Members, settings: Settings, opener: Opener, sharing: Sharing }} others */
  constructor(parts, { conversations, activation, members, settings, opener, sharing }) {
    this.#parts = parts;
    this.#conversations = conversations;
    this.#activation = activation;
    this.#members = members;
    this.#settings = settings;
    this.#opener = opener;
    this.#sharing = sharing;
    this.indexer = new Indexer(parts, {
      list: () => conversations.list(),
      history: (id, options) => this.#history(id, options),
      expiryOf: (message) => this.expiryOf(message),
    });
    this.#search = new Search(parts.host, this.indexer);
  }

  /**
   * A frame of an encrypted conversation, as it may be passed on; undefined if it must be dropped.
   * @param {Json} frame
   * @param {Json[]} waiting The conversation's frames that have arrived since.
   * @param {Set<Promise<unknown>>} urgent The calls under way whose results the user waits to see.
   * @returns {Promise<Json>}
   */
  async receive(frame, waiting = [], urgent = new Set()) {
    const id = frame.conversation_id, session = this.#conversations.session(id);
    if (frame.type === "message") return this.#receiveMessage(session, frame, waiting, urgent);
    if (frame.type === "group") return this.#event(session, frame).then(() => frame);
    if (frame.type === "gone") await this.indexer.cut(id, frame.up_to_seq);
    if (frame.type === "conversation") await this.indexer.cut(id, frame.cleared_seq);
    if (frame.type === "restored") await this.indexer.drop(id);
    // This device may have missed commits that are gone now.
    if (frame.type === "gone") this.#conversations.maintain({ id }).catch(this.#failed("rejoining", id));
    if (frame.type === "restored") await this.#rewind(session, frame.up_to_seq);
    if (frame.type === "restored") await this.#parts.archive.restored(id);
    if (frame.type === "annotation") {
      await this.#conversations.readyIfLocked();
      return this.#opener.openAnnotation(session, frame, () => this.#find(id, frame.message_id).catch(unlessRefused));
    }
    if (frame.type !== "update") return frame;
    await this.#conversations.readyIfLocked();
    if (!this.#parts.identity.proof) this.#opener.hasSkippedUpdate = true;
    // A removal needs no key. It must not be passed on without the reaction that may have followed it.
    if (frame.change === "reaction" && !this.#parts.identity.proof && !frame.emoji) return undefined;
    const update = await this.#opener.openUpdate(
      session,
      frame,
      () => this.#find(id, frame.message_id).catch(unlessRefused),
    );
    if (update) await this.indexer.updated(update);
    if (update?.change === "deleted") await this.#deleteKeys(session, [frame], true);
    return update;
  }

  /** Resolves to whether all updates so far have been opened and stored. Rejects if the index cannot be written. */
  async stored() {
    await this.indexer.index.flushUpdates();
    return await this.#parts.records.saved && !this.#opener.hasSkippedUpdate;
  }

  /** Opens a message together with those that wait right behind it, so they share one write of the state. @param {Session} session @param {Json} frame @param {Json[]} waiting @param {Set<Promise<unknown>>} urgent */
  async #receiveMessage(session, frame, waiting, urgent) {
    if (!this.#openedAhead.has(frame)) {
      await this.#giveWay(waiting, urgent);
      const next = [frame, ...waiting.slice(0, BATCH_MAX - 1)], end = next.findIndex(({ type }) => type !== "message");
      const frames = end < 0 ? next : next.slice(0, end), messages = await this.openMessages(session.id, frames, true);
      for (const [at, each] of frames.entries()) this.#openedAhead.set(each, messages[at]);
    }
    const message = this.#openedAhead.get(frame);
    if (message.encrypted && !message.unreadable) this.#conversations.renewIfDue(session);
    return message;
  }

  /** A backlog would take most of the processor. It waits only once for each call, which may hang. @param {Json[]} waiting @param {Set<Promise<unknown>>} urgent */
  async #giveWay(waiting, urgent) {
    if (waiting.length < BATCH_MAX) return;
    const calls = [...urgent];
    await Promise.all(calls.map((call) => this.#parts.host.clock.within(URGENT_MS, call)));
    for (const call of calls) urgent.delete(call);
  }

  /** @param {Session} session @param {number} end The last seq that a restore has kept. */
  #rewind(session, end) {
    return session.transact(() => {
      session.amend({ notices: rewound(session.head.notices, end) });
      session.apply({ type: "restored", seq: end });
    });
  }

  /** @param {string} work @param {string} conversation */
  #failed(work, conversation) {
    return this.#parts.host.log.failed(work, { conversation });
  }

  /** @param {Session} session @param {Json} frame */
  async #event(session, frame) {
    const { user_id: self } = this.#parts.host, { event, user_ids = [self] } = frame;
    session.checked = undefined;
    if (event === "disappearing") session.shownTimer = frame.disappearing_ms;
    await this.#members.departed(session, [frame]);
    const hasJoined = ["added", "joined"].includes(event) && user_ids.includes(self);
    // The server does not replay the edits and deletions made while this user was not a member.
    if (hasJoined) await this.indexer.drop(session.id);
    if (event === "encrypted" || hasJoined) {
      this.#conversations.maintain(this.#conversations.target({ conversation_id: session.id, peer_id: frame.actor }))
        .catch(this.#failed("joining", session.id));
    }
  }

  /** @param {string} id @param {Json[]} claimed Messages that have passed `checkMessages`. */
  async openMessages(id, claimed, isLive = false) {
    await this.#conversations.readyIfLocked();
    const session = this.#conversations.session(id);
    if (claimed.length) session.peer ??= this.#conversations.target(claimed[0]).peer;
    const messages = await this.#opener.openMessages(session, claimed, isLive);
    // An edit can overtake a frame or a page of history.
    for (const [at, { unreadable, message_id, type }] of messages.entries()) {
      if (unreadable !== "replayed" || !this.#parts.records.get(message_id)?.revision) continue;
      const page = await this.#page(id, { around: message_id, limit: 1 }).catch(unlessRefused);
      const current = page?.claimed.find((each) => each.message_id === message_id);
      if (current) [messages[at]] = await this.#opener.openMessages(session, [{ ...current, type }], false);
    }
    await this.#sharing.notice(session, messages);
    const events = messages.filter(({ message_type }) => message_type === "system")
      .map(({ content, seq }) => ({ ...conformJSON(EVENT, content), seq }));
    await this.#members.departed(session, events);
    // The caller may still drop a live message without encryption.
    await this.indexer.opened(id, messages.filter((message) => !isLive || !message.before_encryption));
    await this.#deleteKeys(session, claimed.filter(({ deleted, content }) => deleted && !content), isLive);
    return messages;
  }

  /** This user has deleted a message for everyone, whether or not the server says so later. @param {string} message_id */
  async deleted(message_id) {
    const id = await this.conversationOf(message_id);
    if (id) await this.#deleteKeys(this.#conversations.session(id), [{ message_id }], true);
  }

  /** @param {Session} session @param {Json[]} deleted @param {boolean} isLive The log may have keys that were not taken yet. */
  async #deleteKeys(session, deleted, isLive) {
    const { keyring, records } = this.#parts;
    const messages = deleted.filter(({ message_id }) => isIDOfSeq(message_id, seqOf(message_id)));
    if (!messages.length) return;
    const erased = await session.transact(async () => {
      if (isLive) await readLog(session).catch(unlessRefused);
      const ids = await records.withCopies(messages.map(({ message_id }) => message_id));
      const own = ids.map((message_id) => ({ message_id, seq: seqOf(message_id), record: records.get(message_id) }))
        .filter(({ record }) => !record || record.conversation_id === session.id);
      await keyring.delete(session.id, own);
      for (const { message_id } of own) records.empty(session.id, message_id);
      await records.save();
      return own.filter(({ record }) => record && !record.isDeleted);
    });
    for (const { message_id, seq } of erased) {
      await this.indexer.updated({ change: "deleted", conversation_id: session.id, message_id, seq });
    }
  }

  /** @param {string} id @param {Json} options */
  async #page(id, options) {
    const page = await this.#parts.host.request("GET", `/v1/conversations/${segment(id)}/messages${query(options)}`);
    return {
      fields: checkPage(page),
      claimed: checkMessages(page.messages).filter(({ conversation_id }) => conversation_id === id),
    };
  }

  /** @param {string} id @param {Json} options */
  async #history(id, options) {
    const { fields, claimed } = await this.#page(id, options);
    await this.indexer.cut(id, fields.gone_up_to_seq);
    this.#parts.retention.historyRead(id, fields.gone_up_to_seq);
    return { ...fields, messages: await this.openMessages(id, claimed) };
  }

  /** Opens the history of all encrypted conversations, newest pages first. @param {() => boolean} mayContinue */
  async readAll(mayContinue) {
    /** @type {{ id: string, cursor?: string }[]} */
    const due = (await this.#conversations.list()).rows.filter(({ encrypted }) => encrypted).map((row) => ({
      id: row.conversation_id,
    }));
    await Promise.all(Array.from({ length: READERS_MAX }, async () => {
      for (let next; mayContinue() && (next = due.shift());) {
        const { id, cursor } = next,
          page = await this.#history(id, { cursor, limit: 100 }).catch(this.#failed("reading", id));
        if (page?.next_cursor) due.push({ id, cursor: page.next_cursor });
      }
    }));
  }

  /** The server can neither make previews nor decide the timer. @param {Json} claimed */
  async row(claimed) {
    const target = this.#conversations.target(claimed);
    const page = claimed.last_message_preview &&
      await this.#history(target.id, { limit: 1 }).catch(this.#failed("making a preview", target.id));
    const last = page?.messages?.[0], row = judgeRow(claimed, last);
    if (last && !last.before_encryption) row.last_message = last;
    if ("pins" in row || "disappearing_ms" in row) {
      row.disappearing_ms = await this.#settings.shownTimer(target, row.disappearing_ms);
    }
    return row;
  }

  /**
   * Undefined if no encrypted conversation is searched. The query goes to the server only for plain conversations.
   * @param {Json} fields
   * @param {(fields: Json) => Promise<Json>} onServer
   */
  async search(fields, onServer) {
    const { conversation_id: id } = fields;
    if (!id) return this.#search.everywhere(fields, onServer);
    return await this.#activation.isEncrypted({ id }) ? this.#search.inConversation(id, fields) : undefined;
  }

  /** @param {Json} fields */
  searchStored(fields) {
    return searchIndex(this.indexer.index, fields);
  }

  /** The conversation in which this device has seen a message encrypted. @param {string} message_id */
  async conversationOf(message_id) {
    const { records } = this.#parts;
    await records.load({ ids: [message_id] });
    return records.get(message_id)?.conversation_id;
  }

  /** @param {string} id @param {string} message_id */
  async #find(id, message_id) {
    const { messages } = await this.#history(id, { around: message_id, limit: 1 });
    return messages.find((/** @type {Json} */ each) => each.message_id === message_id);
  }

  /** @param {string} id @param {string} message_id */
  async message(id, message_id) {
    const message = await this.#find(id, message_id);
    if (!message) throw failure("not_found", "there is no such message");
    if (message.deleted) throw failure("gone", "the message was deleted");
    return message;
  }

  /** When the key of a message that was opened expires. @param {Json} message */
  expiryOf(message) {
    return this.#opener.expiries.get(message);
  }

  /** The files that an opened message names, whichever the server lists. @param {Json} message */
  filesOf(message) {
    return this.#opener.bodiesOf(message)[0]?.payload?.files ?? [];
  }

  /** A message's content for a report. @param {Target} target @param {string} message_id */
  async disclose({ id }, message_id) {
    const { encrypted, content } = await this.message(id, message_id);
    return encrypted && content ? [...content].slice(0, DISCLOSED_MAX).join("") : undefined;
  }

  /** Forgets what was read ahead during a connection. */
  forget() {
    this.#opener.forget();
  }

  close() {
    this.indexer.close();
  }
}
