// The user's changes that are still in the outbox. The page shows them as if they had happened, and takes back one that is refused.

/** @import { Action, Message, Update } from "../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "./types.d.ts" */

import { updated } from "./message.js";

/** @param {Talk} talk @param {Action} action @returns {Talk} */
export function withAction(talk, action) {
  const others = talk.actions.filter(({ action_id }) => action_id !== action.action_id);
  const isKept = action.status === "waiting" || action.status === "failed";
  const actions = isKept ? [...others, action].sort((a, b) => a.action_id < b.action_id ? -1 : 1) : others;
  return withWaitingSettings({ ...talk, actions });
}

/** A row from the server lacks the settings and pins that are still on their way. @param {Talk} talk @returns {Talk} */
export const withWaitingSettings = (talk) =>
  talk.actions.filter(({ status }) => status === "waiting").reduce((before, { method, message_id = "", values }) => {
    if (method === "set") return { ...before, ...Object(values[0]) };
    const others = before.pins?.filter((id) => id !== message_id) ?? [];
    return method === "pin" || method === "unpin"
      ? { ...before, pins: method === "pin" ? [...others, message_id] : others }
      : before;
  }, talk);

/** The update that the server sends for an action, as far as it is known beforehand. @param {Action} action @param {Message} message @returns {Update | undefined} */
export function updateOf({ method, values: [value, options], user_id, timestamp }, message) {
  const { conversation_id, message_id, seq, encrypted, extras } = message;
  const place = { conversation_id, message_id, seq, user_id, timestamp };
  if (method === "react") return /** @type {Update} */ ({ ...place, change: "reaction", emoji: value });
  if (method === "remove") return /** @type {Update} */ ({ ...place, change: "deleted", for: value ?? "everyone" });
  if (method !== "edit" && method !== "editCaption") return undefined;
  const content = method === "edit" ? value : JSON.stringify({ ...parsed(message.content), text: value || undefined });
  const { mentions } = Object(options);
  return /** @type {Update} */ ({
    ...place,
    change: "edited",
    content,
    mentions,
    encrypted,
    extras,
    edited_at: timestamp,
  });
}

/** @param {string | undefined} json */
function parsed(json) {
  try {
    return Object(JSON.parse(json ?? ""));
  } catch {
    return {};
  }
}

/** @param {Message} message @param {Action} action @returns {Message} */
function anticipated(message, action) {
  const { method, values: [value], user_id } = action, update = updateOf(action, message), { poll } = message;
  if (update) return updated(message, update);
  if (method === "star") return { ...message, starred: value === false ? undefined : true };
  if (method === "closePoll" && poll) return { ...message, poll: { ...poll, closed: true } };
  if (method !== "vote" || !poll) return message;
  const own = /** @type {number[]} */ (value);
  const voters = poll.voters.map((
    ids,
    at,
  ) => [...ids.filter((id) => id !== user_id), ...own.includes(at) ? [user_id] : []]);
  const counts = voters.map(({ length }) => length);
  return { ...message, poll: { ...poll, own, voters, counts, total: new Set(voters.flat()).size } };
}

/**
 * The messages as the user has changed them. `pending` and `refused` have their actions; other messages stay the same objects.
 * @param {readonly Message[]} messages
 * @param {readonly Action[]} actions
 * @returns {readonly (Message & { pending?: boolean, refused?: Action[] })[]}
 */
export function withActions(messages, actions) {
  if (!actions.length) return messages;
  return messages.flatMap((message) => {
    const own = actions.filter(({ message_id }) => message_id === message.message_id);
    if (!own.length) return [message];
    const waiting = own.filter(({ status }) => status === "waiting");
    if (waiting.some(({ method, values }) => method === "remove" && values[0] === "me")) return [];
    const refused = own.filter(({ status }) => status === "failed");
    return [{ ...waiting.reduce(anticipated, message), pending: waiting.length > 0, refused }];
  });
}
