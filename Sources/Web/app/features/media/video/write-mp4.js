// Writes an MP4 file without any metadata. The tables come first and the tracks are interleaved, so that it plays while
// it downloads.

/** @import { Packet, Track } from "./types.d.ts" */

import { bytesOf, numberAt } from "../metadata/bytes.js";
import { colourNumbers } from "./codec-names.js";

const MOVIE_SCALE = 1_000, ONE = 0x10000;

const u16 = (/** @type {number[]} */ ...values) => values.flatMap((value) => [value >>> 8 & 255, value & 255]);
const u32 = (/** @type {number[]} */ ...values) => values.flatMap((value) => u16(value >>> 16, value));
const zeros = (/** @type {number} */ count) => Array(count).fill(0);
const IDENTITY = u32(ONE, 0, 0, 0, ONE, 0, 0, 0, 0x40000000);

/** @param {string} type @param {...number[]} parts */
const box = (type, ...parts) => u32(parts.reduce((sum, { length }) => sum + length, 8)).concat(bytesOf(type), ...parts);

/** @param {string} type @param {number[][]} rows @param {number[]} [head] The fields before the number of rows. */
const table = (type, rows, head = [0]) => box(type, u32(...head, rows.length), rows.flatMap((row) => u32(...row)));

/** Pairs of a count and a value. @param {number[]} values */
function runs(values) {
  /** @type {number[][]} */
  const rows = [];
  for (const value of values) {
    const last = rows.at(-1);
    if (last?.[1] === value) last[0]++;
    else rows.push([1, value]);
  }
  return rows;
}

/** @param {AllowSharedBufferSource} data */
export const bytesIn = (data) =>
  ArrayBuffer.isView(data) ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength) : new Uint8Array(data);

/** Firefox repeats the first byte of each parameter set and clears the reserved bits, which is invalid. @param {Uint8Array} given */
export function avcRecord(given) {
  const record = [...given.subarray(0, 4), given[4] | 0xfc];
  let at = 5;
  for (const reserved of [0xe0, 0]) {
    record.push(given[at] | reserved);
    for (let count = given[at++] & ~reserved; count > 0; count--) {
      const set = given.subarray(at + 2, at += 2 + numberAt(given, at, 2)), extra = Number(set[0] === set[1]);
      record.push(...u16(set.length - extra), ...set.subarray(extra));
    }
  }
  return [...record, ...given.subarray(at)];
}

/** @param {VideoDecoderConfig} config Of H.264, or of VP9 with 8 bits. @param {{ width: number, height: number }} size */
export function videoEntry({ codec, description, colorSpace = {} }, { width, height }) {
  const colours = colourNumbers(colorSpace), range = Number(!!colorSpace.fullRange);
  const fields = [
    ...u32(0, 1),
    ...zeros(16),
    ...u16(width, height, 72, 0, 72, 0, 0, 0, 1),
    ...zeros(32),
    ...u16(24, -1),
  ];
  const colr = box("colr", bytesOf("nclx"), u16(...colours), [range << 7]);
  if (codec.startsWith("vp09")) {
    return box("vp09", fields, box("vpcC", [1, 0, 0, 0, 0, 31, 0x82 | range], colours, u16(0)), colr);
  }
  if (!description) throw new RangeError("the encoder did not describe its output");
  return box("avc1", fields, box("avcC", avcRecord(bytesIn(description))), colr);
}

/** @param {number} channels @param {number} rate */
const soundFields = (channels, rate) => [...u32(0, 1, 0, 0), ...u16(channels, 16, 0, 0, rate < ONE ? rate : 0, 0)];

/** @param {{ esds: Iterable<number>, channels: number, rate: number }} format */
export const mpegSoundEntry = ({ esds, channels, rate }) =>
  box("mp4a", soundFields(channels, rate), box("esds", [...esds]));

/** AAC-LC at 48 kHz. @param {number} channels */
export function aacEntry(channels) {
  const tagged = (/** @type {number} */ tag, /** @type {number[]} */ ...body) => [tag, body.length, ...body];
  const decoder = tagged(4, 0x40, 0x15, ...zeros(11), ...tagged(5, 0x11, 0x80 | channels << 3));
  return mpegSoundEntry({
    esds: [...u32(0), ...tagged(3, 0, 0, 0, ...decoder, ...tagged(6, 2))],
    channels,
    rate: 48_000,
  });
}

