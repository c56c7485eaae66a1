// What a reload shows before any node has responded: the top of the chat list, with each chat's last messages.
// Browsers keep this format across releases.

/** @import { Message } from "../../sdk/martlet-types.d.ts" */
/** @import { Draft, State, Talk, Timeline } from "./types.d.ts" */

import { listed } from "./conversations.js";
import { disappears } from "./message.js";
import { addTalk, changeAccount, changeDraft, changeTimeline, timelineOf } from "./state.js";
import { EMPTY } from "./timeline.js";

const ROWS_MAX = 40, MESSAGES_MAX = 30, TEXT_MAX = 2_000, MEMBERS_MAX = 12;
/** Browsers keep five million characters for a page. */
const CHARACTERS_MAX = 1_500_000;

/**
 * @typedef {Omit<Talk, "waiting" | "actions" | "requests"> & Pick<Timeline, "messages"> & Partial<Pick<Timeline, "ticks">>
 *   & Partial<Pick<Draft, "replyTo" | "mentioned">>} SavedTalk
 */

/** @param {Message} message */
const sizeOfAdditions = ({ extras, annotations, poll }) =>
  extras || annotations ? JSON.stringify([extras, annotations, poll]).length : 0;

/** @param {State} state @returns {string} JSON. */
export function savedView(state) {
  let room = CHARACTERS_MAX;
  /** @param {Message} message */
  const isOmitted = (message) =>
    disappears(message) || message.text?.length > TEXT_MAX ||
    (room -= (message.content?.length ?? 0) + sizeOfAdditions(message)) < 0;
  const talks = listed(state.conversations).slice(0, ROWS_MAX).map((talk) => {
    const { messages, hasNewer, ticks } = timelineOf(state, talk.conversation_id);
    // The saved messages have no gap.
    const last = hasNewer ? [] : messages.slice(-MESSAGES_MAX);
    return {
      ...savedRow(state, talk),
      messages: last.slice(last.findLastIndex(isOmitted) + 1).map((message) => ({ ...message, sender: undefined })),
      ticks,
    };
  });
  const { account: { me, callsSince }, calls } = state;
  return JSON.stringify({ me, talks, calls, callsSince });
}

/** A row of the list, without what must not or need not be stored. @param {State} state @param {Talk} talk */
export function savedRow(state, talk) {
  const hidesPreview = talk.encrypted && talk.disappearing_ms ||
    [timelineOf(state, talk.conversation_id).messages.at(-1), talk.last_message].some(disappears);
  return {
    ...talk,
    waiting: undefined,
    actions: undefined,
    requests: undefined,
    goneSeq: undefined,
    group: talk.group && { ...talk.group, members: talk.group.members.slice(0, MEMBERS_MAX) },
    last_message_preview: hidesPreview ? "" : talk.last_message_preview,
    last_message: hidesPreview || Number(talk.last_message?.content?.length) > TEXT_MAX ? undefined : talk.last_message,
  };
}

/** Another user's view is ignored, and so is a damaged one. @param {State} state @param {string | null} json @returns {State} */
export function withSavedView(state, json) {
  try {
    const { me, talks, calls, callsSince } = JSON.parse(json ?? "{}");
    if (me !== state.account.me) return state;
    const withCalls = callsSince && Array.isArray(calls) ? changeAccount({ ...state, calls }, { callsSince }) : state;
    return talks.reduce(withSavedTalk, withCalls);
  } catch {
    return state;
  }
}

/** Earlier releases saved the details of drafts here. @param {State} state @param {SavedTalk} saved @returns {State} */
function withSavedTalk(state, { messages, ticks = EMPTY.ticks, replyTo, mentioned = [], ...row }) {
  const id = row.conversation_id;
  if (typeof id !== "string" || !Array.isArray(messages)) return state;
  const hasOlder = messages[0]?.seq !== 1;
  state = changeTimeline(addTalk(state, row), id, (timeline) => ({ ...timeline, messages, ticks, hasOlder }));
  return changeDraft(state, id, (draft) => ({ ...draft, replyTo, mentioned }));
}
