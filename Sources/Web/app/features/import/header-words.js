// What the words in a header mean: the part of the day, and the calendar.

/** @import { Reach } from "./locale-data.js" */

import { ALL, calendarOf, COMMON, ENGLISH, hoursCalled, isFiller, wordsOf } from "./locale-data.js";

/** Parts of the day have had other limits in older data. */
const DRIFT_HOURS_MAX = 3;
const MORNING = 10, AFTERNOON = 15, LAST_HOUR = 23;

/** @typedef {[date: string, before: string, after: string]} Words Those of the date, and those around the time. */

/**
 * @typedef {object} Sense
 * @property {boolean} isClear No word that could change the hour is unknown.
 * @property {string} [period] The name of the part of the day. Without one, the clock has 24 hours.
 * @property {Set<number>} [hours] What that covers.
 * @property {string} [calendar]
 * @property {string} [others] The words that name neither.
 */

/**
 * Finds the longest phrase that has a meaning, and returns that with the other words.
 * @template Meaning
 * @param {string[]} words
 * @param {(phrase: string) => Meaning | undefined} meaningOf
 * @returns {[Meaning | undefined, string[]]}
 */
function taken(words, meaningOf) {
  for (let length = words.length; length; length--) {
    for (let start = 0; start + length <= words.length; start++) {
      const meaning = meaningOf(words.slice(start, start + length).join(""));
      if (meaning) return [meaning, [...words.slice(0, start), ...words.slice(start + length)]];
    }
  }
  return [undefined, words];
}

/** @param {Words} words @param {Reach} reach @param {boolean} is24Hours @returns {Sense} */
function senseWithin(words, reach, is24Hours) {
  const [date, before, after] = words.map(wordsOf);
  /** @param {string} phrase */
  const periodOf = (phrase) => !is24Hours && hoursCalled(phrase, reach) ? phrase : undefined;
  /** @param {string[]} some */
  const areFillers = (some) => some.every((word) => isFiller(word, reach));
  const [late, restAfter] = taken(after, periodOf);
  const [early, restBefore] = late ? [undefined, before] : taken(before, periodOf);
  // The eras of all languages are the slowest table.
  const eraReach = reach === ALL && ![...date, ...restBefore].every((word) => isFiller(word, COMMON))
    ? COMMON
    : ENGLISH;
  /** @param {string} phrase */
  const eraOf = (phrase) => calendarOf(phrase, eraReach);
  const [ofDate, restOfDate] = taken(date, eraOf), [ofBefore, others] = taken(restBefore, eraOf);
  const isTimeClear = is24Hours ||
    restAfter.every((word) => isFiller(word, reach, "afterTime")) && (!!late || areFillers(others));
  const isClear = isTimeClear && (reach === ALL || areFillers([...restOfDate, ...others]));
  const period = late ?? early;
  const hours = period ? hoursCalled(period, reach) : undefined;
  return {
    isClear,
    period,
    hours,
    calendar: ofDate ?? ofBefore,
    others: [...restOfDate, ...others, ...restAfter].join(),
  };
}

/** Searches no further than it has to. @param {Words} words @param {Reach} reach @returns {Sense} */
export function senseOf(words, reach, is24Hours = false) {
  const near = reach === ENGLISH ? undefined : senseOf(words, reach === ALL ? COMMON : ENGLISH, is24Hours);
  return near?.isClear ? near : senseWithin(words, reach, is24Hours);
}

/** Of the two hours that a 12-hour clock can mean, the one nearer to its part of the day. NaN if that is open. @param {number} hour @param {Sense} sense */
export function hourOfDay(hour, { isClear, hours }) {
  if (hour > 12 || isClear && !hours) return hour;
  if (!isClear || !hours) return NaN;
  const early = hour % 12, late = early + 12;
  // Some regions and older data use the words for morning and afternoon for a whole half of the day.
  const isOutside = !hours.has(early) && !hours.has(late);
  if (isOutside && hours.has(MORNING) !== hours.has(AFTERNOON)) return hours.has(MORNING) ? early : late;
  for (let distance = 0; distance <= DRIFT_HOURS_MAX; distance++) {
    const near = [early, late].filter((each) =>
      hours.has((each + distance) % 24) || hours.has((each + 24 - distance) % 24)
    );
    if (near.length) return near.length === 1 ? near[0] : NaN;
  }
  // The night has also meant the small hours.
  return hours.has(LAST_HOUR) ? early : NaN;
}
