// The mock between one device and the real node. It records what the device sends, and lets a liar alter the answers.
// Whatever address a device is told to use, only the test's own node is ever contacted.

import { Buffer } from "node:buffer";
import { randomInt } from "node:crypto";
import http from "node:http";
import { enter, outside, RealWebSocket } from "./globals.js";

const agent = new http.Agent({ keepAlive: true, timeout: 2_000 });
const CLUSTER_HEADER = "martlet-cluster";
const UPLOAD_HEADERS = ["location", "media-id", "upload-offset"];
const BARRIER = "barrier", LONG_POLL_MS = 500, CLOSED_ABNORMALLY = 1006;
/** A client that never stops asking would stop the clock for good, so its further requests in a step take time. */
const INSTANT_REQUESTS_MAX = 120, SLOW_REQUEST_MS = 200;

/** Resolves to `{ status, headers, bytes }`. */
function exchange(url, method, headers, body) {
  return outside(() =>
    new Promise((resolve, reject) => {
      const options = { method, agent, headers: { ...headers, "content-length": body.length } };
      http.request(url, options, (response) => {
        const chunks = [], { statusCode: status, headers } = response;
        response.on("data", (chunk) => chunks.push(chunk)).on("error", reject);
        response.on("end", () => resolve({ status, headers, bytes: Buffer.concat(chunks) }));
      }).on("error", reject).end(body);
    })
  );
}

const isJSON = ({ headers, bytes }) => bytes.length > 0 && headers["content-type"]?.startsWith("application/json");

/** What a response says, as one object: its JSON, or else its upload headers and its bytes. */
function statementOf(response) {
  if (isJSON(response)) return JSON.parse(response.bytes);
  const headers = Object.entries(response.headers).filter(([name]) => UPLOAD_HEADERS.includes(name));
  return { ...Object.fromEntries(headers), ...response.bytes.length && { bytes: response.bytes.toString("base64") } };
}

function responseWith(statement, original) {
  const { status } = original;
  if (isJSON(original)) return Response.json(statement, { status });
  const { bytes, ...headers } = statement;
  return new Response(bytes && status !== 204 ? Buffer.from(String(bytes), "base64") : null, { status, headers });
}

export class Line {
  /**
   * Each method is optional. `request({ site, method, path, body })` can return a `Response` in the node's place.
   * `alter(site, statement, request)` changes a response or frame in place. `route(frame, deliver)` decides when frames
   * arrive.
   */
  liar = {};
  /** The frames that the node really sent. */
  frames = [];
  #world;
  #device;
  #token;
  #cluster;
  /** Only for `X-Forwarded-For`. The node limits link requests by address, and each device has its own. */
  #address = `127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}`;
  /** The number of requests in each step. */
  #requests = new Map();
  #sockets = new Set();

  constructor(world, device) {
    this.#world = world;
    this.#device = device;
  }

