// The addresses of the cluster's nodes, and HTTP requests that fail over between them.

/** @import { Json } from "../types.d.ts" */

import { backoff, FAILING_MS, now, OVERLOAD_MS, retryPause, sleep } from "../basics/clock.js";
import { toJSON } from "../basics/encoding.js";
import { failure, isNodeFailure, isOtherCluster, isTransient, MartletError } from "../basics/errors.js";
import { homeURL } from "../basics/hosting.js";
import { Pacer } from "./pacer.js";
import { CLUSTER_HEADER, provenance } from "./provenance.js";
import { watchedFetch } from "../basics/watched-fetch.js";

const RETRY_FOR_MS = 20_000;
const TIMEOUT_MS = { request: 12_000, longPoll: 37_000, upload: 40_000, probe: 3_000, candidate: 2_000 };
const CANDIDATES_MAX = 3;
/** For this long after an `overloaded`, slow responses and `unknown` are put down to the overload. */
const OVERLOAD_MEMORY_MS = 10_000;
/** These requests wait for something other than the cluster. */
const SLOW_PATHS = /wait_ms|preview|oidc/;

/**
 * @typedef {object} CallOptions
 * @property {Json} [body]
 * @property {(rejected: string) => Promise<string>} [token] Returns a token other than the rejected one.
 * @property {Record<string, string>} [headers]
 * @property {AbortSignal} [signal]
 * @property {boolean} [isTus] The body is sent as it is, and the result is the response's headers.
 * @property {(result: Json) => unknown} [isValid] Any other result counts as a proxy's page.
 * @property {boolean} [isOnce] The request is not repeated if its outcome is unknown.
 */

