// Matches names and words in the page by the rules of the server's search.

/** @import { Person } from "../../sdk/martlet-types.d.ts" */

/** Letters that Unicode does not decompose, and what people type for them. @type {Record<string, string>} */
const LETTERS = {
  "ł": "l",
  "ø": "o",
  "đ": "d",
  "ð": "d",
  "ħ": "h",
  "ı": "i",
  "ə": "e",
  "ß": "ss",
  "æ": "ae",
  "œ": "oe",
  "þ": "th",
  "ς": "σ",
  "\u0629": "\u0647", // Arabic teh marbuta: heh
  "\u0649": "\u064a", // Arabic alef maksura: yeh
  "\u06cc": "\u064a", // Persian yeh: Arabic yeh
  "\u06a9": "\u0643", // Persian keheh: Arabic kaf
};

/** Scripts that do not put spaces between words, so that a match can start anywhere. */
const UNSPACED = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}\p{sc=Thai}]/u;

/** Removes case, accents, width and invisible characters. @param {string} text */
const fold = (text) =>
  text.normalize("NFKD").toLowerCase()
    .replace(/[\p{M}\p{Default_Ignorable_Code_Point}\u0640]/gu, "")
    .replace(/[^ -~]/gu, (letter) => LETTERS[letter] ?? letter);

/** @param {string} text @returns {string[]} */
const words = (text) => fold(text).match(/[\p{L}\p{N}]+/gu) ?? [];

/**
 * Whether every word of the query starts a word of the name. An empty query matches every name.
 * @param {string} name
 * @param {string} query
 */
export function matchesName(name, query) {
  const nameWords = words(name), queryWords = words(query);
  // The query can be an emoji or punctuation.
  if (!queryWords.length) return fold(name).includes(fold(query).trim());
  // Joining lets "obrien" find O'Brien.
  const rests = nameWords.map((_, at) => nameWords.slice(at).join(""));
  return queryWords.every((word) =>
    rests.some((rest) => UNSPACED.test(word) ? rest.includes(word) : rest.startsWith(word))
  );
}

/**
 * Where the query's words are in a text, as ranges in ascending order.
 * @param {string} text
 * @param {string} query
 * @returns {[start: number, end: number][]}
 */
export function findWords(text, query) {
  let folded = "";
  /** The index in `text` of each character in `folded`. @type {number[]} */
  const origins = [];
  for (const { 0: character, index } of text.matchAll(/[^]/gu)) {
    folded += character < "\x80" ? character.toLowerCase() : fold(character);
    while (origins.length < folded.length) origins.push(index);
  }
  const terms = words(query).sort((a, b) => b.length - a.length);
  /** @type {[number, number][]} */
  const ranges = [];
  for (let at = 0; at < folded.length; at++) {
    const term = terms.find((each) => folded.startsWith(each, at));
    const before = folded[at - 1] ?? "";
    if (!term || /[\p{L}\p{N}]/u.test(before) && !UNSPACED.test(before + term[0])) continue;
    const start = origins[at];
    for (at += term.length - 1; origins[at + 1] === origins[at];) at++;
    ranges.push([start, origins[at + 1] ?? text.length]);
  }
  return ranges;
}

/**
 * The server matches a query as a phrase. To also find Anna Lind by "li ann", this searches for the longest word too,
 * and checks the other words here.
 * @param {import("../../sdk/martlet-types.d.ts").Chat} chat
 * @param {string} query
 * @returns {Promise<import("../../sdk/martlet-types.d.ts").Person[]>} The server's best matches come first.
 */
export async function findPeople(chat, query) {
  const [longest, ...others] = query.split(/\s+/).sort((a, b) => b.length - a.length);
  const [byPhrase, byWord] = await Promise.all([
    chat.people(query, { limit: 30 }),
    others.length ? chat.people(longest, { limit: 100 }) : [],
  ]);
  return [...new Set([...byPhrase, ...byWord.filter(({ name }) => matchesName(name, query))])];
}
