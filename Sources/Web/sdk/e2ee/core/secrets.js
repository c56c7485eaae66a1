// The account's secrets, as one device knows them. Secrets carry no sequence number, and the server can list any of them
// as current, so a device orders them only by proof: what it has replaced itself, and what a later secret lists. Three
// rules follow. A secret that is known to be replaced never returns (T15). One that another device has made counts only
// once the user has confirmed or entered it (T14). No archive key is stored under a secret that may be older than it.

import { heirsAmong } from "./devices.js";
import { FORMER_MAX } from "./pins.js";

/** @import { OwnDevice, Secret, SecretEvent, Secrets, SecretStanding } from "./types.d.ts" */

/** A backup has at most this many archive keys. */
export const BACKUP_KEYS_MAX = 200;
const SKIPPED_MAX = 2_000;

/** @type {Secrets} */
export const NO_SECRETS = { replaces: [], owned: [], earlier: [], skipped: [], entered: [], learned: 0 };

/** @param {(string | undefined)[][]} lists */
const union = (...lists) => [...new Set(lists.flat().filter((key) => key !== undefined))];

/** The secret with which this device may act for the account. @param {Secrets} state */
export const usable = ({ present, retired }) => retired ? undefined : present;

/** The secret that waits for the user's confirmation. Proof of its replacement can come at any time. @param {Secrets} state */
export function offeredSecret(state) {
  const last = state.offered?.at(-1)?.secret;
  return last && !isFormer(state, last) ? last : undefined;
}

/** The archive keys that open records, the present one first. @param {Secrets} state */
export const openingKeys = ({ present, earlier, entered }) => present ? [present.archive, ...earlier, ...entered] : [];

/** The archive keys that the present secret's backup may have. @param {Secrets} state */
export const sealableKeys = ({ inherited, earlier }) => (inherited ?? earlier).slice(-BACKUP_KEYS_MAX);

/** The archive keys for the backup of `next`. It is new, so it may have any. @param {Secrets} state @param {string[]} backup The present secret's. */
export const keysForNext = ({ earlier, offered = [], present }, backup) =>
  union(earlier, backup, offered.map(({ secret }) => secret.archive), [present?.archive]).slice(-BACKUP_KEYS_MAX);

/** Whether this device has proof that a secret was replaced. @param {Secrets} state @param {Secret} secret */
export const isFormer = ({ present, retired, replaces, earlier, skipped }, { account, archive }) =>
  account === present?.account
    ? !!retired
    : replaces.includes(account) || earlier.includes(archive) || skipped.includes(archive);

/** What a secret that the user has entered is. @param {Secrets} state @param {Secret} secret @param {string | undefined} listed @returns {SecretStanding} */
export function standingOf(state, secret, listed) {
  const isListed = secret.account === listed;
  if (!isFormer(state, secret)) return isListed ? "current" : "unknown";
  return isListed && !state.retired ? "restored" : "former";
}

/**
 * Whether `secret` may take the place of the key that the directory lists. Another device's new key is left alone.
 * @param {Secrets} state @param {Secret} secret @param {string | undefined} listed
 */
export function mayPublish({ replaces, present, next }, secret, listed) {
  const ofNext = secret.account === next?.secret.account ? [present?.account, next.replacing] : [];
  return !listed || [secret.account, ...replaces, ...ofNext].includes(listed);
}

/** Whether the listed key may be that of a successor which this device has not found yet. @param {Secrets} state @param {string | undefined} listed */
export const seeksSuccessor = (state, listed) =>
  !!state.present && !!listed &&
  ![state.present.account, offeredSecret(state)?.account, ...state.replaces].includes(listed);

/**
 * Who gets the new secret that a sign-out calls for; undefined if none is due. If the account has another secret than
 * this device, a thief may have made that, and may have certified any device, so nobody gets it. That locks all other
 * devices, so it does not happen in the background (K8).
 * @param {Secrets} state
 * @param {{ devices: OwnDevice[], listed: string | undefined, isSigningOut?: boolean }} account
 */
export function planSuccession({ present, retired, next }, { devices, listed, isSigningOut }) {
  const revoked = devices.filter(({ isRevoked }) => isRevoked);
  if (!present || next || !revoked.length) return undefined;
  const isReset = listed !== present.account || !!retired;
  if (isReset && !isSigningOut) return undefined;
  return { heirs: isReset ? [] : heirsAmong(devices, present.account), revoked, isReset };
}

/** Whether the server knows the present secret, and nothing replaces it yet. @param {Secrets} state @param {string | undefined} listed */
export const needsRepair = ({ present, retired, next }, listed) =>
  retired === "exposed" && !next && listed === present?.account;

