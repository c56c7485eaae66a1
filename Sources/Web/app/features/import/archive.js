// Reads a ZIP archive, one file at a time. The browser does the decompression.

/** @import { Naming } from "./archive-names.js" */

import { crc32 } from "../../lib/zip.js";
import { namingOf } from "./archive-names.js";
import { collect, Unfit } from "./stored.js";

const END = 0x06054b50, END_64 = 0x06064b50, LOCATOR_64 = 0x07064b50, RECORD = 0x02014b50, HEADER = 0x04034b50;
const END_BYTES = 22, LOCATOR_BYTES = 20, RECORD_BYTES = 46, HEADER_BYTES = 30, COMMENT_BYTES_MAX = 0xffff;
const DIRECTORY_BYTES_MAX = 16 * 2 ** 20;
const STORED = 0, DEFLATED = 8, IS_ENCRYPTED = 1, IS_UTF8 = 1 << 11, ZIP64_FIELD = 1, UNICODE_PATH_FIELD = 0x7075;

/**
 * @typedef {object} Content
 * @property {number} size
 * @property {() => Promise<Blob>} read
 * @property {(bytes: number) => Promise<Blob>} peek At least this much of its start, unchecked.
 */

/** @typedef {Naming & Content} Member */

/** @param {Blob} file @param {number} start @param {number} length */
const viewOf = async (file, start, length) => new DataView(await file.slice(start, start + length).arrayBuffer());
/** @param {DataView} view @param {number} at */
const u16 = (view, at) => view.getUint16(at, true);
/** @param {DataView} view @param {number} at */
const u32 = (view, at) => view.getUint32(at, true);
/** @param {DataView} view @param {number} at */
const u64 = (view, at) => Number(view.getBigUint64(at, true));

/** Reading past the end of a view, a failed decompression and an unreadable disk all mean the same to the user. @param {unknown} error @returns {never} */
function damaged(error) {
  throw error instanceof Unfit ? error : new Unfit("damaged");
}

/** @param {Blob} file */
export async function isArchive(file) {
  return file.size >= 4 && [HEADER, END].includes(u32(await viewOf(file, 0, 4), 0));
}

/** @param {Blob} file */
async function directoryOf(file) {
  const start = Math.max(0, file.size - LOCATOR_BYTES - END_BYTES - COMMENT_BYTES_MAX);
  const tail = await viewOf(file, start, file.size);
  let at = tail.byteLength - END_BYTES;
  while (u32(tail, at) !== END) at--;
  let length = u32(tail, at + 12), offset = u32(tail, at + 16);
  if (at >= LOCATOR_BYTES && u32(tail, at - LOCATOR_BYTES) === LOCATOR_64) {
    const end = await viewOf(file, u64(tail, at - 12), 56);
    if (u32(end, 0) !== END_64) throw new Unfit("damaged");
    [length, offset] = [u64(end, 40), u64(end, 48)];
  }
  if (length > DIRECTORY_BYTES_MAX) throw new Unfit("too_large");
  return viewOf(file, offset, length);
}

/** Where the data of a record's extra field starts, and its length. @param {DataView} view @param {number} at @param {number} id */
function extraOf(view, at, id) {
  let extra = at + RECORD_BYTES + u16(view, at + 28);
  for (const end = extra + u16(view, at + 30); extra + 4 <= end; extra += 4 + u16(view, extra + 2)) {
    if (u16(view, extra) === id) return [extra + 4, u16(view, extra + 2)];
  }
  return [];
}

/** A record's size, compressed size and offset. ZIP64 moves any of them into an extra field. @param {DataView} view @param {number} at */
function extentOf(view, at) {
  let [next] = extraOf(view, at, ZIP64_FIELD);
  return [24, 20, 42].map((field) => u32(view, at + field))
    .map((value) => next && value === 0xffff_ffff ? u64(view, (next += 8) - 8) : value);
}

/** An extra field can repeat the name in UTF-8, after a version and a checksum. @param {DataView} view @param {number} at */
function nameOf(view, at) {
  const [start, length] = extraOf(view, at, UNICODE_PATH_FIELD);
  if (length > 5) return namingOf(new Uint8Array(view.buffer, start + 5, length - 5), true);
  return namingOf(new Uint8Array(view.buffer, at + RECORD_BYTES, u16(view, at + 28)), !!(u16(view, at + 8) & IS_UTF8));
}

/** @param {Blob} file @param {Naming} naming @param {DataView} view @param {number} at @returns {Member} */
function memberOf(file, naming, view, at) {
  const [size, packedSize, offset] = extentOf(view, at), method = u16(view, at + 10), crc = u32(view, at + 16);
  if (u16(view, at + 8) & IS_ENCRYPTED) throw new Unfit("password");
  if (method !== STORED && method !== DEFLATED) throw new Unfit("damaged");
  /** @param {number} bytes */
  const peek = async (bytes) => {
    const header = await viewOf(file, offset, HEADER_BYTES);
    if (u32(header, 0) !== HEADER) throw new Unfit("damaged");
    const start = offset + HEADER_BYTES + u16(header, 26) + u16(header, 28),
      data = file.slice(start, start + packedSize);
    return method === STORED ? data : collect(data.stream().pipeThrough(new DecompressionStream("deflate-raw")), bytes);
  };
  const read = async () => {
    const content = await peek(size);
    if (content.size !== size || await crc32(content) >>> 0 !== crc) throw new Unfit("damaged");
    return content;
  };
  return { ...naming, size, read: () => read().catch(damaged), peek: (bytes) => peek(bytes).catch(damaged) };
}

/** Lists the files without unpacking any. @param {Blob} file @returns {Promise<Member[]>} */
export const listArchive = (file) =>
  directoryOf(file).then((view) => {
    const members = [];
    for (
      let at = 0;
      at < view.byteLength;
      at += RECORD_BYTES + u16(view, at + 28) + u16(view, at + 30) + u16(view, at + 32)
    ) {
      if (u32(view, at) !== RECORD) throw new Unfit("damaged");
      const naming = nameOf(view, at), { name } = naming;
      // Archives that were packed again on a Mac have hidden files.
      if (name && !/^\.(_|DS_Store$)/.test(name)) members.push(memberOf(file, naming, view, at));
    }
    return members;
  }).catch(damaged);
