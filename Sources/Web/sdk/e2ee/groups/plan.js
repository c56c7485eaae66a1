// Works out the commit that makes a group match its admitted members' devices.

import { describeGroup, roster as leavesOf } from "../../../mls/group.js";
import { isDirectID, isPeerOf } from "../../basics/ids.js";
import { encode } from "../base/encoding.js";
import { failure } from "../base/errors.js";
import { isSameDevice } from "../base/signatures.js";
import { awaitedUsers, reduce, SIGNED_KEYS_MAX } from "../core/group-state.js";
import { decisionsDue } from "../core/intents.js";
import { hasHadOtherKeys } from "../core/pins.js";
import { accountsOf, lookUp } from "../identity/directory.js";
import { isStandby } from "../identity/standby.js";
import { claimBatch } from "./additions.js";
import { invitesOf, leafLinks } from "./roster.js";

/** @import { Decisions, GroupState } from "../core/types.d.ts" */
/** @import { Contact } from "../identity/directory.js" */
/** @import { DeviceProof, Group, Member, Roster } from "../types.d.ts" */
/** @import { Addition } from "./additions.js" */
/** @import { Session } from "./session.js" */

/** A tree has up to 4,096 leaves. The rest are for devices that join by themselves before others are removed. */
export const DEVICES_MAX = 4_000;
const WEEK_MS = 7 * 86_400_000;

/**
 * What one `synchronize` has learned.
 * @typedef {object} Lookups
 * @property {Set<string>} unusable Signature keys without a valid key package.
 * @property {Map<string, Contact>} [contacts]
 * @property {Set<string>} [listed] The users and signature keys that the group had, or was to get, when `contacts` was fetched.
 * @property {string} [waitedIn] The epoch in which it has waited for a welcome.
 * @property {boolean} [hasCarried] Whether it has put invite keys into its leaf. Nothing that is sent depends on that.
 * @property {boolean} [hasRemoved] Whether it has removed a device because the server did not list it.
 */

/** @typedef {{ generation: number, group: Group, roster: Roster, state: GroupState }} Base What a commit starts from. */

/**
 * @typedef {object} Plan
 * @property {Addition[]} add
 * @property {number[]} remove
 * @property {[string, string][]} absent
 * @property {Decisions} decisions
 * @property {string[]} [invites] The invite keys for this device's leaf, if it needs others than it has.
 * @property {boolean} isIncomplete
 */

/** @param {string[]} user_ids */
const keysChanged = (user_ids) =>
  failure("keys_changed", "a contact has other keys; accept them to send", { user_ids });

/** The members according to the server. @param {Session} session @returns {Promise<string[]>} */
export async function membersOf(session) {
  const { id, self, peer } = session.place();
  if (peer) return [...new Set([self, peer])];
  const members = session.view.member_ids ?? (await session.readView({ members: 1 })).member_ids ?? [];
  if (!members.length && !session.view.last_seq) throw failure("not_found", "there is no such conversation");
  if (!members.includes(self)) throw failure("unavailable", "the server's member list is incomplete");
  return isDirectID(id) ? members.filter((user) => user === self || isPeerOf(id, self, user)) : members;
}

/** A group that has no room for all standbys takes only those of users without a device. @param {DeviceProof[][]} byUser */
export function withinLimit(byUser) {
  if (byUser.flat().length <= DEVICES_MAX) return byUser.flat();
  return byUser.flatMap((devices) => devices.every(isStandby) ? devices : devices.filter((each) => !isStandby(each)));
}

/** Whether this device's leaf keys and its standby are due to be replaced. Retention may have removed the standby's welcome. @param {Session} session */
export const isRenewalDue = ({ head, view, parts }) =>
  parts.host.clock.now() - head.renewedAt > WEEK_MS || Number(view?.gone_up_to) > (head.renewedAfter ?? 0) ||
  // The store's other copy may have used the ratchet for messages that the log no longer shows.
  !!parts.host.restoredAs && head.restoredAs !== parts.host.restoredAs;

/** The devices that the group must have. All are certified by a key in use. @type {(session: Session, roster: Roster, admitted: string[], lookups: Lookups) => Promise<Map<string, DeviceProof>>} */
async function wantedDevices(session, roster, admitted, lookups) {
  const { host, identity, ownDevices } = session.parts, { proof } = identity.unlocked();
  /** @param {DeviceProof} device */
  const nameOf = ({ signature_key, account_key }) => `${signature_key} ${account_key}`;
  // The directory must be newer than the roster, or a device that has just joined would look revoked.
  const isCurrent = [...admitted, ...[...roster.devices.values()].map(nameOf)].every((name) =>
    lookups.listed?.has(name)
  );
  if (!lookups.contacts || !isCurrent) {
    const contacts = lookups.contacts = await lookUp(host, admitted), own = contacts.get(proof.user_id);
    const proofs = [...roster.devices.values(), ...[...contacts.values()].flatMap(({ devices }) => devices)];
    lookups.listed = new Set([...admitted, ...proofs.map(nameOf)]);
    const user_ids = await session.keys.adopt(accountsOf(contacts), admitted);
    if (user_ids.length) throw keysChanged(user_ids);
    if (own?.account_key !== proof.account_key) {
      await identity.publish();
      identity.unlocked();
      throw failure("unavailable", "the server's directory did not have this account's key; retry");
    }
    await ownDevices.noteJoined(own.devices);
  }
  const listed = admitted.map((user) => lookups.contacts?.get(user)?.devices ?? []);
  // Another conversation may have changed a pin meanwhile.
  if (listed.flat().some(({ user_id, account_key }) => session.inUse.get(user_id)?.key !== account_key)) {
    throw failure("unavailable", "a member's keys are changing; retry");
  }
  const devices = withinLimit(listed);
  // Certificates do not prove possession, so a key that two users claim stays with the one who has it in the group.
  const inGroup = devices.filter(({ signature_key, user_id }) =>
    roster.devices.get(signature_key)?.user_id === user_id
  );
  return new Map([...devices, ...inGroup, proof].map((each) => [each.signature_key, each]));
}

