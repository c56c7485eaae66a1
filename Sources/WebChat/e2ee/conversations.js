// The encrypted conversations of one device: their sessions, and keeping the device in their groups.

import { query } from "../sdk/encoding.js";
import { directConversation } from "../sdk/ids.js";
import { synchronize } from "./commits.js";
import { Session } from "./session.js";

/** @import { Parts } from "./session.js" */
/** @import { Json, Target } from "./types.d.ts" */

export class Conversations {
  #parts;
  /** @type {Map<string, Session>} */
  #sessions = new Map();

  /** @param {Parts} parts @param {() => Promise<void>} ready Resolves when the server has this device's keys. */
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
  }

  /** Forgets what was learned from the server during a connection. */
  reset() {
    for (const session of this.#sessions.values()) {
      session.checked = undefined;
      session.ownSeqs.clear();
    }
  }

  /** @param {string} id */
  session(id) {
    let session = this.#sessions.get(id);
    if (!session) this.#sessions.set(id, session = new Session(this.#parts, id));
    return session;
  }

  /** @type {<T>(target: Target, work: (session: Session) => Promise<T>) => Promise<T>} */
  use({ id, peer }, work) {
    const session = this.session(id);
    session.peer ??= peer;
    return session.use(() => work(session));
  }

  /** The user's conversations, with `encrypted` set from this device's memory too. @returns {Promise<Json[]>} */
  async rows() {
    const { host } = this.#parts, rows = [];
    let cursor;
    do {
      /** @type {Json} */
      const page = await host.request("GET", "/v1/conversations" + query({ limit: 100, cursor }));
      rows.push(...page.conversations);
      cursor = page.next_cursor;
    } while (cursor);
    return rows.map((row) => ({ ...row, encrypted: row.encrypted || host.since(row.conversation_id) !== undefined }));
  }

  /** The conversation of a row or message. A peer counts only if the ID follows from it. @param {Json} row @returns {Target} */
  target({ conversation_id: id, peer_id, sender_id, recipient_id }) {
    const { user_id } = this.#parts.host, peer = peer_id ?? (sender_id === user_id ? recipient_id : sender_id);
    return { id, peer: peer && id[14] === "8" && directConversation(user_id, peer) === id ? peer : undefined };
  }

  /** Reads every encrypted conversation's log, joins its group, and archives the keys. @param {boolean} isCommitting Also updates the groups' devices. */
  async joinAll(isCommitting = !this.#parts.identity.hasJoinedAll) {
    const { identity, keyring } = this.#parts, { proof } = identity;
    if (!proof) return;
    let problem;
    for (const row of (await this.rows()).filter(({ encrypted }) => encrypted)) {
      await this.use(
        this.target(row),
        (session) => synchronize(session, isCommitting).finally(() => session.trySave()),
      )
        .catch((error) => ["unavailable", "unknown", "storage_failed"].includes(error.code) && (problem = error));
    }
    await keyring.archive();
    if (problem) throw problem;
    if (!identity.hasJoinedAll) await identity.markJoined(proof.certificate);
  }

  /** Joins the group, and publishes invites that were made before it was encrypted. @param {Target} target */
  async maintain(target, isBehind = false) {
    await this.readyIfLocked();
    await this.use(target, async (session) => {
      const { invites, admitting } = session.head, hasWork = invites.length > 0 || admitting.length > 0;
      if (hasWork || isBehind || !session.group) await synchronize(session, hasWork).finally(() => session.trySave());
    });
  }
}
