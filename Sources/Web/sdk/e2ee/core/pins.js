// T11: which account key counts as a contact's. An unverified contact's new key replaces the pin, with a notice. A
// verified contact's is held until the user decides, and so is a key that was replaced before (T15).

/** @import { EpochNumber, KeyInUse, Pin, PinEvent, Standing, Statement, Verification } from "./types.d.ts" */

export const FORMER_MAX = 32, EARLIER_MAX = 8;

/** @param {Pin | undefined} pin @param {string} key */
const formerBefore = (pin, key) =>
  [...new Set([...pin?.former ?? [], ...pin && !pin.isHeldAgain ? [pin.key] : []])].filter((each) => each !== key)
    .slice(-FORMER_MAX);

/** @param {Pin | undefined} pin @param {string} key The one that has followed. */
const passedBefore = (pin, key) =>
  [...new Set([...pin?.passed ?? [], pin?.offered ?? key, ...pin?.isHeldAgain ? [pin.key] : []])].filter((each) =>
    each !== key
  ).slice(-FORMER_MAX);

/** @param {Pin} pin @param {string} key */
const isEarlier = ({ key: pinned, former = [], passed = [], retired = [], outdated = [] }, key) =>
  key !== pinned && [former, passed, retired, outdated].some((keys) => keys.includes(key));

/** @param {Pin} pin @param {string} key @param {number} [now] @returns {Pin} */
function listed(pin, key, now) {
  if (key === (pin.offered ?? pin.key)) return pin;
  const passed = passedBefore(pin, isEarlier(pin, key) ? pin.key : key);
  const seen = { passed, seenAt: now, formerSeenAt: pin.seenAt };
  if (isEarlier(pin, key)) return { ...pin, ...seen, offered: key };
  if (pin.isVerified) return { ...pin, ...seen, offered: key, ...key !== pin.key && { isOvertaken: true } };
  if (key === pin.key) return { ...pin, ...seen, offered: pin.outdated?.includes(key) ? key : undefined };
  return {
    ...seen,
    key,
    former: formerBefore(pin, key),
    retired: pin.retired,
    isUnconfirmed: true,
    decidedAt: pin.decidedAt,
    borrowedUnder: pin.borrowedUnder,
  };
}

/** @param {Pin | undefined} pin @param {Verification} verification @returns {Pin} */
const decided = (pin, { key, isVerified, at }) => ({
  key,
  isVerified,
  former: formerBefore(pin, key),
  passed: passedBefore(pin, key),
  decidedAt: at,
});

/** The user's decision, as their other devices get it. @type {(pin: Pin | undefined, choice: Omit<Verification, "at">, now: number) => Verification} */
export function verificationOf(pin, choice, now) {
  const earlier = [...passedBefore(pin, choice.key), ...formerBefore(pin, choice.key)].slice(-EARLIER_MAX);
  return { ...choice, at: Math.max(now, (pin?.decidedAt ?? 0) + 1), earlier };
}

/** @param {Pin | undefined} pin @param {PinEvent & { type: "synchronized" }} event @returns {Pin | undefined} */
function synchronized(pin, { verification, account }) {
  if (!verification || verification.at <= (pin?.decidedAt ?? 0)) {
    return pin && pin.decidedAt === undefined ? { ...pin, decidedAt: 0 } : pin;
  }
  const { key, isVerified, at } = verification;
  // The decision may be older than the change that this device has seen.
  const otherSeenAt = key === (pin?.offered ?? pin?.key) ? pin?.formerSeenAt : pin?.seenAt;
  const isOvertaken = key === pin?.key && (pin.isOvertaken || (pin.offered ?? key) !== key);
  const isDoubtful = verification.isCarried && (key !== pin?.key || pin.offered);
  const hadSeenAll = [pin?.key, pin?.offered, ...pin?.former ?? [], ...pin?.passed ?? []]
    .every((each) => !each || each === key || verification.earlier?.includes(each));
  // A fast clock must not let an earlier decision replace a verified key.
  const isBlind = pin?.isVerified && key !== pin.key && !verification.earlier?.includes(pin.key);
  if (pin && (isEarlier(pin, key) || isOvertaken || isDoubtful || isBlind || at < Number(otherSeenAt) && !hadSeenAll)) {
    return { ...pin, decidedAt: at, ...isVerified && { isVerified, offered: pin.offered ?? pin.key } };
  }
  const isBorrowed = pin && (pin.offered || key !== pin.key || pin.isVerified && !isVerified);
  return { ...decided(pin, verification), borrowedUnder: isBorrowed ? account : pin?.borrowedUnder };
}

/**
 * A thief can decide in the user's name. So a key that counts only by another device's decision is held once the
 * secret has been replaced.
 * @param {Pin | undefined} pin
 * @param {string | undefined} account The user's own key.
 * @returns {Pin | undefined}
 */
export const pinUnder = (pin, account) =>
  pin?.borrowedUnder && pin.borrowedUnder !== account
    ? { ...pin, isVerified: true, offered: pin.offered ?? pin.key, isHeldAgain: true, borrowedUnder: undefined }
    : pin;

