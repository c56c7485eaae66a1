// The part of a conversation's log that the page holds, and the reader's place in it.
//
// Pages of history and live changes arrive independently, so a page can be older than changes that are already shown.
// The timeline records the changes that arrive while a page is in flight, and replays them on top of it.

/** @import { Message, Update } from "../../sdk/martlet-types.d.ts" */
/** @import { Change, HistoryPage, Row, Side, Timeline } from "./types.d.ts" */

import { countsAsUnread, isBetterOpened, updated, withTick } from "./message.js";

export const PAGE = 60;
/** The number of messages that are kept. Live messages may exceed it by a page before it is trimmed. */
export const WINDOW = 220;
/** More than a full window can refer to. */
const QUOTES_MAX = 400;
/** A shorter preview is a whole text. */
const CUT_PREVIEW_MIN = 100;

/** @type {Timeline} */
export const EMPTY = Object.freeze({
  messages: [],
  hasOlder: true,
  hasNewer: false,
  isFresh: false,
  ticks: { delivered: 0, read: 0 },
  requestCount: 0,
  quotes: new Map(),
  revision: 0,
  isReadingUp: false,
});

/** Forgets all messages, as after a restore. A page in flight will be ignored. @param {Timeline} timeline @returns {Timeline} */
export const reset = ({ requestCount, revision, opening, divider, found, isReadingUp }) => (
  { ...EMPTY, requestCount, revision: revision + 1, opening, divider, found, isReadingUp }
);

/**
 * Drops a saved last message that the row contradicts. Another tab may have taken its edit, which is not sent again.
 * @param {Timeline} timeline
 * @param {Row} row
 * @returns {Timeline}
 */
export function withoutOutdatedLast(timeline, { last_seq, last_message, last_message_preview: preview, encrypted }) {
  const last = timeline.messages.at(-1);
  if (timeline.isFresh || !last?.content || last.seq !== last_seq || !preview) return timeline;
  const isOutdated = encrypted
    ? Number(last_message?.edited_at) > (last.edited_at ?? 0)
    : last.message_type === "text" && last.content.slice(0, Math.max(preview.length, CUT_PREVIEW_MIN)) !== preview;
  return isOutdated ? { ...timeline, messages: timeline.messages.slice(0, -1) } : timeline;
}

// Live changes

/** @param {Timeline} timeline @param {Change} change @returns {Timeline} */
export function changed(timeline, change) {
  const next = applied(timeline, change), { request } = timeline;
  return request ? { ...next, request: { ...request, missed: [...request.missed, change] } } : next;
}

/** @param {Timeline} timeline @param {Change} change */
function applied(timeline, change) {
  if ("message" in change) return withMessage(timeline, change.message);
  if ("revise" in change) return withRevision(timeline, change);
  return "update" in change ? withUpdate(timeline, change.update) : withCut(timeline, change.cut);
}

/** Inserts a message, unless it lies outside the part that is held. @param {Timeline} timeline @param {Message} message @returns {Timeline} */
function withMessage(timeline, message) {
  const { messages, hasOlder, hasNewer, isFresh, ticks } = timeline, last = messages.at(-1)?.seq ?? 0;
  if (hasNewer && message.seq > last || !isFresh && message.seq > last + 1) return timeline;
  const at = messages.findLastIndex(({ seq }) => seq <= message.seq), known = messages[at];
  if (known?.seq === message.seq) {
    // The page that had this message was ahead of the live events.
    const isOutdated = known.deleted || (known.edited_at ?? 0) > (message.edited_at ?? 0) ||
      isFresh && isBetterOpened(known, message);
    return isOutdated ? timeline : { ...timeline, messages: messages.with(at, withTick(message, ticks, known)) };
  }
  if (at < 0 && hasOlder && (isFresh || messages.length)) return timeline;
  const next = { ...timeline, messages: messages.toSpliced(at + 1, 0, withTick(message, ticks)) };
  return next.messages.length > WINDOW + PAGE ? trimmed(next, timeline.isReadingUp ? "older" : "newer") : next;
}

/** @param {Timeline} timeline @param {Side} kept @returns {Timeline} */
function trimmed(timeline, kept) {
  if (timeline.messages.length <= WINDOW) return timeline;
  return kept === "older"
    ? { ...timeline, messages: timeline.messages.slice(0, WINDOW), hasNewer: true }
    : { ...timeline, messages: timeline.messages.slice(-WINDOW), hasOlder: true };
}

