// The names under which files are saved or handed to other apps.

/** @import { Message } from "../../sdk/martlet-types.d.ts" */

import { contentOf } from "./content.js";

/** @type {Record<string, string>} */
const PREFIXES = { image: "photo", video: "video", audio: "audio" };
/** @type {Record<string, string>} */
const EXTENSIONS = { "image/jpeg": "jpg", "video/quicktime": "mov", "audio/mp4": "m4a", "audio/mpeg": "mp3" };

/** Local time, in a form that sorts and that every file system accepts. @param {number} time */
export const dateStamp = (time) =>
  new Date(time - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 19).replace("T", "_")
    .replaceAll(":", "-");

/**
 * A document keeps its name. Anything else is named after the time of its message.
 * @param {Pick<Message, "content" | "message_type" | "timestamp">} message
 * @param {{ type: string, name?: string }} [file] Gives the extension.
 */
export function savedName(message, { type, name = "" } = { type: "" }) {
  const { message_type, timestamp } = message, own = contentOf(message).name, [bare] = type.split(";");
  if (own && message_type !== "image" && message_type !== "video") return own;
  // The sender chooses the type and the name, and must not make a photo end in ".exe".
  const known = /[/.-](jpe?g|png|gif|web[pm]|avif|hei[cf]|mp[34]|m4[av]|mov|mkv|3gp|og[gv]|wav|aac|flac)$/i;
  const extension = EXTENSIONS[bare] ?? (known.exec(bare) ?? known.exec(own || name))?.[1];
  return `${PREFIXES[message_type] ?? "file"}_${dateStamp(timestamp)}${extension ? "." + extension : ""}`;
}
