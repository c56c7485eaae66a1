// Removes the metadata of MP4, QuickTime, 3GP and animated AVIF files. Every maker has places of its own for a location,
// so this lists what a player needs, and blanks all other boxes and all bytes that are no picture, sound or subtitle.

import { isAnimatedAVIF } from "./animations.js";
import { allIn, childrenOf, headerIn } from "./boxes.js";
import { bytesOf, letters, numberAt, uncovered } from "./bytes.js";
import { contentOfCues, hasCameraData } from "./payloads.js";
import { counterFor, fragmentSamples, itemsOf, listedSamples, trackOf } from "./samples.js";

/** @import { Box, Header } from "./boxes.js" */
/** @import { Edit, Read, Span } from "./bytes.js" */
/** @import { Track } from "./samples.js" */

/** The children that stay, by parent. A box that is not a parent here stays whole. */
const NEEDED = new Map(
  Object.entries({
    moov: "mvhd iods trak mvex pssh cmov ctab",
    trak: "tkhd tref trgr edts mdia tapt clip matt load imap txas",
    mdia: "mdhd hdlr elng minf",
    minf: "vmhd smhd gmhd nmhd sthd hmhd hdlr dinf stbl",
    stbl: "stsd stts ctts cslg stsc stsz stz2 stco co64 stss stps stsh sdtp stdp padb sbgp sgpd subs saiz saio senc",
    moof: "mfhd traf pssh",
    traf: "tfhd tfdt trun sdtp sbgp sgpd subs saiz saio senc",
    meta: "hdlr dinf pitm iloc iinf iref iprp idat grpl",
  }).map(([parent, children]) => [parent, children.split(" ")]),
);
const NEEDED_AT_TOP = ["ftyp", "styp", "moov", "moof", "sidx", "ssix", "mfra"];
/** The `uuid` box that makes a video spherical. */
const SPHERICAL = "\xff\xcc\x82\x63\xf8\x55\x4a\x93";
/** Pictures, sound, time codes, and subtitles that are drawn. */
const PLAYED_HANDLERS = ["vide", "pict", "auxv", "soun", "tmcd", "subp", "clcp"];
const TEXT_HANDLERS = ["text", "sbtl", "subt"];
const IMAGE_ITEMS = ["av01", "grid", "iden", "iovl", "tmap"];
export const STRUCTURE_BYTES_MAX = 100_000_000;
const BOXES_MAX = 200_000;

/** @param {number} at @returns {Edit} */
const freeAt = (at) => ({ start: at, end: at + 4, bytes: bytesOf("free") });

/** Turns a box into padding. @param {Header} box @returns {Edit[]} */
const freed = ({ start, body, end }) => [freeAt(start + 4), { start: body, end }];

/** @param {Box} parent @param {Edit[]} edits */
function keepNeeded(parent, edits) {
  const needed = NEEDED.get(parent.type);
  if (!needed) return;
  for (const box of childrenOf(parent, parent.type === "meta" ? 4 : 0)) {
    if (needed.includes(box.type)) keepNeeded(box, edits);
    else if (box.type !== "uuid" || letters(box.bytes, 0, 8) !== SPHERICAL) edits.push(...freed(box));
  }
}

/** The boxes at the top, and where they end. A recording that broke off ends inside its last box. @param {Read} read @param {number} size */
export async function topBoxes(read, size) {
  /** @type {Header[]} */
  const boxes = [];
  let end = 0;
  while (end < size) {
    const box = headerIn(await read(end, 16), end, size);
    if (!box || !/^[ -~©]{4}$/.test(box.type) || box.end > size && box.type !== "mdat") break;
    if (boxes.push(box) > BOXES_MAX) throw new RangeError("too many boxes");
    end = box.end = Math.min(box.end, size);
  }
  return { boxes, end };
}

/** A cue of 3GPP timed text is a length, the text and boxes of style. Cameras also put binary data there. @param {Uint8Array} bytes */
function timedText(bytes) {
  const end = bytes.length < 2 ? Infinity : 2 + numberAt(bytes, 0, 2), rest = bytes.subarray(end);
  const isCue = end <= bytes.length && (!rest.some(Boolean) || /^\0\0..[a-z]{4}/s.test(letters(rest, 0, 8)));
  return new TextDecoder(isCue && bytes[2] === 0xfe ? "utf-16be" : "utf-8").decode(
    isCue ? bytes.subarray(2, end) : bytes,
  );
}

/** WebVTT cues are boxes around their text. @param {Uint8Array} bytes */
const boxedText = (bytes) => new TextDecoder().decode(bytes).replace(/\0\0..[a-z]{4}/gs, " ");

/** Takes tracks out of the movie, with the other tracks' references to them. @param {Track[]} gone @param {Track[]} all */
function withoutTracks(gone, all) {
  const references = all.filter((track) => !gone.includes(track))
    .flatMap(({ trak }) => allIn(trak, "tref")).flatMap((tref) => childrenOf(tref));
  const dangling = references.filter(({ bytes }) => gone.some(({ id }) => id === numberAt(bytes, 0, 4)));
  return [...gone.map(({ trak }) => trak), ...dangling].flatMap(freed);
}

