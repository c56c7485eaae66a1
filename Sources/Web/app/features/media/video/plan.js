// Decides whether to shrink a video, and how far.

/** @import { Movie, Plan } from "./types.d.ts" */

export const SOUND_BITRATE = 96_000;
/** The result is assembled in memory. */
const BYTES_MAX = 250_000_000;
const PIXELS_MAX = 1280 * 720, SIDE_MAX = 1_920, FRAMERATE_MAX = 30;
const BITRATE_MAX = 2_000_000, BITRATE_MIN = 200_000;
/** Encoders miss their target, and the container needs some room. */
const HEADROOM = 0.85;
/** A smaller gain is not worth the loss of quality. */
const WORTHWHILE = 0.75;

/** Picks at most one frame for each thirtieth of a second, but tolerates a camera's uneven clock. @param {Movie["pictures"]} pictures */
function keptTimes({ samples, end }) {
  const all = samples.map(({ time }) => time).filter((time) => time < end).sort((a, b) => a - b);
  const step = 1 / FRAMERATE_MAX;
  let due = -Infinity;
  // The frame that is on screen at the start can begin before it.
  return all.slice(Math.max(0, all.findLastIndex((time) => time <= 0))).filter((time) => {
    if (time < due - 0.4 * step) return false;
    due = Math.max(due, time - 0.05 * step) + step;
    return true;
  });
}

/**
 * Undefined if the video is small as it is, or too long to fit at any usable quality.
 * @param {Movie} movie
 * @param {number} size The file's.
 * @param {number} bytesMax
 * @returns {Plan | undefined}
 */
export function planFor({ pictures, sound }, size, bytesMax) {
  const { width, height, end } = pictures, times = keptTimes(pictures), pixels = width * height;
  if (![width, height, end, times.length].every((number) => number > 0 && number < Infinity)) {
    throw new RangeError("the video is empty");
  }
  const soundBytes = sound?.copy?.samples.reduce((sum, { start, end }) => sum + end - start, 0) ??
    (sound ? SOUND_BITRATE * end / 8 : 0);
  const wanted = Math.max(BITRATE_MIN, BITRATE_MAX * Math.min(1, pixels / PIXELS_MAX) ** 0.75);
  if (size <= bytesMax && wanted * end / 8 + soundBytes > WORTHWHILE * size) return undefined;
  const bitrate = Math.floor(Math.min(wanted, (HEADROOM * Math.min(bytesMax, BYTES_MAX) - soundBytes) * 8 / end));
  if (bitrate < BITRATE_MIN) return undefined;
  const scale = Math.min(1, Math.sqrt(PIXELS_MAX * bitrate / BITRATE_MAX / pixels), SIDE_MAX / Math.max(width, height));
  const even = (/** @type {number} */ side) => 2 * Math.max(1, Math.round(side * scale / 2));
  const framerate = Math.max(1, Math.min(FRAMERATE_MAX, Math.round(times.length / end)));
  return { width: even(width), height: even(height), bitrate, framerate, times };
}