/** The URL that `/v1/...` is appended to. Servers advertise their WebSocket URL. @param {string} url */
const baseURL = (url) => url.replace(/^ws/, "http").replace(/(\/v1\/ws)?\/*$/, "");

/** @param {string} url */
const isLoopback = (url) => /^https?:\/\/(localhost|127\.|\[::1\])/.test(url);

/**
 * Returns `url`, or by default the node that served this file. A file in a folder comes either from a node behind a
 * proxy with a path prefix, or from an application's own assets, with the API at the root of the origin.
 * @param {string | string[] | undefined} url
 */
export async function resolveAddress(url) {
  if (url) return url;
  if (!homeURL().startsWith("http")) throw failure("missing_field", "pass the address of a node as url");
  const folder = new URL(".", homeURL());
  if (folder.pathname === "/") return folder.origin;
  // The nodes may be down: only a definite response rules an address out.
  const [atFolder, atRoot] = await Promise.all([probe(folder.href), probe(folder.origin + "/")]);
  return atFolder ?? atRoot === false ? folder.href : folder.origin;
}

/** Whether the API is at this URL; undefined if that cannot be determined now. @param {string} base */
async function probe(base) {
  try {
    const response = await fetch(base + "v1/server", { signal: AbortSignal.timeout(TIMEOUT_MS.probe) });
    const text = await response.text();
    return response.status >= 429 ? undefined : response.ok && isJSON(response) && "sign_up" in JSON.parse(text);
  } catch {
    return undefined;
  }
}

class ForeignResponse extends Error {}

export class Nodes {
  /** Whether requests wait for the end of an overload. */
  isPatient = true;
  /** When a send or request was last refused as `overloaded`. */
  overloadedAt = -Infinity;
  /** Called with a node that was left for one that works. @type {Set<(node: string) => void>} */
  onLeft = new Set();

  /** The cluster that last welcomed this client. @type {() => string | undefined} */
  knownCluster = () => undefined;

  #pacer = new Pacer();

  /** @param {string | string[]} urls */
  constructor(urls) {
    /** The addresses that the application gave. */
    this.configured = [urls].flat().map(baseURL);
    /** All known addresses, starting with the one in use. */
    this.list = [...this.configured];
  }

  get current() {
    return this.list[0];
  }

  /**
   * Adds the addresses that a node advertised.
   * @param {string[] | undefined} urls
   * @param {boolean} arePreferred Whether the current node recommends them. The other known addresses are then kept.
   */
  learn(urls, arePreferred = false) {
    const usable = (urls ?? []).map(baseURL).filter((url) => this.#canReach(url)).sort(() => Math.random() - 0.5);
    if (!usable.length) return;
    const list = [this.current, ...usable, ...(arePreferred ? this.list : this.configured)];
    this.list = [...new Set(list)];
  }

  /** Excludes another host's loopback address, and HTTP for a client that uses HTTPS. @param {string} url */
  #canReach(url) {
    const [home] = this.configured;
    return (isLoopback(home) || !isLoopback(url)) && (home.startsWith("http:") || url.startsWith("https:"));
  }

  /** Moves on to the next node, unless another request already did. @param {string} node */
  failed(node) {
    if (node === this.current) this.list.push(...this.list.splice(0, 1));
  }

  /** Reports that a node has kept failing a send or request. @param {string} node @param {string} [token] */
  suspect(node, token) {
    if (now() - this.overloadedAt > OVERLOAD_MEMORY_MS && this.#pacer.take()) this.leave(node, token);
  }

  /**
   * Moves to another node, but only to one that serves this user. Otherwise the client keeps what service it has.
   * @param {string} node
   * @param {string} [token]
   */
  async leave(node, token) {
    const others = (/** @type {string[]} */ ...urls) => this.list.filter((url) => !urls.includes(url));
    for (const candidate of others(node).slice(0, CANDIDATES_MAX)) {
      if (await this.#serves(candidate, token)) {
        this.list = [candidate, ...others(candidate, node), node];
        return this.onLeft.forEach((listener) => listener(node));
      }
      this.list = [...others(candidate), candidate];
    }
  }

  /** Whether the node responds and, given a token, reaches the user's partition. @param {string} node @param {string} [token] */
  #serves(node, token) {
    const path = token ? "/v1/users/me/settings" : "/v1/server", signal = AbortSignal.timeout(TIMEOUT_MS.candidate);
    return this.once("GET", node, path, token, { signal }).then(({ error }) => !error, () => false);
  }

  /**
   * Makes one attempt. Throws if there is no complete response, or if it is a proxy's.
   * @param {string} method
   * @param {string} node
   * @param {string} path
   * @param {string | undefined} token
   * @param {CallOptions} options
   * @returns {Promise<{ result?: Json, error?: MartletError }>}
   */
  async once(method, node, path, token, options) {
    const { response: { ok, status, headers }, content } = await fetchOnce(method, node, path, token, options);
    const cluster = headers.get(CLUSTER_HEADER) ?? undefined;
    const error = ok ? undefined : errorIn(method === "HEAD" ? errorOfHead(status) : content?.error);
    const origin = provenance({ status, cluster, error, knownCluster: this.knownCluster() });
    const message = `HTTP status ${status} at ${node}`;
    if (origin === "other_cluster") {
      const text = `another cluster responds at ${node} (${error?.message}); if it has replaced this one, sign out`;
      return { error: failure("unavailable", text, { status: 502, reason: origin }) };
    }
    // Repeating a request that is too large for the proxy would block the outbox for good.
    if (origin === "proxy" && status === 413) return { error: failure("refused", message, { status }) };
    if (origin === "proxy" || ok && options.isValid && !options.isValid(content)) {
      throw new ForeignResponse(`: ${message}${ok && !cluster ? ", without the header Martlet-Cluster" : ""}`);
    }
    if (ok) return { result: options.isTus ? headers : content };
    return { error: new MartletError({ code: "unavailable", message, ...error, status, cluster_id: cluster }) };
  }

  /**
   * Makes one attempt, and suspects the node if the response is late.
   * @param {string} method
   * @param {string} node
   * @param {string} path
   * @param {string | undefined} token
   * @param {CallOptions} options
   */
  async #attempt(method, node, path, token, options) {
    if (options.isTus || SLOW_PATHS.test(path)) return this.once(method, node, path, token, options);
    const timer = setTimeout(() => this.suspect(node, token), FAILING_MS), controller = new AbortController();
    const abandon = (/** @type {string} */ left) => left === node && controller.abort();
    // A write waits for its response. If it were abandoned, the node could still apply it after a later one.
    if (method === "GET") this.onLeft.add(abandon);
    try {
      return await this.once(method, node, path, token, { signal: controller.signal, ...options });
    } finally {
      clearTimeout(timer);
      this.onLeft.delete(abandon);
    }
  }

  /**
   * Makes a request. Retries transient errors for up to 20 seconds, on another node if one does not respond or keeps
   * failing, and an overload for five minutes.
   * @param {string} method
   * @param {string} path
   * @param {CallOptions} options
   * @returns {Promise<Json>}
   */
  async call(method, path, options = {}) {
    const isIdempotent = !options.isOnce && (path !== "/v1/groups" || !!options.body?.request_id);
    const start = now();
    let deadline = start + RETRY_FOR_MS, rejectedToken = "";
    /** When each node began to fail this request. @type {Map<string, number>} */
    const failingSince = new Map();
    for (let attempts = 0;; attempts++) {
      const node = this.current, since = failingSince.get(node) ?? now();
      failingSince.delete(node);
      let error;
      try {
        const token = await options.token?.(rejectedToken);
        const response = await this.#attempt(method, node, path, token, options);
        if (!response.error) return response.result;
        error = response.error;
        if ((error.code === "unauthenticated" || isOtherCluster(error)) && token && !rejectedToken) {
          rejectedToken = token;
          continue;
        }
        if (!isTransient(error.code) || !isIdempotent && error.code === "unknown") throw error;
        if (error.code === "draining" || isOtherCluster(error)) this.failed(node);
        if (isNodeFailure(error.code)) {
          failingSince.set(node, since);
          if (now() - since >= FAILING_MS && node === this.current) this.suspect(node, token);
        }
      } catch (problem) {
        if (problem instanceof MartletError || options.signal?.aborted) throw problem;
        this.failed(node);
        error = failure(
          "unavailable",
          "no node responds" + (problem instanceof ForeignResponse ? problem.message : ""),
        );
        if (!isIdempotent) throw error;
      }
      let pause = error.retry_after_ms ?? backoff(attempts / this.list.length);
      if (error.code === "overloaded") {
        this.overloadedAt = now();
        pause = retryPause(error, attempts + 1);
        if (this.isPatient && now() < start + OVERLOAD_MS) deadline = now() + RETRY_FOR_MS;
      }
      if (now() + pause > deadline) throw error;
      await sleep(pause);
    }
  }
}

