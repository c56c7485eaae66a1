// Admits users to an encrypted group, directly or by an invite key, and removes them.

import { canRetry } from "../../basics/errors.js";
import { isDirectID } from "../../basics/ids.js";
import { failure, isRejection, unlessRefused } from "../base/errors.js";
import { outlastingStorage } from "../base/storage-retry.js";
import { reduce } from "../core/group-state.js";
import { timeAfter } from "../core/intents.js";
import { prepare, readDecisions, synchronize } from "./commits.js";
import { readLog } from "./log-reader.js";

/** @import { GroupEvent } from "../core/types.d.ts" */
/** @import { Sharing } from "../sharing/sharing.js" */
/** @import { Json, Parts, Target } from "../types.d.ts" */
/** @import { Activation } from "./activation.js" */
/** @import { Conversations } from "./conversations.js" */
/** @import { Session } from "./session.js" */

export class Members {
  #parts;
  #conversations;
  #activation;
  #sharing;

  /** @param {Parts} parts @param {Conversations} conversations @param {Activation} activation @param {Sharing} sharing */
  constructor(parts, conversations, activation, sharing) {
    this.#sharing = sharing;
    this.#parts = parts;
    this.#conversations = conversations;
    this.#activation = activation;
  }

  /**
   * Records what this user chose when creating a group.
   * @param {Target} target
   * @param {string[]} users
   * @param {number | undefined} history
   * @param {boolean} [isEncrypted]
   */
  founded(target, users, history, isEncrypted) {
    return this.#conversations.transact(target, (session) => {
      const { founders } = session.head;
      // An encrypted group is recorded before its request, which may fail and be repeated with other members.
      if (!session.state && (!founders || founders.isEncrypted || isEncrypted)) {
        session.amend({ founders: { users, at: this.#parts.host.clock.now(), isEncrypted }, history });
      }
      return session.save();
    });
  }

  /** @param {Target} target @param {string[]} added @param {string[]} removed */
  amendFounders(target, added, removed) {
    return this.#conversations.transact(target, async (session) => {
      const { founders } = session.head;
      if (!founders) return;
      const users = [...new Set([...founders.users, ...added])].filter((user) => !removed.includes(user));
      session.amend({ founders: { ...founders, users } });
      await session.save();
    });
  }

  /**
   * Admits users whom `request` adds or approves, except those that it refuses. If the commit fails, the next message
   * makes it.
   * @param {Target} target
   * @param {string[]} user_ids
   * @param {() => Promise<Json>} request
   */
  async admitWith(target, user_ids, request) {
    const removals = await this.intend(target, user_ids);
    const result = await request().catch(async (error) => {
      if (isRejection(error)) await this.#withdraw(target, user_ids, removals);
      throw error;
    });
    const refused = Array.isArray(result?.members)
      ? result.members.filter((/** @type {Json} */ each) => each && !["added", "already"].includes(each.result))
      : [];
    const refusedIDs = refused.map((/** @type {Json} */ { user_id }) => user_id);
    if (refused.length) await this.#withdraw(target, refusedIDs, removals);
    await this.update(target).catch(this.#parts.host.log.failed("admitting", { conversation: target.id }));
    return result;
  }

  /**
   * Records that these users may read, which takes effect with the next commit. Resolves to those whose removal that ends.
   * @param {Target} target
   * @param {string[]} user_ids
   */
  async intend(target, user_ids) {
    await this.#conversations.readyIfLocked();
    return await this.#conversations.transact(target, async (session) => {
      // An earlier removal that is read later would overtake this.
      await synchronize(session, false);
      const { admitting, removing } = session.head, isOther = (/** @type {string} */ user) => !user_ids.includes(user);
      const users = [...new Set(user_ids)], now = this.#parts.host.clock.now();
      const keys = (await this.#parts.trust.pins(users)).map((pin) => pin?.isUnconfirmed ? undefined : pin?.key);
      /** @type {typeof admitting} */
      const chosen = users.map((user, at) => [user, now, session.view.last_seq, keys[at]]);
      session.amend({
        admitting: [...admitting.filter(([user]) => isOther(user)), ...chosen],
        removing: removing?.filter(isOther),
      });
      session.checked = undefined;
      await session.save();
      return removing?.filter((user) => !isOther(user)) ?? [];
    });
  }

  /** @param {Target} target @param {string[]} user_ids @param {string[]} removals Those that `intend` has ended apply again. */
  #withdraw(target, user_ids, removals) {
    return this.#conversations.transact(target, (session) => {
      const { admitting, removing = [] } = session.head;
      session.amend({
        admitting: admitting.filter(([user]) => !user_ids.includes(user)),
        removing: [...new Set([...removing, ...removals.filter((user) => user_ids.includes(user))])],
      });
      session.checked = undefined;
      return session.save();
    });
  }

  /** Commits pending additions and removals, and gives the newcomers the history. @param {Target} target */
  async update(target) {
    await this.#conversations.readyIfLocked();
    const chosen = await outlastingStorage(
      this.#parts.host.clock,
      () =>
        this.#conversations.transact(target, async (session) => {
          const users = session.head.admitting.map(([user]) => user);
          await prepare(session);
          return users;
        }),
    );
    await this.#sharing.admitted(this.#conversations.session(target.id), chosen);
  }

  /**
   * Signs the admissions that nobody has signed yet. A later device may be unable to check who joined with a link.
   * @param {Target} target
   */
  leaving(target) {
    return this.#conversations.transact(target, async (session) => {
      await readLog(session);
      if (session.state?.unsigned.some((user) => user !== this.#parts.host.user_id)) await prepare(session);
    });
  }

  /**
   * Removes a reader whatever the server does with `request`, unless it refuses openly.
   * @param {Target} target
   * @param {string} user_id
   * @param {() => Promise<Json>} request
   */
  remove(target, user_id, request) {
    const { removals } = this.#conversations.session(target.id), removal = { user_id };
    removals.add(removal);
    return this.#remove(target, removal, request).finally(() => removals.delete(removal));
  }

  /** @param {Target} target @param {{ user_id: string, isFirst?: boolean }} removal @param {() => Promise<Json>} request */
  async #remove(target, removal, request) {
    await this.#conversations.readyIfLocked();
    return await this.#conversations.transact(target, async (session) => {
      const { removing = [], removingAt = 0, admitting } = session.head, { user_id } = removal;
      removal.isFirst = !removing.includes(user_id);
      session.amend({
        removing: [...new Set([...removing, user_id])],
        removingAt: Math.max(timeAfter(session.state, this.#parts.host.clock.now()), removingAt + 1),
        admitting: admitting.filter(([user]) => user !== user_id),
      });
      await session.save();
      const result = await request().catch(async (error) => {
        if (isRejection(error)) session.amend({ removing, admitting });
        await session.checkpoint();
        throw error;
      });
      await prepare(session).catch((/** @type {Json} */ { code: reason }) => {
        const message = `the other members do not know of the removal yet (${reason}); the next message tells them`;
        throw failure("removal_pending", message, { reason });
      });
      return result;
    });
  }

  /** Takes note of the events that say that members have left or were removed. @param {Session} session @param {Json[]} events */
  async departed(session, events) {
    /** @type {(GroupEvent & { type: "departed" })[]} */
    const departures = events.filter(({ event }) => event === "left" || event === "removed")
      .map(({ event, seq, actor, user_ids = [actor] }) => ({
        type: "departed",
        user_ids,
        seq,
        wasRemoved: event === "removed",
      }));
    if (!departures.length || isDirectID(session.id)) return;
    await session.transact(async () => {
      const { state, head } = session, { self } = session.place();
      // The log may admit them first, or again. An evicted device may have read past decisions that it has not applied.
      const isNews = state?.isEvicted ||
        departures.some((event) => event.seq > head.afterSeq || state && reduce(state, self, event) !== state);
      // After an error that is not retried, the user is still shown the event.
      const failed = this.#parts.host.log.failed("reading the log", { conversation: session.id });
      if (isNews) {
        await readDecisions(session).catch((error) => canRetry(error) ? Promise.reject(error) : failed(error));
      }
      const before = session.state;
      for (const event of departures.sort((a, b) => a.seq - b.seq)) session.apply(event);
      if (session.state === before) return;
      // An earlier attempt to join may have failed because of these users' decisions.
      session.unadmittedIn = "";
      await session.save();
    });
  }

  /** @param {Target} target @param {string | undefined} secret From the invite link's fragment. */
  joined(target, secret) {
    return outlastingStorage(this.#parts.host.clock, () => this.#enter(target, secret));
  }

  /** @param {Target} target @param {string | undefined} secret */
  async #enter(target, secret) {
    await this.#conversations.transact(target, async (session) => {
      session.amend({ inviteSecret: secret ?? session.head.inviteSecret });
      // A user who has left can still have a leaf, but only the invite admits them again.
      if (session.group && session.state?.former.has(this.#parts.host.user_id)) {
        await readLog(session).catch(unlessRefused);
        session.replace({ group: undefined });
      }
      await session.save();
    });
    if (!await this.#activation.isEncrypted(target)) return;
    await this.#conversations.maintain(target);
    await this.#sharing.joined(this.#conversations.session(target.id));
  }
}
