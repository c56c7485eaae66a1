// Takes a commit from the log: this device's own, one that it can follow, or one that welcomes it.

import { describeGroup, roster as leavesOf } from "../../../mls/group.js";
import { describeMessage, processMessage } from "../../../mls/messages.js";
import { loadGroup } from "../../../mls/storage.js";
import { joinGroup } from "../../../mls/welcome.js";
import { isDirectID, isPeerOf } from "../../basics/ids.js";
import { decode, encode } from "../base/encoding.js";
import { invalid, unlessRefused } from "../base/errors.js";
import { expect, HANDSHAKE } from "../base/responses.js";
import { compareEpochs } from "../core/epochs.js";
import { founded, mayDecide } from "../core/group-state.js";
import { inEpoch } from "../core/pins.js";
import { authorship, boundDecisions, invitedBy } from "./decisions.js";
import { commitsBefore, groupID, readProofs, rosterOf, stateAtJoin, welcomesDevice } from "./joining.js";
import { parseProofs } from "./proofs.js";
import { leafLinks, rosterAfter } from "./roster.js";

/** @import { GroupState } from "../core/types.d.ts" */
/** @import { Group, LogEntry, LoggedCommit, PendingCommit, Roster } from "../types.d.ts" */
/** @import { Session } from "./session.js" */

/** @typedef {{ generation: number, group: Group, roster: Roster, state: GroupState, isJoining?: boolean, chosen?: string[] }} Next `chosen` are those whom this device has admitted. */
/** @typedef {{ roster?: Roster, state?: GroupState, distrusted: string[] }} Previous */

/** If it throws, the commit can be taken again. @param {Session} session @param {LogEntry} entry @param {number} after Where this page of the log began. */
export async function takeCommit(session, entry, after) {
  const { pending, group, parts: { host } } = session;
  const commit = { ...entry, proofs: parseProofs(entry.proofs) }, order = compareEpochs(commit, session.head);
  let next;
  if (pending && pending.body.commit === commit.message) next = own(session, commit, pending);
  else if (group && order === 0) next = await follow(session, commit, group);
  if (!next && order >= 0 && welcomesDevice(session, commit)) next = await takeWelcome(session, commit);
  if (!next) return;
  const previous = { roster: session.roster, state: session.state, distrusted: session.head.distrusted };
  enter(session, commit, next);
  session.amend({ epochStart: after });
  if (session.kind) return;
  announceReaders(session, commit, next, previous);
  // The keys are checked again before anything is sent, and when a message arrives.
  await checkKeys(session, previous).catch(host.log.failed("checking new keys", { conversation: session.id }));
}

/** @param {Session} session @param {LoggedCommit} commit @param {PendingCommit} pending @returns {Next} */
function own(session, { after_seq: seq, position }, pending) {
  const { self } = session.place(), { generation } = pending.body, epoch = pending.body.epoch + 1;
  const { roster, decisions = {}, invited, isJoining } = pending;
  const chosen = session.head.admitting.map(([user]) => user).filter((user) => decisions.admit?.includes(user));
  const facts = { generation, epoch, seq, author: self, account: roster.users.get(self), decisions, invited };
  const before = session.state ?? pending.admissions ?? founded(roster.users.keys(), seq);
  const state = session.fold(before, { type: "commit", isOwn: true, ...facts });
  const { clock, restoredAs } = session.parts.host;
  if (pending.renewsKeys !== false) session.amend({ renewedAt: clock.now(), ...restoredAs && { restoredAs } });
  if (pending.renewsStandby) session.amend({ renewedAfter: position - 1 });
  return { generation, group: loadGroup(pending.epochState, pending.messageState), roster, state, isJoining, chosen };
}

