// How an import is stored: as a few files, in the first messages of its group. It uses no part of the page, so that tests
// can run it beside the SDK.
//
// The files are the export's own text, the history as gzipped JSON, and the packs. A pack is several attachments, one
// after the other. Each message carries up to ten files, and has `extras.import`. The history names a pack by its number,
// so a reader fetches only files that the importer's own messages have listed.

/** @import { Message, SendOptions } from "../../../sdk/martlet-types.d.ts" */

/**
 * @typedef {object} Attached
 * @property {string} name
 * @property {number} pack
 * @property {number} offset
 * @property {number} size
 * @property {number} [width] Of a picture or video. Without it, it is shown as a file.
 * @property {number} [height]
 * @property {number} [duration_ms]
 */

/**
 * One imported message. All of it is only what the importer claims.
 * @typedef {object} Entry
 * @property {number} time
 * @property {string} name Empty for a line without an author.
 * @property {string} text
 * @property {boolean} [edited]
 * @property {boolean} [note] WhatsApp wrote the text, not a person.
 * @property {Attached} [file]
 */

const MiB = 2 ** 20;
export const ENTRIES_MAX = 200_000, TEXT_MAX = 65_536, NAME_MAX = 100;
const HISTORY_BYTES_MAX = 96 * MiB;
const FILES_PER_MESSAGE = 10, FIRST_PACK = 2;
/** To show one picture, a reader fetches its whole pack. So packs are small, unless that would make too many. */
const PACK_BYTES = 2 * MiB, PACKS_WANTED = 200, PACKS_MAX = 400;
const TIME_MAX = Date.UTC(2101, 0);

/** Search finds imports by the name of their first file. */
export const FILE_NAME = "whatsapp-import";

/** Why a file cannot be imported or read. */
export class Unfit extends Error {
  /** @param {"not_export" | "no_dates" | "no_times" | "damaged" | "password" | "too_large" | "too_long" | "server_limit"} code */
  constructor(code) {
    super(code);
    this.code = code;
  }
}

/** Ends as soon as the stream has more than `bytesMax`. @param {ReadableStream<any>} stream @param {number} bytesMax */
export async function collect(stream, bytesMax) {
  const reader = stream.getReader(), parts = [];
  let size = 0;
  for (let bytes; size <= bytesMax && (bytes = (await reader.read()).value); size += bytes.length) parts.push(bytes);
  reader.cancel().catch(() => {});
  return new Blob(parts);
}

/**
 * Divides files among packs, in their order.
 * @template {{ size: number }} File
 * @param {File[]} files
 * @param {number} bytesMax The server's limit, which each of them keeps.
 * @returns {File[][]}
 */
export function planPacks(files, bytesMax) {
  const total = files.reduce((sum, { size }) => sum + size, 0);
  const target = Math.min(bytesMax / 2, Math.max(PACK_BYTES, total / PACKS_WANTED));
  /** @type {File[][]} */
  const packs = [];
  /** @type {File[]} */
  let open = [];
  let room = 0;
  for (const file of files) {
    if (file.size >= target) {
      packs.push([file]);
      continue;
    }
    if (room <= 0) {
      packs.push(open = []);
      room = target;
    }
    open.push(file);
    room -= file.size;
  }
  if (packs.length > PACKS_MAX) throw new Unfit("server_limit");
  return packs;
}

/** @param {Entry[]} entries */
export function encodeHistory(entries) {
  const json = new Blob([JSON.stringify({ version: 1, entries })]);
  if (json.size > HISTORY_BYTES_MAX) throw new Unfit("too_long");
  return collect(json.stream().pipeThrough(new CompressionStream("gzip")), Infinity);
}

/** @param {unknown} value @param {number} length */
const textOf = (value, length) => typeof value === "string" ? value.slice(0, length) : "";
/** @param {unknown} value */
const countOf = (value) => Number.isSafeInteger(value) && Number(value) > 0 ? Number(value) : 0;

/** @param {any} raw @returns {Entry} */
function checkedEntry(raw) {
  const { time, name, text, edited, note, file } = Object(raw);
  const numbers = ["pack", "offset", "size", "width", "height", "duration_ms"].map((
    key,
  ) => [key, countOf(file?.[key])]);
  return {
    time: Math.min(countOf(time), TIME_MAX),
    name: textOf(name, NAME_MAX),
    text: textOf(text, TEXT_MAX),
    edited: edited === true,
    note: note === true,
    file: file ? { name: textOf(file.name, 255), ...Object.fromEntries(numbers) } : undefined,
  };
}

/** A stranger may have written the file. @param {Blob} file @returns {Promise<Entry[]>} */
export async function decodeHistory(file) {
  try {
    const json = await collect(file.stream().pipeThrough(new DecompressionStream("gzip")), HISTORY_BYTES_MAX);
    const { version, entries } = JSON.parse(await json.text());
    if (version === 1 && entries.length <= ENTRIES_MAX) return entries.map(checkedEntry);
  } catch { /* Not a history. */ }
  throw new Unfit("damaged");
}

/**
 * The messages that carry an import. Clients that do not know imports show each as a file with a caption.
 * @param {{ id: string, count: number, caption: string, textSize: number }} about
 * @param {string[]} media The IDs of the text, the history and the packs.
 * @returns {{ content: object, options: SendOptions & { client_message_id: string } }[]}
 */
export function carriersOf({ id, count, caption, textSize }, media) {
  const parts = Math.ceil(media.length / FILES_PER_MESSAGE);
  return Array.from({ length: parts }, (_, part) => ({
    content: part
      ? { name: `whatsapp-files-${part}.bin`, text: `${caption} (${part + 1}/${parts})` }
      : { name: FILE_NAME + ".txt", size: textSize, text: caption },
    options: {
      message_type: "file",
      // The server knows an import by this prefix, also in an encrypted group.
      client_message_id: `import-${id}-${part}`,
      media: media.slice(part * FILES_PER_MESSAGE, (part + 1) * FILES_PER_MESSAGE),
      extras: { import: { source: "whatsapp", id, part, parts, count } },
    },
  }));
}

/** @param {(Message | undefined)[]} carriers @param {number} at */
const mediaAt = (carriers, at) => carriers[Math.floor(at / FILES_PER_MESSAGE)]?.media?.[at % FILES_PER_MESSAGE];

/** @param {(Message | undefined)[]} carriers */
export const historyID = (carriers) => mediaAt(carriers, 1);

/** Undefined if its message is missing. @param {(Message | undefined)[]} carriers @param {Attached} file */
export const packID = (carriers, { pack }) => mediaAt(carriers, FIRST_PACK + pack);
