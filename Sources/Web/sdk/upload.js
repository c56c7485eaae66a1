// Resumable uploads with tus 1.0. Each part can go to a different node.

/** @import { Media, UploadOptions } from "./martlet-types.d.ts" */
/** @import { Credentials } from "./credentials.js" */
/** @import { Nodes } from "./nodes.js" */
/** @import { Json, Store } from "./types.d.ts" */

import { isTransient } from "./errors.js";

const UPLOADS = "/v1/media/uploads";
const MiB = 2 ** 20;

/** @param {string} text */
const base64 = (text) => btoa(String.fromCharCode(...new TextEncoder().encode(text)));

export class Uploader {
  #nodes;
  #credentials;
  #store;

  /** @param {Nodes} nodes @param {Credentials} credentials @param {Store} store */
  constructor(nodes, credentials, store) {
    this.#nodes = nodes;
    this.#credentials = credentials;
    this.#store = store;
  }

  /** @param {Json} file A File, Blob or Uint8Array. @param {UploadOptions} options @returns {Promise<Media>} */
  async upload(file, { name = file.name ?? "", type = file.type, id, signal, progress } = {}) {
    const size = file.size ?? file.length;
    const partSize = size > 32 * MiB ? 4 * MiB : MiB;
    const key = "upload " + id;
    let path = await this.#store.get(key);
    /** The state of the upload; undefined if it does not exist. @type {Headers | undefined} */
    let state = path && await this.#head(path, signal);
    while (!state?.get("media-id")) {
      const offset = Number(state?.get("upload-offset") ?? 0);
      const part = file.slice(offset, offset + partSize);
      if (state) {
        state = await this.#append(path, offset, part, signal);
      } else {
        const metadata = `filename ${base64(name)},filetype ${base64(type || "application/octet-stream")}`;
        const headers = { "upload-length": String(size), "upload-metadata": metadata };
        state = await this.#call("POST", UPLOADS, signal, headers, part);
        // Only the ID is kept, because the origin and path prefix depend on the node.
        path = UPLOADS + "/" + state.get("location")?.split("/").pop();
        if (id) await this.#store.set(key, path);
      }
      if (state) progress?.(size ? Number(state.get("upload-offset")) / size : 1);
    }
    this.#store.set(key);
    return {
      media_id: /** @type {string} */ (state.get("media-id")),
      size,
      name,
      content_type: /** @type {string} */ (type),
    };
  }

  /** @param {string} path @param {number} offset @param {BodyInit} part @param {AbortSignal} [signal] */
  async #append(path, offset, part, signal) {
    try {
      return await this.#call("PATCH", path, signal, { "upload-offset": String(offset) }, part);
    } catch (error) {
      // The upload has expired (404), or the offset is stale because a response was lost (409).
      if (![404, 409].includes(/** @type {Json} */ (error).status)) throw error;
      return this.#head(path, signal);
    }
  }

  /** @param {string} path @param {AbortSignal} [signal] */
  #head(path, signal) {
    return this.#call("HEAD", path, signal).catch((error) =>
      isTransient(error.code) ? Promise.reject(error) : undefined
    );
  }

  /**
   * @param {string} method
   * @param {string} path
   * @param {AbortSignal} [signal]
   * @param {Record<string, string>} [headers]
   * @param {BodyInit} [body]
   * @returns {Promise<Headers>}
   */
  #call(method, path, signal, headers, body) {
    return this.#nodes.call(method, path, {
      body,
      signal,
      isTus: true,
      token: this.#credentials.token,
      headers: { "tus-resumable": "1.0.0", "content-type": "application/offset+octet-stream", ...headers },
    });
  }
}