/**
 * Finds the samples that stay, and removes the tracks of the others.
 * @param {Box} moov
 * @param {Box[]} fragments
 * @param {Read} read
 * @param {number} size
 * @param {Edit[]} edits
 */
async function playedSamples(moov, fragments, read, size, edits) {
  const counted = counterFor(size);
  const tracks = allIn(moov, "trak").map(trackOf), inFragments = fragmentSamples(moov, fragments, counted);
  /** @type {Span[][]} */
  const played = [];
  /** @type {Track[]} */
  const gone = [];
  let isSure = true;
  for (const track of tracks) {
    const { id, handler, description } = track, isText = TEXT_HANDLERS.includes(handler);
    if (!isText && !PLAYED_HANDLERS.includes(handler)) {
      gone.push(track);
      continue;
    }
    if (description.type.startsWith("enc")) throw new RangeError("a track is encrypted");
    const samples = listedSamples(track, counted).concat(inFragments.get(id) ?? []);
    const textOf = ["wvtt", "stpp"].includes(description.type) ? boxedText : timedText;
    const content = isText && await contentOfCues(samples, read, textOf);
    if (content === "readings") gone.push(track);
    else played.push(samples);
    if (content === "both" || handler === "vide" && samples.length && await hasCameraData(samples[0], read)) {
      isSure = false;
    }
  }
  if (!played.some((samples) => samples.length)) throw new RangeError("there is nothing to play");
  // A fragment's data can start where that of the track before it ends, so there the emptied tracks stay.
  if (!fragments.length) edits.push(...withoutTracks(gone, tracks));
  return { samples: played.flat(), isSure };
}

/** Finds the images of a picture, and removes its other items. @param {Box} meta @param {Edit[]} edits */
const imageSpans = (meta, edits) =>
  itemsOf(meta).flatMap(({ type, typeAt, spans }) => {
    if (IMAGE_ITEMS.includes(type)) return spans;
    edits.push(freeAt(typeAt), ...spans);
    return [];
  });

/** @param {Uint8Array} head */
export const isMP4 = (head) => /^(ftyp|moov|mdat|wide|free|skip|pnot)$/.test(letters(head, 4, 4));

/**
 * Adds the edits that remove the metadata. Those that it has added before it throws are valid.
 * @param {Read} read
 * @param {number} size
 * @param {Edit[]} edits
 * @returns {Promise<boolean>} Whether no location can be left.
 */
export async function cleanMP4(read, size, edits) {
  const { boxes, end } = await topBoxes(read, size), isPicture = isAnimatedAVIF(await read(0, 256));
  /** @type {Box[]} */
  const parents = [];
  /** @type {Header[]} */
  const others = [];
  let budget = STRUCTURE_BYTES_MAX;
  for (const box of boxes) {
    const length = box.end - box.body;
    if (!NEEDED_AT_TOP.includes(box.type) && !(isPicture && box.type === "meta")) others.push(box);
    else if (NEEDED.has(box.type)) {
      if ((budget -= length) < 0) throw new RangeError("the tables are too large");
      parents.push({ ...box, bytes: (await read(box.body, length)).slice() });
    }
  }
  const [movies, fragments, metas] = ["moov", "moof", "meta"].map((type) => parents.filter((box) => box.type === type));
  // These never hold samples, so they can go even if the tracks turn out to be unreadable.
  for (const box of others) if (["udta", "meta", "uuid"].includes(box.type)) edits.push(...freed(box));
  for (const parent of parents) keepNeeded(parent, edits);
  const images = metas.flatMap((meta) => imageSpans(meta, edits));
  if (movies.length !== 1) return false;
  const { samples, isSure } = await playedSamples(movies[0], fragments, read, size, edits);
  const data = others.filter(({ type }) => type === "mdat").map(({ body, end }) => ({ start: body, end }));
  // Samples anywhere else mean that the boxes are not what they seem, and blanking could destroy the video.
  const outside = uncovered([{ start: 0, end: size }], data);
  const length = (/** @type {Span[]} */ spans) => spans.reduce((sum, { start, end }) => sum + end - start, 0);
  if (length(uncovered(outside, samples)) !== length(outside)) return false;
  for (const gap of uncovered(data, samples.concat(images))) edits.push(gap);
  for (const box of others) if (box.type !== "mdat") edits.push(...freed(box));
  if (end === size) return isSure;
  // What follows the boxes is a camera's appendix, unless it can be further fragments.
  if (fragments.length || size - end >= 2 ** 32) return false;
  const header = [...[24, 16, 8, 0].map((shift) => size - end >>> shift & 255), ...bytesOf("free")];
  edits.push({ start: end, end: size, bytes: size - end < 8 ? [] : header });
  return isSure;
}
