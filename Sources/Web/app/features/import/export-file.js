// Opens the file that WhatsApp has exported: a text, or a ZIP archive with the text and its attachments.

/** @import { Member } from "./archive.js" */
/** @import { Order } from "./dates.js" */
/** @import { Block } from "./transcript.js" */

import { isArchive, listArchive } from "./archive.js";
import { possibleOrders } from "./dates.js";
import { finderOf } from "./file-names.js";
import { startsMessage } from "./header.js";
import { ENTRIES_MAX, planPacks, TEXT_MAX, Unfit } from "./stored.js";
import { titleOf } from "./title.js";
import { blocksOf, decodeText, entriesOf } from "./transcript.js";

export const BYTES_MAX = 1e9, TEXT_BYTES_MAX = 32e6, FILES_MAX = 20_000;
const PEEK_BYTES = 16_384;
/** Attachments can be texts too. This many are looked at. */
const CANDIDATES_MAX = 20;
/** Encryption adds 16 bytes to each MiB. */
const ENCRYPTED_SHARE = 0.999;
/** The start of a message, whatever form its date has. */
const ANY_HEADER = /^(.{0,60}?\p{Nd}[:.]\p{Nd}{2}.{0,50}?)(?:\]| -) [^:]{1,100}: /u;

/**
 * @typedef {object} Opened
 * @property {Blob} text
 * @property {Block[]} blocks
 * @property {Order[]} orders The likeliest first.
 * @property {Map<string, Member>} files The archive's other files, by name.
 * @property {string} title
 * @property {number} bytesMax The size of a file that the server takes.
 */

/** @param {Blob} file */
const textIn = async (file) => decodeText(new Uint8Array(await file.arrayBuffer()));

/** @param {File} file @returns {Promise<Member[]>} */
async function membersOf(file) {
  if (await isArchive(file)) return listArchive(file);
  const read = () => Promise.resolve(file);
  return [{ name: "_chat.txt", size: file.size, read, peek: read }];
}

/** @param {Member[]} members */
async function chatAmong(members) {
  const rank = (/** @type {Member} */ { name }) => name === "_chat.txt" ? 0 : /WhatsApp|واتساب/i.test(name) ? 1 : 2;
  const texts = members.filter(({ name }) => /\.txt$/i.test(name)).sort((a, b) => rank(a) - rank(b));
  let hasUnreadDates = false;
  for (const member of texts.slice(0, CANDIDATES_MAX)) {
    const start = await textIn((await member.peek(PEEK_BYTES)).slice(0, PEEK_BYTES));
    const lines = start.split(/[\r\n]+/);
    if (lines.some(startsMessage)) return member;
    // Even with the name of a month, a date and a time have four numbers.
    hasUnreadDates ||= lines.some((line) => Number(ANY_HEADER.exec(line)?.[1].match(/\p{Nd}+/gu)?.length) >= 4);
  }
  throw new Unfit(hasUnreadDates ? "no_dates" : "not_export");
}

/** Looks only at the start of the text. @param {File} file */
export const isExport = (file) => membersOf(file).then(chatAmong).then(() => true, () => false);

/** If the encoding of the text's name is open, the right reading is in the archive's name or in the chat. @param {Member} chat @param {string} fileName @param {string} content */
function titleAmong({ name, readings = [] }, fileName, content) {
  const titles = [name, ...readings].map(titleOf), outer = titleOf(fileName);
  return (readings.length && titles.find((each) => each === outer || content.includes(each))) || titles[0] || outer;
}

/**
 * Checks the limits before it unpacks anything but the text.
 * @param {File} file
 * @param {{ now: number, usualOrder: string, serverBytesMax: number }} surroundings
 * @returns {Promise<Opened>}
 */
export async function openExport(file, { now, usualOrder, serverBytesMax }) {
  if (file.size > BYTES_MAX) throw new Unfit("too_large");
  const members = await membersOf(file), bytesMax = Math.floor(serverBytesMax * ENCRYPTED_SHARE);
  if (members.length > FILES_MAX + 1 || members.reduce((sum, { size }) => sum + size, 0) > BYTES_MAX) {
    throw new Unfit("too_large");
  }
  const chat = await chatAmong(members);
  if (chat.size > TEXT_BYTES_MAX) throw new Unfit("too_long");
  if (chat.size > bytesMax) throw new Unfit("server_limit");
  const text = await chat.read(), content = await textIn(text), blocks = blocksOf(content, ENTRIES_MAX + 1);
  const count = blocks.reduce((sum, block) => sum + Math.ceil(block.text.length / (TEXT_MAX - 1)), 0);
  if (count > ENTRIES_MAX) throw new Unfit("too_long");
  const headers = blocks.flatMap(({ header }) => header ?? []), orders = possibleOrders(headers, now, usualOrder);
  if (!orders.length) throw new Unfit("no_dates");
  if (headers.some(({ seconds }) => Number.isNaN(seconds))) throw new Unfit("no_times");
  // Of files with one name, the one beside the text counts.
  const others = members.filter((member) => member !== chat);
  const files = new Map(
    [...others, ...others.filter(({ folder }) => folder === chat.folder)].map((member) => [member.name, member]),
  );
  return { text, blocks, orders, files, title: titleAmong(chat, file.name, content), bytesMax };
}

/** What an import would hold. The mention of a file that is left out stays as text. @param {Opened} opened @param {Order} order @param {string} timeZone */
export function draftOf({ text, blocks, files, title, bytesMax }, order, timeZone) {
  const find = finderOf([...files.values()]);
  const hasFile = (/** @type {string} */ name) => Number(find(name)?.size) <= bytesMax;
  const { entries, title: named } = entriesOf(blocks, { order, timeZone, hasFile, fileCount: files.size });
  /** The chat has a file's true name, unless that lacks the extension. @type {Map<Member, Member>} */
  const renamed = new Map();
  for (const entry of entries) {
    const name = entry.fileName ?? "", member = name && find(name);
    if (!member) continue;
    if (!renamed.has(member)) renamed.set(member, /\.\w+$/.test(name) ? { ...member, name } : member);
    entry.fileName = renamed.get(member)?.name;
  }
  const used = [...renamed.values()], tooLarge = [...files.values()].filter(({ size }) => size > bytesMax).length;
  return {
    text,
    entries,
    packs: planPacks(used, bytesMax),
    title: title || named || "",
    names: [...new Set(entries.map(({ name }) => name))].filter((name) => name && name !== named),
    tooLarge,
    unmentioned: files.size - used.length - tooLarge,
  };
}

/** @typedef {ReturnType<typeof draftOf>} Draft */
