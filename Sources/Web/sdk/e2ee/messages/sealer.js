// Encrypts what this device sends. The body gets a key of its own, and an MLS message carries that key and the body's hash.

import { describeGroup } from "../../../mls/group.js";
import { encrypt } from "../../../mls/messages.js";
import { sealBody } from "../base/ciphers.js";
import { encode, jsonBytes } from "../base/encoding.js";
import { failure } from "../base/errors.js";
import { isSameDevice } from "../base/signatures.js";
import { shortestTimer } from "../core/group-state.js";
import { chosenSetting } from "../core/intents.js";
import { prepare, SMALL_GROUP } from "../groups/commits.js";

/** @import { Session } from "../groups/session.js" */
/** @import { Json } from "../types.d.ts" */

/** How long the members' devices count as known. The server reports changes of members, and of a direct peer's devices. */
const CHECKED_FOR_MS = 60_000, LARGE_GROUP_CHECKED_FOR_MS = 600_000;
/** How long to wait for the commit of a member who has just added somebody. */
const ADMISSION_WAITS_MS = [100, 200, 400, 800];
const WAITING_MAX = 128;
/** An MLS message ends with its authentication tag. */
const TAG_LENGTH = 20;

/** A member's addition and its commit are two requests. A message between them would be unreadable for the newcomer. @param {Session} session */
async function prepareForNewcomers(session) {
  const waiting = () => session.admission(session.view.member_ids ?? []).waiting;
  await prepare(session);
  for (const pause of ADMISSION_WAITS_MS) {
    if (waiting().every((user) => session.waitedFor.has(user))) break;
    await session.parts.host.clock.sleep(pause);
    await prepare(session);
  }
  session.waitedFor = new Set(waiting());
}

/** @param {Session} session */
function isPrepared(
  { head, checked, roster, state, group, pending, pinsVersion, parts: { host, identity: { proof } } },
) {
  const lifetime = Number(roster?.users.size) > SMALL_GROUP ? LARGE_GROUP_CHECKED_FOR_MS : CHECKED_FOR_MS;
  const hasNews = pending || head.isBroken || head.removing?.length || head.ending?.length || head.revoking?.length ||
    chosenSetting(head, state, "timer") !== undefined ||
    chosenSetting(head, state, "history") !== undefined;
  const isSame = checked && checked.roster === roster && checked.state === state && checked.pinsVersion === pinsVersion;
  return group && !hasNews && !describeGroup(group).pendingProposals && isSame &&
    Math.abs(host.clock.now() - checked.at) < lifetime &&
    isSameDevice(proof, proof && roster.devices.get(proof.signature_key));
}

/**
 * Returns the fields of a send, which are valid until the epoch or the members change, and the body's key.
 * @param {Session} session
 * @param {Json} payload
 * @param {{ peer?: string, usesTimer?: boolean, endsAt?: number }} options `usesTimer` applies the conversation's
 *   disappearing time. The key of an edit expires at `endsAt`, with that of its message.
 */
export const seal = (session, payload, { peer, usesTimer, endsAt = Infinity }) =>
  session.transact(async () => {
    const { host, keyring } = session.parts;
    session.amend({ peer: session.peer = session.head.peer ?? peer });
    if (!isPrepared(session)) await prepareForNewcomers(session);
    const { head, group, checked } = session;
    if (!group || !checked) throw failure("unavailable", "the encrypted group changed; retry");
    const timer = usesTimer && shortestTimer([session.signedTimer, session.shownTimer, session.view.disappearing_ms]);
    const expires_in_ms = payload.expires_in_ms ?? (timer || undefined), { target } = payload;
    // Any device of this user may give them the key once they are admitted.
    const waiting = ["message", "edit"].includes(payload.kind) && checked.waiting.length
      ? checked.waiting.slice(-WAITING_MAX)
      : undefined;
    // A reader who is given the key by another member has only the server's word for its generation.
    const more = { expires_in_ms, waiting, generation: payload.kind === "annotation" ? head.generation : undefined };
    const { key, id, body } = await sealBody({ ...payload, ...more }, [session.id, host.user_id]);
    const lifetime = expires_in_ms && Math.max(1, Math.min(expires_in_ms, Math.floor(endsAt - host.clock.now())));
    const sealed = await encrypt(group, jsonBytes({ key, hash: id, expires_in_ms: lifetime, target }));
    session.replace({ group: sealed.group });
    host.remember(session.id);
    const { generation, epoch } = head, expiresAt = lifetime && host.clock.now() + lifetime;
    const bodyKey = { id, key, sender: host.user_id, generation, epoch, expiresAt, target, isOwn: true };
    const message = encode(sealed.message), sent = { after: head.position ?? 0, tag: message.slice(-TAG_LENGTH) };
    await keyring.add(session, [{ ...bodyKey, sent }], true);
    if (target && !expiresAt) await keyring.index(session, 0, bodyKey);
    await session.save();
    const { member_epoch, recipient_devices } = checked;
    const content = JSON.stringify({ generation, epoch, member_epoch, message, body: encode(body) });
    return { fields: { content, expires_in_ms, recipient_devices }, key: bodyKey };
  });