/** @param {Timeline} timeline @param {Update} update @returns {Timeline} */
function withUpdate(timeline, update) {
  let { messages, quotes, revision } = timeline;
  const quote = quotes.get(update.message_id);
  if (quote) quotes = new Map(quotes).set(update.message_id, updated(quote, update));
  if (update.change !== "reaction") revision += 1;
  const at = messages.findIndex(({ message_id }) => message_id === update.message_id);
  const isHidden = update.change === "deleted" && update.for === "me";
  if (at >= 0) messages = isHidden ? messages.toSpliced(at, 1) : messages.with(at, updated(messages[at], update));
  return { ...timeline, messages, quotes, revision };
}

/** @param {Timeline} timeline @param {Extract<Change, { revise: unknown }>} change @returns {Timeline} */
function withRevision(timeline, { message_id, revise }) {
  const { messages } = timeline, at = messages.findIndex((each) => each.message_id === message_id);
  const revised = messages[at] && revise(messages[at]);
  return revised === messages[at] ? timeline : { ...timeline, messages: messages.with(at, revised) };
}

/** @param {Timeline} timeline @param {number} cut @returns {Timeline} */
function withCut(timeline, cut) {
  const messages = timeline.messages.filter(({ seq }) => seq > cut);
  const quotes = new Map([...timeline.quotes].filter(([, quote]) => !quote || quote.seq > cut));
  const isCut = messages.length < timeline.messages.length;
  if (!isCut && quotes.size === timeline.quotes.size) return timeline;
  return { ...timeline, messages, quotes, hasOlder: timeline.hasOlder && !isCut };
}

/** Everybody else has received or read the messages up to `seq`. @param {Timeline} timeline @param {"delivered" | "read"} status @param {number} seq @returns {Timeline} */
export function ticked(timeline, status, seq) {
  if (seq <= timeline.ticks[status]) return timeline;
  const ticks = { ...timeline.ticks, [status]: seq };
  return { ...timeline, ticks, messages: timeline.messages.map((message) => withTick(message, ticks)) };
}

// Pages

/** Starts a request, which supersedes any that is in flight. With `side`, its page extends the messages. @param {Timeline} timeline @param {Side} [side] @returns {Timeline} */
export function requested(timeline, side) {
  const id = timeline.requestCount + 1, edge = side && timeline.messages.at(side === "older" ? 0 : -1)?.seq;
  return { ...timeline, requestCount: id, request: { id, side, edge, missed: [] } };
}

/** For a reader who has gone to the end: an older page could push the newest messages out of the window. @param {Timeline} timeline @returns {Timeline} */
export const withoutOlderRequest = (timeline) =>
  timeline.request?.side === "older" ? { ...timeline, request: undefined } : timeline;

/** The seq at the middle of the page next to `edge`. @param {Side} side @param {number} edge */
export const middleOf = (side, edge) => side === "older" ? Math.max(1, edge - PAGE / 2) : edge + PAGE / 2;

/** Whether a page leaves no gap before or after the seqs from `first` to `last`. @param {readonly Message[]} page @param {number} first @param {number} last */
export const touches = (page, first, last) =>
  page.some(({ seq }) => seq <= last + 1) && page.some(({ seq }) => seq >= first - 1);

/** @param {Timeline} timeline @param {number} id The request's. @param {HistoryPage} page @returns {Timeline} */
export function pageLoaded(timeline, id, page) {
  const { request, ticks } = timeline;
  if (request?.id !== id) return timeline;
  const known = new Map(timeline.messages.map((message) => [message.seq, message]));
  const fetched = page.messages.toSorted((a, b) => a.seq - b.seq)
    .map((message) => withTick(message, ticks, known.get(message.seq)));
  const first = fetched[0]?.seq ?? Infinity, last = fetched.at(-1)?.seq ?? 0;
  // Saved messages may have changed while the page was closed.
  const own = timeline.isFresh ? timeline.messages : [];
  const kept = own.length && touches(fetched, own[0].seq, own[own.length - 1].seq) ? own : [];
  const before = page.hasOlder ? kept.filter(({ seq }) => seq < first) : [];
  const after = page.hasNewer ? kept.filter(({ seq }) => seq > last) : [];
  // A server that promises more but sends nothing new must not be asked for ever.
  const { side, edge } = request;
  const hasOlder = page.hasOlder && fetched.length > 0 && !(side === "older" && edge && first >= edge);
  const hasNewer = page.hasNewer && fetched.length > 0 && !(side === "newer" && edge && last <= edge);
  const joined = {
    ...timeline,
    messages: [...before, ...fetched, ...after],
    hasOlder: before.length ? timeline.hasOlder : hasOlder,
    hasNewer: after.length ? timeline.hasNewer : hasNewer,
    isFresh: true,
    request: undefined,
  };
  return settled(request.missed.reduce(replayed, trimmed(joined, after.length > before.length ? "older" : "newer")));
}

