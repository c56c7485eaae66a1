// The encrypted conversations of one device: their sessions, and keeping the device in their groups.

import { checkPage, checkRow } from "../../receiving/claims.js";
import { query } from "../../basics/encoding.js";
import { directConversation, isPeerOf } from "../../basics/ids.js";
import { listOf } from "../base/encoding.js";
import { failure } from "../base/errors.js";
import { awaitedUsers } from "../core/group-state.js";
import { chosenSetting } from "../core/intents.js";
import { SMALL_GROUP, synchronize } from "./commits.js";
import { readLog } from "./log-reader.js";
import { isRenewalDue } from "./plan.js";
import { Session } from "./session.js";

/** @import { Json, Parts, Target } from "../types.d.ts" */

const RENEWAL_RETRY_MS = 3_600_000;
const STORED_MAX = 100_000;
/** Enough to outlast a failover. */
const LIST_ATTEMPTS = 5, LIST_PAUSE_MS = 1_000;

/** Whether this user has chosen something that is still to be committed. @param {Session} session */
const hasIntents = ({ head, head: { admitting, removing = [], opening = [], ending = [] }, state }) =>
  [...admitting, ...removing, ...opening, ...ending].length > 0 || chosenSetting(head, state, "history") !== undefined;

/** @param {Json} error */
const isGone = ({ code }) => code === "not_member" || code === "not_found";

export class Conversations {
  #parts;
  /** @type {Map<string, Session>} */
  #sessions = new Map();

  /** @param {Parts} parts @param {(isAgain?: boolean) => Promise<void>} ready Resolves when the server has this device's keys. */
  constructor(parts, ready) {
    this.#parts = parts;
    this.ready = ready;
  }

  /** A device that has its keys need not wait for its own partition. */
  async readyIfLocked() {
    const { identity } = this.#parts;
    if (identity.proof) return;
    await this.ready();
    // A device is also locked for a moment while it replaces its keys. This waits for that.
    await identity.load();
    // The account's key may be this device's after all.
    if (!identity.proof && identity.accountKey) await this.ready(true);
  }

  /** Forgets what was learned from the server during a connection. */
  reset() {
    this.recheck();
    for (const session of this.#sessions.values()) {
      session.ownSeqs.clear();
      session.unadmittedIn = session.leftOutIn = "";
      session.hasSeenRollback = false;
    }
  }

