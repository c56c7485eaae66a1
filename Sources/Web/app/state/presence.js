// Who is online, and who is typing where.

/** @import { Presence } from "../../sdk/martlet-types.d.ts" */
/** @import { People } from "./types.d.ts" */

/** @type {People} */
export const NOBODY = Object.freeze({ users: new Map(), typists: new Map() });
/** @type {readonly string[]} */
const NO_TYPISTS = Object.freeze([]);

/** @param {People} people @param {string} conversation_id */
export const typistsIn = (people, conversation_id) => people.typists.get(conversation_id) ?? NO_TYPISTS;

/** @param {People} people @param {Omit<Presence, "person">} presence @returns {People} */
export const withPresence = (people, { user_id, status, last_seen }) => (
  { ...people, users: new Map(people.users).set(user_id, { status, last_seen }) }
);

/** @param {People} people @param {string} conversation_id @param {string} user_id @param {boolean} isTyping @returns {People} */
export function withTyping(people, conversation_id, user_id, isTyping) {
  const before = typistsIn(people, conversation_id);
  if (before.includes(user_id) === isTyping) return people;
  const after = isTyping ? [...before, user_id] : before.filter((id) => id !== user_id);
  const typists = new Map(people.typists).set(conversation_id, after);
  if (!after.length) typists.delete(conversation_id);
  return { ...people, typists };
}

/** The server sends no event for a block, but a block hides the person's presence. @param {People} people @param {Omit<Presence, "person">} presence */
export function suggestsBlockChange(people, presence) {
  const before = people.users.get(presence.user_id);
  /** @param {Pick<Presence, "status" | "last_seen">} each */
  const isHidden = ({ status, last_seen }) => status !== "online" && !last_seen;
  return !!before && isHidden(before) !== isHidden(presence);
}
