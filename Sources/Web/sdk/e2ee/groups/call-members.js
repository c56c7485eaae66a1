// Who may be in an encrypted conversation's call: the devices to which this one would send a message.

import { sign, verify } from "../base/signatures.js";
import { isStandby } from "../identity/standby.js";
import { prepare, synchronize } from "./commits.js";

/** @import { Conversations } from "./conversations.js" */
/** @import { Session } from "./session.js" */
/** @import { Target } from "../types.d.ts" */

const LABEL = "martlet call";

/** @typedef {"unverified" | "keys_changed" | "not_admitted"} Refusal */

export class CallMembers {
  #session;
  /** Read without the lock, which the server can keep taken by not responding. */
  #stored;

  /** Makes the group current and complete, or throws as a send does. @param {Conversations} conversations @param {Target} target */
  static async open(conversations, target) {
    await conversations.readyIfLocked();
    await conversations.transact(target, prepare);
    const session = conversations.session(target.id);
    return new CallMembers(session, await session.copy());
  }

  /** @param {Session} session @param {Session} stored */
  constructor(session, stored) {
    this.#session = session;
    this.#stored = stored;
  }

  /** @param {unknown[]} statement */
  async sign(statement) {
    const { identity } = this.#session.parts;
    return { signer: identity.key, signature: await sign(identity.device.signatureKeys, LABEL, statement) };
  }

  /** Takes up what any tab has stored since. */
  async load() {
    await this.#session.copy(this.#stored);
  }

  /** Also checks the account keys of these devices, as when a message arrives. @param {string[]} signers */
  readLog(signers) {
    const session = this.#session, { log } = session.parts.host;
    return session.transact(async () => {
      await synchronize(session, false).catch(log.failed("synchronizing", { conversation: session.id }));
      for (const { user_id, account_key } of signers.flatMap((key) => session.roster?.devices.get(key) ?? [])) {
        const { standing } = await session.keys.attribute({ user_id, account_key });
        if (standing === "unknown") session.keys.reportForeign(user_id, account_key);
        else await session.keys.review([user_id]);
      }
    });
  }

  /**
   * Why a seat gets no media; undefined if it does. Unlike a message, media cannot be shown with a warning.
   * @param {{ user_id: string, signer?: string, signature?: string }} seat
   * @param {unknown[]} statement
   * @returns {Promise<Refusal | undefined>}
   */
  async refusalOf({ user_id, signer = "", signature = "" }, statement) {
    const stored = this.#stored, device = stored.roster?.devices.get(signer);
    // Nothing announces a standby to its user, so it must not be able to call.
    if (device?.user_id !== user_id || isStandby(device)) return "unverified";
    if (!await verify(signer, LABEL, statement, signature)) return "unverified";
    const isBeingRemoved = [...this.#session.removals].some((removal) => removal.user_id === user_id);
    if (isBeingRemoved || !stored.admission([user_id]).admitted.length) return "not_admitted";
    if ((await stored.keys.pin(user_id))?.offered) return "keys_changed";
    // Media goes only to a key that this conversation has told its user about.
    const isInUse = stored.inUse.get(user_id)?.key === device.account_key;
    return isInUse && await stored.keys.standing(user_id, device.account_key) === "current" ? undefined : "unverified";
  }
}
