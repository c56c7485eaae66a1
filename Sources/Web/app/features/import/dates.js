// Turns the dates of an export into moments. An export says neither the order of day and month nor its time zone.

/** @import { Header } from "./header.js" */

import { monthsOf, WHATSAPP_BEGAN } from "./locale-data.js";

/** @typedef {"dmy" | "mdy" | "ymd" | "ydm" | "myd"} Order */

/** No region writes these by default, so they count only if they fit better than the others. @type {Order[]} */
const RARE_ORDERS = ["ydm", "myd"];
/** @type {Order[]} */
const ORDERS = ["dmy", "mdy", "ymd", ...RARE_ORDERS];
const DAY_MS = 86_400_000;
/** Those whose days are certain. The Islamic calendars, for one, differ by a day or two and look the same. */
const CALENDARS = ["buddhist", "persian", "roc", "japanese"];
/** Two digits from here on are a Buddhist year: 67 is 2567, which is 2024. */
const SHORT_YEARS_END = 50;
/** More than a wrong clock explains. */
const FAR_FUTURE_MS = 5 * 365 * DAY_MS;
/** Real exports have a few messages out of order. */
const STEPS_BACK_TOLERATED = 2;

/** Midnight of that day in UTC; NaN if there is no such day. @param {string[]} date @param {Order} order */
export function dayIn(date, order) {
  const [years, months, days] = ["y", "m", "d"].map((part) => date[order.indexOf(part)]);
  if (days.length > 2) return NaN;
  const isShort = years.length <= 2, named = date[3] ?? "gregory";
  const year = Number(years) + (years.length === 2 && Number(years) < SHORT_YEARS_END ? 2000 : 0);
  if (named === "gregory" && year >= 1970 && year < 2100) {
    const day = new Date(Date.UTC(year, Number(months) - 1, Number(days)));
    return day.getUTCMonth() === Number(months) - 1 ? day.getTime() : NaN;
  }
  // The calendars' years are far apart, so a whole year needs no era.
  const unnamed = !isShort ? CALENDARS : year >= SHORT_YEARS_END ? ["buddhist"] : [];
  for (const calendar of date[3] ? CALENDARS.filter((each) => each === named) : unnamed) {
    const { start = NaN, end = NaN } = monthsOf(calendar).get(`${Number(years)}/${Number(months)}`) ?? {};
    const day = start + (Number(days) - 1) * DAY_MS;
    if (day >= start && day < end) return day;
  }
  return NaN;
}

/** How well an order explains the dates. @param {string[][]} dates @param {Order} order @param {number} now */
function judge(dates, order, now) {
  const all = dates.map((date) => dayIn(date, order)), days = all.filter((day) => !Number.isNaN(day));
  const unlikely = days.filter((day) => day < WHATSAPP_BEGAN || day > now + DAY_MS).length;
  const stepsBack = days.filter((day, at) => day < days[at - 1]).length;
  const distance = days.reduce((sum, day, at) => sum + Math.abs(day - (days[at - 1] ?? day)), 0);
  const faults = 2 * (all.length - days.length) + unlikely + (RARE_ORDERS.includes(order) ? 0.5 : 0);
  const isPossible = days.some((day) => day < now + FAR_FUTURE_MS);
  return { order, isPossible, faults, stepsBack, distance, reading: all.join() };
}

/**
 * The orders that the dates allow, the likeliest first. With more than one, the user has to choose.
 * @param {Header[]} headers
 * @param {number} now
 * @param {string} usual The order of the user's region, which breaks a tie.
 * @returns {Order[]}
 */
export function possibleOrders(headers, now, usual) {
  const dates = headers.map(({ date }) => date).filter((date, at, all) => String(date) !== String(all[at - 1]));
  const judged = ORDERS.map((order) => judge(dates, order, now)).filter(({ isPossible }) => isPossible)
    .sort((a, b) =>
      a.faults - b.faults || a.stepsBack - b.stepsBack || a.distance - b.distance ||
      Number(b.order === usual) - Number(a.order === usual)
    );
  const [best] = judged;
  return judged.filter(({ faults, stepsBack, reading }, at) =>
    faults === best.faults && stepsBack <= best.stepsBack + STEPS_BACK_TOLERATED &&
    judged.findIndex((other) => other.reading === reading) === at
  ).map(({ order }) => order);
}

/**
 * Returns a function from a local day and time to the moment. Call it in the order of the messages, which decides in the
 * hour that clocks repeat.
 * @param {string} timeZone
 * @returns {(day: number, seconds: number) => number}
 */
export function clockOf(timeZone) {
  const format = new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "longOffset" });
  /** @type {Map<number, number>} */
  const offsets = new Map();
  /** @param {number} moment */
  const offsetAt = (moment) => {
    if (!offsets.has(moment)) {
      const [, sign, hours = 0, minutes = 0] = /GMT([+−-])(\d+):(\d+)/.exec(format.format(moment)) ?? [];
      offsets.set(moment, (sign === "+" ? 1 : -1) * (Number(hours) * 60 + Number(minutes)) * 60_000);
    }
    return Number(offsets.get(moment));
  };
  let last = -Infinity;
  return (day, seconds) => {
    const local = day + seconds * 1_000, before = offsetAt(day - DAY_MS), after = offsetAt(day + 2 * DAY_MS);
    if (before === after) return last = local - before;
    const moments = [local - before, local - after].filter((moment) => moment + offsetAt(moment) === local);
    return last = moments.find((moment) => moment >= last) ?? moments[0] ?? local - before;
  };
}
