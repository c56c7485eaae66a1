// A conversation's timer for disappearing messages. Members set it with a signed decision, so the server can neither
// hide nor lengthen it. A shorter timer that only the server knows applies too: a client without MLS may have set it.

import { shortestTimer } from "./admissions.js";
import { synchronize } from "./commits.js";
import { isRejection } from "./errors.js";
import { prepare } from "./sealer.js";

/** @import { Conversations } from "./conversations.js" */
/** @import { Session } from "./session.js" */
/** @import { Json, Target } from "./types.d.ts" */

export class Timers {
  #conversations;

  /** @param {Conversations} conversations */
  constructor(conversations) {
    this.#conversations = conversations;
  }

  /** If the commit fails, the next message makes it. @param {Target} target @param {number} timer @param {() => Promise<Json>} request Tells the server. */
  async set(target, timer, request) {
    await this.#conversations.readyIfLocked();
    return await this.#conversations.use(target, async (session) => {
      const { head } = session, earlier = head.timer;
      head.timer = shortestTimer([timer]) === timer ? timer : earlier;
      await session.save(true);
      const row = await request().catch(async (error) => {
        if (isRejection(error)) head.timer = earlier;
        await session.trySave();
        throw error;
      });
      session.shownTimer = timer;
      session.checked = undefined;
      await prepare(session).catch(() => {});
      return row;
    });
  }

  /** The timer to show, which then also applies to this device's messages. @param {Target} target @param {number} claimed */
  shown(target, claimed) {
    return this.#conversations.use(target, async (session) => {
      const signed = session.signedTimer;
      if (signed && signed !== claimed) {
        await synchronize(session, false).catch(() => {}).finally(() => session.trySave());
      }
      session.shownTimer = claimed;
      return shortestTimer([session.signedTimer, claimed]);
    });
  }
}