/** Returns the same object if nothing changes. @param {Pin | undefined} pin @param {PinEvent} event @returns {Pin | undefined} */
export function nextPin(pin, event) {
  switch (event.type) {
    case "met":
      return pin ?? { key: event.key, seenAt: event.now };
    case "listed":
      return pin ? listed(pin, event.key, event.now) : { key: event.key, seenAt: event.now };
    case "contradicted":
      return pin?.isVerified && !pin.offered ? { ...pin, offered: pin.key } : pin;
    case "acknowledged":
      return pin?.isUnconfirmed && pin.key === event.key ? { ...pin, isUnconfirmed: false } : pin;
    case "decided":
      return decided(pin, event.verification);
    case "synchronized":
      return synchronized(pin, event);
  }
}

/** @param {Pin | undefined} pin @param {string} key @param {KeyInUse} [inUse] @returns {Standing} */
export function standingOf(pin, key, inUse) {
  if (!pin) return "unknown";
  if (key === pin.key) return pin.isHeldAgain ? "held" : "current";
  if (pin.former?.includes(key)) {
    return inUse?.key === key && (pin.isUnconfirmed || pin.isSelf) ? "former" : "retired";
  }
  return key === pin.offered ? "held" : "unknown";
}

/**
 * The same for a key that decides in a group. Once the conversation has reached a held key, the pinned one may be a thief's.
 * @param {Standing} standing
 * @param {Pin | undefined} pin
 * @param {KeyInUse} [inUse]
 * @returns {Standing}
 */
export const standingToDecide = (standing, pin, inUse) =>
  standing === "current" && pin?.offered && inUse?.offered ? "retired" : standing;

/** Whether the user has accepted this key, or one that names it as an earlier one. @param {Pin | undefined} pin @param {string} key */
export const isAccepted = (pin, key) =>
  !!pin && !pin.offered && [pin.key, ...pin.former ?? [], ...pin.retired ?? []].includes(key);

/**
 * The keys that a user had before, by the word of a key that is or was pinned, or of one that such a key names. They
 * count as retired, so that a device which never saw them can tell them from made-up ones.
 * @param {Pin} pin
 * @param {Statement[]} statements
 */
export const retiredKeys = ({ key, former = [] }, statements) =>
  [...new Set([...former, ...namedBy([key, ...former], statements)])].filter((each) => each !== key);

/** The keys that these have named as former ones, also through one another. @param {string[]} signers @param {Statement[]} statements */
export function namedBy(signers, statements) {
  const known = new Set(signers), named = new Set();
  // A set's iterator also visits what is added meanwhile.
  for (const signer of known) {
    for (const each of statements.flatMap(({ account, former_keys }) => account === signer ? former_keys : [])) {
      known.add(each);
      named.add(each);
    }
  }
  return /** @type {string[]} */ ([...named]);
}

/** Returns the same list if it has this already. The pinned key's statement outlasts a flood. @param {Statement[]} statements @param {Statement} statement @param {Pin | undefined} pin */
export function withStatement(statements, { account, former_keys }, pin) {
  const known = statements.find((each) => each.account === account)?.former_keys ?? [];
  if (former_keys.every((key) => known.includes(key))) return statements;
  const merged = { account, former_keys: [...new Set([...known, ...former_keys])].slice(-2 * FORMER_MAX) };
  return [...statements.filter((each) => each.account !== account), merged]
    .filter((each, at, { length }) => at >= length - FORMER_MAX || each.account === pin?.key);
}

/**
 * The key whose safety number the user is shown: the one that reads, or that will if the user accepts it.
 * @param {Pin} pin
 * @param {string | undefined} listedKey The directory's.
 */
export function shownKey(pin, listedKey) {
  const { key, offered, isVerified } = listedKey && (pin.isVerified || pin.offered) ? listed(pin, listedKey) : pin;
  return { key: offered ?? key, verified: !!isVerified && !offered, changed: !!(offered ?? pin.offered) };
}

/** A key that was held again when it was replaced is only among the passed ones. @param {Pin} pin */
export const hasHadOtherKeys = ({ former, passed }) => !!(former?.length || passed?.length);

/** An epoch that has another key for the user was not meant for this one. @type {(inUse: KeyInUse, key: string | undefined, entered: EpochNumber) => KeyInUse} */
export const inEpoch = (inUse, key, { generation, epoch }) =>
  key === inUse.key || !key && !inUse.since ? inUse : { ...inUse, since: { generation, epoch: epoch + 1 } };

/**
 * Brings a conversation's key for a user in line with the pin. `isNews` calls for a notice.
 * @param {KeyInUse | undefined} inUse
 * @param {Pin} pin
 * @param {EpochNumber} next The first epoch that can have the key.
 * @returns {{ inUse: KeyInUse, isNews: boolean }}
 */
export function putInUse(inUse, pin, next) {
  const { key, offered, isUnconfirmed = false } = pin;
  if (inUse?.key === key) {
    const isSame = inUse.offered === offered;
    return { inUse: isSame ? inUse : { ...inUse, offered }, isNews: !isSame && !!offered };
  }
  const isChanged = !!inUse || isUnconfirmed;
  return {
    inUse: { key, offered, since: isChanged || hasHadOtherKeys(pin) ? next : undefined, isChanged },
    isNews: isChanged && inUse?.offered !== key || !!offered,
  };
}
