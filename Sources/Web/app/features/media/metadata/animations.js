// Copies what draws a GIF, an animated PNG or an animated WebP picture, and leaves out the rest, such as Exif and XMP.

import { letters, numberAt } from "./bytes.js";

/** @import { Read } from "./bytes.js" */
/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

const PNG_CHUNKS = "IHDR PLTE IDAT IEND acTL fcTL fdAT tRNS gAMA cHRM sRGB iCCP cICP mDCV cLLI sBIT bKGD pHYs".split(
  " ",
);
const WEBP_CHUNKS = ["VP8X", "ICCP", "ANIM", "ANMF"];
/** The flags of the `VP8X` chunk. */
const WEBP_FLAGS_AT = 20, MOVES = 0x02, HAS_XMP = 0x04, HAS_EXIF = 0x08;
const GIF_IMAGE = 0x2c, GIF_EXTENSION = 0x21, GIF_END = 0x3b, GIF_TIMING = 0xf9, GIF_APPLICATION = 0xff;
/** Repetition, and the colour profile. */
const GIF_APPLICATIONS = ["NETSCAPE2.0", "ANIMEXTS1.0", "ICCRGBG1012"];

/** @param {Uint8Array} head */
export const isGIF = (head) => letters(head, 0, 4) === "GIF8";

/** @param {Uint8Array} head */
export const isAnimatedWebP = (head) => letters(head, 8, 8) === "WEBPVP8X" && (head[WEBP_FLAGS_AT] & MOVES) !== 0;

/** The chunk that makes it move comes before the first image, but any others may come before that. @param {Read} read */
export async function isAnimatedPNG(read) {
  if (letters(await read(0, 4), 0, 4) !== "\x89PNG") return false;
  for (let at = 8;;) {
    const head = await read(at, 8), type = letters(head, 4, 4);
    if (!/^[a-z]{4}$/i.test(type) || type === "IDAT" || type === "acTL") return type === "acTL";
    at += 12 + numberAt(head, 0, 4);
  }
}

/** @param {Bytes} bytes */
export function pngParts(bytes) {
  const parts = [bytes.subarray(0, 8)];
  for (let at = 8, type = ""; at + 8 <= bytes.length && type !== "IEND";) {
    const chunk = bytes.subarray(at, at + 12 + numberAt(bytes, at, 4));
    type = letters(chunk, 4, 4);
    if (PNG_CHUNKS.includes(type)) parts.push(chunk);
    at += chunk.length;
  }
  return parts;
}

/** @param {Bytes} bytes */
export function webPParts(bytes) {
  const view = new DataView(bytes.buffer, bytes.byteOffset), parts = [bytes.subarray(0, 12)];
  const end = Math.min(bytes.length, 8 + view.getUint32(4, true));
  for (let at = 12; at + 8 <= end;) {
    const size = view.getUint32(at + 4, true), chunk = bytes.subarray(at, at + 8 + size + size % 2);
    if (WEBP_CHUNKS.includes(letters(chunk, 0, 4))) parts.push(chunk);
    at += chunk.length;
  }
  view.setUint32(4, parts.reduce((sum, { length }) => sum + length, -8), true);
  bytes[WEBP_FLAGS_AT] &= ~(HAS_XMP | HAS_EXIF);
  return parts;
}

/** Like a browser, it ends the picture at the first block that it does not know. @param {Bytes} bytes */
export function gifParts(bytes) {
  const paletteBytes = (/** @type {number} */ flags) => flags & 0x80 ? 6 << (flags & 7) : 0;
  let at = 13 + paletteBytes(bytes[10]);
  const parts = [bytes.subarray(0, at)];
  while (bytes[at] === GIF_IMAGE || bytes[at] === GIF_EXTENSION) {
    const start = at, isImage = bytes[at] === GIF_IMAGE, label = bytes[at + 1];
    at += isImage ? 11 + paletteBytes(bytes[at + 9]) : 2;
    while (bytes[at]) at += bytes[at] + 1;
    at++;
    const isKnown = label === GIF_APPLICATION && GIF_APPLICATIONS.includes(letters(bytes, start + 3, 11));
    if (isImage || label === GIF_TIMING || isKnown) parts.push(bytes.subarray(start, at));
  }
  return [...parts, Uint8Array.of(GIF_END)];
}

/** Whether `ftyp` has the brand of an AVIF sequence. @param {Uint8Array} head */
export const isAnimatedAVIF = (head) =>
  letters(head, 4, 4) === "ftyp" && /^(....)*avis/s.test(letters(head, 0, Math.min(256, numberAt(head, 0, 4))));
