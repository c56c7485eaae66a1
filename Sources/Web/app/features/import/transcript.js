// Turns the text of an export into entries. Whatever is not understood stays in the text of an entry.

/** @import { Order } from "./dates.js" */
/** @import { Header } from "./header.js" */
/** @import { Mention } from "./mentions.js" */
/** @import { Entry } from "./stored.js" */

import { authorsOf, NOTE } from "./authors.js";
import { clockOf, dayIn } from "./dates.js";
import { editMarksIn, endingOf } from "./edits.js";
import { tidied } from "./file-names.js";
import { headerOf, MARKS, settled } from "./header.js";
import { looseMentionIn, mentionReaderOf } from "./mentions.js";
import { TEXT_MAX } from "./stored.js";

/** @typedef {{ header?: Header, text: string }} Block A line with a header, and the lines that follow it. */
/** @typedef {Omit<Entry, "file"> & { fileName?: string }} Parsed */

/** Exports are UTF-8, but an editor may have saved one in another encoding. @param {Uint8Array} bytes */
export function decodeText(bytes) {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe || first && second === 0) return new TextDecoder("utf-16le").decode(bytes);
  if (first === 0xfe && second === 0xff || first === 0 && second) return new TextDecoder("utf-16be").decode(bytes);
  const text = new TextDecoder().decode(bytes);
  const isLegacy = text.includes("\ufffd") && !/[\x80-\ufffc]/.test(text);
  return isLegacy ? new TextDecoder("windows-1252").decode(bytes) : text;
}

/**
 * A header in another style than the first was pasted into a message. Stops after `blocksMax` blocks.
 * @param {string} text
 * @returns {Block[]}
 */
export function blocksOf(text, blocksMax = Infinity) {
  /** @type {Header[]} */
  const found = [];
  /** @type {number[]} */
  const starts = [];
  for (const { 0: line, index } of text.matchAll(/[^\r\n]+/g)) {
    const header = headerOf(line);
    if (!header || header.style !== (found[0] ?? header).style) continue;
    starts.push(index);
    if (found.push(header) >= blocksMax) break;
  }
  /** @type {{ header?: Header, start: number }[]} */
  const heads = (found.length < blocksMax ? settled(found) : found)
    .flatMap((header, at) => header ? [{ header, start: starts[at] }] : []);
  if (text.slice(0, heads[0]?.start).trim()) heads.unshift({ start: 0 });
  return heads.slice(0, blocksMax).map(({ header, start }, at) => (
    { header, text: text.slice(start, heads[at + 1]?.start).replace(/\r\n?/g, "\n") }
  ));
}

/** Removes spaces and marks of direction from both ends. @param {string} text */
function trimmed(text) {
  const isBlank = (/** @type {string} */ character) => !character.replace(MARKS, "").trim();
  let start = 0, end = text.length;
  while (end && isBlank(text[end - 1])) end--;
  while (start < end && isBlank(text[start])) start++;
  return text.slice(start, end);
}

/**
 * Takes the mentions of attachments out of a message. An entry has one file, so each further one gets its own.
 * @param {Parsed} entry
 * @param {(text: string) => Mention[]} mentionsIn
 * @returns {Parsed[]}
 */
function withAttachments(entry, mentionsIn) {
  const { note: _, ...message } = entry, { time, name, text } = entry, mentions = mentionsIn(text);
  if (!mentions.length) return [entry];
  const around = [0, ...mentions.map(({ end }) => end)].map((start, at) => text.slice(start, mentions[at]?.start));
  const caption = around.map(trimmed).filter(Boolean).join("\n");
  return mentions.map(({ fileName }, at) => (
    { ...at ? { time, name, text: "" } : { ...message, text: caption }, fileName: tidied(fileName) }
  ));
}

/** A file without such a mention goes to the messages that name it. Their text stays. @param {Parsed[]} entries @param {(name: string) => boolean} hasFile @returns {Parsed[]} */
function withLooseAttachments(entries, hasFile) {
  const attached = new Set(entries.map(({ fileName }) => fileName?.toLowerCase()));
  return entries.map((entry) => {
    const found = !entry.fileName && entry.name && looseMentionIn(entry.text, hasFile);
    if (!found || attached.has(tidied(found).toLowerCase())) return entry;
    const { note: _, ...message } = entry;
    return { ...message, fileName: tidied(found) };
  });
}

/** Divides a text that is longer than a message can be. @param {Parsed} entry @returns {Parsed[]} */
function divided(entry) {
  const { time, name, text } = entry, parts = [];
  if (text.length <= TEXT_MAX) return [entry];
  for (let start = 0, end = 0; start < text.length; start = end) {
    end = start + TEXT_MAX - (/[\ud800-\udbff]/.test(text[start + TEXT_MAX - 1] ?? "") ? 1 : 0);
    parts.push({ ...(start ? { time, name } : entry), text: text.slice(start, end) });
  }
  return parts;
}

/**
 * In the order of the file. `title` is the group's name, if the text has it.
 * @param {Block[]} blocks
 * @param {{ order: Order, timeZone: string, hasFile: (name: string) => boolean, fileCount?: number }} reading
 * @returns {{ entries: Parsed[], title?: string }}
 */
export function entriesOf(blocks, { order, timeZone, hasFile, fileCount = Infinity }) {
  const clock = clockOf(timeZone);
  const times = blocks.map(({ header }) => {
    const day = header ? dayIn(header.date, order) : NaN;
    return header && !Number.isNaN(day + header.seconds) ? clock(day, header.seconds) : undefined;
  });
  let time = times.find((each) => each !== undefined) ?? 0;
  const authors = authorsOf(blocks.map(({ header }, at) => times[at] === undefined ? undefined : header));
  const messages = blocks.map(({ header, text }, at) => {
    const { name, length } = authors[at], lineEnd = text.indexOf("\n"), isRead = header && times[at] !== undefined;
    const raw = isRead ? header.rest.slice(length) + (lineEnd < 0 ? "" : text.slice(lineEnd)) : text;
    time = times[at] ?? time;
    return { time, name, text: trimmed(raw), ...(!name || NOTE.test(raw)) && { note: true } };
  });
  const editMarks = editMarksIn(messages), mentionsIn = mentionReaderOf(hasFile);
  const parsed = messages.flatMap((message) => {
    const ending = endingOf(message.text), isEdited = ending && editMarks.has(ending.phrase);
    return withAttachments(isEdited ? { ...message, text: trimmed(ending.before), edited: true } : message, mentionsIn);
  });
  // Looking for names everywhere is slow, and most exports have no file left by now.
  const isComplete = new Set(parsed.flatMap(({ fileName }) => fileName ?? [])).size >= fileCount;
  const entries = isComplete ? parsed : withLooseAttachments(parsed, hasFile);
  // iOS gives its own lines the group's name as their author.
  const first = entries[0]?.name, isTitle = first && entries.every(({ name, note }) => name !== first || note);
  return { entries: entries.flatMap(divided), title: isTitle ? first : undefined };
}
