// Looks for a location inside subtitles and frames, where a container's structure cannot tell.

import { letters } from "./bytes.js";

/** @import { Read, Span } from "./bytes.js" */

/** Degrees with their fraction or their minutes, the labels of coordinates, a GPS receiver's sentences, and binary data. */
const READING =
  /\d[.,]\d{4}|\d\s?°\s?\d|\b(gps|gnss|lat|lon|lng|latitude|longt?itude)\b\W{0,3}\d|\$G[A-Z]{4},|[^\P{Cc}\s]/iu;
/** A track that starts with this many readings is not read further. */
const READINGS_ENOUGH = 20;
const CUE_BYTES_MAX = 16_384;

/**
 * Drones and dashboard cameras write their position as subtitles, in nearly every cue.
 * @param {Span[]} cues
 * @param {Read} read
 * @param {(bytes: Uint8Array) => string} textOf
 * @returns {Promise<"words" | "readings" | "both">}
 */
export async function contentOfCues(cues, read, textOf) {
  let words = 0, readings = 0;
  for (const { start, end } of cues) {
    const text = textOf(await read(start, Math.min(end - start, CUE_BYTES_MAX)));
    if (READING.test(text)) readings++;
    else if (text.trim()) words++;
    if (!words && readings === READINGS_ENOUGH) break;
  }
  return !readings ? "words" : readings > words ? "readings" : "both";
}

/**
 * Camcorders repeat their Exif data in the frames: in H.264 as an "MDPM" message, and in Motion JPEG as a photo does.
 * @param {Span} frame
 * @param {Read} read
 */
export async function hasCameraData({ start, end }, read) {
  const head = letters(await read(start, Math.min(end - start, 4_096)), 0, 4_096);
  return head.includes("\x9a\x66MDPM") || head.includes("Exif\0\0");
}
