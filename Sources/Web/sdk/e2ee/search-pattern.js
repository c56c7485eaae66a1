// What a search finds in a message, by the rules of the server's `SearchDocument` and `SearchPattern`.

import { GAP, RUN, termsOf } from "./search-text.js";

/** @import { Json } from "./types.d.ts" */

const TEXT_FIELDS = ["text", "caption", "name", "filename", "file_name", "title", "address"];
/** The values of `has`, as bits. The index stores them. @type {Record<string, number>} */
const CONTENTS = { image: 1, video: 2, audio: 4, file: 8, link: 16, media: 3, attachment: 15 };
const SEARCHED_TYPES = ["text", "image", "video", "audio", "file", "location", "contact"];
const QUOTES = /["“”„＂«»]/;

/** @param {Json} message @returns {string[]} */
function textsOf({ message_type, content }) {
  if (message_type === "text") return [content];
  try {
    const fields = JSON.parse(content);
    if (fields && typeof fields === "object" && !Array.isArray(fields)) {
      return TEXT_FIELDS.map((name) => fields[name]).filter((value) => typeof value === "string");
    }
  } catch { /* Other content counts as text. */ }
  return [content];
}

/** The searchable parts of a message, if it has any. Spaces separate the terms of its texts. @param {Json} message */
export function documentOf(message) {
  const { message_type, content, media } = message;
  if (content === undefined || !SEARCHED_TYPES.includes(message_type)) return undefined;
  const texts = textsOf(message);
  const files = message_type === "text" && media?.length ? CONTENTS.file : CONTENTS[message_type] ?? 0;
  return {
    terms: [...new Set(texts.flatMap((text) => Object.values(termsOf(text))))].join(" "),
    contents: files | (texts.some((text) => /https?:\/\//i.test(text)) ? CONTENTS.link : 0),
  };
}

/** @param {string} terms @param {boolean} endsInPrefix */
function phrasePattern(terms, endsInPrefix) {
  const source = terms.replace(/[$+^|]/g, "\\$&").replaceAll(GAP, `[${GAP}${RUN}]`);
  return new RegExp(source + (endsInPrefix ? "" : `(?![^${GAP}${RUN} \n])`));
}

/** All words must match, the last one as a prefix, and words in quotes must follow each other. @param {string} query */
function phrasesOf(query) {
  const parts = query.split(QUOTES);
  const phrases = parts.flatMap((part, at) =>
    (at % 2 ? [part] : part.split(/\p{White_Space}/u))
      .map((words) => ({ terms: termsOf(words).terms, isClosed: at % 2 === 1 && at < parts.length - 1 }))
  ).filter(({ terms }) => terms);
  return phrases.map(({ terms, isClosed }, at) => phrasePattern(terms, at === phrases.length - 1 && !isClosed));
}

/** @typedef {ReturnType<typeof patternOf>} Pattern */

/** @param {Json} fields The parameters of the server's search. */
export function patternOf({ query, from, has, before, after }) {
  const text = String(query ?? "").trim(), phrases = phrasesOf(text);
  const wanted = String(has ?? "").split(",").reduce((bits, kind) => bits | CONTENTS[kind], 0);
  const end = Number(before ?? Infinity), start = Number(after ?? -Infinity);
  return {
    /** Also true for the terms of several messages, one on each line, if any of them matches. @param {string} terms */
    matchesTerms: (terms) => phrases.length ? phrases.every((phrase) => phrase.test(terms)) : !text,
    /** @param {number} timestamp @param {string} sender @param {number} contents */
    matchesFilters: (timestamp, sender, contents) =>
      timestamp < end && timestamp > start && (!from || sender === from) && (!has || (contents & wanted) > 0),
  };
}
