// Admits users to an encrypted group, directly or by an invite key.

import { inviteKeys, INVITES_MAX } from "./commits.js";
import { encode } from "./encoding.js";
import { prepare } from "./sealer.js";

/** @import { Activation } from "./activation.js" */
/** @import { Conversations } from "./conversations.js" */
/** @import { Parts } from "./session.js" */
/** @import { Target } from "./types.d.ts" */

export class Members {
  #parts;
  #conversations;
  #activation;

  /** @param {Parts} parts @param {Conversations} conversations @param {Activation} activation */
  constructor(parts, conversations, activation) {
    this.#parts = parts;
    this.#conversations = conversations;
    this.#activation = activation;
  }

  /** Records that these users may read, which takes effect with the next commit. @param {Target} target @param {string[]} user_ids */
  async intendToAdmit(target, user_ids) {
    await this.#activation.requireKeys(user_ids);
    await this.#conversations.use(target, (session) => {
      const { head } = session;
      head.admitting = [
        ...new Map([...head.admitting, ...user_ids.map((user) => /** @type {const} */ ([user, Date.now()]))]),
      ];
      head.distrusted = head.distrusted.filter((user) => !user_ids.includes(user));
      return session.save(true);
    });
  }

  /** Commits pending additions and removals. @param {Target} target */
  async update(target) {
    await this.#conversations.readyIfLocked();
    await this.#conversations.use(target, prepare);
  }

  /** The secret for an invite link's fragment. Its public key goes into this device's leaf. @param {Target} target @param {string} code */
  async inviteSecret(target, code) {
    const { identity, host } = this.#parts;
    await this.#conversations.readyIfLocked();
    const secret = (await identity.derive(identity.unlocked().secret, `invite ${target.id} ${code}`)).slice(0, 16);
    const key = encode((await inviteKeys(secret)).publicKey);
    await this.#conversations.use(target, async (session) => {
      session.head.invites = [...new Set([...session.head.invites, key])].slice(-INVITES_MAX);
      await session.save(true);
      if (host.since(target.id) !== undefined) await prepare(session);
    });
    return encode(secret);
  }

  /** @param {Target} target @param {string | undefined} secret From the invite link's fragment. */
  async joined(target, secret) {
    await this.#conversations.use(target, (session) => {
      session.head.inviteSecret = secret ?? session.head.inviteSecret;
      return session.save(true);
    });
    if (await this.#activation.decide(target, false)) await this.#conversations.maintain(target);
  }
}
