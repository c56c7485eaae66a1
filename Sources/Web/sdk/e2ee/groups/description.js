// What an application shows of a conversation's encryption, and the acknowledgement of its notices.

import { awaitedUsers } from "../core/group-state.js";
import { acknowledged, shown } from "../core/notices.js";
import { synchronize } from "./commits.js";

/** @import { ConversationEncryption } from "../../martlet-types.d.ts" */
/** @import { Parts, Target } from "../types.d.ts" */
/** @import { Activation, Policy } from "./activation.js" */
/** @import { Conversations } from "./conversations.js" */
/** @import { Session } from "./session.js" */

export class Description {
  #parts;
  #conversations;
  #activation;

  /** @param {Parts} parts @param {Conversations} conversations @param {Activation} activation */
  constructor(parts, conversations, activation) {
    this.#parts = parts;
    this.#conversations = conversations;
    this.#activation = activation;
  }

  /**
   * @param {Target} target
   * @param {Policy} policy
   * @param {boolean} isThorough Also finds out whether a plain conversation can be encrypted.
   * @returns {Promise<ConversationEncryption>}
   */
  async describe(target, policy, isThorough) {
    const { host, trust } = this.#parts, activation = this.#activation, view = await activation.view(target.id, true);
    const members = target.peer ? [...new Set([host.user_id, target.peer])] : view.member_ids ?? [];
    const by_default = !!view.new && host.since(target.id) === undefined && await activation.canStart(target, policy);
    if (host.since(target.id) === undefined) {
      const isAsked = isThorough || policy.startsNew && view.new;
      const { unable = [], partly = [] } = isAsked ? await activation.abilities(members, policy.needsConsent) : {};
      const plain = { encrypted: false, readers: [], waiting: [], notices: [] };
      return {
        ...plain,
        by_default,
        hooks: !!view.hooks,
        unable,
        partly_able: partly,
        changed: await trust.held(members),
      };
    }
    await this.#conversations.readyIfLocked();
    const { keyless, keys, ...state } = await this.#conversations.transact(target, async (session) => {
      await synchronize(session, false).catch(host.log.failed("synchronizing", { conversation: target.id }));
      await this.#settleNotices(session);
      const { roster, group } = session, readers = session.admission([...roster?.users.keys() ?? []]).admitted;
      const isLeftOut = !!session.unadmittedIn && !!view.active && !session.isInEpoch();
      const { admitted = [], waiting = [] } = group ? session.admission(members) : {};
      return {
        encrypted: true,
        readers,
        keys: readers.map((user) => roster?.users.get(user)),
        waiting: isLeftOut ? [host.user_id] : waiting,
        keyless: admitted.filter((user) => !roster?.users.has(user)),
        changed: await trust.held([
          ...new Set([...readers, ...members, ...awaitedUsers(session.state), ...session.heldUpBy]),
        ]),
        notices: session.head.notices.map(shown),
      };
    });
    const outside = [...state.waiting, ...keyless];
    const { unable = [] } = outside.length ? await activation.abilities(outside) : {};
    // T11: the verified key must be the one that reads here.
    const isVerified = (await trust.pins(state.readers))
      .map((pin, at) => pin?.isVerified && !pin.offered && pin.key === keys[at]);
    return { ...state, unable, verified: state.readers.filter((_, at) => isVerified[at]) };
  }

  /** A change of keys that the user has acknowledged elsewhere needs no second acknowledgement. @param {Session} session */
  async #settleNotices(session) {
    const { notices } = session.head, changes = notices.flatMap(({ pending, keys = [] }) => pending ? keys : []);
    const pins = await this.#parts.trust.pins(changes.map(([user]) => user));
    const settled = changes.filter(([, key], at) => {
      const { isSelf, former, offered, isUnconfirmed, key: pinned } = pins[at] ?? {};
      return (isSelf || former?.length) && (pinned === key || former?.includes(key)) && !offered && !isUnconfirmed;
    });
    if (!settled.length) return;
    session.amend({ notices: acknowledged(notices, ({ keys }) => keys?.every((each) => settled.includes(each))) });
  }

  /** @param {Target} target @param {number[]} [ids] All notices if undefined. */
  acknowledge(target, ids) {
    return this.#conversations.transact(target, async (session) => {
      const { notices } = session.head;
      const chosen = notices.filter(({ id = 0, pending }) => pending && (ids?.includes(id) ?? true));
      for (const [user, key] of chosen.flatMap(({ keys = [] }) => keys)) await this.#parts.trust.acknowledge(user, key);
      session.amend({ notices: acknowledged(notices, (notice) => chosen.includes(notice)) });
      await session.save();
    });
  }
}
