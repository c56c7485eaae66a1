// What a search finds in a message, by the rules of the server's `SearchDocument` and `SearchPattern`.

import { termsOf } from "../../text/search-line.js";
import { patternsOf } from "../../text/search-query.js";
import { hasLink } from "../../text/spans.js";

/** @import { Json } from "../types.d.ts" */

/** The page shows no links in names, so they do not count for `has`. */
const TEXT_FIELDS = ["text", "caption", "title", "address"], NAME_FIELDS = ["name", "filename", "file_name"];
/** The values of `has`, as bits. The index stores them. @type {Record<string, number>} */
const CONTENTS = { image: 1, video: 2, audio: 4, file: 8, link: 16, media: 3, attachment: 15 };
const SEARCHED_TYPES = ["text", "image", "video", "audio", "file", "location", "contact"];

/** @param {Json} message @returns {[texts: string[], names: string[]]} */
function textsOf({ message_type, content }) {
  if (message_type === "text") return [[content], []];
  try {
    const fields = JSON.parse(content);
    if (fields && typeof fields === "object" && !Array.isArray(fields)) {
      /** @param {string[]} keys */
      const values = (keys) => keys.map((key) => fields[key]).filter((value) => typeof value === "string");
      return [values(TEXT_FIELDS), values(NAME_FIELDS)];
    }
  } catch { /* Other content counts as text. */ }
  return [[content], []];
}

/** The searchable parts of a message, if it has any. Spaces separate the terms of its texts. @param {Json} message */
export function documentOf(message) {
  const { message_type, content, media } = message;
  if (content === undefined || !SEARCHED_TYPES.includes(message_type)) return undefined;
  const [texts, names] = textsOf(message);
  const files = message_type === "text" && media?.length ? CONTENTS.file : CONTENTS[message_type] ?? 0;
  return {
    terms: [...texts, ...names].map(termsOf).join(" "),
    contents: files | (texts.some((text) => hasLink(text)) ? CONTENTS.link : 0),
  };
}

/** @typedef {ReturnType<typeof patternOf>} Pattern */

/** @param {Json} fields The parameters of the server's search. */
export function patternOf({ query, from, has, before, after }) {
  const text = String(query ?? "").trim(), phrases = patternsOf(text);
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
