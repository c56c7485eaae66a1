// What the browser's locale data says about dates and times, in any language: an export's language is the phone's, not
// the browser's. Each table is built when it is first needed.

/**
 * How far a search goes: English, the languages with two-letter codes, or every locale. The last can take seconds.
 * @typedef {0 | 1 | 2} Reach
 */

export const ENGLISH = 0, COMMON = 1, ALL = 2;
const HOUR_MS = 3_600_000, DAY_MS = 24 * HOUR_MS;
export const WHATSAPP_BEGAN = Date.UTC(2009, 0);
/** From then on, the number of a Japanese year no longer shows its era. */
const CALENDARS_END = Date.UTC(2039, 0);
/** One in each Japanese era since WhatsApp began. */
const SAMPLES = [Date.UTC(2024, 2, 14, 21, 5), Date.UTC(2014, 2, 14, 1, 5)];
const LETTERS = [..."abcdefghijklmnopqrstuvwxyz"];

/** @template Key, Value @param {(key: Key) => Value} build @returns {(key: Key) => Value} */
function remembered(build) {
  const values = new Map();
  return (key) => (values.has(key) ? values : values.set(key, build(key))).get(key);
}

/** Versions of the data differ in dots, spaces and apostrophes. @param {string} text */
export const lettersOf = (text) => text.normalize("NFKC").replace(/[^\p{L}\p{M}\p{N}]|ʼ/gu, "");

/** @param {string} text */
export const wordsOf = (text) => text.split(/[\s,،]+/).map(lettersOf).filter(Boolean);

/** @param {string} locale @param {Intl.DateTimeFormatOptions} options */
const formatOf = (locale, options) => new Intl.DateTimeFormat(locale, { timeZone: "UTC", ...options });

/** @param {string[]} starts */
const extended = (starts) => starts.flatMap((start) => LETTERS.map((letter) => start + letter));

/** The locales whose data these tags get. A format of lists is the quickest to make. @param {string[]} tags */
const resolved = (tags) => [
  ...new Set(Intl.ListFormat.supportedLocalesOf(tags).map((tag) => new Intl.ListFormat(tag).resolvedOptions().locale)),
];

/** The locales that a reach adds to the one before. `Intl` has no list of them, so all codes are tried. @type {(reach: number) => string[]} */
const localesAt = remembered((reach) => {
  const { supportedLocalesOf } = Intl.DateTimeFormat, pairs = extended(LETTERS);
  // Traditional Chinese has no code of its own.
  if (reach < ALL) return reach === ENGLISH ? ["en"] : supportedLocalesOf([...pairs, "zh-Hant"]);
  const all = [...localesAt(COMMON), ...supportedLocalesOf(extended(pairs))];
  const scripts = ["Latn", "Cyrl", "Arab", "Deva", "Adlm", "Hans"];
  const inScripts = all.flatMap((tag) => tag.includes("-") ? [] : scripts.map((script) => `${tag}-${script}`));
  // A language that leads in several countries varies among them and beyond, as French does in Canada.
  const names = new Intl.DisplayNames("en", { type: "region", fallback: "none" });
  const regions = pairs.filter((code) => names.of(code.toUpperCase()));
  const leading = regions.map((region) => new Intl.Locale("und-" + region).maximize().language);
  const spread = new Set(leading.filter((tag, at) => leading.indexOf(tag) < at));
  const inRegions = [...spread].flatMap((tag) => regions.map((region) => `${tag}-${region}`));
  return [...new Set([...all, ...resolved([...inScripts, ...inRegions])])].slice(localesAt(COMMON).length);
});

const digits = remembered(() =>
  new Map(
    Intl.supportedValuesOf("numberingSystem").flatMap((numberingSystem) =>
      [...new Intl.NumberFormat("en", { numberingSystem, useGrouping: false }).format(1234567890)]
        .map((digit, at) => [digit, String((at + 1) % 10)])
    ),
  )
);

/** @param {string} digit */
export const asciiDigit = (digit) => digits(0).get(digit) ?? digit;

/** @type {Intl.DateTimeFormatOptions[]} */
const PERIOD_FORMATS = [
  { hour: "numeric", hourCycle: "h12" },
  { timeStyle: "full", hourCycle: "h12" },
  { dayPeriod: "narrow" },
  { dayPeriod: "short" },
  { dayPeriod: "long" },
  { dayPeriod: "short", hour: "numeric", minute: "2-digit", hourCycle: "h12" },
];
/** Words that phones have written and that today's data lacks, with one of their hours. */
const RETIRED_PERIODS = new Map(Object.entries({ 傍晚: 18, 午夜: 0, midnight: 0, meianoite: 0 }));

/** The hours that each of a locale's words for parts of the day covers. @param {string} locale */
function periodsOf(locale) {
  /** @type {Map<string, number[]>} */
  const periods = new Map();
  for (const format of PERIOD_FORMATS.map((options) => formatOf(locale, options))) {
    /** @param {number} hour */
    const nameAt = (hour) =>
      format.formatToParts((hour + 0.5) * HOUR_MS).find(({ type }) => type === "dayPeriod")?.value ?? "";
    const halves = [nameAt(0), nameAt(12)], isHalves = halves[0] === nameAt(11) && halves[1] === nameAt(23);
    for (let hour = 0; hour < 24; hour++) {
      const word = lettersOf(isHalves ? halves[Math.floor(hour / 12)] : nameAt(hour)).toLowerCase();
      if (!periods.get(word)?.push(hour)) periods.set(word, [hour]);
    }
  }
  return periods;
}