/** Returns `state` itself if the event changes nothing. @param {Secrets} state @param {SecretEvent} event @returns {Secrets} */
export function nextSecrets(state, event) {
  switch (event.type) {
    case "made":
      return { ...state, next: event.next };
    case "exposed":
      return { ...state, retired: "exposed" };
    case "listed":
      return withoutOvertaken(state, event.listed);
    case "refused":
      // Earlier releases note their present key as replaced before they try.
      return { ...state, next: undefined, replaces: state.replaces.filter((key) => key !== state.present?.account) };
    case "published":
      return published(state);
    case "succeeded":
      return succeeded(state, event);
    case "confirmed":
      return confirmed(state);
    case "entered":
      return entered(state, event);
    case "marker":
      return superseded(state, event.keys);
    case "backup":
      return learned(state, event.keys);
  }
}

/** @param {Secrets} state @param {(string | undefined)[]} accounts */
const replacesWith = ({ replaces }, ...accounts) => union(replaces, accounts).slice(-BACKUP_KEYS_MAX);

/** Once it is full, the oldest proofs stay: a thief can make any number of later secrets. @param {Secrets} state @param {string[]} keys */
const skippedWith = ({ skipped }, keys) => union(skipped, keys).slice(0, SKIPPED_MAX);

/** Makes `secret` the present one. @param {Secrets} state @param {Secret} secret @param {string[] | undefined} inherited @returns {Secrets} */
function take(state, secret, inherited) {
  const { present } = state, settled = { ...state, next: undefined, offered: undefined };
  if (secret.account === present?.account) return settled;
  return {
    ...settled,
    present: secret,
    retired: undefined,
    inherited,
    learned: 0,
    earlier: union(state.earlier, [present?.archive]),
    replaces: replacesWith(state, present?.account),
    owned: union(state.owned, [present?.account]).slice(-FORMER_MAX),
  };
}

/** A secret that is still on its way may be known to a device that another one has signed out since. @param {Secrets} state @param {string | undefined} listed */
function withoutOvertaken(state, listed) {
  const { next, present } = state;
  if (!next?.succession || [next.secret.account, next.replacing, present?.account, undefined].includes(listed)) {
    return state;
  }
  return { ...state, next: undefined, replaces: replacesWith(state, next.secret.account) };
}

/** @param {Secrets} state */
function published(state) {
  const { next, offered = [] } = state;
  if (!next) return state;
  const taken = take(state, next.secret, undefined);
  const skipped = skippedWith(state, offered.map(({ secret }) => secret.archive));
  return { ...taken, skipped, replaces: replacesWith(taken, next.replacing) };
}

/** @param {Secrets} state @param {SecretEvent & { type: "succeeded" }} event @returns {Secrets} */
function succeeded(state, { chain, hasFarewell, listed }) {
  if (!chain.length && !hasFarewell && !state.offered) return state;
  return {
    ...state,
    retired: state.retired ?? "replaced",
    offered: listed && chain.at(-1)?.secret.account === listed ? chain : undefined,
    skipped: skippedWith(state, chain.slice(0, -1).map(({ secret }) => secret.archive)),
  };
}

/** Whoever has made a successor had the secret before it, and so learns nothing from that one's keys. @param {Secrets} state */
function confirmed(state) {
  if (!state.offered || !offeredSecret(state)) return state;
  return state.offered.reduce(
    (before, { secret }) => take(before, secret, union(sealableKeys(before), [before.present?.archive])),
    state,
  );
}

/** @param {Secrets} state @param {SecretEvent & { type: "entered" }} event @returns {Secrets} */
function entered(state, { secret, listed, marker = [], isExposed }) {
  const standing = standingOf(state, secret, listed);
  if (standing === "current") {
    // The server supplies an exposed secret, so that confirms nothing.
    if (isExposed) return { ...take(state, secret, []), retired: "exposed" };
    return offeredSecret(state)?.account === secret.account ? confirmed(state) : take(state, secret, []);
  }
  const replaces = standing === "restored" ? replacesWith(state, secret.account) : state.replaces;
  if (standing !== "unknown" && state.replaces.includes(secret.account)) {
    return { ...state, replaces, earlier: union(state.earlier, marker, [secret.archive]) };
  }
  const keys = union(state.entered, marker, [secret.archive]).filter((key) => key !== state.present?.archive);
  return { ...superseded(state, marker), replaces, entered: keys.slice(-BACKUP_KEYS_MAX) };
}

/** @param {Secrets} state @param {string[]} marker @returns {Secrets} */
function superseded(state, marker) {
  const isReplaced = !!state.present && marker.includes(state.present.archive);
  return { ...state, skipped: skippedWith(state, marker), ...isReplaced && { retired: state.retired ?? "replaced" } };
}

/** A thief can fill the backup, so one secret adds a limited number of keys. @param {Secrets} state @param {string[]} backup */
function learned(state, backup) {
  const room = Math.max(0, BACKUP_KEYS_MAX - state.learned);
  const added = backup.filter((key) => !state.earlier.includes(key)).slice(0, room);
  const inherited = state.inherited && (backup.length ? backup : state.inherited);
  if (!added.length && String(inherited) === String(state.inherited)) return state;
  return { ...state, earlier: [...state.earlier, ...added], inherited, learned: state.learned + added.length };
}
