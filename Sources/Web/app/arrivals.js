// Decides which notices about new readers say nothing that the chat does not show already. The server writes the lines
// about members, so it must not be able to hide a pending notice behind one that the user will never see.

/** @import { SecurityNotice } from "../sdk/martlet-types.d.ts" */
/** @import { Talk } from "./types/page.d.ts" */

import { eventOf, NAMED_PEOPLE_MAX } from "./wording.js";

/** An older line may be about a time when its user was only waiting. */
const FRESH_MS = 300_000;
/** A commit this soon after a member joined belongs to that event. */
const ARRIVAL_MS = 5_000;

/** Notes who has joined in the lines below all that the user has had before. @param {Talk} talk An open one. */
export function noteArrivals(talk) {
  if (!talk.encrypted || !talk.isFresh) return;
  const { viewedSeq = 0 } = talk, now = Date.now();
  /** @type {Map<string, number>} */
  const arrivals = new Map(talk.arrivals);
  for (const message of talk.messages.filter(({ seq, message_type }) => seq > viewedSeq && message_type === "system")) {
    const { event, actor, user_ids = [actor] } = eventOf(message);
    for (const user of user_ids) {
      if (event === "left" || event === "removed") arrivals.delete(user);
      if ((event === "added" || event === "joined") && user_ids.length <= NAMED_PEOPLE_MAX) arrivals.set(user, now);
    }
  }
  talk.arrivals = [...arrivals].filter(([, at]) => Math.abs(now - at) < FRESH_MS);
  talk.viewedSeq = Math.max(viewedSeq, talk.messages.at(-1)?.seq ?? 0);
}

/** Returns a function that tells whether a notice is about new readers whom the chat shows joining. @param {Talk} talk */
export function explainedIn(talk) {
  const lines = (talk.security?.notices.length ? talk.messages : []).filter((message) =>
    message.message_type === "system" && ["created", "added", "joined"].includes(eventOf(message).event)
  );
  /** @param {number} time */
  const shownBy = (time) =>
    lines.filter((each) => eventOf(each).event === "created" || time - each.timestamp < ARRIVAL_MS)
      .map(eventOf).flatMap(({ actor, user_ids = [] }) => [actor, ...user_ids]);
  return (/** @type {SecurityNotice} */ { kind, user_ids, timestamp, pending }) => {
    const shown = pending ? [...new Map(talk.arrivals).keys()] : shownBy(timestamp);
    return kind === "readers_added" && user_ids.every((id) => shown.includes(id));
  };
}
