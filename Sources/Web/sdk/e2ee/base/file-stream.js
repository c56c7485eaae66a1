// Downloads an encrypted file: one chunk at a time for a player, or whole with progress.

import { CHUNK_BYTES, chunkOpener, SEALED_CHUNK_BYTES } from "./ciphers.js";
import { failure } from "./errors.js";

/** @import { Bytes, FileKey } from "../types.d.ts" */

const CACHED_MAX = 8;
const CHUNK_TIMEOUT_MS = 120_000;

const unavailable = () => failure("unavailable", "the file could not be downloaded");
export const invalidFile = () => failure("invalid_file", "the file is not the one that its sender encrypted");

/** @param {string} url @param {(share: number) => void} [onProgress] */
export async function downloadWhole(url, onProgress) {
  try {
    const response = await fetch(url), size = Number(response.headers.get("content-length")), parts = [];
    if (response.ok && !onProgress) return await response.blob();
    const reader = response.ok ? response.body?.getReader() : undefined;
    for (let part, loaded = 0; reader && (part = (await reader.read()).value);) {
      parts.push(part);
      if (size) onProgress?.(Math.min(1, (loaded += part.length) / size));
    }
    if (reader) return new Blob(parts);
  } catch { /* The node has failed. */ }
  throw unavailable();
}

/**
 * Undefined unless the message has the hashes of the file's chunks. No byte is returned before its chunk is checked.
 * @param {FileKey} key
 * @param {() => Promise<{ url: string }>} locate
 */
export async function openStream(key, locate) {
  const { size = 0 } = key, open = await chunkOpener(key);
  if (!open) return undefined;
  /** @type {Promise<{ url: string }> | undefined} */
  let link;
  /** @type {Map<number, Promise<Bytes>>} */
  const chunks = new Map();

  /** @param {number} index */
  const download = async (index) => {
    const first = index * SEALED_CHUNK_BYTES, headers = { range: `bytes=${first}-${first + SEALED_CHUNK_BYTES - 1}` };
    try {
      const { url } = await (link ??= locate());
      const response = await fetch(url, { headers, signal: AbortSignal.timeout(CHUNK_TIMEOUT_MS) });
      if (response.status === 206) return new Uint8Array(await response.arrayBuffer());
    } catch { /* The link has ended, or its node has failed. */ }
    link = undefined;
    throw unavailable();
  };

  /** @param {number} index */
  const chunkAt = (index) => {
    const chunk = chunks.get(index) ?? download(index).catch(() => download(index))
      .then(async (sealed) => await open(index, sealed) ?? Promise.reject(invalidFile()));
    chunk.catch(() => chunks.delete(index));
    chunks.delete(index);
    chunks.set(index, chunk);
    if (chunks.size > CACHED_MAX) chunks.delete(chunks.keys().next().value ?? 0);
    return chunk;
  };

  /** @param {number} offset */
  const read = async (offset) => {
    if (!(offset >= 0 && offset < size)) return new Uint8Array(0);
    const index = Math.floor(offset / CHUNK_BYTES), chunk = await chunkAt(index);
    if ((index + 1) * CHUNK_BYTES < size) chunkAt(index + 1);
    return chunk.slice(offset % CHUNK_BYTES);
  };
  return { size, read };
}
