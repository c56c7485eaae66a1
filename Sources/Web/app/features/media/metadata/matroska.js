// Removes the metadata of Matroska and WebM files (RFC 8794 and 9559): tags, attachments and tracks of readings.

import { letters, numberAt } from "./bytes.js";
import { contentOfCues, hasCameraData } from "./payloads.js";

/** @import { Edit, Read, Span } from "./bytes.js" */
/** `isOpen` if its size is unknown, as in a live recording. @typedef {Span & { id: number, body: number, isOpen: boolean }} Element */
/** `frame` is the data in the block. @typedef {{ block: Element, frame: Span, checksum?: Element }} Block */
/** @typedef {{ type: number, codec: string, blocks: Block[] }} Track */

const HEADER = 0x1a45dfa3, SEGMENT = 0x18538067, VOID = 0xec, CHECKSUM = 0xbf;
const TRACKS = 0x1654ae6b, TRACK = 0xae, TRACK_NUMBER = 0xd7, TRACK_TYPE = 0x83, CODEC = 0x86;
const CLUSTER = 0x1f43b675, SIMPLE_BLOCK = 0xa3, BLOCK_GROUP = 0xa0, BLOCK = 0xa1;
const TAGS = 0x1254c367, ATTACHMENTS = 0x1941a469, MEDIA_TYPE = 0x4660;
/** The seek head, the segment's information, the cues and the chapters. */
const NEEDED = [0x114d9b74, 0x1549a966, 0x1c53bb6b, 0x1043a770];
const VIDEO = 1, AUDIO = 2, SUBTITLES = 17;
const DRAWN_SUBTITLES = /^S_(VOBSUB|HDMV\/PGS|DVBSUB)/, FONT = /font|opentype/;

/** The length of a number of variable length. @param {number} first Its first byte. */
export const lengthOf = (first) => Math.clz32(first) - 23;

/** The value of such a number, without the bit that marks its length. @param {Uint8Array} bytes @param {number} at */
export function variableAt(bytes, at) {
  const length = lengthOf(bytes[at]);
  return (bytes[at] & 255 >> length) * 256 ** (length - 1) + numberAt(bytes, at + 1, length - 1);
}

/** @param {Read} read @param {number} start @param {number} limit @returns {Promise<Element>} */
export async function elementAt(read, start, limit) {
  const bytes = await read(start, 12), idLength = lengthOf(bytes[0]), sizeLength = lengthOf(bytes[idLength]);
  if (idLength > 4 || sizeLength > 8) throw new RangeError("this is no element");
  const id = numberAt(bytes, 0, idLength), body = start + idLength + sizeLength, size = variableAt(bytes, idLength);
  const isOpen = bytes[idLength] === 511 >> sizeLength &&
    bytes.subarray(idLength + 1, idLength + sizeLength).every((byte) => byte === 255);
  if (isOpen ? id !== SEGMENT && id !== CLUSTER : body + size > limit && id !== SEGMENT) {
    throw new RangeError("an element does not fit into its parent");
  }
  return { id, start, body, end: isOpen ? limit : Math.min(limit, body + size), isOpen };
}

/** The caller may shorten an open child before it asks for the next. @param {Read} read @param {{ body: number, end: number }} parent */
async function* childrenOf(read, { body, end }) {
  for (let at = body; at < end;) {
    const child = await elementAt(read, at, end);
    yield child;
    at = child.end;
  }
}

/** @param {Read} read @param {Element} parent @param {number} id */
async function childIn(read, parent, id) {
  for await (const child of childrenOf(read, parent)) if (child.id === id) return child;
}

/** The start of a child's value; empty if there is none. @param {Read} read @param {Element} parent @param {number} id */
async function valueIn(read, parent, id) {
  const child = await childIn(read, parent, id);
  return child ? await read(child.body, Math.min(64, child.end - child.body)) : new Uint8Array();
}

/** Fills a span with one element of padding. @param {Span} span @returns {Edit} */
function voided({ start, end }) {
  if (end - start < 2) return { start, end };
  const length = Math.min(8, end - start - 1), size = end - start - 1 - length;
  const bytes = Array.from({ length }, (_, at) => Math.floor(size / 256 ** (length - 1 - at)) % 256);
  bytes[0] |= 256 >> length;
  return { start, end, bytes: [VOID, ...bytes] };
}

