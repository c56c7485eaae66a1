// What this user has chosen for a group, and what the next commit therefore has to say. An intent ends when a commit has
// carried it, or when a later decision has overtaken it (T13).

import { isReader, mayDecide } from "./group-state.js";

/** @import { Decisions, GroupEvent, GroupState, Intents } from "./types.d.ts" */

const ADMITTING_MS = 7 * 86_400_000, TIME_MARGIN = 1_000;
/**
 * A commit has room for everybody whom the server lists. Members can make the other lists as long as they like, so
 * those are cut, and continue in the next commit.
 */
const UNLISTED_MAX = 128, RESTATED_MAX = 256;

/**
 * Divides the server's members into those who may read and those who still need a member's admission.
 * `chosen` are those whom this user is about to admit.
 * @param {GroupState | undefined} state
 * @param {{ self: string, intents: Intents, members: string[], now: number }} situation
 */
export function admissionOf(state, { self, intents: { admitting, removing = [] }, members, now }) {
  const intended = new Set(admitting.filter(([, at]) => now - at < ADMITTING_MS).map(([user]) => user));
  /** @param {string} user */
  const isAdmitted = (user) =>
    user === self || !removing.includes(user) && (intended.has(user) || isReader(state, user));
  const admitted = members.filter(isAdmitted);
  return {
    admitted,
    waiting: members.filter((user) => !isAdmitted(user)),
    chosen: admitted.filter((user) => intended.has(user)),
  };
}

/**
 * A setting that this user has chosen and not yet committed, unless the state has a later one.
 * @type {(intents: Intents, state: GroupState | undefined, name: "timer" | "history") => number | undefined}
 */
export const chosenSetting = (intents, state, name) =>
  Number(state?.[`${name}At`]) >= (intents[`${name}At`] ?? 0) ? undefined : intents[name];

/**
 * The intents that remain after an event.
 * @param {Intents} intents
 * @param {{ self: string, before: GroupState, event: GroupEvent }} change
 * @returns {Intents}
 */
export function remaining(intents, { self, before, event }) {
  const { admitting, removing, opening, ending, revoking } = intents;
  if (event.type === "departed") {
    const isOver = (/** @type {Intents["admitting"][0]} */ [user, , seq = Infinity]) =>
      event.user_ids.includes(user) && event.seq > seq;
    const isRemoval = event.wasRemoved && event.user_ids.some((user) => event.seq > Number(before.members.get(user)));
    return { ...intents, admitting: admitting.filter((each) => !isOver(each)), opening: isRemoval ? [] : opening };
  }
  // A decision may yet be dropped, or never be stored. So another's ends only intents that would admit somebody.
  const mayCount = (/** @type {GroupState} */ state) => event.type === "commit" && mayDecide(state, self, event.author);
  if (event.type !== "commit" || !event.decisions || ![before, before.awaited?.state ?? before].some(mayCount)) {
    return intents;
  }
  const { decisions, isOwn } = event, { admit = [], remove = [], links = [], invites = [] } = decisions;
  // A complete list also restates earlier removals. It does not say which, so none of them lets an admission stand.
  const isRemoval = !isOwn && remove.some((user) => before.members.has(user) || !decisions.all);
  const isEarlier = Number(decisions.at) < Number(intents.removingAt);
  /** Only the commit of this very choice ends it. `chosenSetting` says whether it is overtaken. @param {"timer" | "history"} name */
  const unlessCarried = (name) =>
    isOwn && decisions[name] === intents[name] && decisions[`${name}_at`] === intents[`${name}At`]
      ? undefined
      : intents[name];
  return {
    admitting: admitting.filter(([user]) => !(isOwn ? admit : remove).includes(user)),
    removing: removing?.filter((user) => !isOwn || !remove.includes(user) || isEarlier),
    opening: opening?.filter(({ key }) =>
      !isRemoval && !invites.includes(key) && !(isOwn && links.some((link) => link.key === key))
    ),
    ending: ending?.filter((key) => !isOwn || !invites.includes(key)),
    revoking: revoking?.filter((tag) => !isOwn || !decisions.revoked_tags?.includes(tag)),
    timer: unlessCarried("timer"),
    history: unlessCarried("history"),
  };
}

/**
 * @typedef {object} Situation
 * @property {string} self
 * @property {number} generation
 * @property {number} now
 * @property {Intents} intents
 * @property {Set<string>} listed The server's members.
 * @property {string[]} chosen The users whom this user has chosen to admit.
 * @property {string[]} arriving The users whom the commit adds to the group.
 * @property {Set<string>} present The users who are in the group now.
 * @property {Map<string, string>} accounts The pinned keys of the links' makers, and this user's own.
 * @property {string[]} leafKeys The invite keys in the leaves that stay.
 */

