// Reads a conversation's encryption log in order: takes the body keys of each epoch, then the commit that ends it.
// Positions and epochs in the log are claims. The state advances only by what MLS has authenticated.

import { processMessage } from "../../../mls/messages.js";
import { isDirectID } from "../../basics/ids.js";
import { conformJSON, count, lenient, matching, name, object } from "../../basics/schema.js";
import { decode, encode } from "../base/encoding.js";
import { nameOf } from "../core/body-names.js";
import { isReader } from "../core/group-state.js";
import { takeCommit } from "./epochs.js";
import { invalid } from "../base/errors.js";
import { readProofs, welcomesDevice } from "./joining.js";
import { isStandby } from "../identity/standby.js";

/** @import { Session } from "./session.js" */
/** @import { BodyKey, Bytes, DeviceProof, Group, Json, PendingCommit, View } from "../types.d.ts" */

const digest = matching(/^[\w-]{43}$/);
/** What an MLS application message carries. An edit or a reaction names its `target`. */
const KEY_MESSAGE = object({ hash: digest, key: digest }, { expires_in_ms: lenient(count), target: name });
const NO_COMMITS = { accept: () => false };

/** Reads to the end of the log, and updates `session.view`. @param {Session} session */
export async function readLog(session, withMembers = false) {
  const start = session.head.position ?? await firstPosition(session);
  session.amend({ position: start });
  await readFrom(session, withMembers, start);
  const { view, group, pending, head: { position: end = 0, epochStart = 0 } } = session;
  const isBehind = (group || pending) && session.parts.identity.proof && session.compareEpoch() < 0;
  // An earlier response may have left out an entry, or damaged it.
  if (view.active && (isBehind || end > view.position)) {
    session.amend({ position: Math.min(epochStart, view.position) });
    await readFrom(session, withMembers, end);
  }
  if (session.pending && !canSucceed(session.pending.body, session.view)) session.replace({ pending: undefined });
  for (const seq of session.ownSeqs) if (seq - 1 <= session.head.afterSeq) session.ownSeqs.delete(seq);
  session.parts.retention.viewRead(session.id, session.view);
  await session.keys.reviewAll();
}

/** @param {Session} session @param {boolean} withMembers @param {number} readUpTo Entries up to here were read before. */
async function readFrom(session, withMembers, readUpTo) {
  const { id, parts: { host, keyring } } = session;
  for (let after = Number(session.head.position);; after = Number(session.head.position)) {
    const view = session.view = await session.readView({ after, members: withMembers ? 1 : undefined });
    if (view.encrypted) {
      session.amend({ since: Math.min(session.head.since ?? Infinity, view.since_seq) });
      host.remember(id, session.head.since);
    }
    for (const entry of view.entries) {
      if (entry.kind === "commit") {
        session.commitSeq = entry.after_seq;
        await takeCommit(session, entry, after).finally(() => session.commitSeq = undefined);
      } else {
        const key = await takeKey(session, entry);
        if (key || entry.position > readUpTo) await keyring.index(session, entry.after_seq + 1, key);
      }
      session.amend({ position: entry.position, afterSeq: entry.after_seq });
    }
    await session.releaseKeys();
    await session.checkpoint();
    if (!view.has_more || Number(session.head.position) <= after) return;
  }
}

/**
 * Takes the key from a live message without a request, if all entries before it are known or are this tab's own.
 * @param {Session} session
 * @param {Json} envelope
 * @param {number} seq
 * @param {string} body The name of its body, for which this device has no key yet.
 */
export async function takeLive(session, envelope, seq, body) {
  const { head, ownSeqs } = session;
  const own = [...ownSeqs].filter((each) => each - 1 > head.afterSeq && each < seq);
  const isNext = envelope.position === Number(head.position) + own.length + 1;
  if (!isNext || !await takeFromEnvelope(session, envelope, body)) return false;
  session.amend({ position: envelope.position, afterSeq: seq - 1 });
  for (const each of ownSeqs) if (each < seq) ownSeqs.delete(each);
  return true;
}

