// Makes this device's commits: to start a generation, to join, and to match the group to the members' devices.
// A commit is stored before it is sent, and takes effect only when the log shows it.

import { concat } from "../../../mls/bytes.js";
import { createCommit } from "../../../mls/commit.js";
import { signatureKeyPair } from "../../../mls/crypto.js";
import { joinExternally } from "../../../mls/external-commit.js";
import { createGroup, describeGroup } from "../../../mls/group.js";
import { expandWithLabel } from "../../../mls/labeled.js";
import { saveEpochState, saveMessageState } from "../../../mls/storage.js";
import { segment } from "../../basics/encoding.js";
import { isDirectID } from "../../basics/ids.js";
import { batches, decode, encode } from "../base/encoding.js";
import { failure, invalid, isRejection } from "../base/errors.js";
import { expect, HANDSHAKE } from "../base/responses.js";
import { INVITES_EXTENSION } from "../base/signatures.js";
import { founded, mayUseInvite } from "../core/group-state.js";
import { catchUp, invitedBy, resolveAwaited, signDecisions, usersOf } from "./decisions.js";
import { announceAdmitted } from "./epochs.js";
import { commitsBefore, groupID, readProofs, rosterOf, stateAtJoin } from "./joining.js";
import { readLog } from "./log-reader.js";
import { isRenewalDue, membersOf, plan } from "./plan.js";
import { proveAbsent, proveInvite, rosterAfter } from "./roster.js";

/** @import { GroupState } from "../core/types.d.ts" */
/** @import { Bytes, Changes, DeviceProof, Json, PendingCommit, Proofs } from "../types.d.ts" */
/** @import { Base, Lookups, Plan } from "./plan.js" */
/** @import { Session } from "./session.js" */

/** Larger groups add devices without renewing keys, which is much cheaper. */
export const SMALL_GROUP = 50;
const ATTEMPTS_MAX = 30;
/** A group with this many devices may be one to which a member is still adding. */
const BATCH_MIN = 128;
/** How long that member may take for the next commit. */
const NEXT_BATCH_SECONDS = 15;
/** For this long after creating a group without encryption, its creator admits only those whom it named. */
const FOUNDING_MS = 3_600_000;

/** @param {Bytes} secret */
export const inviteKeys = async (secret) =>
  signatureKeyPair(await expandWithLabel(secret, "martlet invite key", new Uint8Array(0)));

/** @param {string[]} invites */
const extensionsWith = (invites) =>
  invites.length ? [{ type: INVITES_EXTENSION, data: concat(...invites.map(decode)) }] : [];

/** Makes the group current and complete, or throws. @param {Session} session */
export async function prepare(session) {
  session.checked = undefined;
  if (await synchronize(session, true)) return;
  session.parts.identity.unlocked();
  if (!session.view.active) throw failure("not_member", "this user can no longer send in this conversation");
  throw failure("not_admitted", "no member has admitted this user to the encrypted group yet");
}

/**
 * Brings this device into the current epoch. With `isSending`, also makes the group match the members' devices.
 * Returns false if the device cannot be in the group: it is locked, or its user has left or is not admitted.
 * What it has read, and its notices, are kept even if it fails.
 * @param {Session} session
 * @param {boolean} isSending
 */
export const synchronize = (session, isSending) => converge(session, isSending).finally(() => session.checkpoint());

/** @param {Session} session @param {boolean} isSending */
async function converge(session, isSending) {
  /** @type {Lookups} */
  const lookups = { unusable: new Set() };
  for (let attempts = 0; attempts < ATTEMPTS_MAX; attempts++) {
    await readLog(session, isSending || !session.group);
    await resolveAwaited(session);
    announceAdmitted(session);
    const { head, view, group, roster, state } = session;
    if (!view.active || !session.parts.identity.proof) return false;
    const isAhead = session.compareEpoch() > 0;
    if (!isAhead) session.amend({ rollbackIn: undefined });
    if (isAhead && !isLostForGood(session)) throw rolledBack(session);
    const mustStart = view.epoch === 0 || isAhead || head.isBroken && view.generation === head.generation;
    if (session.pending) {
      // It is sent again below.
    } else if (mustStart) {
      if (!isSending || !await start(session, lookups)) return false;
    } else if (group && roster && state && session.isInEpoch()) {
      if (!isSending || await reconcile(session, { generation: head.generation, group, roster, state }, lookups)) {
        return true;
      }
    } else if (!await join(session, lookups, isSending)) {
      return false;
    }
    await post(session);
  }
  throw failure("unavailable", "other members keep changing the encrypted group; retry later");
}

/**
 * K12: a rollback that outlasts its connection, or that the user has acknowledged, has lost commits. This device's state
 * has their decisions, and a new generation restates them.
 * @param {Session} session
 */
