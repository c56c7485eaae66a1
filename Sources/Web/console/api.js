// Requests to the port that served the console.

/** @typedef {Record<string, any>} Json */

import { administratorToken, isAdministrator } from "./administrator.js";

const TOKEN_KEY = "martlet admin token";
const WITH_PROGRESS = "?progress=1";

export class RequestError extends Error {
  /** @param {string} message @param {number} status Zero if the node did not respond. */
  constructor(message, status) {
    super(message);
    this.status = status;
  }
}

/** Keeps the token for this tab only. @param {string} token */
export function signIn(token) {
  sessionStorage.setItem(TOKEN_KEY, token.trim());
}

/** Fills a path's placeholders with escaped IDs. @param {TemplateStringsArray} parts @param {...string} ids */
export const path = (parts, ...ids) => String.raw(parts, ...ids.map(encodeURIComponent));

/** @param {string} method @param {string} target @param {Json | undefined} body @param {string | null | undefined} token */
function send(method, target, body, token) {
  // A header cannot carry other characters, and no token has them.
  const headers = token && /^[ -~]+$/.test(token) ? { authorization: "Bearer " + token } : undefined;
  const signal = AbortSignal.timeout(target.endsWith(WITH_PROGRESS) ? 3_600_000 : 40_000);
  const options = { method, headers, body: body && JSON.stringify(body), signal };
  return fetch((isAdministrator ? "./admin" : ".") + target, options).catch(() => {
    throw new RequestError("This node is not responding.", 0);
  });
}

/** The response to a request with the operator's or the administrator's token. @param {string} method @param {string} target @param {Json} [body] */
async function respond(method, target, body) {
  if (!isAdministrator) return send(method, target, body, sessionStorage.getItem(TOKEN_KEY));
  const token = await administratorToken();
  const response = await send(method, target, body, token);
  return token && response.status === 401 ? send(method, target, body, await administratorToken(token)) : response;
}

/** @param {string} method @param {string} target @param {Json} [body] @returns {Promise<Json>} */
export async function request(method, target, body) {
  if (/\/\.\.?(\/|\?|$)/.test(target)) {
    throw new RequestError("Browsers cannot request the IDs “.” and “..”. Use the martlet command.", 0);
  }
  const response = await respond(method, target, body);
  return result(response.status, await response.json().catch(() => undefined));
}

/** @param {number} status @param {Json | undefined} json */
function result(status, json) {
  if (status < 300 && json) return json;
  const message = json?.error?.message ?? `the node responded with status ${status}`;
  throw new RequestError(message[0].toUpperCase() + message.slice(1), status);
}

/** A request that may take minutes. @param {string} target @param {Json} body @param {(progress: Json) => void} report */
export async function postWithProgress(target, body, report) {
  const response = await respond("POST", target + WITH_PROGRESS, body);
  if (!response.body || response.headers.get("content-type") !== "application/x-ndjson") {
    return result(response.status, await response.json().catch(() => undefined));
  }
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let pending = "", status = 0;
  while (true) {
    const part = await reader.read().catch(() => undefined);
    if (!part || part.done) throw new RequestError("The connection was lost. Run this again to complete it.", 0);
    const lines = part.value.split("\n");
    lines[0] = pending + lines[0];
    pending = lines.pop() ?? "";
    for (const json of lines.map((line) => JSON.parse(line))) {
      if (status) return result(status, json);
      if (json.progress) report(json.progress);
      status = json.status;
    }
  }
}

/** @param {string} target */
export const get = (target) => request("GET", target);
