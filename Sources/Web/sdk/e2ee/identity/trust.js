// The only owner of pins (T11). It stores what core/pins.js decides. Every change of a key has a new version, by which
// all conversations, in all tabs, notice that they must check their groups and tell their user.

import { random } from "../../../mls/crypto.js";
import { encode } from "../base/encoding.js";
import { namedBy, nextPin, pinUnder, retiredKeys, verificationOf, withStatement } from "../core/pins.js";
import { upgradedPin } from "../legacy/records.js";
import { CLOCK_SKEW_MAX_MS } from "./account-records.js";
import { accountsOf, lookUp } from "./directory.js";

/** @import { Source, Vault } from "../base/vault.js" */
/** @import { Pin, PinEvent, Statement, Verification } from "../core/types.d.ts" */
/** @import { Host } from "../types.d.ts" */
/** @import { AccountRecords } from "./account-records.js" */
/** @import { Identity } from "./identity.js" */

export const PINS_VERSION = "pins version";
const STATEMENTS = "former keys ";
const PINS_MAX = 100_000;

/** @typedef {{ host: Host, vault: Vault, identity: Identity, choices: AccountRecords }} Parts */

/** What `pins` reads from the vault. @param {string[]} user_ids */
export const pinNames = (user_ids) => user_ids.flatMap((user) => ["pin " + user, STATEMENTS + user]);

/** @param {Pin | undefined} pin @param {Statement[] | undefined} statements */
function withRetired(pin, statements) {
  if (!pin || !statements) return pin;
  const outdated = namedBy([pin.offered ?? pin.key, ...pin.passed ?? []], statements);
  return { ...pin, retired: retiredKeys(pin, statements), outdated };
}

export class Trust {
  #parts;
  #onChange;
  /** @type {Map<string, Promise<void>>} */
  #meetings = new Map();

  /** @param {Parts} parts @param {(user_ids: string[]) => void} onChange Their keys have changed, or have been decided on. */
  constructor(parts, onChange) {
    this.#parts = parts;
    this.#onChange = onChange;
  }

  /** @param {string[]} user_ids @param {Source} source @returns {Promise<(Pin | undefined)[]>} */
  async pins(user_ids, source = this.#parts.vault) {
    const { host, identity: { accountKey: key, formerAccountKeys: former } } = this.#parts;
    const stored = await source.get(pinNames(user_ids), ["pin ", STATEMENTS]);
    const own = key ? { key, former, isSelf: true } : undefined;
    return user_ids.map((user, at) => {
      return user === host.user_id ? own : withRetired(pinUnder(upgradedPin(stored[2 * at]), key), stored[2 * at + 1]);
    });
  }

  /** Pins the directory's key for a user who has no pin yet. Concurrent calls share one lookup. @param {string} user_id */
  async meet(user_id) {
    if ((await this.pins([user_id]))[0]) return;
    const meeting = this.#meetings.get(user_id) ?? lookUp(this.#parts.host, [user_id])
      .then((contacts) => this.take("met", accountsOf(contacts))).finally(() => this.#meetings.delete(user_id));
    this.#meetings.set(user_id, meeting);
    await meeting;
  }

  /** Those of these users whose keys wait for a decision. @param {string[]} user_ids */
  async held(user_ids) {
    const pins = await this.pins(user_ids);
    return user_ids.filter((_, at) => pins[at]?.offered);
  }

  /**
   * Takes keys that are about to be used. Only a session may take `listed` ones, because it raises the notices.
   * At a first or a changed key, what the user has decided on other devices comes first.
   * @param {"met" | "listed"} type
   * @param {Map<string, string>} accounts
   */
  async take(type, accounts) {
    const users = [...accounts.keys()], pins = await this.pins(users);
    const unsure = users.filter((user, at) => {
      const pin = pins[at];
      return !pin ||
        type === "listed" && (pin.decidedAt === undefined || pin.key !== accounts.get(user) || pin.offered);
    });
    // Reading does not depend on the archive. The first message to this user looks again.
    const decisions = await this.#decisions(unsure)
      .catch((error) =>
        type === "met" ? void this.#parts.host.log.failed("fetching verifications")(error) : Promise.reject(error)
      );
    await this.#apply(unsure, (user) => {
      const synchronized = decisions?.get(user) ?? [];
      return [
        ...synchronized,
        { type, key: String(accounts.get(user)), now: this.#parts.host.clock.now() },
        ...synchronized,
      ];
    });
  }