/** A page's copy of a message is never older than the live one. @param {Timeline} timeline @param {Change} change */
const replayed = (timeline, change) =>
  "message" in change && timeline.messages.some(({ seq }) => seq === change.message.seq)
    ? timeline
    : applied(timeline, change);

/** @param {Timeline} timeline @param {number} id The request's. @returns {Timeline} */
export const pageFailed = (timeline, id) =>
  timeline.request?.id === id ? settled({ ...timeline, request: undefined }) : timeline;

// Quotes

/** Undefined until the message is loaded. @param {Timeline} timeline @param {string} id */
export const findMessage = (timeline, id) =>
  timeline.messages.find(({ message_id }) => message_id === id) ?? timeline.quotes.get(id);

/** @param {Timeline} timeline @param {string} message_id @param {Message | null} quote @returns {Timeline} */
export const quoteLoaded = (timeline, message_id, quote) => (
  { ...timeline, quotes: new Map([...timeline.quotes].slice(1 - QUOTES_MAX)).set(message_id, quote) }
);

// The reader's place

/** @param {Timeline} timeline @param {number} unread @param {number} lastSeq @returns {Timeline} */
export const opened = (timeline, unread, lastSeq, readSeq = 0) => (
  { ...timeline, divider: undefined, opening: { unread, lastSeq, ...readSeq > 0 && { readSeq } } }
);

/** An estimate, because system messages have seqs too. @param {NonNullable<Timeline["opening"]>} opening */
export const firstUnreadSeq = ({ unread, lastSeq }) => lastSeq - unread + 1;

/** Ends the opening, and puts the divider before the first unread message. @param {Timeline} timeline @returns {Timeline} */
export function settled(timeline) {
  if (!timeline.opening) return timeline;
  const { messages, opening, opening: { unread, lastSeq, readSeq = 0 } } = timeline;
  const counted = messages.filter((message) =>
    message.seq <= lastSeq && message.seq > readSeq && countsAsUnread(message)
  );
  // The messages beyond the page may all be unread ones. The user's own receipt is exact.
  const within = timeline.hasNewer ? unread - Math.max(0, lastSeq - (messages.at(-1)?.seq ?? 0)) : unread;
  const isExact = timeline.hasNewer && readSeq >= messages[0]?.seq &&
    !messages.some(({ mine, seq }) => mine && seq > readSeq);
  const divider = isExact ? counted[0]?.seq : within > 0 ? counted.slice(-within)[0]?.seq : firstUnreadSeq(opening);
  return { ...timeline, opening: undefined, divider: unread ? divider : undefined };
}

/** @param {Timeline} timeline @returns {Timeline} */
export const closed = (timeline) => ({ ...timeline, opening: undefined, found: undefined, isReadingUp: false });

/** The seq to report as read at the end of a chat. Senders must not see unreadable messages as read. @param {Timeline} timeline @param {{ last_seq: number, encrypted?: boolean }} talk */
export function lastReadable({ messages, isFresh }, { last_seq, encrypted }) {
  if (encrypted && !isFresh) return 0;
  const readable = messages.findLastIndex((each) =>
    !each.unreadable && !each.deleted && each.message_type !== "system"
  );
  const missed = messages.find(({ unreadable, awaited, mine, deleted }, at) =>
    !deleted && (awaited === "sender" || at > readable && unreadable && !mine && !awaited)
  );
  return missed ? missed.seq - 1 : last_seq;
}
