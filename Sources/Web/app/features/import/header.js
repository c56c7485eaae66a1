// The date and time that start a message in an export. Their form follows the phone's region:
//
//     Android   3/14/24, 9:05 PM - Ann: text
//     iOS       [14.03.24, 21:05:33] Ann: text
//
// A header is found by its numbers and punctuation. The words among them may be of any language.

/** @import { Sense, Words } from "./header-words.js" */

import { hourOfDay, senseOf } from "./header-words.js";
import { ALL, asciiDigit, COMMON, hoursCalled, lettersOf } from "./locale-data.js";

/**
 * @typedef {object} Header
 * @property {string} style The same for all headers of one export.
 * @property {string[]} date Three numbers, in an order that only the whole file shows. Then the calendar, if it is named.
 * @property {number} seconds Since midnight. NaN if the part of the day is unknown.
 * @property {string} rest What follows in the line.
 * @property {Wording} wording
 * @property {number} hour As it is written.
 * @property {number} secondsInHour
 */

/** @typedef {{ key: string, words: Words, sense: Sense }} Wording Headers with the same words share one. */

/** Invisible characters that set the direction of text, and the byte order mark. */
export const MARKS = /[\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/g;
const MARK = new RegExp(MARKS.source);
const LENGTH_MAX = 120, WORDINGS_MAX = 1_000;
/** Real exports have a few messages out of order, so one day proves nothing. */
const DAYS_OF_PROOF = 2;

const UNIT = String.raw`[\p{L}\p{M}\u0f0b]{1,10}`, WORDS = String.raw`[^\d:\[\]]{0,32}?`;
const DATE = String.raw`(?<a>\d{1,4})(?<separator>[./\p{Lo}-]) ?(?<b>\d{1,4})(?:[./\p{Lo}-] ?| (?=\d{4}))` +
  String.raw`(?<c>\d{1,4})(?!\d)(?:\.|(?<=\p{Lo} ?\d+)\p{Lo})?`;
const TIME = String.raw`(?<hour>\d\d?)(?:[:.]| ?(?<unit>${UNIT}) ?)(?<minute>[0-5]\d|(?<=:)\d)` +
  String.raw`(?:(?:[:.]| ?${UNIT} ?)(?<second>[0-5]\d|(?<=:)\d)(?:(?<![:.]\d+) ?${UNIT})?)?(?!\d)`;
const END = String.raw`(?<tail>[^:\[\]]{0,32}?)(?<end>\] ?| [-–](?: |$))`;
const LAYOUTS = [
  String.raw`(?<open>\[)?(?<lead>[^\d\s:\[\]]{1,8} ?)?${DATE}(?<middle>,? ${WORDS})${TIME}${END}`,
  String.raw`(?<open>\[)?(?<lead>${WORDS})${TIME}(?<middle>,? ${WORDS})${DATE}${END}`,
  // Early versions ended a header with a colon or a space, so only a known word can be told from the author.
  String.raw`${DATE}(?<middle>,? ${WORDS})${TIME}(?<tail>[^\d:]{1,16})(?<end>: )`,
  String.raw`${DATE}(?<middle>,? ${WORDS})${TIME}(?<tail> ?[AaPp]\.? ?[Mm]\.?)?(?<end>: | )`,
].map((layout) => new RegExp("^ *" + layout, "u"));
const TIME_FIRST = 1, WORD_AND_COLON = 2;

/** Replaces one character with one. @param {string} character */
const asASCII = (character) =>
  /\p{Nd}/u.test(character)
    ? asciiDigit(character)
    : /\s/.test(character)
    ? " "
    : /[،，、]/.test(character)
    ? ","
    : character;

/** @type {Map<string, Wording>} */
const wordings = new Map();

/** A comma between date and time divides their words. @param {Record<string, string>} parts @param {boolean} isTimeFirst */
function wordingOf({ lead = "", middle, tail = "" }, isTimeFirst) {
  const comma = middle.indexOf(",");
  const ofDate = comma < 0 ? "" : isTimeFirst ? middle.slice(comma) : middle.slice(0, comma);
  const ofTime = comma < 0 ? middle : isTimeFirst ? middle.slice(0, comma) : middle.slice(comma + 1);
  const words = /** @type {Words} */ (
    (isTimeFirst ? [`${ofDate} ${tail}`, lead, ofTime] : [`${lead} ${ofDate}`, ofTime, tail]).map((each) => each.trim())
  );
  const key = words.join("\n"), wording = wordings.get(key) ?? { key, words, sense: senseOf(words, COMMON) };
  if (wordings.size < WORDINGS_MAX) wordings.set(key, wording);
  return wording;
}

/** @param {Omit<Header, "seconds">} header @param {Sense} sense @returns {Header} */
function readAs({ style, date: [a, b, c], rest, wording, hour, secondsInHour }, sense) {
  const date = sense.calendar ? [a, b, c, sense.calendar] : [a, b, c];
  return { style, date, seconds: hourOfDay(hour, sense) * 3_600 + secondsInHour, rest, wording, hour, secondsInHour };
}

/** Reads one line by itself. `settled` knows more. @param {string} line @returns {Header | undefined} */
export function headerOf(line) {
  if (!/\p{Nd}.{1,12}\p{Nd}/u.test(line.slice(0, LENGTH_MAX / 2))) return undefined;
  const start = line.slice(0, LENGTH_MAX).replace(MARKS, "").replace(/[^ -~]/gu, asASCII);
  for (const [layout, pattern] of LAYOUTS.entries()) {
    const found = pattern.exec(start);
    if (!found?.groups) continue;
    const { open, lead, a, separator, b, c, middle, hour, unit = "", minute, second = "0", tail, end } = found.groups;
    if (!!open !== end.startsWith("]") || Number(hour) > 23) continue;
    if (layout === WORD_AND_COLON && !(lettersOf(tail) && hoursCalled(lettersOf(tail), COMMON))) continue;
    let at = 0;
    for (let left = [...found[0]].length; left; at += Number(line.codePointAt(at)) > 0xffff ? 2 : 1) {
      if (!MARK.test(line[at])) left--;
    }
    const first = layout === TIME_FIRST ? "time" : lead ? "era" : "",
      wording = wordingOf(found.groups, first === "time");
    const style = first + separator + (/ [-–] /.test(middle) ? "-" : "") + unit + end.trim().replace("–", "-");
    const secondsInHour = Number(minute) * 60 + Number(second);
    return readAs({ style, date: [a, b, c], rest: line.slice(at), wording, hour: +hour, secondsInHour }, wording.sense);
  }
}

/** @param {Header} header */
const writerOf = ({ rest }) => /^(.{1,100}?):(\s|$)/.exec(rest)?.[1];

/** Whether a line could start an export. @param {string} line */
export function startsMessage(line) {
  const header = headerOf(line);
  return !!header && (header.wording.sense.isClear || !!writerOf(header));
}

/**
 * Which of a file's two wordings comes first within a day, if its days agree. That is the one for the morning.
 * @param {Header[]} headers
 * @param {string[]} keys
 */
function morningOf(headers, keys) {
  const days = keys.map((key) =>
    headers.filter(({ date, wording }, at) =>
      at && wording.key !== key && headers[at - 1].wording.key === key && String(date) === String(headers[at - 1].date)
    ).length
  );
  return keys.find((_, at) => days[at] >= DAYS_OF_PROOF * (1 + days[1 - at]));
}

/**
 * Reads the headers of one style together. Those that turn out to be lines of a message become undefined.
 * @param {Header[]} all
 * @returns {(Header | undefined)[]}
 */
export function settled(all) {
  /** @type {Map<string, Header[]>} */
  const groups = new Map();
  for (const header of all) {
    const { key } = header.wording;
    if (!groups.get(key)?.push(header)) groups.set(key, [header]);
  }
  /** @param {Header[]} group */
  const passesNoon = (group) => group.some(({ hour }) => hour > 12);
  const [first = []] = groups.values();
  const isKnown = (/** @type {Header[]} */ group) => group[0].wording.sense.isClear;
  const isFirstRead = !all.length || isKnown(first) || passesNoon(first);
  const othersOf = (/** @type {Header[]} */ group) => group[0].wording.sense.others;
  /** @param {Header[]} group */
  const isUsual = (group) =>
    group === first || isKnown(group) && (!isKnown(first) || ["", othersOf(first)].includes(othersOf(group)));
  const usual = [...groups.values()].filter(isUsual);
  const writers = new Set(usual.length < groups.size ? usual.flat().flatMap((each) => writerOf(each) ?? []) : []);
  // "1/2/24, 10:30 sharp - be there" is no header, nor is "10:30 Uhr" unless the first header has that word too. An
  // unusual word is believed only in front of an author, who must be known unless the word is a rare part of the day.
  for (const [key, group] of groups) {
    if (isUsual(group)) continue;
    const names = group.flatMap((each) => writerOf(each) ?? []), [, before, after] = group[0].wording.words;
    const isBelieved = names.some((name) => !isFirstRead || !writers.size || writers.has(name)) ||
      names.length && first[0].wording.sense.period && hoursCalled(lettersOf(before + after), ALL);
    if (!isBelieved) groups.delete(key);
  }
  const senses = new Map([...groups].map(([key, group]) => {
    const is24Hours = passesNoon(group) && (groups.size === 1 || !isKnown(group));
    return [key, senseOf(group[0].wording.words, ALL, is24Hours)];
  }));
  const company = [...senses.values()].flatMap(({ period }) => period ?? []);
  for (const [key, sense] of senses) {
    if (sense.period) senses.set(key, { ...sense, hours: hoursCalled(sense.period, ALL, company) ?? sense.hours });
  }
  const headers = all.filter(({ wording }) => groups.has(wording.key));
  if (senses.size === 2 && !passesNoon(headers) && [...senses.values()].some(({ isClear }) => !isClear)) {
    const morning = morningOf(headers, [...senses.keys()]);
    for (const [key, { calendar }] of morning === undefined ? [] : senses) {
      const hours = new Set(Array.from({ length: 12 }, (_, hour) => hour + (key === morning ? 0 : 12)));
      senses.set(key, { isClear: true, hours, calendar });
    }
  }
  return all.map((header) => {
    const sense = senses.get(header.wording.key);
    return sense && readAs(header, sense);
  });
}
