// Fetches the files of several messages, and gives each a name of its own.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */

import { savedName } from "../../lib/file-names.js";

const STEM_MAX = 60;

/** A name that is no path, and differs from the taken ones on any file system. @param {string} name @param {Set<string>} taken */
function freeName(name, taken) {
  const safe = name.normalize().replace(/[\p{Cc}\p{Bidi_Control}/\\:*?"<>|]/gu, "_").replace(/^\.+|[. ]+$/g, "_");
  const [extension] = /(\.\w{1,12})?$/.exec(safe) ?? [""];
  const stem = [...safe.slice(0, safe.length - extension.length)].slice(0, STEM_MAX).join("");
  let free = stem + extension;
  for (let number = 2; taken.has(free.toLowerCase()); number++) free = `${stem}_${number}${extension}`;
  taken.add(free.toLowerCase());
  return free;
}

/**
 * Leaves out the files that are gone or damaged, and throws if one cannot be fetched now.
 * @param {Message[]} messages
 * @param {(message: Message, onProgress: (share: number) => void) => Promise<Blob | undefined>} fetchFile
 * @param {(share: number) => void} onProgress
 */
export async function collect(messages, fetchFile, onProgress) {
  const files = [], taken = new Set();
  for (const [at, message] of messages.entries()) {
    const blob = await fetchFile(message, (share) => onProgress((at + share) / messages.length))
      .catch((error) => error?.code === "invalid_file" ? undefined : Promise.reject(error));
    onProgress((at + 1) / messages.length);
    if (!blob) continue;
    const name = freeName(savedName(message, blob), taken);
    files.push(new File([blob], name, { type: blob.type.split(";")[0], lastModified: message.timestamp }));
  }
  return files;
}
