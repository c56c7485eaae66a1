// The methods of `chat` that upload files and link to them.

/** @import { Chat } from "./martlet-types.d.ts" */
/** @import { Parts } from "./types.d.ts" */

import { segment } from "./encoding.js";

/** @param {Parts} parts @returns {Pick<Chat, "upload" | "link" | "stream">} */
export function filesAPI(parts) {
  const { places, encryption, uploader } = parts;
  return {
    async upload(file, { to, require_encryption, ...options } = {}) {
      const engine = to
        ? await encryption.engineForUpload(await places.resolve(to), require_encryption)
        : require_encryption && await encryption.engine(true);
      if (engine) return engine.files.upload(file, options);
      const uploaded = await uploader.upload(file, options);
      await (await encryption.engineIfUsed())?.files.requireNew([uploaded.media_id]);
      return uploaded;
    },

    stream: async (media_id) => (await encryption.engineIfUsed())?.files.stream(media_id),

    async link(media_id, options) {
      return await (await encryption.engineIfUsed())?.files.link(media_id, options) ?? storedLink(parts, media_id);
    },
  };
}

/** @param {Parts} parts @param {string} media_id */
export async function storedLink({ request, nodes }, media_id) {
  const { url, expires_at } = await request("GET", `/v1/media/${segment(media_id)}/link`);
  // Behind a proxy, the server may not know its public address or path prefix.
  return { url: nodes.current + url.slice(url.lastIndexOf("/v1/media/")), expires_at };
}