/** What this device's next commit must tell the others; an empty object if there is nothing. @param {GroupState} state @param {Situation} situation @returns {Decisions} */
export function decisionsDue(state, situation) {
  const { intents, now } = situation, { timerAt, historyAt, removing } = intents;
  const timer = chosenSetting(intents, state, "timer"), history = chosenSetting(intents, state, "history");
  const all = state.listedIn !== situation.generation;
  const readers = readersDue(state, situation, all);
  const at = Math.max(timeAfter(state, now), removing?.length && intents.removingAt || 0);
  const isRemoval = readers.remove.some((user) => removing?.includes(user) || state.former.get(user)?.reportedAt);
  const links = linksDue(state, situation, all, { ...readers, isRemoval });
  const restated = {
    all,
    known_timer: state.timer,
    timer_at: state.timerAt,
    known_history: state.history,
    history_at: state.historyAt,
    removed_at: isRemoval ? at : state.removedAt || undefined,
  };
  const chosen = {
    // A repeated removal also ends the links that were made since the first.
    ...removing?.some((user) => state.former.has(user)) && { removed_at: at },
    ...timer !== undefined && { timer, known_timer: undefined, timer_at: timerAt },
    ...history !== undefined && { history, known_history: undefined, history_at: historyAt },
  };
  const due = Object.entries({ ...readers, ...links, ...all && restated, ...chosen })
    .filter(([, value]) => Array.isArray(value) ? value.length : value !== undefined);
  return Object.fromEntries(due.length ? [...due, ["at", at]] : []);
}

/**
 * A time that follows all known decisions. Earlier releases also add 1 for each commit without decisions, so a clock that
 * is behind the group's time leaves room for those.
 * @param {GroupState | undefined} state
 * @param {number} now
 */
export const timeAfter = (state, now) => state && now <= state.at ? state.at + TIME_MARGIN : now;

/** @param {GroupState} state @param {Situation} situation @param {boolean} all */
function readersDue(state, { self, intents: { removing = [] }, listed, chosen, arriving, present }, all) {
  const spared = new Set([self, ...chosen]);
  const former = [...state.former].filter(([user]) => !spared.has(user));
  const news = former.filter(([user, { reportedAt }]) => reportedAt || present.has(user));
  const told = [...new Map([...all ? former.slice(-RESTATED_MAX) : [], ...news])].slice(-RESTATED_MAX);
  const usersThat = (/** @type {boolean} */ wereRemoved) =>
    told.filter(([, { wasRemoved }]) => wasRemoved === wereRemoved).map(([user]) => user);
  // A few users who are not listed may be a passing state of the server. More must not use up the room.
  const unlisted = [...state.members.keys()].filter((user) => !listed.has(user) && user !== self);
  const surplus = new Set(unlisted.slice(UNLISTED_MAX));
  const stays = (/** @type {string} */ user) =>
    state.members.has(user) && !removing.includes(user) && !surplus.has(user);
  const kept = new Set(all ? state.members.keys() : [...state.unsigned.filter((user) => user !== self), ...arriving]);
  const returned = state.returned.filter((user) => user !== self && stays(user) && !chosen.includes(user));
  return {
    keep: [...kept].filter(stays),
    admit: [...chosen, ...returned],
    returned,
    rejoined: state.rejoined.filter((user) => user !== self && stays(user)),
    returns: [...all ? state.admittedIn : []]
      .flatMap(([user, { returnedAt: at }]) => at && stays(user) ? [{ user, at }] : []).slice(-RESTATED_MAX),
    remove: [...new Set([...removing, ...usersThat(true)])],
    leave: [...usersThat(false), ...[...surplus].slice(0, RESTATED_MAX)],
  };
}

/** @param {GroupState} state @param {Situation} situation @param {boolean} all @param {{ remove: string[], isRemoval: boolean }} readers */
function linksDue(state, { self, intents, accounts, leafKeys }, all, { remove, isRemoval }) {
  const { opening = [], ending = [], revoking = [] } = intents;
  const known = [...state.endedTags, ...[...state.links, ...opening].map(({ tag }) => tag)];
  // A code without a known key could be that of any link without a tag.
  const revoked = !ending.length && revoking.some((tag) => !known.includes(tag)) ? [...revoking, ""] : revoking;
  // A device that was signed out can derive the links that its account has made.
  const ended = [...state.links, ...opening].filter(({ key, tag, by, account }) =>
    isRemoval || ending.includes(key) || revoked.includes(tag) || (accounts.get(by) ?? account) !== account
  ).map(({ key }) => key);
  const restated = remove.length || all ? state.deadInvites.slice(-RESTATED_MAX) : [];
  const isLive = (/** @type {{ key: string }} */ { key }) => !ended.includes(key) && !state.deadInvites.includes(key);
  return {
    invites: [...new Set([...restated, ...isRemoval ? leafKeys.slice(0, RESTATED_MAX) : [], ...ending, ...ended])],
    links: opening.filter((link) => link.by === self && isLive(link)),
    known_links: all ? state.links.filter(isLive).map(({ isOpened: _, ...link }) => link) : [],
    ended_tags: all ? state.endedTags : [],
    revoked_tags: [...all && state.revokedTags || [], ...revoking],
  };
}
