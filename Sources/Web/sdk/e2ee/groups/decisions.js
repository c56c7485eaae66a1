// Members' decisions about readers, links and settings, as they travel with commits. The commit's authenticated data has
// their hash, so the server cannot strip them. Their own signature lets a device check those of commits that it missed.

import { equal, utf8 } from "../../../mls/bytes.js";
import { hash } from "../../../mls/crypto.js";
import { conformJSON, count, flag, list, name, object, oneOf, text } from "../../basics/schema.js";
import { encode } from "../base/encoding.js";
import { isCertified, sign, verify } from "../base/signatures.js";
import { compareEpochs } from "../core/epochs.js";
import { founded, isReader, LINKS_MAX, mayDecide, SIGNED_KEYS_MAX, TIMERS } from "../core/group-state.js";
import { FORMER_MAX, isAccepted } from "../core/pins.js";
import { isStandby } from "../identity/standby.js";
import { USERS_MAX } from "./proofs.js";
import { invitesOf, isInviteProven } from "./roster.js";

/** @import { CommitFacts, Decisions, GroupState } from "../core/types.d.ts" */
/** @import { Bytes, DeviceProof, KeyPair, LoggedCommit, Member, Proofs, Roster } from "../types.d.ts" */
/** @import { Place } from "./roster.js" */
/** @import { Session } from "./session.js" */

const LABEL = "martlet decisions";
const names = list(name, USERS_MAX), timer = oneOf([0, ...TIMERS]);
const links = list(object({ key: name, tag: text, by: name, account: name }, { at: count, salt: name }), LINKS_MAX);
const DECISIONS = object({}, {
  at: count,
  all: flag,
  keep: names,
  admit: names,
  keys: list(object({ user: name, key: name }), SIGNED_KEYS_MAX),
  returned: names,
  rejoined: names,
  returns: list(object({ user: name, at: count }), USERS_MAX),
  remove: names,
  leave: names,
  links,
  known_links: links,
  invites: names,
  ended_tags: names,
  revoked_tags: names,
  removed_at: count,
  history: count,
  known_history: count,
  history_at: count,
  timer,
  known_timer: timer,
  timer_at: count,
  former_keys: list(name, FORMER_MAX),
});

/** Undefined if they are malformed. @param {string} text @returns {Decisions | undefined} */
function parseDecisions(text) {
  const decisions = conformJSON(DECISIONS, text);
  if (decisions?.returns) {
    decisions.returns = decisions.returns.filter((/** @type {{ at: number }} */ { at }) => at <= decisions.at);
  }
  return decisions;
}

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
  const text = proofs.decisions?.text ?? "{}", decisions = parseDecisions(text);
  return { isValid: !!decisions && equal(authenticatedData, await binding(text)), decisions };
}

/** The decisions of a commit that this device did not process. @param {Session} session @param {LoggedCommit} commit */
async function signedDecisions(session, { generation, epoch, proofs }) {
  if (!proofs?.decisions) return undefined;
  const { text, signer, signature } = proofs.decisions;
  const signed = statement(session.place(generation), epoch + 1, signer.user_id, text);
  const isSigned = await isCertified(signer) && await verify(signer.signature_key, LABEL, signed, signature);
  const decisions = isSigned ? parseDecisions(text) : undefined;
  return decisions && { signer, decisions };
}

/** What has been signed in a user's name about their former keys, oldest first. @param {Session} session @param {LoggedCommit[]} commits @param {string} user_id */
export async function statedFormerKeys(session, commits, user_id) {
  const own = commits.filter(({ proofs }) => proofs?.decisions?.signer.user_id === user_id);
  const signed = await Promise.all(own.map((commit) => signedDecisions(session, commit)));
  return signed.flatMap((each) => {
    const former_keys = each?.decisions.former_keys;
    return each && former_keys ? [{ account: each.signer.account_key, former_keys }] : [];
  });
}

/** The tags of all links that the log has, whoever has signed them. @param {Session} session @param {LoggedCommit[]} commits */
export async function loggedTags(session, commits) {
  const signed = await Promise.all(commits.map((commit) => signedDecisions(session, commit)));
  return signed.flatMap((each) => each?.decisions.links?.map(({ tag }) => tag) ?? []);
}

/**
 * Whose decisions a device's are. Anyone can certify a device under a made-up account key.
 * @type {(session: Session, proof: DeviceProof | undefined) => Promise<Pick<CommitFacts, "author" | "account" | "isHeld">>}
 */
