// Writes exports as phones in every locale of this engine do, and reads them back. It runs in Deno and in browsers.

import { draftOf, openExport } from "../../Sources/Web/app/features/import/export-file.js";

const SURROUNDINGS = { now: Date.UTC(2026, 0), usualOrder: "dmy", serverBytesMax: 1e8 };
const LETTERS = [..."abcdefghijklmnopqrstuvwxyz"];
/** No order but the right one fits these days. */
const DAYS = [Date.UTC(2024, 2, 14), Date.UTC(2024, 2, 31), Date.UTC(2025, 9, 30)];

/** @typedef {{ label: string, text: string, times: number[] }} Written */

/** @param {string[]} starts */
const extended = (starts) => starts.flatMap((start) => LETTERS.map((letter) => start + letter));

/** Each language, and its variants for the regions and scripts that it has data for. */
export function allLocales() {
  const pairs = extended(LETTERS), names = new Intl.DisplayNames("en", { type: "region", fallback: "none" });
  const languages = Intl.DateTimeFormat.supportedLocalesOf([...pairs, ...extended(pairs)]);
  const regions = pairs.map((pair) => pair.toUpperCase()).filter((region) => names.of(region));
  const variants = [...regions, "419", "Latn", "Cyrl", "Arab", "Deva", "Hant", "Hant-HK", "Adlm"];
  const tags = languages.filter((tag) => !tag.includes("-")).flatMap((tag) => variants.map((each) => `${tag}-${each}`));
  // Far quicker to make than a format of dates, and it has the same locales.
  return [...new Set([...languages, ...tags.map((tag) => new Intl.ListFormat(tag).resolvedOptions().locale)])];
}

/** Android joins a date and a time itself. iOS uses the locale's pattern for both. @param {string} locale @param {string} [calendar] */
function layoutsOf(locale, calendar) {
  /** @param {Intl.DateTimeFormatOptions} options */
  const format = (options) => new Intl.DateTimeFormat(locale, { timeZone: "UTC", calendar, ...options }).format;
  const date = format({ dateStyle: "short" });
  /** @type {[string, (time: number) => string][]} */
  const layouts = [];
  for (const hourCycle of /** @type {const} */ (["h12", "h23"])) {
    for (const timeStyle of /** @type {const} */ (["short", "medium"])) {
      const clock = format({ timeStyle, hourCycle }), both = format({ dateStyle: "short", timeStyle, hourCycle });
      layouts.push([`Android ${hourCycle} ${timeStyle}`, (time) => `${date(time)}, ${clock(time)} - `]);
      layouts.push([`Android, joined, ${hourCycle} ${timeStyle}`, (time) => `${both(time)} - `]);
      layouts.push([`iOS ${hourCycle} ${timeStyle}`, (time) => `[${both(time)}] `]);
    }
  }
  const periods = format({ hour: "numeric", minute: "2-digit", hourCycle: "h12", dayPeriod: "short" });
  layouts.push(["Android, parts of the day", (time) => `${date(time)}, ${periods(time)} - `]);
  return layouts;
}

/**
 * An export for each layout that differs, with messages at these hours. The hours are dealt out among the days.
 * @param {string[]} locales
 * @param {number[]} hours
 * @param {string} [calendar]
 * @returns {Written[]}
 */
export function exportsOf(locales, hours, calendar) {
  const times = DAYS.flatMap((day, turn) =>
    hours.filter((_, at) => hours.length < DAYS.length || at % DAYS.length === turn)
      .map((hour) => day + (hour * 60 + 5) * 60_000)
  );
  const written = new Map();
  for (const locale of locales) {
    // Older data gives Saudi Arabia a calendar that is always refused.
    const isIslamic = new Intl.DateTimeFormat(locale).resolvedOptions().calendar.startsWith("islamic");
    for (const [layout, headerAt] of layoutsOf(locale, calendar ?? (isIslamic ? "gregory" : undefined))) {
      // A few locales have no 12-hour form that tells morning from evening.
      if (headerAt(DAYS[0]) === headerAt(DAYS[0] + 12 * 3_600_000)) continue;
      const text = times.map((time) => headerAt(time) + "Ida: hi").join("\n");
      if (!written.has(text)) written.set(text, { label: `${locale}, ${layout}`, text, times });
    }
  }
  return [...written.values()];
}

/** The exports that are not read as they were written: "refused" with advice, or "wrong". @param {Written[]} all */
export async function faultsIn(all) {
  /** @type {{ refused: string[], wrong: string[] }} */
  const faults = { refused: [], wrong: [] };
  for (const { label, text, times } of all) {
    const about = `${label}: ${text.split("\n").at(-1)}`;
    try {
      const opened = await openExport(new File([text], "chat.txt"), SURROUNDINGS);
      const isRight = opened.orders.some((order) =>
        String(draftOf(opened, order, "UTC").entries.map(({ time, name, text }) => [time, name, text])) ===
          String(times.map((time) => [time, "Ida", "hi"]))
      );
      if (!isRight) faults.wrong.push(about);
    } catch (/** @type {any} */ error) {
      faults[["no_dates", "no_times"].includes(error.code) ? "refused" : "wrong"].push(`${about} (${error.message})`);
    }
  }
  return faults;
}

export const EVERY_HOUR = Array.from({ length: 24 }, (_, hour) => hour);
