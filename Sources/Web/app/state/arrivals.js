// Decides which notices about new readers say nothing that the chat does not show already. The server writes the lines
// about members, so it must not be able to hide a pending notice behind one that the user will never see.

/** @import { SecurityNotice } from "../../sdk/martlet-types.d.ts" */
/** @import { State, Talk, Timeline } from "./types.d.ts" */

import { eventOf, NAMED_PEOPLE_MAX } from "../lib/content.js";
import { changeTalk, timelineOf } from "./state.js";

/** An older line may be about a time when its user was only waiting. */
const FRESH_MS = 300_000;
/** A commit this soon after a member joined belongs to that event. */
const ARRIVAL_MS = 5_000;

/** @param {Talk["arrivals"]} arrivals @param {number} now */
const recent = (arrivals, now) => arrivals.filter(([, time]) => Math.abs(now - time) < FRESH_MS);

/** Notes who has joined the open conversation, in the lines below all that the user was shown before. @param {State} state @param {number} now @returns {State} */
export function noteArrivals(state, now) {
  const id = state.openID ?? "", { messages, isFresh } = timelineOf(state, id);
  const viewedSeq = messages.at(-1)?.seq ?? 0;
  return changeTalk(state, id, (talk) => {
    if (!talk.encrypted || !isFresh || viewedSeq <= talk.viewedSeq) return talk;
    const arrivals = new Map(recent(talk.arrivals, now));
    for (const line of messages.filter(({ seq, message_type }) => seq > talk.viewedSeq && message_type === "system")) {
      const { event, actor, user_ids = [actor] } = eventOf(line);
      for (const user of user_ids) {
        if (event === "left" || event === "removed") arrivals.delete(user);
        if ((event === "added" || event === "joined") && user_ids.length <= NAMED_PEOPLE_MAX) arrivals.set(user, now);
      }
    }
    return { ...talk, arrivals: [...arrivals], viewedSeq };
  });
}

/** Returns a function that tells whether a notice is about new readers whom the chat shows joining. @param {Talk} talk @param {Timeline} timeline @param {number} now */
export function explainedIn(talk, timeline, now) {
  const lines = (talk.security?.notices.length ? timeline.messages : []).filter((message) =>
    message.message_type === "system" && ["created", "added", "joined"].includes(eventOf(message).event)
  );
  /** @param {number} time */
  const shownBy = (time) =>
    lines.filter((each) => eventOf(each).event === "created" || time - each.timestamp < ARRIVAL_MS)
      .map(eventOf).flatMap(({ actor, user_ids = [] }) => [actor, ...user_ids]);
  return (/** @type {SecurityNotice} */ { kind, user_ids, timestamp, pending }) => {
    const shown = pending ? recent(talk.arrivals, now).map(([user_id]) => user_id) : shownBy(timestamp);
    return kind === "readers_added" && user_ids.every((id) => shown.includes(id));
  };
}
