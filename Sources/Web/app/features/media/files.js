// @ts-nocheck
// Makes the user's files ready to be sent. Pictures are shrunk and lose the place
// where they were taken; a small preview of them travels inside the message.

import { Problem } from "../../lib/errors.js";
import { localURL } from "../../lib/file-links.js";
import { t } from "../../lib/i18n.js";

/** Pictures are scaled down to this long side, unless that leaves the short side too small to read, as in a long screenshot. */
const SIDE_MAX = 2_048, SHORT_SIDE_MIN = 1_024;
/** The largest canvas that all browsers can draw. */
const CANVAS_SIDE_MAX = 16_384, CANVAS_PIXELS_MAX = 16_000_000;
const PREVIEW_LETTERS_MAX = 3_000;

/** Waits until an element has loaded a file. */
function loaded(element, file, event) {
  return new Promise((resolve, reject) => {
    element.addEventListener(event, () => resolve(element), { once: true });
    element.addEventListener("error", reject, { once: true });
    setTimeout(reject, 15_000);
    element.src = localURL(file);
    // An iPhone ignores `preload`.
    element.load?.();
  });
}

export function drawn(source, width, height, { cut = [], ground = "#fff" } = {}) {
  const canvas = document.createElement("canvas");
  canvas.width = Math.max(1, Math.round(width));
  canvas.height = Math.max(1, Math.round(height));
  const context = canvas.getContext("2d");
  context.imageSmoothingQuality = "high";
  context.fillStyle = ground;
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.drawImage(source, ...cut, 0, 0, canvas.width, canvas.height);
  return canvas;
}

export const encoded = (canvas, type = "image/jpeg") =>
  new Promise((resolve, reject) => canvas.toBlob((file) => file ? resolve(file) : reject(new Error("no picture")), type, 0.85));

/** A picture of a few letters, which is there before the real one. */
export function previewOf(source, width, height) {
  for (const side of [64, 40, 20]) {
    const scale = side / Math.max(width, height);
    const preview = drawn(source, width * scale, height * scale).toDataURL("image/jpeg", 0.5);
    if (preview.length <= PREVIEW_LETTERS_MAX) return preview;
  }
}

async function picture(file) {
  const image = await loaded(new Image(), file, "load");
  const { naturalWidth, naturalHeight } = image;
  const long = Math.max(naturalWidth, naturalHeight), short = Math.min(naturalWidth, naturalHeight);
  const wanted = Math.min(1, Math.max(SIDE_MAX / long, SHORT_SIDE_MIN / short));
  const scale = Math.min(wanted, CANVAS_SIDE_MAX / long, Math.sqrt(CANVAS_PIXELS_MAX / (long * short)));
  const width = Math.round(naturalWidth * scale), height = Math.round(naturalHeight * scale);
  const content = { width, height, preview: previewOf(image, width, height) };
  // Drawn anew, it would not move any more; cameras make no such files.
  if (file.type === "image/gif") return { message_type: "image", content, files: [file] };
  // Screenshots stay sharp where that costs little.
  const sharp = file.type === "image/png" && await encoded(drawn(image, width, height, { ground: "#0000" }), "image/png");
  const shrunk = sharp && sharp.size < 600_000 ? sharp : await encoded(drawn(image, width, height));
  return { message_type: "image", content, files: [new File([shrunk], "picture." + shrunk.type.slice(6), { type: shrunk.type })] };
}

async function film(file) {
  const video = document.createElement("video");
  Object.assign(video, { muted: true, playsInline: true, preload: "auto" });
  await loaded(video, file, "loadeddata");
  const { videoWidth: width, videoHeight: height, duration } = video;
  if (!width) throw new Error("only sound");
  await new Promise((resolve) => {
    video.onseeked = resolve;
    setTimeout(resolve, 3_000);
    video.currentTime = Math.min(1, duration / 2 || 0);
  });
  const scale = Math.min(1, 640 / Math.max(width, height));
  const still = await encoded(drawn(video, width * scale, height * scale));
  const content = {
    width, height, duration_ms: Number.isFinite(duration) ? Math.round(duration * 1_000) : undefined,
    preview: previewOf(video, width, height),
  };
  return { message_type: "video", content, files: [await withoutPlace(file), new File([still], "still.jpeg", { type: still.type })] };
}

/** The file with the coordinates in one range of it overwritten. */
async function blanked(file, start, length) {
  const bytes = new Uint8Array(await file.slice(start, start + length).arrayBuffer());
  const text = new TextDecoder("latin1").decode(bytes);
  for (const { index, 0: found } of text.matchAll(/[+-]\d{2}\.\d+[+-]\d{3}\.\d+|\0\0[^]{2}loci/g)) {
    const isBox = found.endsWith("loci");
    // A "loci" box holds them in binary, and starts with its length.
    if (isBox) bytes.fill(0, index + 8, index + bytes[index + 2] * 256 + bytes[index + 3]);
    bytes.set(new TextEncoder().encode(isBox ? "free" : found.replace(/\d/g, "0")), isBox ? index + 4 : index);
  }
  return new File([file.slice(0, start), bytes, file.slice(start + length)], file.name, { type: file.type });
}

/** The same film without the coordinates that phones write into it. */
async function withoutPlace(file) {
  for (let at = 0; at + 16 <= file.size;) {
    const head = new DataView(await file.slice(at, at + 16).arrayBuffer());
    const length = head.getUint32(0) === 1 ? Number(head.getBigUint64(8)) : head.getUint32(0) || file.size - at;
    if (length < 8) break;
    // "moov" describes the film; its other parts are picture and sound.
    if (head.getUint32(4) === 0x6d6f6f76 && length < 50_000_000) return blanked(file, at, length);
    at += length;
  }
  // Other containers usually have their tags at the start.
  return blanked(file, 0, 65_536);
}

/** "image", "video" or "file". Systems report no type for the formats that they cannot open. */
export function kindOf({ type, name }) {
  if (/^image\/(?!svg)/.test(type) || /\.(hei[cf]|dng)$/i.test(name)) return "image";
  return type.startsWith("video/") || /\.(mov|mp4|m4v|3gp|mkv)$/i.test(name) ? "video" : "file";
}

/** The message that sends a file unchanged. */
export const asFile = (file) => ({ message_type: "file", content: { name: file.name, size: file.size }, files: [file] });

/** What to send for a file that somebody has chosen: kind, content and files of the message. */
export async function prepared(file) {
  const kind = kindOf(file);
  if (kind === "image") return picture(file).catch(() => asFile(file));
  return kind === "video" ? film(file).catch(async () => asFile(await withoutPlace(file).catch(() => file))) : asFile(file);
}

export const decoded = (file) =>
  loaded(new Image(), file, "load").catch(() => Promise.reject(new Problem(t("This file isn't a photo that this browser can open."))));

/** A square for a profile. */
export async function portrait(file) {
  const image = await decoded(file);
  const { naturalWidth: width, naturalHeight: height } = image;
  const side = Math.min(width, height);
  return encoded(drawn(image, 480, 480, { cut: [(width - side) / 2, (height - side) / 2, side, side] }));
}
