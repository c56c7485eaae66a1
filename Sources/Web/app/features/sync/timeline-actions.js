// Fetching a conversation's messages, sending one, and moving through them.

/** @import { SendOptions } from "../../../sdk/martlet-types.d.ts" */
/** @import { Side, Timeline } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { forgetPlain } from "../../lib/file-links.js";
import { backlogIn } from "../../state/backlog.js";
import { placeOf, unreadIn, unreadSpan } from "../../state/conversations.js";
import { conversationOpened, logDiscarded, pageArrived, unreadCounted } from "../../state/reducers.js";
import { changeTalk, changeTimeline, talkOf, timelineOf } from "../../state/state.js";
import {
  findMessage,
  firstUnreadSeq,
  middleOf,
  PAGE,
  pageFailed,
  quoteLoaded,
  requested,
  settled,
  touches,
  withoutOlderRequest,
} from "../../state/timeline.js";
import { refresh } from "./list-actions.js";
import { checkRetention } from "./retention-actions.js";

/** With more unread messages, the newest page would leave too little above the divider. */
const UNREAD_IN_NEWEST_MAX = PAGE - 10;

/** @param {{ code: string }} error */
const isGone = ({ code }) => ["not_found", "gone"].includes(code);

/**
 * Loads the page around a message, the next one on a side, or else the newest.
 * @param {Session} session
 * @param {string} id
 * @param {{ around?: number | string, side?: Side }} [where]
 * @returns {Promise<boolean>} False if another request has superseded this one.
 */
async function loadPage(session, id, { around, side } = {}) {
  session.dispatch(changeTimeline, id, (timeline) => requested(timeline, side));
  const talk = talkOf(session.state, id), { requestCount: number, request } = timelineOf(session.state, id);
  const edge = request?.edge;
  /** @param {number | string} [around] */
  const history = (around) => session.chat.history(talk, { limit: PAGE, around });
  try {
    let page = await history(side && edge ? middleOf(side, edge) : around);
    // The server cuts a page of long messages short at both ends.
    if (edge && !touches(page, edge, edge)) page = await history(edge);
    // The events can be far behind. Opening at the newest page would then skip unread messages.
    const { opening } = timelineOf(session.state, id), first = opening?.unread && firstUnreadSeq(opening);
    if (first && !around && !side && page.next_cursor && page.every(({ seq }) => seq > first)) {
      page = await history(first).catch((error) => isGone(error) ? page : Promise.reject(error));
    }
    page.forEach(forgetPlain);
    const isCurrent = timelineOf(session.state, id).request?.id === number;
    session.dispatch(pageArrived, id, { id: number, lastSeq: talk.last_seq }, {
      messages: page,
      hasOlder: !!page.next_cursor,
      hasNewer: !!page.prev_cursor,
      newestSeq: page.newest_seq ?? 0,
    });
    return isCurrent;
  } catch (error) {
    session.dispatch(changeTimeline, id, (timeline) => pageFailed(timeline, number));
    throw error;
  }
}

/** @param {Session} session @param {string} id */
export const loadNewest = (session, id) => loadPage(session, id);

/** Extends the messages on one side, unless a page is in flight. @param {Session} session @param {string} id @param {Side} side */
export function loadMore(session, id, side) {
  const { request, isFresh, hasOlder, hasNewer } = timelineOf(session.state, id);
  if (!request && isFresh && (side === "older" ? hasOlder : hasNewer)) loadPage(session, id, { side }).catch(() => {});
}

/** Fetches what the row has announced but no event has brought. Returns the row's last seq if it did. @param {Session} session @param {string} id */
export async function loadTail(session, id) {
  const { request, isFresh, messages } = timelineOf(session.state, id), talk = talkOf(session.state, id);
  if (request || session.chat.state !== "online") return undefined;
  if (!isFresh) return void await loadIfMissing(session, id);
  // An own message can overtake earlier ones. A page must not fill only the end of that gap.
  const hasGap = backlogIn(talk) > 0;
  if (hasGap ? unreadSpan(talk) > PAGE : talk.last_seq <= Number(messages.at(-1)?.seq)) return undefined;
  return await loadPage(session, id, hasGap ? {} : { side: "newer" }).catch(() => false) ? talk.last_seq : undefined;
}

/** Loads the newest page, unless that would skip unread messages of the open conversation. @param {Session} session @param {string} id */
async function loadFromUnread(session, id) {
  const talk = talkOf(session.state, id), unread = unreadSpan(talk);
  const isFar = id === session.state.openID && unread > UNREAD_IN_NEWEST_MAX;
  if (isFar) session.dispatch(unreadCounted, id);
  const around = isFar ? firstUnreadSeq({ unread, lastSeq: talk.last_seq }) : undefined;
  await loadPage(session, id, { around })
    .catch((error) => isFar && isGone(error) && loadNewest(session, id)).catch(() => {});
}

/** Discards what is known of a conversation's messages, and fetches them again. @param {Session} session @param {string} id */
export async function reload(session, id) {
  if (!session.state.conversations.has(id)) return;
  session.dispatch(logDiscarded, id);
  await refresh(session, id).catch(({ code }) => {
    const lost = { last_message_at: 0, last_message_preview: "", unread_count: 0 };
    if (code === "not_found") session.dispatch(changeTalk, id, (talk) => ({ ...talk, ...lost }));
  });
  await loadFromUnread(session, id);
}

