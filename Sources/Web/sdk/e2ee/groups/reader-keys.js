// T11 in one conversation: the account keys that it uses for its readers. A pin changes only through `adopt`, and a
// conversation uses a key only after `review` has told the user about it.

import { putInUse, retiredKeys, standingOf, standingToDecide } from "../core/pins.js";
import { accountsOf, lookUp } from "../identity/directory.js";
import { statedFormerKeys } from "./decisions.js";
import { readProofs } from "./joining.js";

/** @import { Source } from "../base/vault.js" */
/** @import { CommitFacts, Decisions, Pin, Standing } from "../core/types.d.ts" */
/** @import { Contact } from "../identity/directory.js" */
/** @import { Session } from "./session.js" */

export class ReaderKeys {
  #session;
  /** Cached for one transaction, because the log can have thousands of messages from one sender. @type {Map<string, Pin | undefined>} */
  #pins = new Map();
  /** What the directory has said in this transaction, by the key in question. @type {Map<string, Map<string, Contact>>} */
  #asked = new Map();
  /** What each user has signed about former keys, as read in this transaction. @type {Map<string, Awaited<ReturnType<typeof statedFormerKeys>>>} */
  #stated = new Map();

  /** @param {Session} session */
  constructor(session) {
    this.#session = session;
  }

  forget() {
    this.#pins.clear();
    this.#asked.clear();
    this.#stated.clear();
  }

  /** Whether this transaction has waited for the server to check a key. */
  get hasAskedServer() {
    return this.#asked.size + this.#stated.size > 0;
  }

  /** @param {string[]} user_ids @param {Source} snapshot One that this transaction has begun with. */
  async loadPins(user_ids, snapshot) {
    const pins = await this.#session.parts.trust.pins(user_ids, snapshot);
    for (const [at, user_id] of user_ids.entries()) this.#pins.set(user_id, pins[at]);
  }