function isLostForGood({ head, view, hasSeenRollback }) {
  const notice = head.notices.findLast(({ kind }) => kind === "rollback");
  return [view.generation, head.rollbackIn].every((each) => each === head.generation) &&
    !(notice?.pending && hasSeenRollback);
}

/** @param {Session} session */
function rolledBack(session) {
  const last = session.head.notices.at(-1);
  if (last?.kind !== "rollback" || !last.pending) session.notify({ kind: "rollback", user_ids: [] });
  session.amend({ rollbackIn: session.head.generation });
  session.hasSeenRollback = true;
  session.checked = undefined;
  return failure("encryption_rollback", "the server has turned encryption off or rolled it back; nothing was sent");
}

/** Unless the server refuses it openly, a commit fixes the conversation as encrypted (T10). @param {Session} session */
async function post(session) {
  const { id, pending, parts: { host } } = session;
  if (!pending) return;
  await session.save();
  try {
    await host.request("POST", `/v1/conversations/${segment(id)}/encryption/commits`, pending.body);
  } catch (/** @type {Json} */ error) {
    if (isRejection(error) && !["stale_epoch", "unauthenticated"].includes(error.code)) {
      // An earlier attempt may have been stored.
      await readLog(session);
      session.replace({ pending: undefined });
    } else host.remember(id);
    if (error.code !== "stale_epoch") throw error;
  }
  host.remember(id);
}

/** @type {(session: Session, generation: number, result: Json, proofs: Proofs, more: Omit<PendingCommit, "body" | "epochState" | "messageState">) => void} */
function propose(session, generation, { message, welcome, groupInfo, next }, proofs, more) {
  const body = {
    generation,
    epoch: describeGroup(next).epoch - 1,
    commit: encode(message),
    welcome: welcome ? encode(welcome) : undefined,
    group_info: encode(groupInfo),
    proofs: JSON.stringify(proofs),
    peer_id: session.view.encrypted ? undefined : session.head.peer,
  };
  const pending = { body, epochState: saveEpochState(next), messageState: saveMessageState(next), ...more };
  // A device without a state adopts one only with the commit that is based on it.
  session.replace(
    session.state ? { state: more.admissions, pending: { ...pending, admissions: undefined } } : { pending },
  );
}

/**
 * Who a new generation is for; undefined if this user may not start one.
 * @param {Session} session
 * @param {GroupState | undefined} known
 */
async function startingState(session, known) {
  const { head, view } = session, { self } = session.place(), members = await membersOf(session);
  if (!view.encrypted && !known) {
    const { isEncrypted, at = 0 } = head.founders ?? {};
    const isFounder = head.founders && (isEncrypted || view.new || session.parts.host.clock.now() - at < FOUNDING_MS);
    return founded(isFounder ? [self, ...head.founders?.users ?? []] : members, view.last_seq);
  }
  const { commits } = await readProofs(session);
  // Anyone on the server's list can name users in a later commit.
  const users = [...usersOf(commits[0]), ...commits.flatMap(usersOf).filter((user) => user === self)];
  const state = known ?? await catchUp(session, commits) ??
    founded(isDirectID(session.id) ? members : users, view.last_seq);
  if (isDirectID(session.id) || state.members.has(self)) return state;
  // If nobody who could admit this user is left, the user carries on with those who were thrown out too.
  const isAbandoned = state.members.size + state.former.size > 0 && !members.some((user) => state.members.has(user));
  return isAbandoned ? session.fold(state, { type: "abandoned", seq: view.last_seq }) : undefined;
}

/** Starts the next generation. Returns false if this user is not admitted. @param {Session} session @param {Lookups} lookups @param {GroupState} [known] */
async function start(session, lookups, known) {
  const { view, parts: { identity } } = session, { proof } = identity.unlocked();
  const generation = view.generation + 1;
  if (!known && session.state) {
    known = await catchUp(session, commitsBefore((await readProofs(session)).commits, generation, 0));
    // The user is asked about the keys that the stored state waits for.
    if (known?.awaited) session.replace({ state: known });
  }
  const state = await startingState(session, known);
  session.unadmittedIn = state ? "" : attemptOf(session);
  if (!state) return false;
  const group = await createGroup(identity.device, { groupId: groupID(session, generation) });
  const roster = {
    devices: new Map([[proof.signature_key, proof]]),
    users: new Map([[proof.user_id, proof.account_key]]),
  };
  const base = { generation, group, roster, state }, planned = await plan(session, base, lookups);
  if (planned) await commit(session, base, planned, lookups, [proof]);
  return true;
}

/** @param {Session} session */
const attemptOf = ({ view, head }) => `${view.generation} ${view.epoch} ${view.member_epoch} ${head.inviteSecret}`;