/**
 * Shows a conversation from the message that was found, where the user left it, from its first unread message, or
 * from its end.
 * @param {Session} session
 * @param {string | undefined} id Undefined closes the open one.
 */
export async function openConversation(session, id) {
  if (id === session.state.openID) return;
  session.dispatch(conversationOpened, id);
  if (!id) return;
  const refreshing = refresh(session, id).catch(() => {});
  // The saved view does not know what has arrived since.
  if (!session.account.isListed) {
    await refreshing;
    if (!timelineOf(session.state, id).opening) return;
    session.dispatch(unreadCounted, id);
  }
  const { found, opening, isFresh, hasNewer, place, messages } = timelineOf(session.state, id);
  const around = found?.message_id ?? place?.seq ??
    (opening && opening.unread > UNREAD_IN_NEWEST_MAX ? firstUnreadSeq(opening) : undefined);
  if (isFresh) checkRetention(session);
  const isLoaded = place && !found ? messages.some(({ seq }) => seq === place.seq) : !around && !hasNewer;
  if (isFresh && isLoaded) return session.dispatch(changeTimeline, id, settled);
  // The message may be gone by now.
  await loadPage(session, id, { around }).catch(() => around ? loadIfMissing(session, id) : undefined);
}

/** Loads a first page, if the earlier attempts have failed. @param {Session} session @param {string} id */
export async function loadIfMissing(session, id) {
  const isMissing = () => !timelineOf(session.state, id).isFresh && !timelineOf(session.state, id).request;
  // The unread count is from before the connection was lost.
  if (isMissing()) await refresh(session, id).catch(() => {});
  if (isMissing()) await loadFromUnread(session, id);
}

/** @param {Session} session @param {string} id @param {Timeline["place"]} place */
export const keepPlace = (session, id, place) =>
  session.dispatch(changeTimeline, id, (each) => each.place === place ? each : { ...each, place });

/** @param {Session} session @param {string} id @param {number} divider */
export const setDivider = (session, id, divider) =>
  session.dispatch(changeTimeline, id, (each) => each.divider === divider ? each : { ...each, divider });

/** Sets the message to scroll to and highlight. @param {Session} session @param {string} id @param {Timeline["found"]} found */
export const highlight = (session, id, found) =>
  session.dispatch(changeTimeline, id, (timeline) => ({ ...timeline, found }));

/**
 * Scrolls the open conversation to a message, which is fetched if necessary. Without a query, the highlight fades.
 * @param {Session} session
 * @param {string} id
 * @param {string} message_id
 * @param {string} [query]
 * @param {number} [entry] One of the imported messages that it carries.
 */
export async function reveal(session, id, message_id, query, entry) {
  const isLoaded = () => timelineOf(session.state, id).messages.some((each) => each.message_id === message_id);
  highlight(session, id, { message_id, query, entry });
  if (!isLoaded() && await loadPage(session, id, { around: message_id }) && !isLoaded()) throw { code: "not_found" };
}

/** @param {Session} session @param {string} id @param {boolean} isReadingUp */
export const setReadingUp = (session, id, isReadingUp) =>
  session.dispatch(changeTimeline, id, (each) => each.isReadingUp === isReadingUp ? each : { ...each, isReadingUp });

/** Goes to the end, and removes the divider and the highlight. @param {Session} session @param {string} id */
export async function showNewest(session, id) {
  const marks = { divider: undefined, found: undefined, place: undefined, isReadingUp: false };
  session.dispatch(changeTimeline, id, (timeline) => ({ ...withoutOlderRequest(timeline), ...marks }));
  const { hasNewer, opening } = timelineOf(session.state, id);
  // The page that is still loading would lead back to the first unread message.
  if (opening?.unread) session.dispatch(changeTimeline, id, (timeline) => ({ ...timeline, opening: undefined }));
  if (hasNewer || opening?.unread) await loadNewest(session, id).catch(() => {});
}

/** Fetches those of the quoted or pinned messages that are not loaded. @param {Session} session @param {string} id @param {readonly string[]} message_ids */
export function loadQuotes(session, id, message_ids) {
  /** @param {string} message_id */
  const load = async (message_id) => {
    const { revision } = timelineOf(session.state, id);
    const page = await session.chat.history(talkOf(session.state, id), { around: message_id, limit: 1 });
    // It may have been edited or deleted meanwhile.
    if (timelineOf(session.state, id).revision !== revision) return void await load(message_id);
    page.forEach(forgetPlain);
    const quote = page.find((message) => message.message_id === message_id) ?? null;
    session.dispatch(changeTimeline, id, (timeline) => quoteLoaded(timeline, message_id, quote));
  };
  for (const message_id of message_ids) {
    const key = `quote ${id} ${message_id}`;
    if (session.isLoading(key) || findMessage(timelineOf(session.state, id), message_id) !== undefined) continue;
    session.refetch(key, () => load(message_id)).catch(() => {});
  }
}

/** @param {Session} session @param {string} id @param {string | object} content @param {SendOptions} options */
export function sendMessage(session, id, content, options) {
  const talk = talkOf(session.state, id);
  // Notes count as encrypted until the page knows otherwise.
  const isSecretNote = talk.peer_id === session.me && !talk.security && session.account.keys !== "unsupported";
  const promised = (talk.encrypted || talk.isPromised || isSecretNote) && { require_encryption: true };
  if (!unreadIn(talk)) showNewest(session, id);
  // The `outgoing` event shows a refusal at the bubble.
  session.chat.send(placeOf(talk), content, { ...options, ...promised }).catch(() => {});
}
