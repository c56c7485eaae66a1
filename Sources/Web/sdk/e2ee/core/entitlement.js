// T12: which earlier messages a member may be given the keys of. A request and its range are the server's claims, so they
// only narrow what this device knows itself. Receipts decide nothing.

import { isBefore } from "./epochs.js";

/** @import { Admission, EpochNumber, KeyInUse } from "./types.d.ts" */

/** The seqs that one request for history covers. The newcomer asks again for older ones. */
export const HISTORY_MAX = 10_000;
/** Allows for the messages between a member's joining and its admission. */
const ADMISSION_DELAY_SEQS = 50;

/**
 * @typedef {object} Member
 * @property {{ user_id: string, first_seq: number, joined_seq: number, delivered_seq: number }} range
 * @property {number} admittedAt
 * @property {Admission} [admittedIn] Undefined in a direct conversation.
 * @property {KeyInUse} inUse
 * @property {EpochNumber} firstIn This device's first epoch in the conversation.
 * @property {{ admittedIn?: Admission, inUse?: KeyInUse }} [admitter] The member who has admitted this one.
 */

/**
 * `ask` needs the user's agreement. So does `again`, for the only key that this device has seen the member use. `leave`
 * is for another device to decide.
 * @typedef {"give" | "ask" | "again" | "leave" | "keep"} Verdict
 */

/**
 * For one of this user's messages that the member claims to have missed.
 * @param {{ seq: number, sealedIn: EpochNumber | undefined, waiting?: string[], isSealedHere: boolean, isWitnessed?: boolean, isNamed?: boolean }} body `waiting`
 *   are the members whom its sender could not reach, because they had no admission or no keys. Only the device that
 *   sealed a body knows which keys could read it: the server can invent a group, or put a leaf under another key.
 * @param {Member} member
 * @returns {Verdict}
 */
export function verdictOnMissed({ seq, sealedIn, waiting = [], isSealedHere, isWitnessed, isNamed }, member) {
  const { range, admittedAt, admittedIn, inUse, firstIn } = member, wasWaiting = waiting.includes(range.user_id);
  const isSince = (/** @type {EpochNumber | undefined} */ epoch) => !epoch || !!sealedIn && !isBefore(sealedIn, epoch);
  const wasMeant = seq > admittedAt && isSince(admittedIn) || wasWaiting;
  if (!wasMeant || seq <= range.joined_seq) return "keep";
  const seemsSameKey = isSince(firstIn) && isSince(inUse.since);
  if (isSealedHere ? seemsSameKey : wasWaiting && !inUse.since && seq > range.delivered_seq) return "give";
  if (!seemsSameKey && seq > range.delivered_seq) return "ask";
  // Somebody with new keys has missed only what never arrived.
  if (!isNamed || isSealedHere || !isSince(inUse.since)) return "keep";
  if (isWitnessed && seemsSameKey && !inUse.since) return "again";
  return seq > range.delivered_seq ? "ask" : "leave";
}

/**
 * The seqs of the history that a newcomer may get, newest first. There are none if the second is the larger.
 * @param {Member} member
 * @param {number} allowed How many earlier messages the group shows.
 * @param {number} before
 * @returns {[newest: number, oldest: number]}
 */
export function historySeqs({ range, admittedAt }, allowed, before) {
  const newest = Math.min(admittedAt, range.joined_seq - 1, before - 1);
  const claimed = Math.max(1, range.first_seq, newest - HISTORY_MAX + 1);
  return [newest, allowed ? Math.max(claimed, admittedAt - allowed - ADMISSION_DELAY_SEQS) : claimed];
}

/**
 * The server can put a user's real leaves under a key that it has changed, so for a user who has had other keys only
 * the admission's own word counts.
 * @param {Admission} admission
 * @param {KeyInUse} inUse
 */
const isAdmittedKey = (admission, { key, since, isChanged }) =>
  (!isChanged || !!admission.isInvited) && (admission.key ? admission.key === key : !since);

/**
 * For a message of that history. Without agreement, it goes only to the key with which this device saw the newcomer
 * admitted, and only if the members have signed the setting. The server can invent a member's new key, and members for
 * a new device, so whoever admitted the newcomer must be this user, or must have been able to read the message.
 * @param {EpochNumber | undefined} witnessedIn The message's epoch, if this device has its key from its own group.
 * @param {Member} member
 * @param {number} allowed
 * @param {string | undefined} account This user's key.
 * @returns {Verdict}
 */
export function verdictOnHistory(witnessedIn, { admittedIn, inUse, firstIn, admitter }, allowed, account) {
  const isSeen = !!admittedIn && isBefore(firstIn, admittedIn) && !isBefore(admittedIn, inUse.since ?? firstIn);
  if (!allowed || !isSeen || !isAdmittedKey(admittedIn, inUse)) return "ask";
  if (account && admittedIn.account === account) return "give";
  // Dismissing a notice is no agreement to share, and the server can show the admitter the same false key.
  if (inUse.since && !admittedIn.isInvited) return "ask";
  // A changed key can admit itself, also by its own link and after its notice was dismissed, so it vouches for nobody.
  const couldRead = witnessedIn && admitter?.admittedIn && admitter.inUse && !admitter.inUse.since &&
    admitter.inUse.key === admittedIn.account && isAdmittedKey(admitter.admittedIn, admitter.inUse) &&
    [admitter.admittedIn, firstIn].every((epoch) => !isBefore(witnessedIn, epoch));
  return couldRead ? "give" : "ask";
}

/** How many earlier messages a group's settings show to a newcomer. @param {{ history?: string, history_last?: number }} [settings] */
export function historyAllowed({ history, history_last = 0 } = {}) {
  if (history === "all") return Number.MAX_SAFE_INTEGER;
  return history === "last" && Number.isSafeInteger(history_last) ? Math.max(0, history_last) : 0;
}