/**
 * Prepares an external commit, and catches up with the group that it would join. Changes neither the state nor the group.
 * Resolves to undefined if the group info is invalid, and to "overtaken" if a commit has come since the log was read.
 * @param {Session} session
 */
async function examine(session) {
  const { view, parts: { identity } } = session, { generation, epoch } = view;
  const info = await expect(HANDSHAKE, session.get("/group-info")).catch((error) =>
    error.code === "not_found" ? undefined : Promise.reject(error)
  );
  if (info?.position > view.position) return "overtaken";
  const commits = commitsBefore((await readProofs(session)).commits, generation, epoch);
  /** @type {{ changes?: Changes }} */
  const found = {};
  const accept = (/** @type {Changes} */ changes) => (found.changes = changes).epoch === epoch;
  const options = { accept, groupId: groupID(session, generation) };
  const result = await joinExternally(identity.device, decode(info?.message), options).catch(invalid);
  const { changes } = found, before = result && changes && await rosterOf(session, generation, changes, commits);
  if (!result || !changes || !before) return undefined;
  const group = { generation, changes, roster: before, commits, seq: view.last_seq };
  return { result, changes, before, admissions: await stateAtJoin(session, group, false) };
}

/**
 * Reads the members' decisions, and commits nothing. An evicted device cannot follow the log, so it catches up instead.
 * Otherwise it could miss its own readmission, and wait for members who wait for it.
 * @param {Session} session
 */
export async function readDecisions(session) {
  for (let attempts = 0; attempts < ATTEMPTS_MAX; attempts++) {
    await readLog(session);
    const { state, view: { active, generation, epoch } } = session;
    if (!state?.isEvicted || !active || !session.parts.identity.proof || session.isInEpoch()) return;
    const entry = await examine(session);
    if (entry === "overtaken") continue;
    const caughtUp = entry?.admissions ??
      await catchUp(session, commitsBefore((await readProofs(session)).commits, generation, epoch));
    return session.replace({ state: caughtUp });
  }
}

/**
 * Joins by an external commit, or starts a generation if this one cannot be joined.
 * Returns false if the user is not admitted.
 * @param {Session} session
 * @param {Lookups} lookups
 * @param {boolean} isSending
 */
async function join(session, lookups, isSending) {
  const { head, view: { generation }, parts: { identity } } = session;
  if ([session.unadmittedIn, !isSending && session.leftOutIn].includes(attemptOf(session))) return false;
  // A device that was removed because the account has new keys must not come back with the old ones.
  await identity.publish();
  const { proof } = identity;
  if (!proof) return false;
  const entry = await examine(session);
  if (entry === "overtaken") return true;
  if (!entry) return start(session, lookups);

  const { result, changes, before, admissions } = entry, place = session.place(generation);
  /** @type {Proofs} */
  const proofs = { devices: [proof], external: true };
  if (head.inviteSecret) proofs.invite = await proveInvite(await inviteKeys(decode(head.inviteSecret)), place, proof);
  const link = await invitedBy(session, admissions, proofs, proof, { leaves: changes.added, roster: before });
  // The user may decide on a held key before the log shows this commit.
  const invited = link && { ...link, onlyIf: undefined };
  if (!invited || !mayUseInvite(admissions, invited.user, invited.key)) proofs.invite = undefined;
  const roster = await rosterAfter(place, before, result.changes, proofs, changes.added);
  if (roster) {
    propose(session, generation, result, proofs, { roster, admissions, invited, isJoining: true });
    return true;
  }
  // The group lacks this user: a member is still adding devices, or has thrown the user out without the right to.
  if (admissions.members.has(place.self)) {
    session.leftOutIn = attemptOf(session);
    if (!isSending) return false;
    if (before.devices.size >= BATCH_MIN && lookups.waitedIn !== session.leftOutIn) {
      lookups.waitedIn = session.leftOutIn;
      await nextBatch(session);
      return true;
    }
  }
  const hasStarted = await start(session, lookups, admissions);
  if (!hasStarted) session.replace({ group: undefined });
  return hasStarted;
}

/** Waits for another member's commit. @param {Session} session */
async function nextBatch(session) {
  const { generation, epoch } = session.view;
  for (let seconds = 0; seconds < NEXT_BATCH_SECONDS; seconds++) {
    await session.parts.host.clock.sleep(1_000);
    const view = await session.readView({});
    if (view.generation !== generation || view.epoch !== epoch) return;
  }
}

