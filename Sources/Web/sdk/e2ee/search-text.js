// Text in the form in which it is searched, by the rules of the server's `SearchText`.

import { EXCEPTIONS } from "./folding-table.js";

/**
 * A text's terms are its tokens, each after one of these. Both are punctuation, so no token contains them. `RUN` joins
 * adjacent letters of a script without spaces.
 */
export const GAP = ",", RUN = "_";

const UNSPACED = ["Han", "Hiragana", "Katakana", "Hangul", "Bopomofo", "Yi", "Thai", "Lao", "Khmer", "Myanmar"]
  .map((script) => `\\p{sc=${script}}`).join("") + "\u30fc";
const SPACE = "\\p{Z}\\p{Cc}", SYMBOL = "\\p{S}\\p{Extended_Pictographic}";
const TOKEN = new RegExp(
  `([${SPACE}]+)|(\\p{P}+)|([${SYMBOL}]\\p{M}*)|((?!\\p{M})[${UNSPACED}]\\p{M}*)|` +
    `(?:[^${SPACE}\\p{P}${SYMBOL}${UNSPACED}]|\\p{M})+`,
  "gu",
);

/** @type {Map<string, string> | undefined} */
let forms;

function readExceptions() {
  /** @type {Map<string, string>} */
  const table = new Map(), hex = (/** @type {string} */ digits) => parseInt(digits, 16);
  for (const entry of EXCEPTIONS.trim().split(/\s/)) {
    const [range, ...values] = entry.split(":"), [first, last = first] = range.split("-").map(hex);
    for (let code = first; code <= last; code++) {
      table.set(String.fromCodePoint(code), String.fromCodePoint(...values.map((value) => hex(value) + code - first)));
    }
  }
  return table;
}

/** @param {string} character @returns {string} */
function formOf(character) {
  let form = (forms ??= readExceptions()).get(character);
  if (form === undefined) {
    const simpler = character.normalize("NFKD").toLowerCase();
    forms.set(character, form = simpler === character ? character : [...simpler].map(formOf).join(""));
  }
  return form;
}

/** Removes case, width, accents and invisible characters. @param {string} text */
export const fold = (text) =>
  text.replace(/[^ -~]/gu, formOf).replace(/[A-Z]+/g, (letters) => letters.toLowerCase()).normalize("NFC");

/** The terms of a text, and the same with words such as O'Neil in one piece. @param {string} text */
export function termsOf(text) {
  let terms = "", unpunctuated = "", previous = "", separator = "space";
  for (const [token, space, punctuation, symbol, unspaced] of fold(text).matchAll(TOKEN)) {
    if (space || punctuation) {
      separator = space || separator === "space" ? "space" : "punctuation";
      continue;
    }
    const kind = symbol ? "symbol" : unspaced ? "unspaced" : "word";
    const term = (unspaced && kind === previous && !separator ? RUN : GAP) + token;
    terms += term;
    unpunctuated += kind === "word" && kind === previous && separator === "punctuation" ? token : term;
    previous = kind;
    separator = "";
  }
  return { terms, unpunctuated };
}
