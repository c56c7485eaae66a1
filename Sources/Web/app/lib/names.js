// Matches names and words in the page by the rules of the server's search. matching.js loads this file.

import { fold } from "../../sdk/text/folding.js";
import { termsOf, UNSPACED } from "../../sdk/text/search-line.js";
import { patternsOf } from "../../sdk/text/search-query.js";

export { findWords } from "../../sdk/text/search-marks.js";

/** A match can start anywhere in such a word. */
const UNSPACED_LETTER = new RegExp(`[${UNSPACED}]`, "u");

/** @param {string} text @returns {string[]} */
const words = (text) => fold(text).match(/[\p{L}\p{N}][\p{L}\p{N}\p{M}]*/gu) ?? [];

/** A list is filtered with one query. @type {Map<string, RegExp[]>} */
let latest = new Map();

/** The text, and how passports and e-mail addresses spell it: "Mueller" for "Müller". @param {string} text */
const spellings = (text) => [
  ...new Set([text, text.normalize("NFC").replace(/[äöüø]/gi, "$&e").replace(/å/gi, "$&a")]),
];

/**
 * Whether every word of the query starts a word of the name, or would find it in a message. An empty query matches
 * every name.
 * @param {string} name
 * @param {string} query
 */
export function matchesName(name, query) {
  if (latest.keys().next().value !== query) {
    latest = new Map(spellings(query).map((text) => [text, patternsOf(text, { areAllPrefixes: true })]));
  }
  return spellings(name).some((spelled) => [...latest].some(([text, patterns]) => matches(spelled, text, patterns)));
}

/** @param {string} name @param {string} query @param {RegExp[]} patterns Those of the query. */
function matches(name, query, patterns) {
  // The query can be punctuation.
  if (!patterns.length) return fold(name).includes(fold(query).trim());
  const terms = termsOf(name);
  if (patterns.every((pattern) => pattern.test(terms))) return true;
  // Joining lets "@annalind" find Anna Lind. A query with a sign, such as "C#", means that sign.
  const nameWords = words(name), rests = nameWords.map((_, at) => nameWords.slice(at).join(""));
  return !/[#%\p{S}]/u.test(query) &&
    words(query).every((word) =>
      rests.some((rest) => UNSPACED_LETTER.test(word) ? rest.includes(word) : rest.startsWith(word))
    );
}
