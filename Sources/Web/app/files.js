// @ts-nocheck
// Files: where those of messages are, and how own ones are made ready to be sent. Pictures are shrunk and lose the place
// where they were taken; a small preview of them travels inside the message.

import { Problem } from "./errors.js";
import { t } from "./i18n.js";

/** Pictures are scaled down to this long side, unless that leaves the short side too small to read, as in a long screenshot. */
const SIDE_MAX = 2_048, SHORT_SIDE_MIN = 1_024;
/** The largest canvas that all browsers can draw. */
const CANVAS_SIDE_MAX = 16_384, CANVAS_PIXELS_MAX = 16_000_000;
const PREVIEW_LETTERS_MAX = 3_000;
/** Own files of this size need not come back from the server. */
const KEPT_BYTES_MAX = 4_000_000;
const BARS = 48;

// Where they are

let chat, storage;
/** By media id: a promise of its link. */
const links = new Map();
const local = new WeakMap();
/** The media IDs whose links lead to the server. */
const plainIDs = new Set();
const LINKS = "martlet links", LINKS_MAX = 200;

/** Whose files these are: the page has one client at a time. */
export function filesOf(client, place) {
  chat = client;
  storage = place;
  links.clear();
  // The same address again, and the browser still has the picture.
  for (const [id, link] of JSON.parse(storage.getItem(LINKS) ?? "[]")) {
    links.set(id, Promise.resolve(link));
    plainIDs.add(id);
  }
}

function remember(media_id, link) {
  if (link.url.startsWith("blob:")) return;
  plainIDs.add(media_id);
  const others = JSON.parse(storage.getItem(LINKS) ?? "[]").filter(([id, { expires_at }]) => id !== media_id && expires_at > Date.now());
  try {
    storage.setItem(LINKS, JSON.stringify([...others.slice(1 - LINKS_MAX), [media_id, link]]));
  } catch { /* No space: it is asked for again. */ }
}

export const personOf = (user_id) => chat?.person(user_id);

/** The address of a file on this device. */
export function localURL(file) {
  if (!local.has(file)) local.set(file, URL.createObjectURL(file));
  return local.get(file);
}

/** The address of a file on the server, for the next hours. Nothing else in the page turns a media ID into a URL. */
export async function addressOf(media_id) {
  const known = await links.get(media_id);
  if (known?.expires_at > Date.now() + 60_000) return known.url;
  const asked = chat.link(media_id);
  links.set(media_id, asked);
  asked.then((link) => remember(media_id, link), () => links.delete(media_id));
  return (await asked).url;
}

/** The content of a file, or undefined if it is gone. */
export async function fileOf(media_id, signal) {
  const get = async () => {
    const url = await addressOf(media_id), { file } = await links.get(media_id);
    // The content security policy does not allow fetching a `blob:` URL.
    if (file) return file;
    const response = await fetch(url, { signal });
    if (!response.ok) throw { code: response.status < 429 ? "gone" : "unavailable" };
    return response.blob();
  };
  // The first address can be that of a node that has failed since.
  return get().catch(() => (forget(media_id), get())).catch((error) => {
    if (!["media_unknown", "not_found", "gone"].includes(error.code)) throw error;
  });
}

/** Its address leads nowhere, perhaps because that node is gone. */
export const forget = (media_id) => links.delete(media_id);

/** The server could have shown a plain file under the ID that an encrypted message has now. */
export function forgetPlain({ encrypted, media = [] }) {
  for (const media_id of encrypted ? media : []) {
    if (plainIDs.delete(media_id)) links.delete(media_id);
  }
}

/** An own message was sent: its files are here already. */
export function keepFiles({ files = [], media = [] }) {
  files.forEach((file, at) => {
    if (file.size < KEPT_BYTES_MAX) links.set(media[at], Promise.resolve({ url: localURL(file), file, expires_at: Infinity }));
  });
}

/** What a message tells of its file. Strangers wrote it, so only what makes sense is taken. */
export function contentOf(message) {
  let found;
  try {
    found = JSON.parse(message.content);
  } catch { /* Written by another program. */ }
  const { text, name, size, width, height, duration_ms, preview, waveform } = found ?? {};
  const words = (value) => typeof value === "string" ? value : "";
  const number = (value) => value > 0 && value < 1e12 ? Number(value) : 0;
  return {
    text: words(text),
    name: words(name),
    size: number(size),
    width: number(width),
    height: number(height),
    duration: number(duration_ms) / 1_000,
    // No other addresses: nobody may learn from a preview who looks at it.
    preview: /^data:image\/(jpeg|png|webp);base64,[\w+/=]+$/.test(words(preview)) ? preview : undefined,
    waveform: Array.isArray(waveform) ? waveform.slice(0, BARS).map((level) => Math.min(31, number(level))) : [],
  };
}

