// The methods of `chat` that upload files, link to them and download them.

/** @import { Chat, DownloadOptions, FileSource } from "../martlet-types.d.ts" */
/** @import { Parts } from "../types.d.ts" */

import { download } from "../receiving/download.js";
import { segment } from "../basics/encoding.js";
import { failure } from "../basics/errors.js";

/** @param {Parts} parts @returns {Pick<Chat, "upload" | "link" | "download" | "stream">} */
export function filesAPI(parts) {
  const { places, encryption, uploader } = parts;
  return {
    async upload(file, { to, require_encryption, ...options } = {}) {
      const engine = to
        ? await encryption.engineForUpload(await places.resolve(to), require_encryption)
        : require_encryption && await encryption.engine();
      if (engine) return engine.files.upload(file, options);
      const uploaded = await uploader.upload(file, options);
      await (await encryption.engineIfUsed())?.files.requireNew([uploaded.media_id]);
      return uploaded;
    },

    stream: async (media_id) => (await encryption.engineIfUsed())?.files.stream(media_id),

    async link(media_id, options) {
      return await (await encryption.engineIfUsed())?.files.link(media_id, options) ?? storedLink(parts, media_id);
    },

    async download(media_id, options) {
      return await (await encryption.engineIfUsed())?.files.read(media_id, options?.onProgress, options) ??
        download(() => downloadLink(parts, media_id), options);
    },
  };
}

/** @param {Parts} parts @param {string} media_id */
async function storedLink({ request, nodes }, media_id) {
  const { url, expires_at } = await request("GET", `/v1/media/${segment(media_id)}/link`);
  // Behind a proxy, the server may not know its public address or path prefix.
  return { url: nodes.current + url.slice(url.lastIndexOf("/v1/media/")), expires_at };
}

/** Rejects once the client has ended, so that a download stops retrying. @param {Parts} parts @param {string} media_id */
export function downloadLink(parts, media_id) {
  const { error } = /** @type {Chat} */ (parts.self);
  return error ? Promise.reject(failure("closed", "the client has ended")) : storedLink(parts, media_id);
}

/**
 * A file belongs to one message, so another gets copies: new IDs for plain files, and the content of encrypted ones.
 * @param {Pick<Parts, "request" | "encryption">} parts
 * @param {FileSource} source
 * @param {DownloadOptions} options
 * @returns {Promise<{ files?: File[], media?: string[] }>}
 */
export async function copyFiles({ request, encryption }, { media, encrypted }, { signal, onProgress }) {
  const engine = await encryption.engineIfUsed(), files = [];
  if (!encrypted) {
    const copies = await Promise.all(media.map((id) => request("POST", `/v1/media/${segment(id)}/copy`)));
    media = copies.map(({ media_id }) => media_id);
    await engine?.files.requireNew(media);
    return { media };
  }
  for (const [index, id] of media.entries()) {
    // Further files are small, such as a video's still.
    const file = await engine?.files.read(id, index ? undefined : onProgress, { signal, mayReuse: true });
    if (!file) throw failure("gone", "this device lacks the file's key");
    files.push(file);
  }
  return { files };
}
