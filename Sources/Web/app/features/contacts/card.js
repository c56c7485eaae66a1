// The content of a contact message. `phone` and `email` hold the first of each, which is all that the Swift SDK reads.

import { firstCharacters, plain } from "../../lib/text.js";

export { phoneLink } from "./dialling.js";

export const FIELD_MAX = 100, ENTRIES_MAX = 10;

/** @typedef {{ name: string, user_id?: string, phones: string[], emails: string[] }} Card */

/** @param {unknown} value */
const words = (value) => typeof value === "string" ? plain(firstCharacters(value, FIELD_MAX)) : "";

/** @param {unknown[]} values */
const distinct = (values) => [...new Set(values.flat().map(words))].filter(Boolean).slice(0, ENTRIES_MAX);

/** Undefined unless it names somebody. @param {string | undefined} content @returns {Card | undefined} */
export function cardIn(content) {
  try {
    const fields = JSON.parse(content ?? "");
    const phones = distinct([fields.phone, fields.phones]);
    const emails = distinct([fields.email, fields.emails]);
    const user_id = words(fields.user_id) || undefined, name = words(fields.name) || user_id || phones[0] || emails[0];
    return name ? { name, user_id, phones, emails } : undefined;
  } catch {
    return undefined;
  }
}

/** `text` is for previews and search, and for clients that have no view of a contact. @param {Card} card */
export function contentFor({ name, user_id, phones, emails }) {
  return {
    name,
    user_id,
    phone: phones[0],
    email: emails[0],
    phones: phones.length > 1 ? phones : undefined,
    emails: emails.length > 1 ? emails : undefined,
    text: [...new Set([name, ...phones, ...emails])].join(", "),
  };
}

/** Undefined unless it is one address. @param {string} email */
export const emailLink = (email) =>
  /^[^\s@,;\p{Cs}]+@[^\s@,;\p{Cs}]+$/u.test(email)
    ? "mailto:" + email.split("@").map(encodeURIComponent).join("@")
    : undefined;
