// Reads what a message contains: its text, the description of its file, or the event of a system message.

/** @import { Message } from "../../sdk/martlet-types.d.ts" */

/** A system message names at most this many people, and counts more. */
export const NAMED_PEOPLE_MAX = 4;
/** The number of levels in a voice message's waveform. */
export const BARS = 48;

/** What a message tells of its file. Strangers wrote it, so only what makes sense is taken. @param {Pick<Message, "content">} message */
export function contentOf(message) {
  let found;
  try {
    found = JSON.parse(message.content ?? "");
  } catch { /* Written by another program. */ }
  const { text, name, size, width, height, duration_ms, preview, waveform } = found ?? {};
  const words = (/** @type {unknown} */ value) => typeof value === "string" ? value : "";
  // Converting an object can throw.
  const number = (/** @type {unknown} */ value) =>
    typeof value !== "object" && Number(value) > 0 && Number(value) < 1e12 ? Number(value) : 0;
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

/** @param {Message} message */
export const isFile = ({ message_type, deleted = false }) =>
  !deleted && ["image", "video", "audio", "file"].includes(message_type);

/** A sticker has no caption, so a picture with one stays a picture. @param {Message} message */
export const isSticker = (message) =>
  message.message_type === "image" && !!message.extras?.sticker && !contentOf(message).text;

/** A message's text or caption, as it was written. @param {Message} message @returns {string} */
export const textOf = (message) =>
  message.message_type === "text" ? message.text ?? message.content ?? "" : contentOf(message).text;

/** The event of a system message; empty for any other. @param {Message} message @returns {Record<string, any>} */
export function eventOf(message) {
  try {
    return message.message_type === "system" && JSON.parse(message.content ?? "") || {};
  } catch {
    return {};
  }
}

/** Whether a system event is somebody else's call that nobody answered. @param {Record<string, any>} event @param {string} me */
export const isMissedCall = ({ event, reason, actor }, me) =>
  event === "call_ended" && reason === "missed" && actor !== me;

/** Whether a message records the start or the end of a call. @param {Message} message */
export const isCall = (message) =>
  message.message_type === "system" && ["call_started", "call_ended"].includes(eventOf(message).event);
