// Reads a conversation's encryption log in order: takes the body keys of each epoch, then the commit that ends it.

import { utf8 } from "../mls/bytes.js";
import { describeGroup } from "../mls/group.js";
import { describeMessage, processMessage } from "../mls/messages.js";
import { loadGroup } from "../mls/storage.js";
import { joinGroup } from "../mls/welcome.js";
import { directConversation } from "../sdk/ids.js";
import { decode, encode, listOf, parse } from "./encoding.js";
import { ifInvalid, isRejection } from "./errors.js";
import { rosterAfter, rosterAtJoin } from "./roster.js";

/** @import { Session } from "./session.js" */
/** @import { BodyKey, Changes, Group, Json, Roster } from "./types.d.ts" */

/** The MLS group ID. @param {Session} session @param {number} generation */
export const groupID = ({ id }, generation) => utf8(`${id}/${generation}`);

/** Reads to the end of the log, and updates `session.view`. @param {Session} session */
export async function readLog(session, withMembers = false) {
  const { head } = session;
  head.position ??= await firstPosition(session);
  do {
    const view = await session.get("", { after: head.position, members: withMembers ? 1 : undefined });
    session.view = view;
    if (view.encrypted) {
      head.since = Math.min(head.since ?? Infinity, view.since_seq);
      session.parts.host.remember(session.id, head.since);
    }
    if (view.gone_up_to > Number(head.position)) {
      Object.assign(head, { position: view.gone_up_to, isInStep: false, isBroken: false });
      session.group = undefined;
    }
    const keys = [];
    for (const entry of view.entries) {
      if (!(entry.position > Number(head.position))) continue;
      if (entry.kind === "commit") await takeCommit(session, entry);
      else keys.push(await takeKey(session, entry));
      head.position = entry.position;
      head.afterSeq = entry.after_seq;
    }
    await session.parts.keyring.add(keys.filter((key) => !!key), session.changes);
    const isDefeated = !view.has_more && session.pending && !canSucceed(session.pending.body, view);
    if (isDefeated) session.pending = undefined;
    if (view.entries.length || isDefeated) await session.trySave();
    if (!view.entries.length) break;
  } while (session.view.has_more);
  for (const seq of session.ownSeqs) if (seq - 1 <= head.afterSeq) session.ownSeqs.delete(seq);
}

/**
 * Takes the key from a live message without a request, if all entries before it are known or are this tab's own.
 * The caller saves the session.
 * @param {Session} session
 * @param {Json} envelope
 * @param {number} seq
 * @param {string} id The hash of its body, for which this device has no key yet.
 */
export async function takeLive(session, envelope, seq, id) {
  const { head, group, ownSeqs } = session;
  if (!group || !envelope.message || envelope.epoch !== head.epoch) return false;
  const own = [...ownSeqs].filter((each) => each - 1 > head.afterSeq && each < seq);
  const key = envelope.position === Number(head.position) + own.length + 1 && await takeKey(session, envelope);
  if (!key) return false;
  Object.assign(head, { position: envelope.position, afterSeq: seq - 1 });
  for (const each of ownSeqs) if (each < seq) ownSeqs.delete(each);
  await session.parts.keyring.add([key], session.changes, key.id === id);
  return key.id === id;
}

/** @param {Json} commit @param {Json} view */
const canSucceed = ({ generation, epoch }, view) =>
  epoch === 0 ? generation === view.generation + 1 : generation === view.generation && epoch === view.epoch;

/** The commits that have proofs, and the end of the log. @param {Session} session */
export async function readProofs(session) {
  const commits = [];
  for (let after = 0;; after = commits.at(-1).position) {
    const page = await session.get("/proofs", { after });
    commits.push(...page.entries.map((/** @type {Json} */ entry) => ({ ...entry, proofs: parse(entry.proofs) })));
    if (!page.has_more || !page.entries.length) return { commits, position: page.position };
  }
}

/** @param {Session} session @param {Json} commit */
const welcomesDevice = ({ parts }, { welcome, proofs }) =>
  welcome && listOf(proofs.devices).some((proof) => proof?.signature_key === parts.identity.key);

/** A device can read nothing from before its welcome. @param {Session} session @returns {Promise<number>} */
async function firstPosition(session) {
  const { commits, position } = await readProofs(session);
  const first = commits.find((commit) => welcomesDevice(session, commit));
  return first ? first.position - 1 : position;
}

/** Own and invalid messages have no key. @param {Session} session @param {Json} entry @returns {Promise<BodyKey | undefined>} */
async function takeKey(session, { generation, position, message }) {
  if (!session.group || generation !== session.head.generation) return;
  const result = await processMessage(session.group, decode(message), { accept: () => false }).catch(ifInvalid);
  if (result?.type !== "application") return;
  session.group = result.group;
  const { hash: id, key, expires_in_ms } = parse(result.data);
  const sender = session.roster?.devices.get(encode(result.sender.signatureKey))?.user_id;
  if (!sender || typeof id !== "string" || typeof key !== "string" || id.length !== 43 || key.length !== 43) return;
  const isTimed = Number.isSafeInteger(expires_in_ms) && expires_in_ms > 0;
  return { id, key, sender, generation, position, expiresAt: isTimed ? Date.now() + expires_in_ms : undefined };
}