export async function authorship(session, proof) {
  if (!proof || isStandby(proof)) return {};
  const author = proof.user_id, { standing: known, account } = await session.keys.attribute(proof);
  const standing = await session.keys.toDecide(author, known), isHeld = standing === "held";
  if (isHeld) await session.keys.review([author]);
  return isHeld || standing === "current" || standing === "former" ? { author, account, isHeld } : {};
}

/**
 * Applies the decisions made under held keys once the user has accepted those, or later keys that name them. They are
 * dropped if the user accepts another key, or removes such a contact instead.
 * @param {Session} session
 */
export async function resolveAwaited(session) {
  const { state: before, head: { removing = [] } } = session, { self } = session.place();
  if (!before?.awaited) return;
  const { keys } = before.awaited, pins = await session.parts.trust.pins(keys.map(([user]) => user));
  if (keys.some(([user], at) => pins[at]?.offered && !removing.includes(user))) return;
  session.apply({ type: "resolved", isAccepted: keys.every(([, key], at) => isAccepted(pins[at], key)) });
  const user_ids = [...session.state?.members.keys() ?? []].filter((user) =>
    user !== self && !before.members.has(user) && !session.head.distrusted.includes(user)
  );
  if (user_ids.length) session.notify({ kind: "readers_added", user_ids });
}

/**
 * A link ends on this device even while the server refuses the commit that says so. A removal ends all links, except
 * for those who have joined before its first attempt is over.
 * @param {Session} session
 * @param {string} key
 * @param {string | undefined} tag
 */
function isEnding({ head: { ending = [], revoking = [], removing = [] }, removals }, key, tag) {
  const isRemoving = removing.some((user) => ![...removals].some((each) => each.user_id === user && each.isFirst));
  return isRemoving || ending.includes(key) || (tag ? revoking.includes(tag) : revoking.length > 0);
}

/**
 * The user who joins by this commit with the key of a member's link.
 * @type {(session: Session, state: GroupState, proofs: Proofs, joiner: DeviceProof | undefined, tree: { leaves: Member[], roster: Roster }) => Promise<CommitFacts["invited"]>}
 */
export async function invitedBy(session, state, proofs, joiner, tree) {
  const invited = await invitedIn(session, state, proofs, joiner, tree);
  if (!state.awaited) return invited;
  const ifAccepted = await invitedIn(session, state.awaited.state, proofs, joiner, tree);
  if (!invited) return ifAccepted && { ...ifAccepted, onlyIf: "accepted" };
  return ifAccepted ?? { ...invited, onlyIf: "dropped" };
}

/** The same in one of the two states. @type {typeof invitedBy} */
async function invitedIn(session, state, { invite }, joiner, { leaves, roster }) {
  if (!invite || !joiner || !await isInviteProven(session.place(), invite, joiner)) return undefined;
  const invited = { user: joiner.user_id, key: invite.key, account: joiner.account_key };
  const link = state.links.find(({ key, tag }) => key === invite.key && tag);
  if (isEnding(session, invite.key, link?.tag)) return undefined;
  if (link) {
    const standing = await session.keys.toDecide(link.by, await session.keys.standing(link.by, link.account));
    return standing === "retired" ? undefined : invited;
  }
  // The link of an earlier release counts as long as an admitted member's leaf has it.
  for (const leaf of leaves.filter((leaf) => invitesOf([leaf]).includes(invite.key))) {
    const owner = roster.devices.get(encode(leaf.signatureKey));
    if (!mayDecide(state, session.place().self, owner?.user_id)) continue;
    const { author, isHeld } = await authorship(session, owner);
    if (author && !isHeld) return invited;
  }
}

/** The users whom a commit claims to bring into the group, with their keys. @param {LoggedCommit | undefined} commit */
const accountsOf = (commit) => [
  ...commit?.proofs?.devices?.map(({ user_id, account_key }) => [user_id, account_key]) ?? [],
  ...commit?.proofs?.absent?.users ?? [],
];

/** @param {LoggedCommit | undefined} commit @returns {string[]} */
export const usersOf = (commit) => accountsOf(commit).map(([user]) => user);

