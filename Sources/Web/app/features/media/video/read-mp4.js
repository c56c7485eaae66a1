// Finds the frames and the sound of an MP4 or QuickTime file.

/** @import { Box } from "../metadata/boxes.js" */
/** @import { Read, Span } from "../metadata/bytes.js" */
/** @import { Fragment, Track } from "../metadata/samples.js" */
/** @import { Movie, Sample } from "./types.d.ts" */

import { allIn, boxIn, childrenOf, fieldsOf } from "../metadata/boxes.js";
import { letters, numberAt } from "../metadata/bytes.js";
import { STRUCTURE_BYTES_MAX, topBoxes } from "../metadata/mp4.js";
import { counterFor, fragmentSamples, listedSamples, trackOf } from "../metadata/samples.js";
import { colourSpace, decoderConfig } from "./codec-names.js";

/** @param {Box} header The movie's or a track's. */
const scaleOf = ({ bytes }) => numberAt(bytes, bytes[0] ? 20 : 12, 4);

/** Returns a function that reads the next value of a run-length table. @param {Box | undefined} box */
function runsOf(box) {
  if (!box) return () => 0;
  const next = fieldsOf(box, 4);
  let runs = next(4), left = 0, value = 0;
  return () => {
    while (left <= 0 && runs-- > 0) [left, value] = [next(4), next(4) | 0];
    left--;
    return value;
  };
}

/** When a track plays, and which of its ticks is first. Phones trim a video by changing only this. @param {Box} moov @param {Track} track */
function editOf(moov, { trak }) {
  const [list] = allIn(trak, "edts").flatMap((edts) => allIn(edts, "elst"));
  const edit = { start: 0, end: Infinity, skipped: 0 };
  if (!list) return edit;
  const next = fieldsOf(list, 4), bytes = list.bytes[0] ? 8 : 4, scale = scaleOf(boxIn(moov, "mvhd"));
  for (let left = next(4), parts = 0; left > 0; left--) {
    const length = next(bytes) / scale, first = next(bytes), speed = next(4);
    if (first >= 256 ** bytes / 2) edit.start += parts ? 0 : length;
    else if (parts++ || speed !== 0x10000) throw new RangeError("the track has cuts or changes its speed");
    else {
      edit.skipped = first;
      // The header of a fragmented file is written before its length is known.
      if (length && !allIn(moov, "mvex").length) edit.end = edit.start + length;
    }
  }
  return edit;
}

/** @param {Box} moov @param {Track} track @param {Span[]} listed @param {Fragment[]} fragments */
function timed(moov, track, listed, fragments) {
  const { trak, table } = track, scale = scaleOf(boxIn(trak, "mdia", "mdhd")), edit = editOf(moov, track);
  const ticks = runsOf(boxIn(table, "stts")), delay = runsOf(allIn(table, "ctts")[0]);
  const [sync] = allIn(table, "stss"), keys = new Set();
  for (let at = 8; sync && at < sync.bytes.length; at += 4) keys.add(numberAt(sync.bytes, at, 4) - 1);
  /** @type {Fragment[]} */
  const own = listed.map((span, at) => ({ ...span, ticks: ticks(), delay: delay(), isKey: !sync || keys.has(at) }));
  let clock = 0;
  /** @type {Sample[]} */
  const samples = own.concat(fragments).map(({ start, end, ticks, delay, isKey, decodedAt = clock }) => {
    clock = decodedAt + ticks;
    const time = edit.start + (decodedAt + delay - edit.skipped) / scale;
    return { start, end, isKey, time, duration: ticks / scale };
  });
  const last = samples.reduce((latest, { time, duration }) => Math.max(latest, time + duration), 0);
  return { samples, start: edit.start, end: Math.min(edit.end, last), scale };
}