/** @param {Session} session @param {Json} entry */
async function takeCommit(session, entry) {
  const { head, pending } = session, commit = { ...entry, proofs: parse(entry.proofs) };
  if (pending && pending.body.commit === entry.message) {
    session.pending = undefined;
    head.renewedAt = Date.now();
    const group = loadGroup(pending.epochState, pending.messageState);
    return enter(session, { ...commit, generation: pending.body.generation }, group, pending.roster);
  }
  if (entry.generation < head.generation || entry.generation === head.generation && entry.epoch < head.epoch) return;
  if (entry.generation > head.generation) {
    Object.assign(head, { generation: entry.generation, epoch: 0, isBroken: false });
    session.group = undefined;
  }
  if (session.group) await follow(session, commit, session.group);
  if (!session.group && welcomesDevice(session, commit)) await takeWelcome(session, commit);
}

/** @param {Session} session @param {Json} commit @param {Group} group */
async function follow(session, commit, group) {
  const { head } = session, before = /** @type {Roster} */ (session.roster);
  /** @type {Roster | undefined} */
  let roster;
  /** @param {Changes} changes */
  const accept = async (changes) =>
    !!(roster = await rosterAfter(session.place(), before, changes, commit.proofs, group));
  const result = await processMessage(group, decode(commit.message), { accept }).catch(ifInvalid);
  if (result?.type === "commit" && roster) return enter(session, commit, result.group, roster);
  session.group = undefined;
  if (result?.type === "removed") {
    head.isInStep = false;
  } else {
    head.isBroken = true;
    session.notify({ kind: "commit_rejected", user_ids: [], seq: commit.after_seq, timestamp: commit.timestamp });
  }
}

/** @param {Session} session @param {Json} commit */
async function takeWelcome(session, commit) {
  const { head, parts: { vault, identity } } = session, { generation, position } = commit;
  const response = await session.get("/welcome", { position }).catch((error) => {
    if (!isRejection(error) || error.code === "unauthenticated") throw error;
  });
  const welcome = decode(response?.message);
  const header = await Promise.resolve(welcome).then(describeMessage).catch(ifInvalid);
  if (header?.type !== "welcome") return;
  const names = header.references.map((reference) => "package " + encode(reference));
  const packages = (await vault.get(names.filter((name) => !session.changes.has(name)))).filter(Boolean);
  const commits = (await readProofs(session)).commits.filter((each) =>
    each.generation === generation && each.position <= position
  );
  /** @type {Roster | undefined} */
  let roster;
  // A last-resort welcome can be replayed. Entering an epoch twice would reuse its keys.
  /** @param {Changes} changes */
  const accept = async ({ epoch, added }) =>
    epoch > head.epoch && !!(roster = await rosterAtJoin(session.place(generation), added, commits));
  const joined = await joinGroup(identity.device, welcome, packages, { accept, groupId: groupID(session, generation) })
    .catch(ifInvalid);
  if (!joined || !roster) return;
  if (!joined.keyPackage.lastResort) session.changes.set("package " + encode(joined.keyPackage.reference), undefined);
  distrustNewUsers(session, roster);
  head.renewedAt = Date.now();
  await enter(session, commit, joined.group, roster);
}

/** Anyone whom the server lists can start a generation, so it must not admit anybody. @param {Session} session @param {Roster} roster */
export function distrustNewUsers({ head, roster: before, parts }, roster) {
  if (!head.isInStep || !before || head.peer) return;
  head.distrusted = [...roster.users.keys()].filter((user) =>
    user !== parts.host.user_id && (!before.users.has(user) || head.distrusted.includes(user))
  );
}

/** Moves to the epoch after a commit, and tells the user about new readers and keys. @type {(session: Session, commit: Json, group: Group, roster: Roster) => Promise<void>} */
async function enter(session, commit, group, roster) {
  const { head, roster: before, parts: { contacts, host } } = session;
  Object.assign(head, {
    generation: commit.generation,
    epoch: describeGroup(group).epoch,
    isInStep: true,
    isBroken: false,
  });
  session.group = group;
  session.roster = roster;
  if (roster === before) return;
  head.peer ??= [...roster.users.keys()].find((user) => directConversation(host.user_id, user) === session.id);
  head.distrusted = head.distrusted.filter((user) => roster.users.has(user));
  head.admitting = head.admitting.filter(([user]) => !roster.users.has(user));

  const newUsers = [...roster.users.keys()].filter((user) => !before?.users.has(user) && user !== host.user_id);
  const pins = await contacts.pins(newUsers);
  /** @type {Map<string, string | undefined>} */
  const known = new Map([
    ...before?.users ?? [],
    ...newUsers.map((user, index) => /** @type {const} */ ([user, pins[index]?.key])),
  ]);
  const changed = new Set();
  for (const [key, { user_id, account_key }] of roster.devices) {
    if (before?.devices.get(key)?.account_key === account_key) continue;
    const expected = known.get(user_id) ??
      (user_id === host.user_id ? session.parts.identity.proof : undefined)?.account_key;
    if (expected && expected !== account_key) changed.add(user_id);
    known.set(user_id, expected ?? account_key);
  }
  for (const [user, key] of roster.users) if (known.get(user) && known.get(user) !== key) changed.add(user);
  const when = { seq: commit.after_seq, timestamp: commit.timestamp };
  if (changed.size) session.notify({ kind: "keys_changed", user_ids: [...changed], ...when });
  if (newUsers.length && !head.peer) session.notify({ kind: "readers_added", user_ids: newUsers, ...when });
  if (newUsers.length) {
    await contacts.pinNew(new Map(newUsers.map((user) => [user, String(roster.users.get(user))]))).catch(() => {});
  }
}
