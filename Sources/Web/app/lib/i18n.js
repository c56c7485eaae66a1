// Translations, and the formats of numbers, dates and lists. The English text is the key into languages/CODE.json.
// Pass it as a string literal, so that tools/translations finds it, and translate while rendering, because the user can
// change the language.

/** @import { SiteStorage } from "./site.js" */

import { SUFFIX } from "./site.js";

/** Each language under its own name. @type {Record<string, string>} */
export const LANGUAGES = {
  en: "English",
  de: "Deutsch",
  es: "Español",
  fr: "Français",
  id: "Bahasa Indonesia",
  it: "Italiano",
  nl: "Nederlands",
  pl: "Polski",
  pt: "Português",
  tr: "Türkçe",
  ru: "Русский",
  hi: "हिन्दी",
  ja: "日本語",
  zh: "简体中文",
  ar: "العربية",
};

/** Not a key of `SiteStorage`, so that the choice survives signing out. */
const SETTING = "martlet-language" + SUFFIX;
const PLACEHOLDER = /\{(\w+)\}/g;
const RIGHT_TO_LEFT = /[\p{sc=Arabic}\p{sc=Hebrew}\p{sc=Syriac}\p{sc=Thaana}\p{sc=Nko}]/u;

/** @typedef {Record<string, unknown>} Values */

/** The code of the language in use. */
export let language = "en";
/** The language with the user's regional conventions, for `Intl`. */
export let locale = "en";
/** The locale of numbers, and of dates without words. It can be of another language. */
export let region = "en";
/** A plural entry has one text for each of the language's plural categories. @type {Record<string, any>} */
let catalogue = {};
/** @type {Map<string, any>} */
const formatters = new Map();

/** @param {string} tag */
const languageOf = (tag) => tag.split(/[-@]/)[0].toLowerCase();

/** The language chosen in the settings, or "" to follow the browser. */
export function chosenLanguage() {
  const code = localStorage.getItem(SETTING) ?? "";
  return Object.hasOwn(LANGUAGES, code) ? code : "";
}

/**
 * Words follow the page's language. Figures follow the browser's first language if the page does not have that one, or
 * is in English, which people use in every region.
 * @param {string} code
 * @param {readonly string[]} tags The browser's languages.
 * @returns {[locale: string, region: string]}
 */
function localesFor(code, tags) {
  try {
    const own = String(new Intl.Locale(tags.find((tag) => languageOf(tag) === code) ?? code));
    const [first] = tags, preferred = languageOf(first);
    if (preferred === code || code !== "en" && Object.hasOwn(LANGUAGES, preferred)) return [own, own];
    // A browser may have no formats for a small language. The country's main language then stands in.
    const { language, region } = new Intl.Locale("und", { region: new Intl.Locale(first).maximize().region })
      .maximize();
    const [home = "en-GB"] = Intl.DateTimeFormat.supportedLocalesOf([first, `${language}-${region}`]);
    const sample = new Intl.DateTimeFormat(home, { day: "numeric", month: "long", hour: "numeric" });
    const order = sample.formatToParts(0).map(({ type }) => type), { hourCycle } = sample.resolvedOptions();
    const words = code === "en" && order.indexOf("day") < order.indexOf("month") ? "en-GB" : own;
    const { calendar, numberingSystem } = new Intl.DateTimeFormat(own).resolvedOptions();
    return [
      String(new Intl.Locale(words, { hourCycle })),
      String(new Intl.Locale(home, { calendar, numberingSystem })),
    ];
  } catch {
    return [code, code];
  }
}

/** Fetches a language and switches to it. If that fails, nothing changes. @param {string} choice */
export async function loadLanguage(choice = chosenLanguage()) {
  const code = choice || navigator.languages.map(languageOf).find((each) => Object.hasOwn(LANGUAGES, each)) || "en";
  catalogue = code === "en" ? {} : await (await fetch(new URL(`language-${code}.json`, import.meta.url))).json();
  language = code;
  [locale, region] = localesFor(code, navigator.languages);
  formatters.clear();
  Object.assign(document.documentElement, { lang: code, dir: isMirrored() ? "rtl" : "ltr" });
}

/** Switches the language and remembers the choice. @param {string} choice A code, or "" to follow the browser. */
export async function chooseLanguage(choice) {
  await loadLanguage(choice);
  if (choice) localStorage.setItem(SETTING, choice);
  else localStorage.removeItem(SETTING);
  dispatchEvent(new Event("languagechosen"));
}

/** Whether the layout runs from right to left. */
export const isMirrored = () => language === "ar";

/**
 * Caches `Intl` formatters, which are slow to construct.
 * @template T
 * @param {new (locale: string, options?: any) => T} Kind
 * @param {object} [options]
 * @returns {T}
 */
function formatter(Kind, options, tag = locale) {
  const key = Kind.name + tag + JSON.stringify(options);
  if (!formatters.has(key)) formatters.set(key, new Kind(tag, options));
  return formatters.get(key);
}

/** @param {number} value @param {Intl.NumberFormatOptions} [options] */
export function formatNumber(value, options) {
  /** @param {string} tag */
  const format = (tag, style = options?.style) =>
    formatter(Intl.NumberFormat, { ...options, style }, tag).format(value);
  // The name of a unit is a word.
  return options?.unit ? format(locale).replace(format(locale, "decimal"), format(region, "decimal")) : format(region);
}

/** @param {number} time @param {Intl.DateTimeFormatOptions} options */
export function formatDate(time, options) {
  const isNumeric = options.month === "numeric" || options.dateStyle === "short";
  return formatter(Intl.DateTimeFormat, options, isNumeric ? region : locale).format(time);
}

/** "Ann, Bob, and Cleo". @param {string[]} items */
export const formatList = (items) => formatter(Intl.ListFormat).format(items.map(isolate));

/** Keeps text in another writing direction from reordering the sentence around it. @param {string} text */
export const isolate = (text) => isMirrored() || RIGHT_TO_LEFT.test(text) ? `\u2068${text}\u2069` : text;

/** @param {unknown} value */
const shown = (value) => typeof value === "number" ? formatNumber(value) : isolate(String(value ?? ""));

/** @param {string} text @param {Values} values */
const fill = (text, values) => text.replace(PLACEHOLDER, (_, name) => shown(values[name]));

/** Translates a text and fills in its `{placeholders}`. @param {string} english @param {Values} [values] */
export const t = (english, values = {}) => fill(catalogue[english] ?? english, values);

/**
 * Translates a text that depends on a number, which it has as `{count}`.
 * @param {number} count
 * @param {string} one The English singular.
 * @param {string} other The English plural, which is the key.
 * @param {Values} [values]
 */
export function plural(count, one, other, values = {}) {
  const forms = catalogue[other];
  const text = forms ? forms[formatter(Intl.PluralRules).select(count)] ?? forms.other : count === 1 ? one : other;
  return fill(text, { ...values, count });
}

/** Like `t`, for values that are elements. Returns children to render. @param {string} english @param {Values} values */
export const rich = (english, values) =>
  String(catalogue[english] ?? english).split(PLACEHOLDER).map((part, at) =>
    at % 2 === 0 ? part : typeof values[part] === "object" ? values[part] : shown(values[part])
  );