/** The leaves whose removal members have proposed. It is committed by value, so receivers need not have the proposals. @param {Group} group */
const proposedRemovals = (group) =>
  group.messageState.proposals.flatMap(({ proposal }) => proposal.type === "remove" ? [proposal.leafIndex] : [])
    .filter((leafIndex) => leafIndex !== describeGroup(group).leafIndex);

/**
 * Undefined if the user has just decided on a held key, so that the state is about to change.
 * @type {(session: Session, base: Base, lookups: Lookups) => Promise<Plan | undefined>}
 */
export async function plan(session, base, lookups) {
  const { generation, group, roster, state } = base, { host, trust } = session.parts, self = host.user_id;
  const members = await membersOf(session), { admitted, chosen } = session.admission(members, state);
  const wanted = await wantedDevices(session, roster, admitted, lookups), max = DEVICES_MAX;
  const held = session.heldUpBy = await trust.held(awaitedUsers(state));
  if (held.length) throw keysChanged(held);
  if (state.awaited) return undefined;
  if (wanted.size > max) {
    throw failure("too_many_devices", `an encrypted conversation can have ${max} devices`, { max });
  }
  const leaves = leavesOf(group), proposed = proposedRemovals(group);
  const kept = leaves.filter(({ leafIndex, signatureKey }) => {
    const key = encode(signatureKey), device = wanted.get(key);
    // A new welcome bounds the part of the log that a device has to read as the standby.
    if (device?.user_id === self && isStandby(device) && isRenewalDue(session)) return false;
    return isSameDevice(device, roster.devices.get(key)) && !proposed.includes(leafIndex);
  });
  const keptKeys = new Set(kept.map(({ signatureKey }) => encode(signatureKey)));
  const missing = [...wanted.values()].filter(({ signature_key: key }) =>
    !keptKeys.has(key) && !lookups.unusable.has(key)
  );
  const { add, later } = await claimBatch(host, missing, kept, lookups.unusable);
  // Users who are still to be added are not listed as absent: there can be a thousand.
  const present = new Set(
    [...[...keptKeys].map((key) => wanted.get(key)), ...add.map(({ proof }) => proof), ...later]
      .map((proof) => proof?.user_id),
  );
  /** @type {[string, string][]} */
  const absent = [];
  for (const user of admitted) {
    const key = lookups.contacts?.get(user)?.account_key;
    if (key && !present.has(user)) absent.push([user, key]);
  }
  const arriving = [...add.map(({ proof }) => proof.user_id), ...absent.map(([user]) => user)]
    .filter((user) => !roster.users.has(user));
  const makers = [...new Set([self, ...state.links.map(({ by }) => by)])], pins = await trust.pins(makers);
  const decisions = decisionsDue(state, {
    self,
    generation,
    now: host.clock.now(),
    intents: session.head,
    listed: new Set(members),
    chosen,
    arriving,
    present: new Set(roster.users.keys()),
    accounts: new Map(pins.flatMap((pin, at) => pin ? [[makers[at], pin.key]] : [])),
    leafKeys: leafLinks(kept, roster).map(({ key }) => key),
  });
  const remove = leaves.filter((leaf) => !keptKeys.has(encode(leaf.signatureKey))).map(({ leafIndex }) => leafIndex);
  // Devices that join later meet these keys in the history (K9).
  const { ownedAccountKeys } = session.parts.identity;
  if (ownedAccountKeys.length && (decisions.all || remove.length)) decisions.former_keys = ownedAccountKeys;
  if (decisions.all || decisions.admit) {
    const users = [...new Set([self, ...decisions.admit ?? []])].slice(0, SIGNED_KEYS_MAX);
    const meant = new Map(session.head.admitting.map(([user, , , key]) => [user, key]));
    // The server can change a key after the user has chosen.
    decisions.keys = (await trust.pins(users)).flatMap((pin, at) =>
      pin && (pin.isSelf || !hasHadOtherKeys(pin) || pin.key === meant.get(users[at]))
        ? [{ user: users[at], key: pin.key }]
        : []
    );
  }
  const invites = leafInvites(session, base, kept, decisions);
  return { add, remove, absent, decisions, invites, isIncomplete: later.length > 0 };
}

/**
 * A joiner's key must be in the tree, so whoever commits carries the links that no other leaf has.
 * @type {(session: Session, base: Base, kept: Member[], decisions: Decisions) => string[] | undefined}
 */
function leafInvites({ parts: { host, identity } }, { generation, group, state }, kept, decisions) {
  const { leafIndex, epoch } = describeGroup(group), author = host.user_id, account = identity.accountKey;
  const facts = { generation, epoch: epoch + 1, seq: 0, author, account, decisions, isOwn: true };
  const { links, deadInvites } = reduce(state, author, { type: "commit", ...facts });
  const own = invitesOf(kept.filter((leaf) => leaf.leafIndex === leafIndex));
  const others = new Set(invitesOf(kept.filter((leaf) => leaf.leafIndex !== leafIndex)));
  const wanted = links.map(({ key }) => key).filter((key) => !others.has(key));
  return wanted.some((key) => !own.includes(key)) || own.some((key) => deadInvites.includes(key)) ? wanted : undefined;
}
