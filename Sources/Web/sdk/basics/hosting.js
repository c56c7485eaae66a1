// Everything that depends on where the client's files are. This version is for /martlet.js, which is one file with
// /martlet-mls.js and /martlet-calls.js beside it. The npm package uses package/hosting.js instead.

/** @import { Json } from "../types.d.ts" */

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
 * @param {(url: string) => boolean} [isExpected] Whether the file must be there. No failure then means that it is missing.
 * @returns {Promise<typeof import("../e2ee/martlet-mls.js")>}
 */
export async function importBundle(isExpected) {
  /** @type {URL | undefined} */
  let url;
  try {
    // Browsers remember a failed import.
    url = new URL("martlet-mls.js" + (failedLoads ? "?" + failedLoads : ""), import.meta.url);
    return await importFile(url);
  } catch (/** @type {Json} */ error) {
    const isDownload = !!url?.protocol.startsWith("http") && error instanceof TypeError;
    if (url && isDownload) {
      failedLoads++;
      if (isExpected?.(url.href) || await mayBeHosted(url)) {
        throw failure("unavailable", "martlet-mls.js could not be loaded");
      }
    } else if (url && !/no permission|not.found|cannot find/i.test(`${error.code} ${error}`)) {
      throw failure("encryption_unsupported", `martlet-mls.js failed while loading (${error})`, { is_broken: true });
    }
    throw failure("encryption_unsupported", "encryption needs martlet-mls.js beside martlet.js");
  }
}

/** An application may host only martlet.js, on a server that answers for the other file with 403 or a page. @param {URL} url */
async function mayBeHosted(url) {
  if (!isBrowser) return false;
  const response = await fetch(url).catch(() => {});
  return !response || response.status >= 429 ||
    response.ok && /script/.test(response.headers.get("content-type") ?? "");
}

/** @returns {Promise<typeof import("../calls/martlet-calls.js")>} */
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
