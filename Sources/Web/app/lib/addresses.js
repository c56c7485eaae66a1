// Turns phone numbers and e-mail addresses in a parsed text into links. The time is linear in the length of the text.

/** @import { Part } from "./formatting.js" */

/** Both take whole runs, so that a part of an account number or a path is never a link. */
const WORDS = /[\p{sc=Latin}\p{sc=Cyrillic}\p{sc=Greek}\d_][\p{sc=Latin}\p{sc=Cyrillic}\p{sc=Greek}\w.%+'@-]*/gu;
const NUMBERS = /(?:\(\+?\d{1,5}\)|\+?\d)(?:[ \u00a0./-]?(?:\d|\(\d{1,5}\)))*/g;

const EMAIL = /^[\w.%+'-]{1,64}@(?:[a-z\d-]{1,63}\.){1,8}[a-z]{2,24}(?=[.'-]*$)/i;
const DATE = /^\d\d([ ./-])\d\d?\1(?:19|20)\d\d\b|^\d\d([./-])\d\d?\2\d\d(?!\2|\d)/;
/** An IP address, an amount, or a range of times or days. */
const OTHER_NUMBER = /^\+?\d+\.\d+$|^\+?\d{1,3}(?:\.\d{1,3}){3}$|^\+.*\D000\D000$|^\d\d[./]?\d\d-\d\d[./]?\d\d\b/;
/** National forms without a leading zero: an area code in parentheses, or North America's groups. */
const GROUPED = /^(?:\d[ -]?)?\(\d{2,4}\)|^(?:1[.-])?\d{3}([.-])\d{3}\1\d{4}$/;

/** @typedef {(run: string, before: string, after: string) => [text: string, url: string] | undefined} Reader */

/** @type {Reader} */
function email(run, before, after) {
  const address = EMAIL.exec(run)?.[0];
  // As in ssh://git@example.org, git@example.org:project and @ann@example.org.
  if (!address || /[/\\@]/.test(before) || /^[:/]\S/.test(after)) return undefined;
  return [address, "mailto:" + address.replaceAll("%", "%25")];
}

/** @type {Reader} */
function phone(run, before, after) {
  if (/[\w#/\\=@+\p{Sc}-]/u.test(before) || /^(?:[\w@]|[:,-]\w| ?[%\p{Sc}])/u.test(after)) return undefined;
  const number = (run.includes("+") ? run.replace("(0)", "") : run).replace(/[^+\d]/g, "");
  const isPhone = /^(?:(?:\+|00)[1-9]\d{7,14}|0[1-9]\d{7,11})$/.test(number) ||
    GROUPED.test(run) && /^\d{10,11}$/.test(number);
  return isPhone && !DATE.test(run) && !OTHER_NUMBER.test(run) ? [run, "tel:" + number] : undefined;
}

/** @param {Part[]} parts @param {RegExp} runs @param {Reader} read @returns {Part[]} */
const linked = (parts, runs, read) =>
  parts.flatMap((part) => {
    if (typeof part !== "string") {
      return ["strong", "em", "s"].includes(part.kind) ? { ...part, parts: linked(part.parts, runs, read) } : part;
    }
    /** @type {Part[]} */
    const pieces = [];
    let done = 0;
    for (const { 0: run, index } of part.matchAll(runs)) {
      const end = index + run.length, [text, target] = read(run, part[index - 1] ?? "", part.slice(end, end + 2)) ?? [];
      if (!text) continue;
      pieces.push(part.slice(done, index), { kind: "link", parts: [text], target });
      done = index + text.length;
    }
    return [...pieces, part.slice(done)].filter(Boolean);
  });

/** Code, mentions and other links stay as they are. @param {Part[]} parts */
export const withAddresses = (parts) => linked(linked(parts, WORDS, email), NUMBERS, phone);
