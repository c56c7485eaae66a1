// T13: a conversation's readers, invite keys, timer and history setting, as a bounded function of its authenticated log.
// Only the decisions of admitted members add to it. The server's events can only take away.

import { isBefore } from "./epochs.js";

/** @import { Admitter, CommitFacts, Decisions, EpochNumber, GroupEvent, GroupState, Link } from "./types.d.ts" */

/** The times that a conversation's timer can have, besides 0. */
export const TIMERS = [1, 7, 90].map((days) => days * 86_400_000);
export const MEMBERS_MAX = 4_096, LINKS_MAX = 64, SIGNED_KEYS_MAX = 64, DEAD_INVITES_MAX = 1_024;
const AWAITED_MAX = 32;
/** Beyond this time, one decision advances a group's time by one step at most, so that nobody can outrank all later ones. */
export const TIME_MAX = 2 ** 48, TIME_STEP = 2 ** 16;
const USER_ID = /^[\w.@|+:='~-]{1,64}$/;
const TAG = /^[\w-]{1,22}$/;
/** 32 bytes in base64url. Another last digit would be a second spelling of the same key. */
const KEY = /^[\w-]{42}[AEIMQUYcgkosw048]$/;

/** The shortest of the timers that are on; 0 if none is. @param {(number | undefined)[]} timers */
export const shortestTimer = (timers) => TIMERS.find((timer) => timers.includes(timer)) ?? 0;

/** Whether a user's commits count. @param {GroupState} state @param {string} self @param {string | undefined} user */
export const mayDecide = (state, self, user) => !!user && (user === self || state.members.has(user));

/** The two users of a direct conversation need no admission, and cannot depart. @param {GroupState} state @param {string} user @returns {GroupState} */
export const withPeer = (state, user) => ({
  ...state,
  members: state.members.has(user) ? state.members : new Map(state.members).set(user, 0),
  awaited: state.awaited && { ...state.awaited, state: withPeer(state.awaited.state, user) },
});

/** Whether this invite key still admits this user. @param {GroupState} state @param {string} user @param {string} key */
export const mayUseInvite = (state, user, key) =>
  !state.deadInvites.includes(key) && !state.former.get(user)?.wasRemoved;

/** @param {Iterable<string>} users */
const validUsers = (users) => [...users].filter((user) => USER_ID.test(user));

/** The state of a device that has no earlier knowledge. @param {Iterable<string>} users @param {number} seq @returns {GroupState} */
export const founded = (users, seq) => ({
  members: new Map(validUsers(users).slice(0, MEMBERS_MAX).map((user) => [user, seq])),
  admittedIn: new Map(),
  former: new Map(),
  unsigned: [],
  returned: [],
  rejoined: [],
  links: [],
  deadInvites: [],
  endedTags: [],
  revokedTags: [],
  timer: 0,
  at: 0,
  listedIn: 0,
  generation: 0,
  epoch: 0,
});

/**
 * T15: the server can keep a commit that it has refused, or hide a generation, and show it later. So decisions count by
 * their times, not by their place in the log. Each signer's time follows all that it knew, so no reader needs a clock.
 * Decisions of earlier releases have no time.
 * @param {Decisions} signed
 * @param {GroupState} known
 * @returns {Decisions}
 */
function withoutOutdated(signed, known) {
  const { at: latest, former, timerAt, historyAt } = known;
  const decisions = { ...signed }, limit = Math.max(TIME_MAX, latest) + TIME_STEP;
  for (const name of /** @type {const} */ (["at", "timer_at", "history_at"])) {
    if (Number(decisions[name]) > limit) decisions[name] = limit;
  }
  const { at = Infinity, admit, rejoined, timer, timer_at = at, history, history_at = at } = decisions;
  const leftAt = new Map(known.leftAt), isAfterLeaving = (/** @type {string} */ user) => at > (leftAt.get(user) ?? -1);
  const mayReturn = (/** @type {string} */ user) => isAfterLeaving(user) && at > (former.get(user)?.at ?? 0);
  return {
    ...decisions,
    keep: decisions.keep?.filter(isAfterLeaving),
    admit: admit?.filter(mayReturn),
    rejoined: rejoined?.filter(mayReturn),
    timer: timer_at > (timerAt ?? 0) ? timer : undefined,
    history: history_at > (historyAt ?? 0) ? history : undefined,
  };
}

/**
 * From the first decision under a held key, there is a second state, in which alone such decisions count. The device
 * neither commits nor sends until the user's verdict on those keys has chosen one of the two.
 * Returns the same object for a departure that is no news.
 * @param {GroupState} state
 * @param {string} self
 * @param {GroupEvent} event
 * @returns {GroupState}
 */
export function reduce(state, self, event) {
  const { awaited } = state;
  if (event.type === "resolved") return awaited && event.isAccepted ? awaited.state : { ...state, awaited: undefined };
  const held = event.type === "commit" && event.isHeld ? event : undefined;
  const isAwaited = !!held && mayDecide(awaited?.state ?? state, self, held.author);
  const next = step(state, self, inBranch(held ? { ...held, author: undefined } : event, "dropped"));
  if (!awaited && !isAwaited) return next;
  const ifAccepted = step(awaited?.state ?? state, self, inBranch(event, "accepted")), keys = awaited?.keys ?? [];
  if (next === state && ifAccepted === awaited?.state) return state;
  return { ...next, awaited: { keys: isAwaited ? withKey(keys, held) : keys, state: ifAccepted } };
}

/** A link may admit in only one of the two states. @param {GroupEvent} event @param {"accepted" | "dropped"} branch @returns {GroupEvent} */
const inBranch = (event, branch) =>
  event.type === "commit" && (event.invited?.onlyIf ?? branch) !== branch ? { ...event, invited: undefined } : event;

/** A full list ends with a key that nobody can accept. @param {[string, string][]} keys @param {CommitFacts} facts @returns {[string, string][]} */
function withKey(keys, { author = "", account = "" }) {
  const isKnown = keys.some(([user, key]) => user === author && key === account);
  return isKnown || keys.length > AWAITED_MAX ? keys : [...keys, [author, keys.length < AWAITED_MAX ? account : ""]];
}

/** The users whose held keys keep this device from committing and sending. @param {GroupState | undefined} state */
export const awaitedUsers = (state) => [...new Set(state?.awaited?.keys.map(([user]) => user))];

/** Whether a user is admitted, whatever becomes of the held keys. @param {GroupState | undefined} state @param {string} user */
export const isReader = (state, user) =>
  !!state?.members.has(user) && (state.awaited?.state ?? state).members.has(user);

/** The functions below modify only this copy. @param {GroupState} state @param {string} self @param {GroupEvent} event @returns {GroupState} */
function step(state, self, event) {
  if (event.type === "departed" && !isNews(state, self, event)) return state;
  const { members, admittedIn, former } = state;
  const next = { ...state, members: new Map(members), admittedIn: new Map(admittedIn), former: new Map(former) };
  if (event.type === "commit") commit(next, self, event);
  if (event.type === "entered") enter(next, event);
  if (event.type === "departed") depart(next, self, event);
  if (event.type === "restored") rewind(next, event.seq);
  if (event.type === "readded") readd(next, event);
  if (event.type === "abandoned") {
    next.former.delete(self);
    next.members = new Map([[self, event.seq]]);
    // Any of the members may have been removed.
    endLinks(next, () => true);
  }
  // A member who has thrown the others out must not take the group along when they go.
  if (next.isEvicted && (event.type === "abandoned" || !next.members.size)) reinstate(next, self);
  return bounded(next);
}

/** @param {GroupState} state */
function bounded(state) {
  const { members, admittedIn, former } = state, isMember = (/** @type {string} */ user) => members.has(user);
  for (const user of admittedIn.keys()) if (!isMember(user)) admittedIn.delete(user);
  for (const user of former.keys()) if (former.size > MEMBERS_MAX) former.delete(user);
  return {
    ...state,
    unsigned: [...new Set(state.unsigned)].filter(isMember),
    returned: [...new Set(state.returned)].filter(isMember),
    rejoined: [...new Set(state.rejoined)].filter(isMember),
    deadInvites: [...new Set(state.deadInvites)].slice(-DEAD_INVITES_MAX),
    endedTags: [...new Set(state.endedTags)].slice(-2 * LINKS_MAX),
    revokedTags: [...new Set(state.revokedTags)].slice(-2 * LINKS_MAX),
  };
}

// Readers

/** @type {(state: GroupState, user: string, facts: CommitFacts, admitter?: Admitter) => void} */
function enrol(state, user, { seq, generation, epoch, isEpochClaimed, decisions }, admitter) {
  if (!USER_ID.test(user) || !state.members.has(user) && state.members.size >= MEMBERS_MAX) return;
  state.former.delete(user);
  state.members.set(user, seq);
  if (isEpochClaimed) state.admittedIn.delete(user);
  else state.admittedIn.set(user, { generation, epoch, ...signedKey(user, decisions), ...admitter });
}

/** @param {string} user @param {Decisions} [decisions] */
const signedKey = (user, { keys = [] } = {}) =>
  keys.filter((each) => each.user === user).map(({ key }) => ({ key }))[0];

/**
 * Overrides a departure, unless the server reported that one after this commit.
 * @type {(state: GroupState, user: string, facts: CommitFacts, admitter?: Admitter) => void}
 */
function admit(state, user, facts, admitter) {
  const isEarlier = !facts.isOwn && Number(state.former.get(user)?.reportedAt) > facts.seq;
  if (!isEarlier) enrol(state, user, facts, admitter);
}

/** @type {(state: GroupState, user: string, returnedAt: number, facts: CommitFacts, admitter?: Admitter) => void} */
function readmit(state, user, returnedAt, facts, admitter) {
  admit(state, user, facts, admitter);
  const admission = state.admittedIn.get(user);
  if (admission) state.admittedIn.set(user, { ...admission, returnedAt });
}

/** Never overrides a departure, which the member who vouches may have missed. @param {GroupState} state @param {string} user @param {CommitFacts} facts */
function keep(state, user, facts) {
  if (!state.former.has(user) && !state.members.has(user)) enrol(state, user, facts);
}

/** Records an authenticated epoch for those of these members who have none. @param {GroupState} state @param {Iterable<string>} users @param {EpochNumber & { decisions?: Decisions }} by */
function confirm({ admittedIn }, users, { generation, epoch, decisions }) {
  for (const user of users) {
    if (!admittedIn.has(user)) admittedIn.set(user, { generation, epoch, ...signedKey(user, decisions) });
  }
}

/** @type {(state: GroupState, user: string, wasRemoved: boolean, facts: CommitFacts) => void} */
function dismiss(state, user, wasRemoved, facts) {
  const earlier = state.former.get(user), isLater = !facts.isOwn && Number(earlier?.reportedAt) > facts.seq;
  const wasMember = state.members.delete(user);
  // Invented names must not push out the users who have really departed.
  if (!wasMember && !earlier && state.former.size >= MEMBERS_MAX) return;
  // A removed member may know any link. A removal that is only restated has ended those already.
  const isNew = wasRemoved && (wasMember || (earlier ? !earlier.wasRemoved : !facts.decisions?.all));
  if (isNew) endLinks(state, () => true);
  if (isNew || wasRemoved && earlier?.reportedAt) {
    state.removedAt = Math.max(state.removedAt ?? 0, Math.min(facts.decisions?.at ?? 0, state.at));
  }
  state.former.delete(user);
  state.former.set(user, {
    wasRemoved: wasRemoved || !!earlier?.wasRemoved,
    at: state.at,
    ...isLater && { reportedAt: earlier?.reportedAt },
  });
}

/** Any of the others' removals may be an honest one, so they need a new admission. @param {GroupState} state @param {string} self */
function reinstate(state, self) {
  state.former.delete(self);
  state.members.set(self, 0);
  Object.assign(state, { returned: [self], isEvicted: undefined });
}

// Links

/** @param {GroupState} state @param {(link: Link) => boolean} isEnded */
function endLinks(state, isEnded) {
  const ended = state.links.filter(isEnded);
  state.links = state.links.filter((link) => !ended.includes(link));
  state.deadInvites = [...state.deadInvites, ...ended.map(({ key }) => key)];
  state.endedTags = [...state.endedTags, ...ended.map(({ tag }) => tag).filter(Boolean)];
}

/** A key that has ended never opens again. The oldest links make room for signed ones. @param {GroupState} state @param {Link[]} links */
function openLinks(state, links) {
  for (const link of links) {
    const known = state.links.find(({ key }) => key === link.key);
    const isValid = KEY.test(link.key) && KEY.test(link.account) && USER_ID.test(link.by) &&
      (!link.tag || TAG.test(link.tag));
    if (!isValid || state.deadInvites.includes(link.key) || known && (known.tag || !link.tag)) continue;
    if (!link.tag && state.links.length >= LINKS_MAX) continue;
    // The server may have hidden it from this device until after its revocation, or a removal.
    const isOver = link.tag &&
      (state.revokedTags?.includes(link.tag) || !known && (link.at ?? 0) < (state.removedAt ?? 0));
    state.links = [...state.links.filter((each) => each !== known), link];
    if (isOver) endLinks(state, (each) => each === link);
    if (state.links.length > LINKS_MAX) endLinks(state, (each) => each === state.links[0]);
  }
}

// Events

/** @param {GroupState} state @param {string} self @param {CommitFacts} facts */
function commit(state, self, facts) {
  const { author, added = [], vouched = [], invited, generation, epoch } = facts;
  const decisions = facts.decisions && withoutOutdated(facts.decisions, state);
  const isByMember = mayDecide(state, self, author);
  const before = new Set(state.members.keys()), departed = new Set(state.former.keys());
  if (invited && mayUseInvite(state, invited.user, invited.key)) {
    const link = state.links.find(({ key, isOpened }) => key === invited.key && isOpened);
    const admitter = link && { by: link.by, account: link.account };
    admit(
      state,
      invited.user,
      facts,
      invited.account ? { ...admitter, key: invited.account, isInvited: true } : admitter,
    );
  }
  if (isByMember) {
    for (const user of vouched) (user === self ? admit : keep)(state, user, facts);
    // Earlier releases and other clients sign no decisions. They admit a user by adding a device.
    if (!decisions) { for (const user of added) admit(state, user, facts, { by: author, account: facts.account }); }
  }
  const arrived = [...state.members.keys()].filter((user) => !before.has(user));
  state.unsigned = [...state.unsigned, ...arrived];
  const returned = arrived.filter((user) => departed.has(user));
  state.returned = [...state.returned, ...returned.filter((user) => user !== invited?.user)];
  state.rejoined = [...state.rejoined, ...returned.filter((user) => user === invited?.user)];
  if (isByMember && decisions) {
    // The decisions of earlier releases have no time.
    const { at = 0, timer_at = 0, history_at = 0 } = decisions;
    // A device that joins later does not see the commits without decisions, so those must not advance the time (K13).
    if (Object.keys(facts.decisions ?? {}).length) state.at = Math.max(state.at + 1, at, timer_at, history_at);
    decideReaders(state, self, decisions, facts);
    decideLinks(state, decisions, facts);
    decideSettings(state, decisions);
    if (decisions.all) state.listedIn = facts.isOwn || agrees(state, decisions) ? generation : 0;
  }
  if (facts.isMissed && isBefore(state, facts)) Object.assign(state, { generation, epoch });
}

/** If a complete list lacks something that this device knows, the device lists everything itself before it sends. @param {GroupState} state @param {Decisions} list */
function agrees({ former, deadInvites, timer, history }, list) {
  const { keep = [], known_links = [], known_timer = list.timer ?? 0, known_history = list.history ?? history } = list;
  return !keep.some((user) => former.has(user)) && !known_links.some(({ key }) => deadInvites.includes(key)) &&
    known_timer === timer && known_history === history;
}

/** Departures come first, so that they make room. @type {(state: GroupState, self: string, decisions: Decisions, facts: CommitFacts) => void} */
function decideReaders(state, self, decisions, facts) {
  const { keep: kept = [], admit: admitted = [], rejoined = [], remove = [], leave = [] } = decisions,
    { author } = facts;
  const named = new Set([...remove, ...leave]), stays = (/** @type {string} */ user) => !named.has(user);
  if (author !== self && named.has(self) && state.members.has(self)) state.isEvicted = true;
  for (const user of validUsers(remove)) dismiss(state, user, true, facts);
  for (const user of validUsers(leave)) dismiss(state, user, false, facts);
  // A link is nobody's decision to undo a removal, which the member who reports the return may have missed.
  for (const user of rejoined.filter((user) => stays(user) && state.former.get(user)?.wasRemoved === false)) {
    admit(state, user, facts);
  }
  // This device may have been unable to check the decision that a return rests on.
  for (const { user, at } of decisions.returns ?? []) {
    if (stays(user) && at > Number(state.former.get(user)?.at)) readmit(state, user, at, facts);
  }
  for (const user of kept) keep(state, user, facts);
  confirm(state, kept, facts);
  for (const user of admitted.filter(stays)) {
    const admitter = decisions.returned?.includes(user) ? undefined : { by: author, account: facts.account };
    if (state.former.has(user)) readmit(state, user, state.at, facts, admitter);
    else admit(state, user, facts, admitter);
  }
  if (!state.former.has(self) || author === self && named.has(self)) state.isEvicted = undefined;
  const signed = new Set([...kept, ...admitted]);
  state.returned = state.returned.filter((user) => !admitted.includes(user));
  state.rejoined = state.rejoined.filter((user) => !admitted.includes(user) && !rejoined.includes(user));
  state.unsigned = state.unsigned.filter((user) => !signed.has(user));
}

/** @type {(state: GroupState, decisions: Decisions, facts: CommitFacts) => void} */
function decideLinks(state, decisions, { author, account, isOwn }) {
  const { links = [], known_links = [], invites = [], ended_tags = [], revoked_tags = [], remove } = decisions;
  const ended = new Set(invites.filter((key) => KEY.test(key)));
  // Invented keys and tags must not push out those that have really ended. A removal outlasts a flood from before it.
  state.deadInvites = remove?.length
    ? [...state.deadInvites.filter((key) => !ended.has(key)), ...ended]
    : [...[...ended].filter((key) => !state.deadInvites.includes(key)), ...state.deadInvites];
  const revoked = revoked_tags.filter((tag) => TAG.test(tag)), earlier = state.revokedTags ?? [];
  state.endedTags = [...ended_tags.filter((tag) => TAG.test(tag)), ...revoked, ...state.endedTags];
  state.revokedTags = isOwn ? [...earlier, ...revoked] : [...revoked, ...earlier];
  const removedAt = Math.min(decisions.removed_at ?? 0, decisions.at ?? 0);
  if (removedAt) state.removedAt = Math.max(state.removedAt ?? 0, removedAt);
  endLinks(state, ({ key, tag, at = Infinity }) => ended.has(key) || revoked.includes(tag) || at < removedAt);
  // A link in another's name would outlast its real maker's keys, so only a device without a state takes those.
  if (!state.generation && !state.listedIn) openLinks(state, known_links);
  const signed = [...known_links, ...links].filter((link) => link.by === author && link.account === account);
  openLinks(
    state,
    signed.map((link) => links.includes(link) ? { ...link, at: decisions.at ?? state.at, isOpened: true } : link),
  );
}

/** Of two settings that are only restated, the later one holds, or else the stricter. @param {GroupState} state @param {Decisions} decisions */
function decideSettings(state, { at = state.at, timer, known_timer, timer_at, history, known_history, history_at }) {
  const { timerAt = 0, historyAt = 0 } = state;
  if (timer !== undefined) Object.assign(state, { timer, timerAt: timer_at ?? at });
  else if (Number(timer_at) > timerAt) Object.assign(state, { timer: known_timer ?? 0, timerAt: timer_at });
  else if (!(Number(timer_at) < timerAt)) state.timer = shortestTimer([state.timer, known_timer]);
  if (history !== undefined) Object.assign(state, { history, historyAt: history_at ?? at });
  else if (known_history === undefined || Number(history_at) < historyAt) return;
  else if (Number(history_at) > historyAt) Object.assign(state, { history: known_history, historyAt: history_at });
  else state.history = Math.min(known_history, state.history ?? Infinity);
}

/** @param {GroupState} state @param {GroupEvent & { type: "entered" }} event */
function enter(state, { generation, epoch, leafLinks, hasNewKeys, isJoining, isBack }) {
  Object.assign(state, { generation, epoch });
  confirm(state, state.members.keys(), state);
  // Earlier releases only put a link's key into their leaf. Once it is known, a removal ends it wherever it is.
  const known = state.links;
  openLinks(state, leafLinks.filter(({ by }) => state.members.has(by)));
  // A leaf has neither a link's tag nor its time, and the group that this device returns to may lack its decisions.
  if (isJoining && (state.removedAt || state.revokedTags?.length)) {
    endLinks(state, (link) => !known.includes(link));
  }
  // Devices that join later cannot check the decisions that this user signed with earlier keys.
  if (hasNewKeys) state.listedIn = 0;
  // The branch that this device has left may be the only one with a removal or a revocation.
  const hasRemovals = [...state.former.values()].some(({ wasRemoved }) => wasRemoved);
  if (isBack && (hasRemovals || state.deadInvites.length || state.revokedTags?.length)) state.listedIn = 0;
}

/** @param {GroupState} state @param {string} self @param {GroupEvent & { type: "departed" }} event */
const isNews = ({ members, isEvicted }, self, { user_ids, seq }) =>
  user_ids.some((user) => seq > Number(members.get(user)) || isEvicted && user === self);

/** @param {GroupState} state @param {string} self @param {GroupEvent & { type: "departed" }} event */
function depart(state, self, { user_ids, wasRemoved, seq }) {
  if (user_ids.includes(self)) state.isEvicted = undefined;
  for (const user of user_ids.filter((user) => seq > Number(state.members.get(user)))) {
    state.members.delete(user);
    state.former.set(user, { wasRemoved, reportedAt: seq, at: state.at });
    if (wasRemoved) endLinks(state, () => true);
  }
}

/** Admits nobody, but outdates these users' earlier departures. @param {GroupState} state @param {GroupEvent & { type: "readded" }} event */
function readd(state, { user_ids, seq = 0 }) {
  const { members, former } = state;
  for (const user of user_ids) {
    const { at, reportedAt } = former.get(user) ?? {};
    if (at && !reportedAt) state.leftAt = [...new Map(state.leftAt).set(user, at)].slice(-MEMBERS_MAX);
    former.delete(user);
    if (seq > Number(members.get(user))) members.set(user, seq);
  }
}

/** @param {GroupState} state @param {number} seq */
function rewind({ members, former }, seq) {
  for (const [user, since] of members) members.set(user, Math.min(since, seq));
  for (const [user, departure] of former) {
    if (Number(departure.reportedAt) > seq) former.set(user, { ...departure, reportedAt: Math.max(seq, 1) });
  }
}
