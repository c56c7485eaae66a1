// Finds the frames of a WebM or Matroska file, and when its sound starts.

/** @import { Read } from "../metadata/bytes.js" */
/** @import { Movie, Sample } from "./types.d.ts" */

import { letters, numberAt } from "../metadata/bytes.js";
import { elementAt, lengthOf, variableAt } from "../metadata/matroska.js";
import { counterFor } from "../metadata/samples.js";
import { decoderConfig } from "./codec-names.js";

const TRACK = 0xae, NUMBER = 0xd7, TYPE = 0x83, CODEC = 0x86, RECORD = 0x63a2, ENCODINGS = 0x6d80, PROJECTION = 0x7670;
const WIDTH = 0xb0, HEIGHT = 0xba, SHOWN_WIDTH = 0x54b0, SHOWN_HEIGHT = 0x54ba;
const TICK = 0x2ad7b1, CLUSTER_TIME = 0xe7, SIMPLE_BLOCK = 0xa3, BLOCK = 0xa1, BLOCK_GROUP = 0xa0, REFERENCE = 0xfb;
/** The others are the segment, its information, the tracks, a track's video settings, and a cluster. */
const PARENTS = [TRACK, BLOCK_GROUP, 0x18538067, 0x1549a966, 0x1654ae6b, 0xe0, 0x1f43b675];
const VIDEO = 1, AUDIO = 2, KEY_FRAME = 0x80, LACED = 0x06, FIELD_BYTES_MAX = 65_536;
/** @type {Record<string, string>} */
const RECORDS = { "V_MPEG4/ISO/AVC": "avcC", "V_MPEGH/ISO/HEVC": "hvcC", V_AV1: "av1C" };
/** @type {Record<string, VideoDecoderConfig>} */
const CONFIGS = { V_VP8: { codec: "vp8" }, V_VP9: { codec: "vp09.00.10.08" } };

/** @typedef {{ fields: Map<number, Uint8Array>, end: number, samples: Sample[], isLaced?: boolean }} Track */

/** @param {Uint8Array | undefined} bytes */
const numberIn = (bytes) => bytes ? numberAt(bytes, 0, bytes.length) : 0;

/** Steps into parents instead of over them, because those of a live recording have no size. @param {Read} read @param {number} size */
async function tracksIn(read, size) {
  /** @type {Track[]} */
  const tracks = [];
  const counted = counterFor(size);
  let tick = 0.001, clusterTime = 0, grouped = { isKey: true };
  for (let at = 0; at < size;) {
    const { id, body, end } = await elementAt(read, at, size), latest = tracks.at(-1);
    const value = () => read(body, Math.min(end - body, FIELD_BYTES_MAX));
    at = PARENTS.includes(id) ? body : end;
    if (id === TRACK) tracks.push({ fields: new Map(), end, samples: [] });
    else if (latest && end <= latest.end) latest.fields.set(id, (await value()).slice());
    else if (id === TICK) tick = numberIn(await value()) / 1e9;
    else if (id === CLUSTER_TIME) clusterTime = numberIn(await value());
    else if (id === BLOCK_GROUP) grouped = { isKey: true };
    else if (id === REFERENCE) grouped.isKey = false;
    else if (id === SIMPLE_BLOCK || id === BLOCK) {
      const head = await read(body, 11), length = lengthOf(head[0]), flags = head[length + 2];
      const track = tracks.find(({ fields }) => numberIn(fields.get(NUMBER)) === variableAt(head, 0));
      if (!track) throw new RangeError("a block belongs to no track");
      const time = (clusterTime + (numberAt(head, length, 2) << 16 >> 16)) * tick;
      const marks = id === BLOCK ? grouped : { isKey: !!(flags & KEY_FRAME) };
      track.samples.push(Object.assign(marks, counted({ start: body + length + 3, end }), { time, duration: 0 }));
      track.isLaced ||= !!(flags & LACED);
    }
  }
  return tracks.filter(({ samples }) => samples.length);
}

/** Throws a RangeError if the file is damaged or has an unknown form. @param {Read} read @param {number} size @returns {Promise<Movie>} */
export async function readMatroska(read, size) {
  const tracks = await tracksIn(read, size);
  const [video, audio] = [VIDEO, AUDIO].map((type) => tracks.find(({ fields }) => numberIn(fields.get(TYPE)) === type));
  if (!video) throw new RangeError("there is no video track");
  const { fields, samples } = video, none = new Uint8Array(), name = letters(fields.get(CODEC) ?? none, 0, 64);
  const config = CONFIGS[name] ?? decoderConfig(RECORDS[name], fields.get(RECORD) ?? none);
  if (!config || video.isLaced || fields.has(ENCODINGS) || fields.has(PROJECTION)) {
    throw new RangeError("the video's format is unknown");
  }
  const [codedWidth, codedHeight, wide, high] = [WIDTH, HEIGHT, SHOWN_WIDTH, SHOWN_HEIGHT]
    .map((id) => numberIn(fields.get(id)));
  const last = samples.reduce((latest, { time }) => Math.max(latest, time), 0);
  return {
    pictures: {
      config: { ...config, codedWidth, codedHeight },
      width: codedHeight * (wide || codedWidth) / (high || codedHeight),
      height: codedHeight,
      matrix: [1, 0, 0, 1],
      samples,
      end: last + (last - samples[0].time) / (samples.length - 1),
    },
    sound: audio && { start: Math.max(0, audio.samples[0].time), end: Infinity },
  };
}