  /** Makes the next message in every conversation compare the group with the directory. */
  recheck() {
    for (const session of this.#sessions.values()) session.checked = undefined;
  }

  /** @param {string} id */
  session(id) {
    let session = this.#sessions.get(id);
    if (!session) this.#sessions.set(id, session = new Session(this.#parts, id));
    return session;
  }

  /** @type {<T>(target: Target, work: (session: Session) => T | Promise<T>) => Promise<T>} */
  transact({ id, peer }, work) {
    const session = this.session(id);
    session.peer ??= peer;
    return session.transact(() => work(session));
  }

  /**
   * The user's conversations, with `encrypted` set from this device's memory too. With `isPartial`, the server could not
   * tell for all of them, so further ones may be encrypted.
   * @returns {Promise<{ rows: Json[], isPartial: boolean }>}
   */
  async list() {
    const { host } = this.#parts, rows = new Map();
    let cursor, isPartial = false;
    do {
      /** @type {Json} */
      const page = await host.request("GET", "/v1/conversations" + query({ limit: 100, cursor }));
      if (!Array.isArray(page?.conversations)) throw failure("unavailable", "the server's response was invalid");
      const checked = listOf(page.conversations).map((raw) => checkRow(raw, host.user_id));
      const added = checked.filter((row) => row && !rows.has(row.conversation_id));
      for (const row of added) rows.set(row.conversation_id, row);
      const { next_cursor, partial } = checkPage(page);
      cursor = added.length && next_cursor;
      isPartial ||= !!partial;
    } while (cursor);
    for (const row of rows.values()) if (row.encrypted) host.remember(row.conversation_id);
    for (const row of rows.values()) row.encrypted = host.since(row.conversation_id) !== undefined;
    return { rows: [...rows.values()], isPartial };
  }

  /** The conversation of a row or message. A peer counts only if the ID follows from it. @param {Json} row @returns {Target} */
  target({ conversation_id: id, peer_id, sender_id, recipient_id }) {
    const { user_id } = this.#parts.host, peer = peer_id ?? (sender_id === user_id ? recipient_id : sender_id);
    return { id, peer: isPeerOf(id, user_id, peer) ? peer : undefined };
  }

  /** `joinListed`, repeated for a few seconds while the list is partial. After that, the next connection retries. */
  async joinAll(isCommitting = !this.#parts.identity.hasJoinedAll, done = new Set()) {
    for (let attempt = 1; !await this.joinListed(isCommitting, done) && attempt < LIST_ATTEMPTS; attempt++) {
      await this.#parts.host.clock.sleep(LIST_PAUSE_MS);
    }
  }

  /**
   * Reads every encrypted conversation's log, joins its group, and archives the keys. False if the list was partial.
   * @param {boolean} isCommitting Also updates the groups' devices. `identity.isRekeying` lasts until that succeeds in all.
   * @param {Set<string>} done The conversations to skip, each with the device's certificate. The others are added.
   */
  async joinListed(isCommitting, done = new Set()) {
    const { host, identity, archive } = this.#parts, { proof, isRekeying } = identity;
    if (!proof) return true;
    let problem, listed, isPending = isRekeying && !isCommitting;
    try {
      listed = await this.list();
      const targets = new Map(listed.rows.filter((row) => row.encrypted).map((row) => [row.conversation_id, row]));
      // K14: the list lacks the chats that the user has deleted from it.
      for (const id of new Set([...targets.keys(), ...(await this.#stored()).keys()])) {
        const name = id + proof.certificate;
        if (done.has(name)) continue;
        done.add(name);
        await this.transact(this.target(targets.get(id) ?? { conversation_id: id }), async (session) => {
          if (targets.has(id) || (await session.readView({})).encrypted) await synchronize(session, isCommitting);
        }).catch(async (error) => {
          host.log.failed("joining", { conversation: id })(error);
          if (["unavailable", "unknown", "storage_failed"].includes(error.code)) problem = error;
          if (!isRekeying || await this.#needsNoCommit(id, error)) return;
          isPending = true;
          done.delete(name);
        });
      }
    } finally {
      if (isCommitting) await this.#retireOwnKeys();
    }
    await archive.upload();
    if (problem) throw problem;
    if (listed.isPartial) return false;
    if (!identity.hasJoinedAll && !isPending) await identity.markJoined(proof.certificate);
    return true;
  }

  /** Whether only a recipient's keys are missing, or the user is no longer in the conversation. @param {string} id @param {Json} error */
  async #needsNoCommit(id, error) {
    if (error.code === "encryption_unavailable") return !!error.user_ids && !error.status;
    return isGone(error) && await this.session(id).readView({}).then(({ active }) => !active, isGone);
  }

  /** A replaced key of this user counts in no conversation, even if the server has hidden one or withheld its log. */
  async #retireOwnKeys() {
    const { host: { user_id }, identity } = this.#parts;
    for (const id of identity.formerAccountKeys.length ? (await this.#stored()).keys() : []) {
      await this.transact({ id }, (session) => session.keys.review([user_id]));
    }
  }

  /** The states of the conversations that this device has been in. */
  async #stored() {
    const states = await this.#parts.vault.list("admissions ", STORED_MAX);
    return new Map(states.map(([name, state]) => [name.slice("admissions ".length), state]));
  }

  /** Reads the logs of the conversations with these users, whose keys may have changed (T11). @param {string[]} user_ids */
  async follow(user_ids) {
    const { host } = this.#parts, direct = user_ids.map((user) => directConversation(host.user_id, user));
    for (const [id, state] of await this.#stored()) {
      const admitting = this.#sessions.get(id)?.head.admitting.map(([user]) => user);
      const others = new Set([...admitting ?? [], ...awaitedUsers(state)]);
      if (!direct.includes(id) && !user_ids.some((user) => state.members.has(user) || others.has(user))) continue;
      await this.transact({ id }, async (session) => {
        await readLog(session);
        // A held key may have kept them back.
        if (hasIntents(session)) await synchronize(session, true);
      }).catch(host.log.failed("following", { conversation: id }));
    }
  }

  /** The loaded conversations in which this user has links. @returns {Target[]} */
  withInvites() {
    const { user_id } = this.#parts.host;
    return [...this.#sessions.values()].filter(({ state }) => state?.links.some(({ by }) => by === user_id));
  }

  /** A device that only reads must replace its keys too. @param {Session} session */
  renewIfDue(session) {
    const { clock, log } = this.#parts.host;
    if (!session.group || !isRenewalDue(session) || clock.now() - session.renewalTriedAt < RENEWAL_RETRY_MS) return;
    // The devices of a large group fall due together, and only one commit can win. So each message wakes only some.
    if (clock.random() * Number(session.roster?.devices.size) > SMALL_GROUP) return;
    session.renewalTriedAt = clock.now();
    session.transact(() => synchronize(session, true)).catch(log.failed("renewing", { conversation: session.id }));
  }

  /** Joins the group, and commits what this user has chosen meanwhile. @param {Target} target */
  async maintain(target) {
    await this.readyIfLocked();
    await this.transact(target, (session) => synchronize(session, hasIntents(session)));
  }

  /** The loaded conversations' states, for a report of a problem. */
  diagnostics() {
    return [...this.#sessions.values()].filter(({ head }) => head.generation).map((
      { id, head, roster, state, view, pending },
    ) =>
      `${id} epoch=${head.generation}.${head.epoch} server=${view?.generation}.${view?.epoch} position=${head.position} ` +
      `joined=${head.joinedSeq} devices=${roster?.devices.size} readers=${state?.members.size} ` +
      `broken=${!!head.isBroken} pending=${!!pending}`
    );
  }
}