/** @param {Json} error */
const errorIn = (error) => typeof error?.code === "string" ? error : undefined;

/** A response to HEAD has no body. @param {number} status */
const errorOfHead = (status) => ({
  code: status === 401 ? "unauthenticated" : status < 429 ? "not_found" : "unavailable",
  message: "HTTP status " + status,
});

/** @param {Response} response */
const isJSON = (response) => !!response.headers.get("content-type")?.startsWith("application/json");

/**
 * Throws only if there is no complete response.
 * @param {string} method
 * @param {string} node
 * @param {string} path
 * @param {string | undefined} token
 * @param {CallOptions} options
 * @returns {Promise<{ response: Response, content: Json }>}
 */
async function fetchOnce(method, node, path, token, { body, headers, signal, isTus }) {
  const sent = isTus ? body : toJSON(body);
  const ms = TIMEOUT_MS[isTus && method !== "HEAD" ? "upload" : path.includes("wait_ms") ? "longPoll" : "request"];
  // A large group's commit has megabytes, for which this allows 8 KB/s.
  const timeout = ms + (isTus ? 0 : sent?.length >> 3), decoder = new TextDecoder();
  const options = {
    method,
    headers: { ...headers, ...(token && { authorization: "Bearer " + token }) },
    body: sent,
    redirect: /** @type {const} */ ("manual"),
    signal,
  };
  let text = "";
  const receive = (/** @type {Uint8Array} */ bytes) => text += decoder.decode(bytes, { stream: true });
  const response = await watchedFetch(node + path, options, timeout, () => receive);
  // A replacement for `fetch` may have no streams.
  if (!response.body) text = await response.text();
  return { response, content: text && isJSON(response) ? JSON.parse(text) : text };
}