/** Returns true if the group needs no commit. @type {(session: Session, base: Base, lookups: Lookups) => Promise<boolean>} */
async function reconcile(session, base, lookups) {
  const { head, view } = session, { group, roster, state } = base, planned = await plan(session, base, lookups);
  if (!planned) return false;
  const withDevices = new Set([...roster.devices.values()].map(({ user_id }) => user_id));
  const absent = [...roster.users.keys()].filter((user) => !withDevices.has(user));
  // The two users of a direct conversation need no list of readers.
  const hasNews = isDirectID(session.id)
    ? planned.decisions.timer !== undefined
    : Object.keys(planned.decisions).length > 0;
  const isDue = planned.add.length || planned.remove.length || planned.isIncomplete || hasNews ||
    describeGroup(group).pendingProposals || planned.invites && !lookups.hasCarried || isRenewalDue(session) ||
    String(absent.sort()) !== String(planned.absent.map(([user]) => user).sort());
  if (isDue) {
    lookups.hasCarried ||= !!planned.invites;
    lookups.hasRemoved ||= planned.remove.length > 0;
    await commit(session, base, planned, lookups, []);
    return false;
  }
  if (head.peer && !withDevices.has(head.peer) && !session.parts.identity.hasStandby) {
    throw failure("encryption_unavailable", "the recipient has no device that could read the message", {
      user_ids: [head.peer],
    });
  }
  const recipient_devices = head.peer ? lookups.contacts?.get(head.peer)?.device_ids : undefined;
  // If the server has left somebody out, the next message checks again.
  const isComplete = !lookups.hasRemoved && [...state.members.keys()].every((user) => withDevices.has(user));
  const at = isComplete || roster.users.size > SMALL_GROUP ? session.parts.host.clock.now() : 0;
  const { admitted, waiting: unadmitted } = session.admission(await membersOf(session)), { pinsVersion } = session;
  const waiting = [...unadmitted, ...admitted.filter((user) => !session.inUse.has(user))];
  session.checked = { roster, state, pinsVersion, at, member_epoch: view.member_epoch, recipient_devices, waiting };
  session.unadmittedIn = "";
  return true;
}

/** @type {(session: Session, base: Base, plan: Plan, lookups: Lookups, own: DeviceProof[]) => Promise<void>} */
async function commit(session, base, planned, lookups, own) {
  const { generation, roster: before, state: admissions } = base, { add, remove, absent, decisions, invites } = planned;
  const { identity } = session.parts, { signatureKeys } = identity.device, place = session.place(generation);
  const group = { ...base.group, messageState: { ...base.group.messageState, proposals: [] } };
  const epoch = describeGroup(group).epoch + 1;
  const signed = await signDecisions(signatureKeys, identity.unlocked().proof, place, epoch, decisions);
  /** @type {Proofs} */
  const proofs = { devices: [...own, ...add.map(({ proof }) => proof)], decisions: signed.proof };
  if (absent.length) proofs.absent = await proveAbsent(signatureKeys, place, epoch, absent);
  const renewsKeys = !add.length || before.devices.size + add.length <= SMALL_GROUP || isRenewalDue(session);
  /** @param {Plan["add"]} added */
  const create = (added) =>
    createCommit(group, {
      accept: () => true,
      now: session.parts.host.serverTime,
      add: added.map(({ message }) => message),
      remove,
      renewKeys: renewsKeys,
      leafExtensions: invites && extensionsWith(invites),
      authenticatedData: signed.authenticatedData,
    }).catch(invalid);
  const result = await create(add);
  if (!result) return excludeCause(session, add, create, lookups);
  const roster = await rosterAfter(place, before, result.changes, proofs, group);
  if (!roster) throw failure("encryption_unavailable", "the server lists members who cannot be in this conversation");
  if (base.group === session.group) {
    // If this commit loses, the winner may refer to the pending proposals.
    const { proposals } = base.group.messageState;
    session.replace({ group: { ...result.group, messageState: { ...result.group.messageState, proposals } } });
  }
  propose(session, generation, result, proofs, {
    roster,
    admissions,
    decisions,
    renewsKeys,
    renewsStandby: isRenewalDue(session),
    isJoining: own.length > 0,
  });
}

/**
 * A member can publish a key package that conflicts with others, or leave the group in a state that allows no commit.
 * @type {(session: Session, add: Plan["add"], create: (add: Plan["add"]) => Promise<unknown>, lookups: Lookups) => Promise<void>}
 */
async function excludeCause(session, add, create, { unusable }) {
  if (!await create([])) return session.amend({ isBroken: true });
  /** @type {Plan["add"]} */
  const usable = [];
  /** Halves the list, because each trial is a whole commit. @param {Plan["add"]} devices */
  const sift = async (devices) => {
    if (await create([...usable, ...devices])) usable.push(...devices);
    else if (devices.length === 1) unusable.add(devices[0].proof.signature_key);
    else for (const half of batches(devices, Math.ceil(devices.length / 2))) await sift(half);
  };
  if (add.length) await sift(add);
}
