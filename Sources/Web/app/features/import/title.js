// The chat's name within that of its file. Languages put it after their words for "WhatsApp chat with", or before them.

import { MARKS } from "./header.js";

const BRAND = "(?:WhatsApp|واتساب)", SMALL_WORD = String.raw`[\p{Ll}\p{Lo}]\S*`;
/** The first that fits counts. */
const FORMS = [
  // "WhatsApp Chat - NAME", on iOS.
  String.raw`^(?:\S+ ){0,2}${BRAND}(?:[ -]\S+)?(?: [-–]|:) (.+)`,
  // Chinese, Japanese and Korean join their words to the name.
  String.raw`^(?:${BRAND} ?)?[与與和] ?(.+?) ?的 ?(?:${BRAND}.*|[对對].)$`,
  String.raw`^(.+?) ?(?:的|との|님과의) ?${BRAND}`,
  // "NAME ile WhatsApp Sohbeti". Hindi, Urdu and Bengali need two words for "with".
  String.raw`^(?!${BRAND})(.+?) (?:(?:के|کے|এর) \S+ ${BRAND} .+|${SMALL_WORD} ${BRAND} \S+)$`,
  // "WhatsApp-chat met NAME", "Chat de WhatsApp con NAME". A few languages have further words around the name.
  String.raw`^Biseda me (.+) në ${BRAND}$`,
  String.raw`^${BRAND}\S* henkilön (.+) kanssa$`,
  String.raw`^(?:${BRAND}(?:-\S+|\S* \S+)|(?:\S+ ){1,2}${BRAND}) (?:s používateľom|s uživatelem|${SMALL_WORD}) (.+)`,
  String.raw`^${BRAND}[ -][Cc]hat (.+)`,
].map((form) => new RegExp(form, "u"));

/** Empty if the file's name does not have it. @param {string} fileName */
export function titleOf(fileName) {
  const stem = fileName.replace(MARKS, "").normalize().replace(/( ?\(\d{1,2}\))?\.\w+$/, "");
  if (/^_chat( \d+)?$/.test(stem)) return "";
  const branded = stem.replace(/whatsapp/i, "WhatsApp");
  return (FORMS.map((form) => form.exec(branded)?.[1]).find(Boolean) ?? stem).trim();
}
