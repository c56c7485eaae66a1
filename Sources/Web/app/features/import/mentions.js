// Where a message names a file. The words around the name differ by language, so only the name counts.

import { tidied } from "./file-names.js";
import { lettersOf } from "./locale-data.js";

/** @typedef {{ fileName: string, start: number, end: number }} Mention The range is what WhatsApp wrote for the file. */

const NAME_LENGTH_MAX = 255;
/** Limits the work on a long text. */
const ENDINGS_MAX = 50;
/** `NAME (file attached)` on Android; `<attached: NAME>` or `<NAME attached>` on iOS. */
const FORMS = [/^(.{1,255}?) ?[(（<][^(（<\n]{1,40}[)）>][\u200e\u200f ]*$/gm, /<([^<>\n]{1,320})>/g];

/**
 * The first name in a text, at its longest.
 * @param {string} text
 * @param {RegExp} endings Where a name can end.
 * @param {(name: string) => boolean} hasFile
 */
function nameIn(text, endings, hasFile) {
  for (const { 0: ending, index } of [...text.matchAll(endings)].slice(0, ENDINGS_MAX)) {
    const end = index + ending.length;
    for (
      let start = Math.max(0, end - NAME_LENGTH_MAX, text.lastIndexOf("\n", index) + 1);
      start < index + 1;
      start++
    ) {
      if (/\s/.test(text[start]) || start && /[\p{LC}\p{N}_.-]/u.test(text[start - 1])) continue;
      if (hasFile(text.slice(start, end))) return text.slice(start, end);
    }
  }
}

/** The mentions in one of WhatsApp's forms, in their order. @param {string} text @param {(name: string) => boolean} hasFile @returns {Mention[]} */
function mentionsIn(text, hasFile) {
  if (!/[)）>]/.test(text)) return [];
  const found = FORMS.flatMap((form, isBracketed) =>
    [...text.matchAll(form)].flatMap(({ 0: whole, 1: inner, index }) => {
      const fileName = isBracketed ? nameIn(inner, /\.\w+|\S(?=\s*$)/g, hasFile) : hasFile(inner) && inner;
      return fileName ? [{ fileName, start: index, end: index + whole.length }] : [];
    })
  ).sort((a, b) => a.start - b.start);
  return found.filter(({ start }, at) => !at || start >= found[at - 1].end);
}

/**
 * Returns a function from a message to its mentions. Call it in the order of the messages. People name files too, as in
 * "a.pdf (please sign)", so a file counts again only among words that have introduced a file.
 * @param {(name: string) => boolean} hasFile
 * @returns {(text: string) => Mention[]}
 */
export function mentionReaderOf(hasFile) {
  const names = new Set(), phrases = new Set();
  return (text) =>
    mentionsIn(text, hasFile).filter(({ fileName, start, end }) => {
      const name = tidied(fileName).toLowerCase(), phrase = lettersOf(text.slice(start, end).replace(fileName, ""));
      if (!names.has(name)) phrases.add(phrase);
      names.add(name);
      return phrases.has(phrase);
    });
}

/**
 * A name among other words. Some languages have no brackets around theirs.
 * @param {string} text
 * @param {(name: string) => boolean} hasFile
 */
export const looseMentionIn = (text, hasFile) => nameIn(text, /\.\w+/g, hasFile);