  /** Takes over what the user has decided on other devices. @param {string} user_id */
  async synchronize(user_id) {
    const decisions = await this.#decisions([user_id]);
    await this.#apply([user_id], (user) => decisions.get(user) ?? []);
  }

  /**
   * Stores the verifications that the user has made on other devices, so that they outlast the secret. A thief could
   * have made one, so it must be of a key that this device has pinned itself, and it replaces no other device's pin.
   */
  async collectVerifications() {
    const { vault, choices } = this.#parts;
    const users = (await vault.list("pin ", PINS_MAX)).map(([name]) => name.slice("pin ".length));
    const names = users.map((user) => "verification " + user);
    const [found, pins] = await Promise.all([choices.fetch(names, false), this.pins(users)]);
    for (const [at, choice] of found.entries()) {
      if (!choice?.isVerified || choice.key !== pins[at]?.key || pins[at]?.borrowedUnder) continue;
      await choices.put(names[at], { ...choice, isCarried: true });
    }
  }

  /** @param {string[]} user_ids @returns {Promise<Map<string, PinEvent[]>>} */
  async #decisions(user_ids) {
    const { host, identity, choices } = this.#parts, users = user_ids.filter((user) => user !== host.user_id);
    const found = identity.proof && users.length
      ? await choices.fetch(users.map((user) => "verification " + user), false)
      : [];
    return new Map(found.map((choice, at) => {
      const verification = /** @type {Verification | undefined} */ (choice?.key ? choice : undefined);
      return [users[at], [{ type: "synchronized", verification, account: String(identity.accountKey) }]];
    }));
  }

  /** A message has come from this user under a key that the directory does not list. @param {string} user_id */
  contradict(user_id) {
    return this.#apply([user_id], () => [{ type: "contradicted" }]);
  }

  /** It counts as soon as its key is pinned. @param {string} user_id @param {Statement} statement */
  noteStatement(user_id, statement) {
    const { vault } = this.#parts;
    return vault.lock("pins", async () => {
      const [pin, before = []] = await vault.get(["pin " + user_id, STATEMENTS + user_id]);
      const after = withStatement(before, statement, pin);
      if (after !== before) await vault.write([[STATEMENTS + user_id, after]], true);
    });
  }

  /** The user has seen the notice of this key. @param {string} user_id @param {string} key */
  acknowledge(user_id, key) {
    return this.#apply([user_id], () => [{ type: "acknowledged", key }]);
  }

  /** The user has verified this key, or has accepted it without that. @param {string} user_id @param {string} key @param {boolean} isVerified */
  async decide(user_id, key, isVerified) {
    const { host, choices } = this.#parts, [pin] = await this.pins([user_id]);
    // A decision from a time with a wrong date must not postdate this one.
    const now = host.clock.now(), isPostdated = Number(pin?.decidedAt) > now + CLOCK_SKEW_MAX_MS;
    const verification = verificationOf(pin && isPostdated ? { ...pin, decidedAt: 0 } : pin, { key, isVerified }, now);
    await choices.put("verification " + user_id, verification);
    await this.#apply([user_id], () => [{ type: "decided", verification }]);
    await choices.upload();
  }

  /** @param {string[]} user_ids @param {(user_id: string) => PinEvent[]} eventsOf */
  async #apply(user_ids, eventsOf) {
    const { host, vault } = this.#parts, users = user_ids.filter((user) => user !== host.user_id);
    if (!users.length) return;
    const changed = await vault.lock("pins", async () => {
      const before = await this.pins(users);
      const statements = await vault.get(users.map((user) => STATEMENTS + user), [STATEMENTS]);
      const after = users.map((user, at) =>
        eventsOf(user).reduce((pin, event) => {
          const next = nextPin(pin, event);
          return next === pin ? pin : withRetired(next, statements[at]);
        }, before[at])
      );
      const changed = users.filter((_, at) =>
        before[at] && (before[at].key !== after[at]?.key || before[at].offered !== after[at]?.offered)
      );
      /** @type {[string, unknown][]} */
      const changes = after.flatMap((pin, at) =>
        pin && pin !== before[at] ? [["pin " + users[at], { ...pin, retired: undefined, outdated: undefined }]] : []
      );
      if (changed.length) changes.push([PINS_VERSION, encode(random(12))]);
      if (changes.length) await vault.write(changes, true);
      return changed;
    });
    for (const user of changed) host.log.note("pin changed", { user });
    if (changed.length) this.#onChange(changed);
  }
}