export async function save(message) {
  const link = document.createElement("a");
  link.href = await addressOf(message.media[0]);
  link.download = contentOf(message).name;
  // Another node's address would replace the page.
  link.target = "_blank";
  link.rel = "noopener";
  link.click();
}

// Making them ready

/** Waits until an element has loaded a file. */
function loaded(element, file, event) {
  return new Promise((resolve, reject) => {
    element.addEventListener(event, () => resolve(element), { once: true });
    element.addEventListener("error", reject, { once: true });
    setTimeout(reject, 15_000);
    element.src = localURL(file);
  });
}

function drawn(source, width, height, { cut = [], ground = "#fff" } = {}) {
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

const encoded = (canvas, type = "image/jpeg") =>
  new Promise((resolve, reject) => canvas.toBlob((file) => file ? resolve(file) : reject(new Error("no picture")), type, 0.85));

/** A picture of a few letters, which is there before the real one. */
function previewOf(source, width, height) {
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

/** A square for a profile. */
export async function portrait(file) {
  const image = await loaded(new Image(), file, "load").catch(() => Promise.reject(new Problem(t("This file isn't a photo that this browser can open."))));
  const { naturalWidth: width, naturalHeight: height } = image;
  const side = Math.min(width, height);
  return encoded(drawn(image, 480, 480, { cut: [(width - side) / 2, (height - side) / 2, side, side] }));
}

// Voice

export const canRecord = !!(navigator.mediaDevices && globalThis.MediaRecorder);

/** In order of preference. The AAC encoder of Windows accepts no rate below 96 kbit/s. */
const VOICE_FORMATS = [
  { mimeType: "audio/webm;codecs=opus", audioBitsPerSecond: 32_000 },
  { mimeType: "audio/ogg;codecs=opus", audioBitsPerSecond: 32_000 },
  { mimeType: "audio/mp4", audioBitsPerSecond: 96_000 },
];

/** Records until `finish`, which gives what to send, or `cancel`. Tells how loud it is, ten times a second. */
export async function record(onLevels, onError) {
  const failure = new Problem(t("The recording failed. Please try again."));
  const stream = await navigator.mediaDevices.getUserMedia({ audio: true }).catch(() =>
    Promise.reject(new Problem(t("Can't use the microphone. Allow it in your browser's settings for this site.")))
  );
  let recorder;
  try {
    recorder = new MediaRecorder(stream, VOICE_FORMATS.find(({ mimeType }) => MediaRecorder.isTypeSupported(mimeType)));
    recorder.start();
  } catch {
    for (const track of stream.getTracks()) track.stop();
    throw failure;
  }
  recorder.onerror = () => onError(failure);
  const context = new AudioContext(), analyser = context.createAnalyser();
  context.createMediaStreamSource(stream).connect(analyser);
  const wave = new Uint8Array(analyser.fftSize), parts = [], levels = [];
  const timer = setInterval(() => {
    analyser.getByteTimeDomainData(wave);
    levels.push(wave.reduce((most, value) => Math.max(most, Math.abs(value - 128)), 0));
    onLevels(levels);
  }, 100);
  recorder.ondataavailable = ({ data }) => parts.push(data);
  const began = performance.now();
  const stop = () =>
    new Promise((resolve) => {
      clearInterval(timer);
      recorder.onstop = resolve;
      if (recorder.state === "inactive") resolve(0);
      else recorder.stop();
      for (const track of stream.getTracks()) track.stop();
      context.close().catch(() => {});
    });
  return {
    cancel: stop,
    finish: async () => {
      const duration_ms = Math.round(performance.now() - began);
      await stop();
      if (!parts.some(({ size }) => size)) throw failure;
      // Firefox clears the recorder's type when it stops.
      const type = (parts[0].type || recorder.mimeType).split(";")[0];
      const file = new File(parts, "voice." + type.slice(6), { type });
      return { message_type: "audio", content: { duration_ms, waveform: bars(levels) }, files: [file] };
    },
  };
}

/** The loudness over time, as some numbers from 0 to 31. */
function bars(levels) {
  // A quiet room is not drawn as loud.
  const most = levels.reduce((sum, level) => Math.max(sum, level), 12);
  const count = Math.min(BARS, levels.length), step = levels.length / count;
  return Array.from({ length: count }, (_, at) => {
    const part = levels.slice(Math.floor(at * step), Math.ceil((at + 1) * step));
    return Math.round(31 * Math.max(...part) / most);
  });
}