  /** @param {string} user_id */
  async pin(user_id) {
    if (!this.#pins.has(user_id)) this.#pins.set(user_id, (await this.#session.parts.trust.pins([user_id]))[0]);
    return this.#pins.get(user_id);
  }

  /** By what this device knows already. @param {string} user_id @param {string} key @returns {Promise<Standing>} */
  async standing(user_id, key) {
    return standingOf(await this.pin(user_id), key, this.#session.inUse.get(user_id));
  }

  /** @param {string} user_id @param {Standing} standing */
  async toDecide(user_id, standing) {
    return standingToDecide(standing, await this.pin(user_id), this.#session.inUse.get(user_id));
  }

  /**
   * Whose key a device counts under. Any member can certify a device under a made-up key, so an unknown one counts only
   * if the directory lists it, or its user has retired it. A device that has outlasted it counts under the listed one.
   * @param {{ user_id: string, account_key: string, signature_key?: string }} device
   * @returns {Promise<{ standing: Standing, account: string }>}
   */
  async attribute({ user_id, account_key: key, signature_key }) {
    const { host } = this.#session.parts, name = `${user_id} ${key}`, before = await this.standing(user_id, key);
    let account = key;
    if ((before === "unknown" || before === "retired") && user_id !== host.user_id) {
      const isFirst = !this.#asked.has(name), contacts = this.#asked.get(name) ?? await lookUp(host, [user_id]);
      const { account_key: listed, devices = [] } = contacts.get(user_id) ?? {};
      this.#asked.set(name, contacts);
      if (devices.some((each) => each.signature_key === signature_key)) {
        account = String(listed);
      }
      const isNews = listed === account && (isFirst || await this.standing(user_id, account) === "unknown");
      if (isNews || isFirst && !await this.pin(user_id)) await this.adopt(accountsOf(contacts));
    }
    const standing = await this.standing(user_id, account);
    return { standing: standing === "unknown" && await this.#isRetired(user_id, key) ? "retired" : standing, account };
  }

  /** @param {string} user_id @param {string} key */
  async #isRetired(user_id, key) {
    const session = this.#session, pin = await this.pin(user_id);
    if (!pin) return false;
    // They may have named it in another conversation.
    if (pin.retired?.includes(key)) return true;
    const stated = this.#stated.get(user_id) ??
      await statedFormerKeys(session, (await readProofs(session)).commits, user_id);
    this.#stated.set(user_id, stated);
    return retiredKeys(pin, stated).includes(key);
  }

  /** A key that its user has retired is held if it returns (T15). @param {Pick<CommitFacts, "author" | "account">} origin @param {Decisions | undefined} decisions */
  async noteRetired({ author, account }, { former_keys } = {}) {
    const { host, trust } = this.#session.parts;
    if (!author || !account || !former_keys || author === host.user_id) return;
    await trust.noteStatement(author, { account, former_keys });
    this.#pins.delete(author);
  }

  /** Takes the directory's keys as those to encrypt to. Returns the users whose keys are held. @param {Map<string, string>} accounts @param {string[]} users */
  async adopt(accounts, users = [...accounts.keys()]) {
    await this.#session.parts.trust.take("listed", accounts);
    return this.review(users);
  }

  /** Puts these users' pinned keys in use, with a notice for each change. Returns those whose keys are held. @param {string[]} users */
  async review(users) {
    const session = this.#session, pins = await session.parts.trust.pins(users), { generation, epoch } = session.head;
    const inUse = new Map(session.inUse), news = [];
    for (const [at, user] of users.entries()) {
      const pin = pins[at];
      this.#pins.set(user, pin);
      if (!pin) continue;
      const next = { generation, epoch: session.roster?.users.get(user) === pin.key ? epoch : epoch + 1 };
      const result = putInUse(inUse.get(user), pin, next), isPending = !!(pin.offered || pin.isUnconfirmed);
      const key = pin.offered ?? pin.key, last = this.#lastNoticeOf(user, pin);
      inUse.set(user, result.inUse);
      const isTold = last?.keys?.some(([, each]) => each === key) && (last.pending || !isPending);
      if (result.isNews && !isTold) news.push({ user, key, isPending });
      // It was announced early, and belongs below the messages under the former key.
      else if (result.isNews && last) session.moveToEnd(last);
    }
    if (users.some((user) => inUse.get(user) !== session.inUse.get(user))) session.replace({ inUse });
    if (news.length) {
      const user_ids = news.map(({ user }) => user);
      const keys = news.map(({ user, key }) => /** @type {[string, string]} */ ([user, key]));
      session.notify({ kind: "keys_changed", user_ids, keys }, news.some(({ isPending }) => isPending));
    }
    return users.filter((_, at) => pins[at]?.offered);
  }

  /** Call it at the end of the log. Until then, what was sent under a former key may be from before its replacement. */
  async reviewAll() {
    const session = this.#session, { head, roster, inUse, pinsVersion } = session, { host, identity } = session.parts;
    const isOwnCurrent = !identity.accountKey || inUse.get(host.user_id)?.key === identity.accountKey;
    if (!roster || head.pinsVersion === pinsVersion && isOwnCurrent) return;
    await this.review([...new Set([host.user_id, ...inUse.keys(), ...roster.users.keys()])]);
    session.amend({ pinsVersion });
  }

  /** A former key has been taken as still in use. The server may never let the log reach its successor. @param {string} user_id */
  async announce(user_id) {
    const pin = await this.pin(user_id), { key = "", isUnconfirmed = false } = pin ?? {};
    if (this.#lastNoticeOf(user_id, pin)?.keys?.some(([, each]) => each === key)) return;
    this.#session.notify({ kind: "keys_changed", user_ids: [user_id], keys: [[user_id, key]] }, isUnconfirmed);
  }

  /** Tells the user, once, that something has come under a key that is not its user's. @param {string} user_id @param {string} key */
  reportForeign(user_id, key) {
    const session = this.#session;
    const isNoticed = session.head.notices.some(({ keys }) => keys?.some(([, each]) => each === key));
    if (!isNoticed) session.notify({ kind: "keys_changed", user_ids: [user_id], keys: [[user_id, key]] });
  }

  /** Skips those of `reportForeign`, which do not change the key in use. @param {string} user @param {Pin | undefined} pin */
  #lastNoticeOf(user, pin) {
    const known = [pin?.key, pin?.offered, ...pin?.former ?? [], ...pin?.passed ?? []];
    return this.#session.head.notices.findLast(({ kind, user_ids, keys }) =>
      kind === "keys_changed" && user_ids.includes(user) && (!keys || keys.some(([, key]) => known.includes(key)))
    );
  }
}