const periodsAt = remembered((/** @type {number} */ reach) => localesAt(reach).map(periodsOf));

/** @type {Intl.DateTimeFormatOptions[]} */
const FILLER_FORMATS = [
  { hour: "numeric" },
  { dateStyle: "short", timeStyle: "short" },
  { dateStyle: "long", timeStyle: "full" },
  { dayPeriod: "short", hour: "numeric", minute: "2-digit", hourCycle: "h12" },
];

/** Thai for "o'clock", which only some versions of the data have. */
const RETIRED_FILLER = "น";

const fillersAt = remembered((/** @type {number} */ reach) => {
  const anywhere = new Set([RETIRED_FILLER]), afterTime = new Set(anywhere);
  for (const locale of localesAt(reach)) {
    for (const options of FILLER_FORMATS) {
      const parts = formatOf(locale, { hourCycle: "h23", ...options }).formatToParts(SAMPLES[0]);
      for (const [at, { type, value }] of parts.entries()) {
        for (const word of type === "literal" ? wordsOf(value.toLowerCase()) : []) {
          anywhere.add(word);
          if (["hour", "minute", "second", "dayPeriod"].includes(parts[at - 1]?.type)) afterTime.add(word);
        }
      }
    }
  }
  return { anywhere, afterTime };
});

const erasAt = remembered((/** @type {number} */ reach) => {
  /** @type {Map<string, string>} */
  const eras = new Map();
  // Variants of a calendar share its eras. Of two calendars that share a word, the first keeps it.
  for (const calendar of ["gregory", ...Intl.supportedValuesOf("calendar").filter((name) => /^[a-z]+$/.test(name))]) {
    for (const locale of localesAt(reach)) {
      for (const era of /** @type {const} */ (["narrow", "short"])) {
        const format = formatOf(locale, { calendar, era, year: "numeric" });
        for (const moment of calendar === "japanese" ? SAMPLES : SAMPLES.slice(1)) {
          const word = lettersOf(format.formatToParts(moment).find(({ type }) => type === "era")?.value ?? "");
          if (!eras.has(word)) eras.set(word, calendar);
        }
      }
    }
  }
  return eras;
});

/** The nearest answer. @template Found @param {Reach} reach @param {(reach: number) => Found} find */
function within(reach, find) {
  for (let each = ENGLISH; each <= reach; each++) {
    const found = find(each);
    if (found) return found;
  }
}

/**
 * The hours in which a part of the day has this name.
 * @param {string} word
 * @param {Reach} reach
 * @param {string[]} company Only locales that have these names too count: "ip." is Finnish for PM, and Inari Sami for AM.
 */
export function hoursCalled(word, reach, company = []) {
  const key = word.toLowerCase(), retired = RETIRED_PERIODS.get(key);
  if (retired !== undefined) return new Set([retired]);
  const all = [word, ...company].map((each) => each.toLowerCase()).filter((each) => !RETIRED_PERIODS.has(each));
  return within(reach, (each) => {
    const fitting = periodsAt(each).filter((periods) => all.every((name) => periods.has(name)));
    return fitting.length ? new Set(fitting.flatMap((periods) => periods.get(key) ?? [])) : undefined;
  });
}

/**
 * Whether a word only accompanies dates or times, as "at" and "o'clock" do.
 * @param {string} word
 * @param {Reach} reach
 * @param {"anywhere" | "afterTime"} place One language's "at" can be another's "AM", but it stands elsewhere.
 */
export const isFiller = (word, reach, place = "anywhere") =>
  !!within(reach, (each) => fillersAt(each)[place].has(word.toLowerCase()));

/** The calendar that has this era. Case counts: "R" is a Japanese era, and "r." is Polish for "year". @param {string} word @param {Reach} reach */
export const calendarOf = (word, reach) => within(reach, (each) => erasAt(each).get(word));

/** The first day of each month of a calendar, and that of the next, by "year/month". */
export const monthsOf = remembered((/** @type {string} */ calendar) => {
  const format = formatOf("en", { calendar, year: "numeric", month: "numeric", day: "numeric" });
  /** @param {number} moment */
  const monthAt = (moment) => {
    const { year, month, day } = Object.fromEntries(format.formatToParts(moment).map((at) => [at.type, +at.value]));
    return { year, month, start: moment - (day - 1) * DAY_MS };
  };
  /** @type {Map<string, { start: number, end: number }>} */
  const months = new Map();
  for (let each = monthAt(WHATSAPP_BEGAN); each.start < CALENDARS_END;) {
    const { year, month, start } = each;
    each = monthAt(start + 32 * DAY_MS);
    for (const written of [year, year % 100]) months.set(`${written}/${month}`, { start, end: each.start });
  }
  return months;
});
