// Makes a smaller copy of a video with the browser's codecs. This loads on demand.

import { readerOf } from "../metadata/bytes.js";
import { isMatroska } from "../metadata/matroska.js";
import { encodePictures } from "./pictures.js";
import { planFor } from "./plan.js";
import { readMatroska } from "./read-matroska.js";
import { readMP4 } from "./read-mp4.js";
import { soundTracks } from "./sound.js";
import { writeMP4 } from "./write-mp4.js";

/** @param {Blob} file */
export async function readMovie(file) {
  const read = readerOf(file);
  return (isMatroska(await read(0, 4)) ? readMatroska : readMP4)(read, file.size);
}

/**
 * Undefined if shrinking would not help. Throws if this browser cannot do it for this file.
 * @param {Blob} file
 * @param {number} bytesMax
 * @param {{ signal: AbortSignal, onProgress: (share: number) => void }} options
 */
export async function shrink(file, bytesMax, options) {
  const movie = await readMovie(file);
  let plan = planFor(movie, file.size, bytesMax);
  if (!plan) return undefined;
  options.onProgress(0);
  const sound = await soundTracks(file, movie, options.signal);
  for (let attempt = 0; plan && attempt < 2; attempt++) {
    const copy = writeMP4([await encodePictures(file, movie.pictures, plan, options), ...sound]);
    if (copy.size <= bytesMax) return copy.size < file.size ? copy : undefined;
    // The encoder exceeded its bitrate, so aim lower by as much.
    plan = planFor(movie, file.size, 0.85 * bytesMax * bytesMax / copy.size);
  }
}