/**
 * K9: whether a device that one of these account keys has certified names the signer's key as its own. The device that
 * signs another out outlasts the key in this way, and the user may have lost both secrets since.
 * @type {(signer: DeviceProof, decisions: Decisions | undefined, keys: string[], commits: LoggedCommit[]) => Promise<boolean>}
 */
async function followsKeys(signer, decisions, keys, commits) {
  const { user_id, account_key, signature_key } = signer;
  if (isStandby(signer) || !decisions?.keys?.some(({ user, key }) => user === user_id && key === account_key)) {
    return false;
  }
  const earlier = commits.flatMap(({ proofs }) => proofs?.devices ?? []).filter((proof) =>
    proof.user_id === user_id && proof.signature_key === signature_key && keys.includes(proof.account_key) &&
    !isStandby(proof)
  );
  return (await Promise.all(earlier.map(isCertified))).some(Boolean);
}

/**
 * Applies the decisions that this device has missed. A device without a state starts from the first complete list of
 * readers; if there is none, the result is undefined. A group of an earlier release begins without one, so there the
 * list must be from a founder or a present reader.
 * @param {Session} session
 * @param {LoggedCommit[]} commits
 * @param {{ leaves: Member[], roster: Roster }} [group] The group that is being joined, which has the invite keys.
 */
export async function catchUp(session, commits, group) {
  const place = session.place(), known = session.knownState, isFirst = !known;
  /** Members may have replaced the keys with which they were admitted. @type {Map<string, string[]>} */
  const firstKeys = new Map();
  /** @param {string[]} account */
  const noteFirstKey = ([user, key]) => isFirst && !firstKeys.has(user) && firstKeys.set(user, [key]);
  const founders = usersOf(commits[0]), isPresent = (/** @type {string} */ user) => !!group?.roster.users.has(user);
  let state = known;
  for (const commit of commits) {
    const { generation, proofs } = commit, epoch = commit.epoch + 1, seq = commit.after_seq;
    if (!proofs || state && compareEpochs({ generation, epoch }, state) <= 0) continue;
    const { signer, decisions } = await signedDecisions(session, commit) ?? {};
    if (!state && signer && decisions?.all && (founders.includes(signer.user_id) || isPresent(signer.user_id))) {
      state = founded([signer.user_id, ...commit === commits[0] ? [] : founders.filter(isPresent)], seq);
      firstKeys.set(signer.user_id, [signer.account_key]);
    }
    if (!state) continue;
    // An earlier release may have added them again. This device cannot check that, but must not announce their removal.
    if (isFirst && !signer && !proofs.external) {
      state = session.fold(state, { type: "readded", user_ids: usersOf(commit) });
    }
    const invited = group && await invitedBy(session, state, proofs, proofs.devices?.[0], group);
    if (invited) {
      const wasReader = isReader(state, invited.user);
      state = session.fold(state, { type: "commit", generation, epoch, seq, invited, isEpochClaimed: true });
      if (!wasReader && isReader(state, invited.user)) noteFirstKey(accountsOf(commit)[0]);
    }
    if (!signer) continue;
    if (!mayDecide(state.awaited?.state ?? state, place.self, signer.user_id) && !session.isPeer(signer.user_id)) {
      continue;
    }
    const keys = firstKeys.get(signer.user_id) ?? [],
      bySigner = { author: signer.user_id, account: signer.account_key };
    /** @type {Awaited<ReturnType<typeof authorship>>} */
    let origin = keys.includes(signer.account_key) ? bySigner : await authorship(session, signer);
    if (!origin.author && await followsKeys(signer, decisions, keys, commits)) {
      firstKeys.set(signer.user_id, [...keys, signer.account_key].slice(-FORMER_MAX));
      origin = bySigner;
    }
    // The same holds for a return under a key that has been replaced since. A later list of readers names them again.
    // A removal that this device knows of stands. The server could have withheld any other departure anyway.
    if (!origin.author) {
      const user_ids = [...decisions?.admit ?? [], ...decisions?.rejoined ?? []]
        .filter((user) => isFirst || !state?.former.get(user)?.wasRemoved);
      state = session.fold(state, { type: "readded", user_ids, seq });
    }
    if (!origin.author || !decisions) continue;
    await session.keys.noteRetired(origin, decisions);
    state = session.fold(state, { type: "commit", generation, epoch, seq, ...origin, decisions, isMissed: true });
    accountsOf(commit).forEach(noteFirstKey);
  }
  return state;
}