  async fetch(url, { method = "GET", headers = {}, body } = {}) {
    const world = this.#world, { clock } = world;
    const bytes = Buffer.from(body instanceof Blob ? await body.arrayBuffer() : body ?? "");
    world.wire.record(this.#device, `${method} ${url}`, bytes.toString("latin1"), JSON.stringify(headers));
    if (!url.startsWith(world.url + "/") || world.hasEnded) throw new TypeError("fetch failed");
    const path = url.slice(world.url.length), site = world.api.route(method, path);
    this.#requests.set(world.step, (this.#requests.get(world.step) ?? 0) + 1);
    if (this.#requests.get(world.step) > INSTANT_REQUESTS_MAX) await clock.pass(SLOW_REQUEST_MS);
    const substitute = await this.liar.request?.({ site, method, path, body });
    if (substitute) return /html/.test(substitute.headers.get("content-type")) ? substitute : this.#asNode(substitute);
    // A long poll would stop the clock, so it becomes a short one.
    const isLongPoll = path.includes("wait_ms=");
    if (isLongPoll) await clock.pass(LONG_POLL_MS);
    const response = await this.#forward(method, path.replace(/wait_ms=\d+/, "wait_ms=0"), headers, bytes);
    const statement = statementOf(response);
    if (statement.token) this.#token = statement.token;
    this.#say(response.status < 300 ? site : "error response", statement, `${method} ${path} ${bytes}`);
    this.#cluster = response.headers[CLUSTER_HEADER];
    return this.#asNode(responseWith(statement, response));
  }

  /** The liar is the cluster itself, and so has its header, except when it serves a proxy's page. */
  #asNode(response) {
    response.headers.set(CLUSTER_HEADER, this.#cluster ?? "the liar");
    return response;
  }

  /** A request with this device's session that bypasses the SDK and the liar. */
  async call(method, path, body) {
    const headers = { authorization: "Bearer " + this.#token };
    const statement = statementOf(await this.#forward(method, path, headers, Buffer.from(JSON.stringify(body) ?? "")));
    if (body?.commit) this.#world.wire.commits.push(body);
    if (!statement.error) return statement;
    throw Object.assign(new Error(`${method} ${path}: ${statement.error.message}`), { code: statement.error.code });
  }

  #forward(method, path, headers, bytes) {
    const world = this.#world;
    world.hasTraffic = true;
    return world.clock.during(
      exchange(world.url + path, method, { ...headers, "x-forwarded-for": this.#address }, bytes),
    );
  }

  #say(site, statement, request) {
    this.#world.heard(this.#device, site, statement);
    this.liar.alter?.(site, statement, request);
  }

  openSocket(url) {
    const world = this.#world, device = this.#device;
    world.wire.record(device, url, "");
    const socket = new Socket(world, device, url, (frame) => {
      this.frames.push(structuredClone(frame));
      this.#say("frame " + frame.type, frame);
      if (this.liar.route) this.liar.route(frame, (each) => socket.deliver(each));
      else socket.deliver(frame);
    });
    this.#sockets.add(socket);
    return socket;
  }

  /** Delivers a frame that the node never sent. */
  inject(frame) {
    for (const socket of this.#sockets) socket.deliver(frame);
  }

  /** Stops the clock until the frames that are on their way have arrived. */
  drain() {
    for (const socket of this.#sockets) socket.drain();
  }

  disconnect() {
    for (const socket of this.#sockets) socket.lose(CLOSED_ABNORMALLY, "");
    this.#sockets.clear();
  }
}

/** The part of `WebSocket` that the SDK uses. */
class Socket {
  #world;
  #device;
  #real;
  #isClosed = false;
  /** Releases the clock for each response that the node still owes. */
  #awaited = new Map();

  constructor(world, device, url, onFrame) {
    this.#world = world;
    this.#device = device;
    if (!url.startsWith(world.url.replace("http", "ws") + "/") || world.hasEnded) {
      setImmediate(() => this.lose(CLOSED_ABNORMALLY, ""));
      return;
    }
    this.#await("sync_done");
    this.#real = outside(() => new RealWebSocket(url));
    this.#real.onopen = () => this.#isClosed || enter(device.scope, () => this.onopen?.());
    this.#real.onclose = ({ code, reason }) => this.lose(code, reason);
    this.#real.onerror = () => this.lose(CLOSED_ABNORMALLY, "");
    this.#real.onmessage = ({ data }) => {
      if (this.#isClosed) return;
      const frame = JSON.parse(data);
      if (frame.ref !== BARRIER) onFrame(JSON.parse(data));
      if (frame.type === "sent" || frame.type === "error" && frame.client_message_id) {
        world.hasTraffic = true;
        this.#release("send " + frame.client_message_id);
      } else if (frame.type === "error") {
        for (const name of this.#awaited.keys()) this.#release(name);
      } else {
        this.#release(frame.ref ?? frame.type);
      }
    };
  }

  #await(name) {
    if (!this.#awaited.has(name)) this.#awaited.set(name, this.#world.clock.hold());
  }

  #release(name) {
    this.#awaited.get(name)?.();
    this.#awaited.delete(name);
  }

  get #isOpen() {
    return !this.#isClosed && this.#real?.readyState === RealWebSocket.OPEN;
  }

  send(text) {
    this.#world.wire.record(this.#device, "frame", text);
    if (!this.#isOpen) return;
    const { type, client_message_id } = JSON.parse(text);
    if (type === "send") this.#await("send " + client_message_id);
    if (type === "ping") this.#await("pong");
    outside(() => this.#real.send(text));
  }

  drain() {
    if (!this.#isOpen) return;
    this.#await(BARRIER);
    outside(() => this.#real.send(JSON.stringify({ type: "ping", ref: BARRIER })));
  }

  deliver(frame) {
    if (!this.#isClosed) enter(this.#device.scope, () => this.onmessage?.({ data: JSON.stringify(frame) }));
  }

  lose(code, reason) {
    if (this.#isClosed) return;
    this.close();
    enter(this.#device.scope, () => this.onclose?.({ code, reason }));
  }

  close() {
    this.#isClosed = true;
    outside(() => this.#real?.close());
    for (const name of this.#awaited.keys()) this.#release(name);
  }
}
