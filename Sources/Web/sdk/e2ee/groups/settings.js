// The settings that members sign, so that the server can neither hide nor loosen them: the timer for disappearing
// messages, and how much history a newcomer gets. A shorter timer that only the server knows applies too, because a
// client without MLS may have set it.

import { isRejection } from "../base/errors.js";
import { shortestTimer } from "../core/group-state.js";
import { timeAfter } from "../core/intents.js";
import { prepare, synchronize } from "./commits.js";

/** @import { Json, Target } from "../types.d.ts" */
/** @import { Conversations } from "./conversations.js" */

export class Settings {
  #conversations;

  /** @param {Conversations} conversations */
  constructor(conversations) {
    this.#conversations = conversations;
  }

  /** @param {Target} target @param {number} timer @param {() => Promise<Json>} request Tells the server. */
  async setTimer(target, timer, request) {
    const row = await this.#set(target, "timer", shortestTimer([timer]) === timer ? timer : undefined, request);
    this.#conversations.session(target.id).shownTimer = timer;
    return row;
  }

  /** @param {Target} target @param {number} allowed @param {() => Promise<Json>} request */
  setHistory(target, allowed, request) {
    return this.#set(target, "history", allowed, request);
  }

  /** If the commit fails, the next message makes it. @type {(target: Target, name: "timer" | "history", value: number | undefined, request: () => Promise<Json>) => Promise<Json>} */
  async #set(target, name, value, request) {
    await this.#conversations.readyIfLocked();
    return await this.#conversations.transact(target, async (session) => {
      const { host } = session.parts, isEncrypted = host.since(target.id) !== undefined;
      // A decision that is read later can overtake this one, if its maker's clock is ahead.
      if (isEncrypted) await synchronize(session, false);
      const earlier = { [name]: session.head[name], [name + "At"]: session.head[`${name}At`] };
      // An earlier choice may still be on its way.
      const at = Math.max(timeAfter(session.state, host.clock.now()), (session.head[`${name}At`] ?? 0) + 1);
      if (value !== undefined) session.amend({ [name]: value, [name + "At"]: at });
      await session.save();
      const result = await request().catch(async (error) => {
        if (isRejection(error)) session.amend(earlier);
        await session.checkpoint();
        throw error;
      });
      if (isEncrypted) await prepare(session).catch(host.log.failed("signing a setting", { conversation: target.id }));
      return result;
    });
  }

  /** The timer to show, which then also applies to this device's messages. @param {Target} target @param {number} claimed */
  shownTimer(target, claimed) {
    return this.#conversations.transact(target, async (session) => {
      const signed = session.signedTimer, { log } = session.parts.host;
      if (signed && signed !== claimed) {
        await synchronize(session, false).catch(log.failed("synchronizing", { conversation: target.id }));
      }
      session.shownTimer = claimed;
      return shortestTimer([session.signedTimer, claimed]);
    });
  }
}
