// Everything that depends on where the client's files are. This version is for /martlet.js, which is one file with
// /martlet-mls.js and /martlet-calls.js beside it. The npm package uses package/hosting.js instead.

/** @import { Json } from "./types.d.ts" */

import { isBrowser, TICK_MS } from "./clock.js";
import { failure } from "./errors.js";

const WORKER_HASH = "#beat";

/** The URL from which the default address of the API is derived. */
export const homeURL = () => import.meta.url;

let failedLoads = 0;

/** @param {URL} url */
function importFile(url) {
  // Deno would ask for permission.
  const permissions = url.protocol === "file:" && /** @type {Json} */ (globalThis).Deno?.permissions;
  if (permissions && permissions.querySync({ name: "read", path: url }).state !== "granted") throw "no permission";
  return import(url.href);
}

/**
 * @param {string[]} [nodes] If one of them served this file, only a 404 means that the bundle is missing, since any
 *   other error is a proxy's. Other hosts often answer a missing file with 403 or a page.
 * @returns {Promise<typeof import("./e2ee/martlet-mls.js")>}
 */
export async function importBundle(nodes) {
  const missing = failure("encryption_unsupported", "encryption and annotations need martlet-mls.js beside martlet.js");
  /** @type {URL | undefined} */
  let url;
  try {
    // Browsers remember a failed import.
    url = new URL("martlet-mls.js" + (failedLoads ? "?" + failedLoads : ""), import.meta.url);
    return await importFile(url);
  } catch {
    const isExpected = nodes?.some((node) => url?.href.startsWith(node + "/martlet-mls.js"));
    if (!url?.protocol.startsWith("http") || !globalThis.document && !isExpected) throw missing;
    failedLoads++;
    const response = await fetch(url).catch(() => {});
    const isThere = !response || response.status >= 429 || isExpected && response.status !== 404 ||
      response.ok && /script/.test(response.headers.get("content-type") ?? "");
    throw isThere ? failure("unavailable", "martlet-mls.js could not be loaded") : missing;
  }
}

/** @returns {Promise<typeof import("./calls/martlet-calls.js")>} */
export async function importCalls() {
  try {
    return await importFile(new URL("martlet-calls.js" + (failedLoads ? "?" + failedLoads : ""), import.meta.url));
  } catch (error) {
    failedLoads++;
    throw error;
  }
}

/** A worker that posts a message at every tick. It loads this same file, marked by a URL fragment. */
export const createTickWorker = () => new Worker(import.meta.url + WORKER_HASH, { type: "module" });

export function tickIfWorker() {
  if (!isBrowser && globalThis.location?.hash === WORKER_HASH) setInterval(() => postMessage(0), TICK_MS);
}