/** @param {number} channels @param {number} skipped The encoder's delay, in samples. */
export const opusEntry = (channels, skipped) =>
  box("Opus", soundFields(channels, 48_000), box("dOps", [0, channels], u16(skipped), u32(48_000), zeros(3)));

/** A chunk has about a second of one track. @param {Track} track */
function chunksOf(track) {
  /** @type {{ track: Track, second: number, packets: Packet[], offset: number }[]} */
  const chunks = [];
  for (const packet of track.packets) {
    const second = Math.floor(packet.time), last = chunks.at(-1);
    if (last && second <= last.second) last.packets.push(packet);
    else chunks.push({ track, second, packets: [packet], offset: 0 });
  }
  return chunks;
}

/** @param {Track} track @param {number} id @param {ReturnType<typeof chunksOf>} chunks */
function trackBox({ entry, scale, size, packets, end }, id, chunks) {
  const shown = packets.map(({ time }) => Math.round(time * scale)), decoded = shown.toSorted((a, b) => a - b);
  const [first] = decoded, last = Math.max(Math.round(end * scale), decoded[decoded.length - 1] + 1);
  // An encoder may reorder frames, and none may be shown before it is decoded.
  const lead = shown.reduce((most, time, at) => Math.max(most, decoded[at] - time), 0);
  const length = Math.ceil(end * MOVIE_SCALE), pause = Math.max(0, Math.round(first / scale * MOVIE_SCALE));
  const edits = [...pause ? [[pause, -1, ONE]] : [], [length - pause, lead + Math.max(0, -first), ONE]];
  const samples = box(
    "stbl",
    box("stsd", u32(0, 1), entry),
    table("stts", runs(decoded.map((time, at) => (decoded[at + 1] ?? last) - time))),
    lead ? table("ctts", runs(shown.map((time, at) => time - decoded[at] + lead))) : [],
    size ? table("stss", packets.flatMap(({ isKey }, at) => isKey ? [[at + 1]] : [])) : [],
    table("stsc", chunks.map(({ packets }, at) => [at + 1, packets.length, 1])),
    table("stsz", packets.map(({ data }) => [data.length]), [0, 0]),
    table("stco", chunks.map(({ offset }) => [offset])),
  );
  const header = size ? box("vmhd", u32(1, 0, 0)) : box("smhd", u32(0, 0)), { width = 0, height = 0 } = size ?? {};
  return box(
    "trak",
    box("tkhd", u32(3, 0, 0, id, 0, length, 0, 0, 0), u16(size ? 0 : 0x100, 0), IDENTITY, u16(width, 0, height, 0)),
    box("edts", table("elst", edits)),
    box(
      "mdia",
      // 0x55c4 is the language "und".
      box("mdhd", u32(0, 0, 0, scale, last - first), u16(0x55c4, 0)),
      box("hdlr", u32(0, 0), bytesOf(size ? "vide" : "soun"), zeros(13)),
      box("minf", header, box("dinf", box("dref", u32(0, 1), box("url ", u32(1)))), samples),
    ),
  );
}

/** @param {Track[]} tracks Together less than 4 GB. */
export function writeMP4(tracks) {
  const chunks = tracks.flatMap(chunksOf).sort((a, b) => a.second - b.second);
  const length = Math.ceil(Math.max(...tracks.map(({ end }) => end)) * MOVIE_SCALE);
  const head = () =>
    box("ftyp", bytesOf("isom"), u32(0x200), bytesOf("isomiso2mp41")).concat(box(
      "moov",
      box(
        "mvhd",
        u32(0, 0, 0, MOVIE_SCALE, length, ONE),
        u16(0x100),
        zeros(10),
        IDENTITY,
        zeros(24),
        u32(tracks.length + 1),
      ),
      ...tracks.map((track, at) => trackBox(track, at + 1, chunks.filter((chunk) => chunk.track === track))),
    ));
  // The tables hold the chunks' offsets, but their size does not depend on them.
  const start = head().length;
  let offset = start + 8;
  for (const chunk of chunks) {
    chunk.offset = offset;
    for (const { data } of chunk.packets) offset += data.length;
  }
  const data = chunks.flatMap(({ packets }) => packets.map(({ data }) => data));
  return new Blob([new Uint8Array(head().concat(u32(offset - start), bytesOf("mdat"))), ...data], {
    type: "video/mp4",
  });
}