/** @param {Track} track */
function pictureFormat({ trak, description }) {
  const boxes = childrenOf(description, 78), header = boxIn(trak, "tkhd").bytes;
  const config = boxes.map(({ type, bytes }) => decoderConfig(type, bytes)).find(Boolean);
  if (!config || description.type === "encv") throw new RangeError("the video's codec is unknown");
  const [aspect, colours] = ["pasp", "colr"].map((wanted) => boxes.find(({ type }) => type === wanted)?.bytes);
  const colorSpace = colours && letters(colours, 0, 3) === "ncl"
    ? colourSpace([4, 6, 8].map((at) => numberAt(colours, at, 2)), colours[10] > 127)
    : undefined;
  const [codedWidth, codedHeight] = [24, 26].map((at) => numberAt(description.bytes, at, 2));
  const wide = codedWidth * (aspect && numberAt(aspect, 0, 4) / numberAt(aspect, 4, 4) || 1);
  const matrix = [0, 4, 12, 16].map((at) => Math.sign(numberAt(header, (header[0] ? 52 : 40) + at, 4) | 0));
  if (!/^(1001|0110)$/.test(matrix.map(Math.abs).join(""))) throw new RangeError("the video is tilted");
  const [width, height] = matrix[0] ? [wide, codedHeight] : [codedHeight, wide];
  return { config: { ...config, codedWidth, codedHeight, colorSpace }, width, height, matrix };
}

/** Undefined unless the sound is MPEG audio, such as AAC. @param {Track} track */
function soundFormat({ description }) {
  if (description.type !== "mp4a") return undefined;
  // QuickTime has longer versions of the description, and wraps the record in another box.
  const version = numberAt(description.bytes, 8, 2);
  const esds = childrenOf(description, [28, 44, 64][version])
    .flatMap((box) => box.type === "wave" ? childrenOf(box) : [box]).find(({ type }) => type === "esds");
  return esds && { esds: esds.bytes, channels: numberAt(description.bytes, version === 2 ? 42 : 16, 2) };
}

/** Throws a RangeError if the file is damaged or has an unknown form. @param {Read} read @param {number} size @returns {Promise<Movie>} */
export async function readMP4(read, size) {
  /** @type {Box[]} */
  const boxes = [];
  let budget = STRUCTURE_BYTES_MAX;
  for (const box of (await topBoxes(read, size)).boxes.filter(({ type }) => type === "moov" || type === "moof")) {
    if ((budget -= box.end - box.body) < 0) throw new RangeError("the tables are too large");
    boxes.push({ ...box, bytes: (await read(box.body, box.end - box.body)).slice() });
  }
  const [moov, ...fragments] = boxes, counted = counterFor(size);
  if (moov?.type !== "moov") throw new RangeError("there is no movie");
  const inFragments = fragmentSamples(moov, fragments, counted);
  /** @param {Track} track */
  const samplesOf = (track) => {
    if (childrenOf(boxIn(track.table, "stsd"), 8).length > 1) throw new RangeError("the track changes its format");
    // Without its handler, sound is listed by sample and not by chunk.
    const found = timed(
      moov,
      track,
      listedSamples({ ...track, handler: "" }, counted),
      inFragments.get(track.id) ?? [],
    );
    if (found.samples.some(({ start, end }) => start < 0 || end > size)) throw new RangeError("the file is cut off");
    return found;
  };
  const all = allIn(moov, "trak").map(trackOf).filter(({ description }) => description);
  // An editor can mute a video by disabling its sound.
  const enabled = all.filter(({ trak }) => boxIn(trak, "tkhd").bytes[3] & 1), tracks = enabled.length ? enabled : all;
  const video = tracks.find(({ handler }) => handler === "vide");
  if (!video) throw new RangeError("there is no video track");
  const pictures = { ...pictureFormat(video), ...samplesOf(video) };
  const sounds = tracks.filter(({ handler }) => handler === "soun"), audio = sounds.find(soundFormat) ?? sounds[0];
  if (!audio) return { pictures };
  const format = soundFormat(audio);
  if (!format) return { pictures, sound: editOf(moov, audio) };
  const { samples, start, end, scale } = samplesOf(audio);
  // A decoder needs the packets just before the first one that is heard. The rest of what was trimmed stays behind.
  const heard = samples.filter(({ time, duration }) => time + 3 * duration > start && time < end);
  return heard.length
    ? { pictures, sound: { start, end, copy: { ...format, rate: scale, samples: heard } } }
    : { pictures };
}
