// Members' decisions about readers and the timer, as they travel with commits. The commit's authenticated data has
// their hash, so the server cannot strip them. Their own signature lets a device check those of commits that it missed.

import { equal, utf8 } from "../mls/bytes.js";
import { hash } from "../mls/crypto.js";
import { conformJSON, flag, list, name, object, oneOf } from "../sdk/schema.js";
import { afterCommit, founded, mayDecide, TIMERS } from "./admissions.js";
import { encode } from "./encoding.js";
import { USERS_MAX } from "./proofs.js";
import { invitesOf, isCertified, isInviteProven, sign, verify } from "./roster.js";

/** @import { Place } from "./roster.js" */
/** @import { Session } from "./session.js" */
/** @import { Admissions, Bytes, CommitFacts, Decisions, DeviceProof, KeyPair, LoggedCommit, Member, Proofs, Roster } from "./types.d.ts" */

const LABEL = "martlet decisions";
const names = list(name, USERS_MAX), timer = oneOf([0, ...TIMERS]);
const DECISIONS = object({}, {
  all: flag,
  keep: names,
  admit: names,
  remove: names,
  leave: names,
  invites: names,
  timer,
  known_timer: timer,
});

/** @param {string} text */
const binding = async (text) => utf8(`${LABEL} ${encode(await hash(utf8(text)))}`);

/** @param {Place} place @param {number} epoch The one that the commit starts. @param {string} user @param {string} text */
const statement = ({ id, generation }, epoch, user, text) => [id, generation, epoch, user, text];

/** @type {(keys: KeyPair, signer: DeviceProof, place: Place, epoch: number, decisions: Decisions) => Promise<{ proof: Proofs["decisions"], authenticatedData: Bytes }>} */
export async function signDecisions(keys, signer, place, epoch, decisions) {
  const text = JSON.stringify(decisions), authenticatedData = await binding(text);
  if (text === "{}") return { proof: undefined, authenticatedData };
  const signature = await sign(keys, LABEL, statement(place, epoch, signer.user_id, text));
  return { proof: { text, signer, signature }, authenticatedData };
}

/**
 * The decisions of a commit that MLS has authenticated. They are undefined if its client makes none.
 * @type {(authenticatedData: Bytes, proofs: Proofs) => Promise<{ isValid: boolean, decisions?: Decisions }>}
 */
export async function boundDecisions(authenticatedData, proofs) {
  if (!equal(authenticatedData.slice(0, LABEL.length), utf8(LABEL))) return { isValid: true };
  const text = proofs.decisions?.text ?? "{}", decisions = conformJSON(DECISIONS, text);
  return { isValid: !!decisions && equal(authenticatedData, await binding(text)), decisions };
}

/** The decisions of a commit that this device did not process. @param {Place} place @param {LoggedCommit} commit */
async function signedDecisions(place, { generation, epoch, proofs }) {
  if (!proofs?.decisions) return undefined;
  const { text, signer, signature } = proofs.decisions;
  const signed = statement({ ...place, generation }, epoch + 1, signer.user_id, text);
  const isSigned = await isCertified(signer) && await verify(signer.signature_key, LABEL, signed, signature);
  /** @type {Decisions | undefined} */
  const decisions = isSigned ? conformJSON(DECISIONS, text) : undefined;
  return decisions && { signer, decisions };
}

/** The user, if the device has the account key that this device expects. @param {Session} session @param {DeviceProof | undefined} proof */
export const authorOf = async ({ parts }, proof) =>
  proof && await parts.contacts.speaksFor(proof) ? proof.user_id : undefined;

/**
 * The user who joins by this commit with the key of an admitted member's invite.
 * @type {(session: Session, state: Admissions, proofs: Proofs, joiner: DeviceProof | undefined, group: { leaves: Member[], roster: Roster }) => Promise<CommitFacts["invited"]>}
 */
export async function invitedBy(session, state, { invite }, joiner, { leaves, roster }) {
  if (!invite || !joiner || !await isInviteProven(session.place(), invite, joiner)) return undefined;
  for (const leaf of leaves.filter((leaf) => invitesOf([leaf]).includes(invite.key))) {
    const owner = roster.devices.get(encode(leaf.signatureKey));
    if (mayDecide(state, session.place().self, owner?.user_id) && await authorOf(session, owner)) {
      return { user: joiner.user_id, key: invite.key };
    }
  }
}

/**
 * Applies the decisions that this device has missed. A device without a state starts from the first complete list of
 * readers; if there is none, the result is undefined.
 * @param {Session} session
 * @param {LoggedCommit[]} commits
 * @param {{ leaves: Member[], roster: Roster }} [group] The group that is being joined, which has the invite keys.
 */
export async function catchUp(session, commits, group) {
  const place = session.place(), isFirst = !session.admissions;
  /** Members may have replaced the keys with which they were admitted. @type {Map<string, string>} */
  const firstKeys = new Map();
  let state = session.admissions;
  for (const commit of commits) {
    const { generation, proofs } = commit, epoch = commit.epoch + 1, seq = commit.after_seq;
    if (!proofs || state && (generation - state.generation || epoch - state.epoch) <= 0) continue;
    const { signer, decisions } = await signedDecisions(place, commit) ?? {};
    if (!state && signer && decisions?.all) {
      state = founded([signer.user_id], seq);
      firstKeys.set(signer.user_id, signer.account_key);
    }
    if (!state) continue;
    const invited = group && await invitedBy(session, state, proofs, proofs.devices?.[0], group);
    if (invited) state = afterCommit(state, place.self, { generation, seq, invited });
    if (!signer || !mayDecide(state, place.self, signer.user_id)) continue;
    const author = firstKeys.get(signer.user_id) === signer.account_key
      ? signer.user_id
      : await authorOf(session, signer);
    if (!author) continue;
    state = { ...afterCommit(state, place.self, { generation, seq, author, decisions }), generation, epoch };
    const keys = (proofs.devices ?? []).map(({ user_id, account_key }) => [user_id, account_key]);
    for (const [user, key] of isFirst ? [...keys, ...proofs.absent?.users ?? []] : []) {
      if (!firstKeys.has(user)) firstKeys.set(user, key);
    }
  }
  return state;
}