/** Whatever is wrong with a commit, it is only invalid. @param {Session} session @param {LoggedCommit} commit @param {Group} group @returns {Promise<Next | undefined>} */
async function follow(session, { message, proofs, generation, after_seq: seq, timestamp }, group) {
  const before = /** @type {Roster} */ (session.roster), known = /** @type {GroupState} */ (session.state);
  let isOwn = false;
  const result = await processMessage(group, decode(message), { accept: () => true })
    .catch((error) => void (isOwn = error?.code === "own_message"));
  const changes = result?.type === "removed" || result?.type === "commit" && !describeGroup(result.group).isClosed
    ? result.changes
    : undefined;
  const roster = changes && proofs && await rosterAfter(session.place(), before, changes, proofs, group).catch(invalid);
  const { isValid, decisions } = changes && proofs ? await boundDecisions(changes.authenticatedData, proofs) : {};
  if (!result || !changes || !proofs || !roster || !isValid) {
    // A store from a backup cannot follow the commits that this device has made since, so it joins again.
    if (isOwn) return void session.replace({ group: undefined, pending: undefined });
    if (!session.head.isBroken) session.notify({ kind: "commit_rejected", user_ids: [], seq, timestamp });
    return void session.amend({ isBroken: true });
  }
  const committer = encode(changes.committer.signatureKey), tree = () => ({ leaves: leavesOf(group), roster: before });
  const facts = changes.kind === "externalCommit"
    ? { invited: await invitedBy(session, known, proofs, roster.devices.get(committer), tree()) }
    : {
      ...await authorship(session, before.devices.get(committer)),
      decisions,
      added: [...roster.users.keys()].filter((user) => !before.users.has(user)),
    };
  if ("decisions" in facts) await session.keys.noteRetired(facts, decisions);
  const epoch = describeGroup(group).epoch + 1;
  const state = session.fold(known, { type: "commit", generation, epoch, seq, ...facts });
  if (result.group) return { generation, group: result.group, roster, state };
  session.replace({ group: undefined, state, pending: undefined });
  session.amend({ isBroken: false });
}

/** @param {Session} session @param {LoggedCommit} commit @returns {Promise<Next | undefined>} */
async function takeWelcome(session, { generation, position, after_seq: seq }) {
  const { host, vault, identity } = session.parts;
  const response = await expect(HANDSHAKE, session.get("/welcome", { position })).catch(unlessRefused);
  const welcome = decode(response?.message);
  const header = await Promise.resolve(welcome).then(describeMessage).catch(invalid);
  if (header?.type !== "welcome") return;
  const names = header.references.map((reference) => "package " + encode(reference));
  const packages = (await vault.get(names.filter((name) => !session.changes.has(name)))).filter(Boolean);
  const options = { accept: () => true, groupId: groupID(session, generation) };
  const { group, changes, keyPackage } = await joinGroup(identity.device, welcome, packages, options).catch(invalid) ??
    {};
  if (!group || !changes || !keyPackage) return;
  // A last-resort welcome can be replayed. Entering an epoch twice would reuse its keys.
  if (compareEpochs({ generation, epoch: changes.epoch }, session.head) <= 0) return;
  const commits = commitsBefore((await readProofs(session)).commits, generation, changes.epoch);
  const roster = await rosterOf(session, generation, changes, commits);
  if (!roster) return;
  const state = await stateAtJoin(session, { generation, changes, roster, commits, seq }, true);
  if (!keyPackage.lastResort) session.changes.set("package " + encode(keyPackage.reference), undefined);
  session.amend({ renewedAt: host.clock.now() });
  return { generation, group, roster, state, isJoining: true };
}

/** @param {Session} session @param {LoggedCommit} commit @param {Next} next */
function enter(session, { after_seq }, { generation, group, roster, state, isJoining }) {
  const { id, head } = session, { self } = session.place(), entered = { generation, epoch: describeGroup(group).epoch };
  const users = [...roster.users.keys()], isDirect = isDirectID(id);
  const hasNewKeys = !!session.roster?.users.has(self) && session.roster.users.get(self) !== roster.users.get(self);
  const isBack = !!isJoining && !!head.firstIn && entered.epoch > 1;
  const inUse = new Map(
    [...session.inUse].filter(([user]) => isDirect || mayDecide(state, self, user) || roster.users.has(user))
      .map(([user, key]) => [user, inEpoch(key, roster.users.get(user), entered)]),
  );
  // A pending commit was based on the state before this one. The server could keep it, and accept it later (T15).
  session.replace({ group, roster, state, inUse, pending: undefined });
  session.apply({
    type: "entered",
    ...entered,
    leafLinks: leafLinks(leavesOf(group), roster),
    hasNewKeys,
    isJoining,
    isBack,
  });
  session.amend({
    ...entered,
    ...isJoining && { joinedSeq: after_seq, joinedIn: entered },
    firstIn: head.firstIn ?? entered,
    peer: head.peer ?? (isDirect ? users.find((user) => isPeerOf(id, self, user)) : undefined),
    isBroken: false,
    distrusted: users.filter((user) => !isDirect && !mayDecide(state, self, user)),
  });
  if (session.kind) return;
  session.parts.host.remember(id);
  if (!head.firstIn) {
    session.parts.choices.mark("encrypted " + id).catch(session.parts.host.log.failed("recording encryption"));
  }
  session.parts.host.log.note("entered", { conversation: id, ...entered, devices: roster.devices.size, isJoining });
}