/** Returns true if the envelope of a message had the key of this body. @param {Session} session @param {Json} envelope @param {string} body Its name. */
export async function takeFromEnvelope(session, envelope, body) {
  const key = envelope.epoch === session.head.epoch && await takeKey(session, envelope);
  if (!key) return false;
  // Only the blocks have been searched for it.
  await session.releaseKeys(nameOf(key) === body && !key.expiresAt);
  return nameOf(key) === body;
}

/** @param {PendingCommit["body"]} commit @param {View} view */
const canSucceed = ({ generation, epoch }, view) =>
  epoch === 0 ? generation === view.generation + 1 : generation === view.generation && epoch === view.epoch;

/** A device can read nothing from before its welcome. @param {Session} session @returns {Promise<number>} */
async function firstPosition(session) {
  const { commits, position } = await readProofs(session);
  const first = commits.find((commit) => welcomesDevice(session, commit));
  return first ? Math.max(0, first.position - 1) : position;
}

/**
 * K11: a store may be an old copy. Its ratchet then opens what this device has sent since, as if from another member, and
 * so moves past the keys that were used. Otherwise the keys of own messages are gone, and the result is undefined.
 * @param {Group} group
 * @param {Bytes} message
 */
async function processOwn(group, message) {
  const { epochState } = group, asOther = { ...group, epochState: { ...epochState, leafIndex: -1 } };
  const result = await processMessage(asOther, message, NO_COMMITS).catch(invalid);
  return result?.type === "application" ? { ...result, group: { ...result.group, epochState } } : undefined;
}

/** Invalid messages have no key, nor have proposals. @param {Session} session @param {Json} entry @returns {Promise<BodyKey | undefined>} */
export async function takeKey(session, { position, message }) {
  const { group, roster, head: { generation, epoch } } = session;
  const bytes = decode(message);
  const result = group && await processMessage(group, bytes, NO_COMMITS)
    .catch((error) => error?.code === "own_message" ? processOwn(group, bytes) : invalid(error));
  if (result?.type === "proposal" && result.sender.type === "member") session.replace({ group: result.group });
  if (result?.type !== "application") return;
  const device = roster?.devices.get(encode(result.sender.signatureKey));
  // Nothing announces a standby to its user, so whoever has the secret must not be able to write with it.
  const sender = device && !isStandby(device) ? device : undefined;
  const { hash: id, key, expires_in_ms, target } = conformJSON(KEY_MESSAGE, new TextDecoder().decode(result.data)) ??
    {};
  const isForStandby = session.kind === "standby";
  const { doubt, account = sender?.account_key } = sender && id && !isForStandby
    ? await doubtAbout(session, sender)
    : {};
  const expiresAt = expires_in_ms ? session.parts.host.clock.now() + expires_in_ms : undefined;
  const origin = (doubt || isForStandby) && { doubt, account };
  const taken = sender && id &&
    { id, key, sender: sender.user_id, generation, epoch, position, expiresAt, target, ...origin };
  session.advanceRatchet(result.group, taken);
  return taken;
}

/** Checks a sender when its message arrives. @param {Session} session @param {DeviceProof} sender @returns {Promise<Pick<BodyKey, "doubt" | "account">>} */
async function doubtAbout(session, sender) {
  const { state, keys, parts: { host, trust } } = session, { user_id, account_key } = sender;
  const checked = await keys.attribute(sender).catch(host.log.failed("checking a sender"));
  const { standing, account } = checked ??
    { standing: await keys.standing(user_id, account_key), account: account_key };
  // A first key that could not be checked or stored leaves a doubt, but is no change.
  if (standing === "unknown" && (checked || await keys.pin(user_id))) {
    await trust.contradict(user_id);
    keys.reportForeign(user_id, account);
  }
  if (standing === "held") await keys.review([user_id]);
  if (standing === "former") await keys.announce(user_id);
  // Accepting a key ends the doubt about it, but admits nobody.
  const isAdmitted = isDirectID(session.id) || user_id === host.user_id || isReader(state, user_id);
  if (!isAdmitted) return { doubt: "not_admitted", account };
  if (standing === "unknown" || standing === "held") return { doubt: "keys_changed", account };
  return { doubt: standing === "retired" ? "retired_key" : undefined, account };
}
