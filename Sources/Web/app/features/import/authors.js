// Who wrote a line. A colon follows the author, but some of WhatsApp's own notices have one too.

/** @import { Header } from "./header.js" */

import { MARKS } from "./header.js";
import { NAME_MAX } from "./stored.js";

/** @typedef {{ name: string, length: number }} Author `length` is that of the name and its colon in the line. */

/** iOS starts what it writes itself with a mark of direction. */
export const NOTE = /^[\u200e\u200f]/;
const QUOTES = /["“”„«»「」]/g;
const NOBODY = { name: "", length: 0 };
/** The words in small letters and their share, or the words without case, from which a text reads as a sentence. */
const LIKELY = { small: 4, share: 0.6, caseless: 7 }, SURE = { small: 6, share: 0, caseless: 10 };

/** On iOS, a line without a mark of direction has an author. @param {Header} header */
const hasAuthor = ({ style, rest }) => style.endsWith("]") && !NOTE.test(rest);

/** A notice can have a colon in the quoted name of the group. @param {Header} header @param {Set<string>} known @returns {Author} */
function authorOf(header, known) {
  const line = header.rest, start = line.slice(0, NAME_MAX + 2), bare = start.indexOf(":");
  const end = start.search(/:(\s|$)/);
  const name = start.slice(0, end < 0 ? Math.max(0, bare) : end).replace(MARKS, "").trim();
  const isAuthor = name && name.length <= NAME_MAX && (name.match(QUOTES) ?? []).length % 2 === 0 &&
    (end >= 0 || known.has(name) || hasAuthor(header) && !/[\d/]/.test(line[bare + 1]));
  if (!isAuthor) return NOBODY;
  known.add(name);
  return { name, length: end < 0 ? bare + 1 : Math.min(end + 2, line.length) };
}

/** Names are short, or have capitals. @param {string} name @param {typeof SURE} least */
function isSentence(name, least) {
  const isUnspaced = /\p{Lo}/u.test(name) && Intl.Segmenter;
  const words = isUnspaced ? [...new Intl.Segmenter("en", { granularity: "word" }).segment(name)] : [];
  const [small, capital] = [/(^|\s)\p{Ll}/gu, /(^|\s)\p{Lu}/gu].map((start) => name.match(start)?.length ?? 0);
  return small >= least.small && small >= least.share * (small + capital) ||
    words.filter(({ segment }) => /^\p{Lo}/u.test(segment)).length >= least.caseless;
}

/**
 * "Tom added you to a group in the community: Choir" has no author: in any language, its start reads as a sentence, and
 * never says anything else. A short sentence could be a name too, so it counts only before anybody has written, which is
 * where such notices usually are.
 * @param {(Header | undefined)[]} headers
 * @returns {Author[]}
 */
export function authorsOf(headers) {
  const known = new Set(), authors = headers.map((header) => header ? authorOf(header, known) : NOBODY);
  /** The one line that a name has, or "" if it is surely a person's. @type {Map<string, string>} */
  const lines = new Map();
  for (const [at, header] of headers.entries()) {
    if (!header) continue;
    const { name } = authors[at], { rest } = header;
    if (name) lines.set(name, (lines.get(name) ?? rest) === rest ? rest : "");
  }
  const notices = new Set();
  let least = headers.some((header) => header && hasAuthor(header)) ? SURE : LIKELY;
  for (const [name, line] of lines) {
    if (line && isSentence(name, least)) notices.add(name);
    else least = SURE;
  }
  return authors.map((author) => notices.has(author.name) ? NOBODY : author);
}
