// Draws a message's text, with its formatting and the words of a search, as DOM nodes.

/** @import { Message } from "../../sdk/martlet-types.d.ts" */
/** @import { Part } from "../lib/formatting.js" */
/** @import { Session } from "./session.js" */

import { html } from "preact";
import { withAddresses } from "../lib/addresses.js";
import { parse } from "../lib/formatting.js";
import { findWords } from "../lib/matching.js";
import { namedIn } from "../state/message.js";

/** No user has this ID. */
const EVERYONE = "*";

/** @param {string} text @param {[number, number][]} ranges Ascending; they may reach beyond the text. */
function withMarks(text, ranges) {
  let done = 0;
  const pieces = ranges.filter(([start, end]) => end > 0 && start < text.length).flatMap(([start, end]) => [
    text.slice(done, Math.max(start, 0)),
    html`<mark>${text.slice(Math.max(start, 0), done = end)}</mark>`,
  ]);
  return [...pieces, text.slice(done)];
}

/** @param {string} text @param {string} [query] @returns {unknown} The text, with the query's words marked. */
export const marked = (text, query) => query ? withMarks(text, findWords(text, query)) : text;

/**
 * Like `marked`, for the parts of a formatted text, because a match can span several. The result takes them in order.
 * @param {string[]} texts
 * @param {string} query
 * @returns {(text: string) => unknown}
 */
function marker(texts, query) {
  // Search reads a star like any other formatting marker.
  const ranges = findWords(texts.join("*"), query);
  let offset = 0;
  return (text) => {
    const own = withMarks(text, ranges.map(([start, end]) => [start - offset, end - offset]));
    offset += text.length + 1;
    return own;
  };
}

/** Other programs may mention people by username or ID. @param {Session} session @param {string} user_id */
export function labelsOf(session, user_id) {
  const labels = [session.name(user_id), session.chat.person(user_id).username, user_id];
  return labels.filter(Boolean).map((label) => /** @type {[string, string]} */ ([label, user_id]));
}

/** @param {{ session: Session, message: Message, text: string, query?: string }} props */
export function RichText({ session, message, text, query }) {
  const labels = namedIn(message).flatMap((user_id) => labelsOf(session, user_id));
  if (message.bot && message.mentions?.includes(session.me)) {
    for (const word of ["channel", "here", "everyone", "all"]) labels.push([word, EVERYONE]);
  }
  const all = withAddresses(parse(text, labels));
  /** @param {Part} part @returns {string[]} */
  const shown = (part) =>
    typeof part === "string"
      ? [part]
      : part.kind === "mention" && part.target !== EVERYONE
      ? ["@" + session.name(part.target ?? "")]
      : part.parts.flatMap(shown);
  const mark = query ? marker(all.flatMap(shown), query) : (/** @type {string} */ part) => part;
  /** @param {Part} part @returns {unknown} */
  const draw = (part) => {
    if (typeof part === "string") return mark(part);
    const { kind, parts, target = "" } = part;
    if (kind === "link") {
      const tab = /^(tel|mailto):/.test(target) ? null : "_blank";
      return html`<a href=${target} target=${tab} rel="noopener noreferrer nofollow" dir="ltr">${parts.map(draw)}</a>`;
    }
    if (kind !== "mention") return html`<${kind}>${parts.map(draw)}<//>`;
    const name = shown(part).map(mark);
    if (target === session.me || target === EVERYONE) return html`<bdi class="mention me">${name}</bdi>`;
    return html`<a class="mention" href="#@${encodeURIComponent(target)}" dir="auto">${name}</a>`;
  };
  return all.map(draw);
}