/** @param {Read} read @param {Element} list @param {Map<number, Track>} tracks */
async function addTracks(read, list, tracks) {
  for await (const entry of childrenOf(read, list)) {
    if (entry.id !== TRACK) continue;
    const [number, type] = [await valueIn(read, entry, TRACK_NUMBER), await valueIn(read, entry, TRACK_TYPE)]
      .map((bytes) => numberAt(bytes, 0, bytes.length));
    tracks.set(number, { type, codec: letters(await valueIn(read, entry, CODEC), 0, 64), blocks: [] });
  }
}

/** Whether there are blocks to note: the first of a video, and all that are neither video nor sound. @param {Track} track */
const wantsBlocks = ({ type, blocks }) => type === VIDEO ? !blocks.length : type !== AUDIO;

/** Notes a cluster's blocks, and finds the end of an open one. @param {Read} read @param {Element} cluster @param {Map<number, Track>} tracks */
async function addBlocks(read, cluster, tracks) {
  let checksum;
  for await (const block of childrenOf(read, cluster)) {
    // Only the elements of the levels above have IDs of four bytes.
    if (block.id > 0xffffff) {
      cluster.end = block.start;
      return;
    }
    if (block.id === CHECKSUM) checksum = block;
    const inner = block.id === BLOCK_GROUP ? await childIn(read, block, BLOCK) : block.id === SIMPLE_BLOCK && block;
    if (!inner) continue;
    const head = await read(inner.body, 8), track = tracks.get(variableAt(head, 0));
    if (!track) throw new RangeError("a block belongs to no track");
    const frame = { start: inner.body + lengthOf(head[0]) + 3, end: inner.end };
    if (wantsBlocks(track)) track.blocks.push({ block, frame, checksum });
  }
}

/** Returns whether no location can be left in the track. @param {Read} read @param {Track} track @param {Edit[]} edits */
async function cleanTrack(read, { type, codec, blocks }, edits) {
  if (!blocks.length || DRAWN_SUBTITLES.test(codec)) return true;
  const frames = blocks.map(({ frame }) => frame);
  if (type === VIDEO) return !await hasCameraData(frames[0], read);
  const isText = type === SUBTITLES || codec.startsWith("D_WEBVTT") && codec !== "D_WEBVTT/METADATA";
  const content = isText ? await contentOfCues(frames, read, (bytes) => new TextDecoder().decode(bytes)) : "readings";
  if (content !== "readings") return content === "words";
  for (const { block, checksum } of blocks) edits.push(voided(block), ...checksum ? [voided(checksum)] : []);
  return true;
}

/** @param {Uint8Array} head */
export const isMatroska = (head) => letters(head, 0, 4) === "\x1a\x45\xdf\xa3";

/**
 * Adds the edits that remove the metadata. Those that it has added before it throws are valid.
 * @param {Read} read
 * @param {number} size
 * @param {Edit[]} edits
 * @returns {Promise<boolean>} Whether no location can be left.
 */
export async function cleanMatroska(read, size, edits) {
  /** @type {Map<number, Track>} */
  const tracks = new Map();
  let isSure = true;
  for await (const segment of childrenOf(read, { body: 0, end: size })) {
    if (segment.id === VOID) edits.push(voided(segment));
    else if (segment.id !== HEADER && segment.id !== SEGMENT) return false;
    if (segment.id !== SEGMENT) continue;
    for await (const element of childrenOf(read, segment)) {
      const { id, body, end } = element;
      if (id === TRACKS) await addTracks(read, element, tracks);
      else if (id === CLUSTER) {
        if (element.isOpen || [...tracks.values()].some(wantsBlocks)) await addBlocks(read, element, tracks);
      } else if (id === ATTACHMENTS) {
        for await (const file of childrenOf(read, element)) {
          const isFont = file.id > 0xff && FONT.test(letters(await valueIn(read, file, MEDIA_TYPE), 0, 64));
          if (!isFont) edits.push(voided(file));
        }
      } // The seek head points to the tags, so their header stays. An editor may have left old tags in the padding.
      else if (id === TAGS) edits.push(voided({ start: body, end }));
      else if (id === VOID) edits.push({ start: body, end });
      else if (id === CHECKSUM) edits.push(voided(element));
      else if (!NEEDED.includes(id)) isSure = false;
    }
  }
  for (const track of tracks.values()) isSure = await cleanTrack(read, track, edits) && isSure;
  return isSure && tracks.size > 0;
}
