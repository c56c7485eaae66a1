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
  pt: "Português",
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

/** @param {string} code */
function localeFor(code) {
  try {
    const regional = navigator.languages.find((tag) => languageOf(tag) === code);
    const { hourCycle } = new Intl.DateTimeFormat(undefined, { hour: "numeric" }).resolvedOptions();
    return String(regional ? new Intl.Locale(regional) : new Intl.Locale(code, code === "en" ? { hourCycle } : {}));
  } catch {
    return code;
  }
}

/** Fetches a language and switches to it. If that fails, nothing changes. @param {string} choice */
export async function loadLanguage(choice = chosenLanguage()) {
  const code = choice || navigator.languages.map(languageOf).find((each) => Object.hasOwn(LANGUAGES, each)) || "en";
  catalogue = code === "en" ? {} : await (await fetch(new URL(`language-${code}.json`, import.meta.url))).json();
  language = code;
  locale = localeFor(code);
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
function formatter(Kind, options) {
  const key = Kind.name + JSON.stringify(options);
  if (!formatters.has(key)) formatters.set(key, new Kind(locale, options));
  return formatters.get(key);
}

/** @param {number} value @param {Intl.NumberFormatOptions} [options] */
export const formatNumber = (value, options) => formatter(Intl.NumberFormat, options).format(value);

/** @param {number} time @param {Intl.DateTimeFormatOptions} options */
export const formatDate = (time, options) => formatter(Intl.DateTimeFormat, options).format(time);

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