/** @param {Session} session @param {LoggedCommit} commit @param {Next} next @param {Previous} previous */
function announceReaders(session, { after_seq: seq, timestamp }, { roster, state, chosen = [], isJoining }, previous) {
  if (isDirectID(session.id)) return;
  const { self } = session.place(), users = [...roster.users.keys()].filter((user) => user !== self);
  // The state can be ahead of the roster, by decisions that were missed.
  const outsiders = [...previous.distrusted, ...isJoining && previous.state?.returned || []];
  /** @param {string} user */
  const wasReader = (user) =>
    previous.roster?.users.has(user) && previous.state?.members.has(user) && !outsiders.includes(user);
  const added = users.filter((user) => state.members.has(user) && !wasReader(user));
  const refused = users.filter((user) =>
    !state.members.has(user) && !state.awaited?.state.members.has(user) && !previous.roster?.users.has(user)
  );
  // The user knows whom they have admitted themselves. A first list of readers is a change only for the group's creator.
  const { founders } = session.head, expected = previous.roster ? [] : founders?.isEncrypted ? founders.users : added;
  const isNews = added.some((user) => !chosen.includes(user) && !expected.includes(user));
  if (added.length) session.notify({ kind: "readers_added", user_ids: added, seq, timestamp }, isNews);
  if (refused.length) session.notify({ kind: "readers_refused", user_ids: refused, seq, timestamp });
}

/** Missed and held decisions can admit a user of the MLS group without a new epoch. Call it before anything is encrypted. @param {Session} session */
export function announceAdmitted(session) {
  const { roster, state, head } = session, { self } = session.place();
  if (!roster || !state || isDirectID(session.id)) return;
  const user_ids = head.distrusted.filter((user) => user !== self && state.members.has(user));
  if (user_ids.length) session.notify({ kind: "readers_added", user_ids });
  const distrusted = [...roster.users.keys()].filter((user) => !mayDecide(state, self, user));
  if (String(distrusted) !== String(head.distrusted)) session.amend({ distrusted });
}

/** Compares the keys that have entered the group with the pins. @param {Session} session @param {Previous} previous */
async function checkKeys(session, { roster: before }) {
  const { keys, parts: { host, trust, ownDevices } } = session, roster = /** @type {Roster} */ (session.roster);
  if (roster === before) return;
  const arrived = [...roster.devices.values()].filter(({ signature_key, account_key }) =>
    before?.devices.get(signature_key)?.account_key !== account_key
  );
  const changed = new Map([...roster.users].filter(([user, key]) => before?.users.get(user) !== key));
  await ownDevices.noteJoined(arrived.filter(({ user_id }) => user_id === host.user_id), !!before);
  await trust.take("met", changed);
  const sighted = [...changed, ...arrived.map(({ user_id, account_key }) => [user_id, account_key])];
  const users = [...new Set(sighted.map(([user]) => user))], pins = await trust.pins(users);
  const pinned = new Map(users.map((user, at) => [user, pins[at]?.key]));
  // A former key stays in use until the log has shown its successor.
  await keys.review([...new Set(sighted.filter(([user, key]) => pinned.get(user) === key).map(([user]) => user))]);
  for (const [user, key] of sighted.filter(([user, key]) => pinned.get(user) !== key)) {
    const { standing } = await keys.attribute({ user_id: user, account_key: key });
    if (standing === "held") await keys.review([user]);
    // A retired key that is still in use here gets its notice when the log reaches the change.
    else if (standing === "unknown" || standing === "retired" && session.inUse.get(user)?.key !== key) {
      keys.reportForeign(user, key);
    }
  }
}
