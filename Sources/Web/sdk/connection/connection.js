// The WebSocket to one node at a time: reconnects, fails over, and detects a dead peer.

/** @import { Credentials } from "./credentials.js" */
/** @import { Nodes } from "./nodes.js" */
/** @import { Restores } from "./restores.js" */
/** @import { Json } from "../types.d.ts" */

import { backoff, now, sleep } from "../basics/clock.js";
import { query } from "../basics/encoding.js";
import { failure, isOtherCluster, MartletError } from "../basics/errors.js";
import { Pacer } from "./pacer.js";
import { isNodesClose } from "./provenance.js";

const CLOSE_CODE = { tooLarge: 1009, draining: 4000, replaced: 4001, tokenExpired: 4002, signedOut: 4003 };
/** Not a code of the protocol: the client closed the socket, and has chosen the next node. */
const MOVED = -1;
const PING_WHEN_IDLE_MS = 10_000;
const PING_WHEN_WAITING_MS = 2_000;
const PONG_TIMEOUT_MS = 5_000;
const TOKEN_REJECTIONS_MAX = 3;
const CURSOR_REJECTIONS_MAX = 3;

/**
 * @typedef {object} ConnectionEvents
 * @property {() => void} onStart
 * @property {(node: string) => void} onOpen
 * @property {(raw: Json) => Json} check Returns the frame to act on; undefined for an invalid one.
 * @property {(frame: Json) => void} onFrame
 * @property {(wasTooLarge: boolean) => void} onLost Frames that had no response must be sent again.
 * @property {() => void} onReplaced Another connection took over this device.
 * @property {(error: MartletError) => void} onSignedOut
 * @property {(error: MartletError) => void} onOtherCluster
 */

export class Connection {
  /** Whether it is connected or trying to connect. */
  isRunning = false;
  /** Whether the last attempt to connect failed because the cluster is overloaded. */
  isOverloaded = false;
  /** The position from which the next connection resumes. @type {string | undefined} */
  cursor;

  #nodes;
  #credentials;
  #restores;
  #events;
  /** Set once the server has sent `welcome`. @type {WebSocket | undefined} */
  #socket;
  /** Changes at every `start` and `stop`, which ends the previous loop. */
  #generation = 0;
  #sentAt = 0;
  #receivedAt = 0;
  /** When the oldest unanswered ping was sent; 0 if there is none. */
  #pingedAt = 0;
  /** The node and token of the latest socket. */
  #target = { node: "", token: "" };
  /** Whether that node has sent a `draining` that is yet to be obeyed. */
  #isDraining = false;
  #drains = new Pacer();
  /** @type {(code?: number) => void} */
  #closeSocket = () => {};
  #endBackoff = () => {};

  /** @param {Nodes} nodes @param {Credentials} credentials @param {Restores} restores @param {ConnectionEvents} events */
  constructor(nodes, credentials, restores, events) {
    this.#restores = restores;
    this.#nodes = nodes;
    this.#credentials = credentials;
    this.#events = events;
    nodes.knownCluster = () => restores.clusterID;
    nodes.onLeft.add((node) => node === this.#target.node && this.#closeSocket(MOVED));
  }

  get isOpen() {
    return this.isRunning && !!this.#socket;
  }

  start() {
    const generation = ++this.#generation;
    this.isRunning = true;
    this.#events.onStart();
    this.#run(() => generation !== this.#generation);
  }

  stop() {
    this.#generation++;
    this.isRunning = false;
    this.#closeSocket();
    this.#endBackoff();
  }

  /** Reconnects without a cursor, so that the server sends all undelivered messages again. */
  resync() {
    this.cursor = undefined;
    this.#closeSocket();
  }

  /** Ends a backoff and makes a ping due, because the network may have changed. */
  wake() {
    this.#endBackoff();
    this.#sentAt = -Infinity;
  }

  /** Drops the frame if the socket is not open. @param {string} text */
  send(text) {
    if (!this.#socket) return;
    this.#socket.send(text);
    this.#sentAt = now();
  }

  /** Reports that the node keeps failing sends. */
  suspect() {
    this.#nodes.suspect(this.#target.node, this.#target.token);
  }

  /** Without another node that works, this reconnects to the same address, which may be a load balancer's. */
  async #obeyDraining() {
    if (!this.#isDraining || !this.#drains.take()) return;
    this.#isDraining = false;
    const close = this.#closeSocket;
    await this.#nodes.leave(this.#target.node, this.#target.token);
    close(MOVED);
  }

  /** Call this every second. @param {boolean} isWaiting Whether a response is outstanding. */
  checkHealth(isWaiting) {
    if (!this.#socket) return;
    this.#obeyDraining();
    if (this.#pingedAt && now() - this.#pingedAt > PONG_TIMEOUT_MS) return this.#closeSocket();
    // A client that keeps sending, as in a call, must notice a dead socket too.
    const silence = isWaiting ? PING_WHEN_WAITING_MS : PING_WHEN_IDLE_MS;
    const isOverdue = !this.#pingedAt && now() - this.#receivedAt > silence;
    if (isOverdue || now() - this.#sentAt > PING_WHEN_IDLE_MS) {
      this.#pingedAt ||= now();
      this.send('{"type":"ping"}');
    }
  }

  /** @param {() => boolean} isStopped */
  async #run(isStopped) {
    let failures = 0, rejections = 0, refusals = 0;
    while (!isStopped()) {
      const node = this.#nodes.current;
      let token, outcome = { code: 0, reason: "", wasOpen: false };
      try {
        token = await this.#credentials.token();
        const device = await this.#credentials.device(token);
        if (isStopped()) return;
        outcome = await this.#connect(node, token, device, Math.min(4_000 * (1 + failures), 20_000));
      } catch (error) {
        // No token is available now; back off and try again.
        if (isOtherCluster(error) && !isStopped()) this.#events.onOtherCluster(/** @type {MartletError} */ (error));
      }
      if (isStopped()) return;
      this.#events.onLost(outcome.code === CLOSE_CODE.tooLarge);
      if (outcome.wasOpen) failures = rejections = refusals = 0;
      if (outcome.code === MOVED) continue;
      if (outcome.code === CLOSE_CODE.replaced) {
        this.isRunning = false;
        return this.#events.onReplaced();
      }
      if (outcome.code === CLOSE_CODE.signedOut && outcome.reason === "suspended") {
        return this.#events.onSignedOut(failure("suspended", "this account is suspended"));
      }
      // If the device was removed while its node was cut off, only the refresh can tell.
      if (outcome.code === CLOSE_CODE.signedOut && !(outcome.reason === "forbidden" && this.#credentials.pinned)) {
        // A session that has only expired has another reason.
        const removed = outcome.reason === "revoked";
        const message = removed ? "this device was signed out" : "the session has ended; sign in again";
        return this.#events.onSignedOut(new MartletError({ code: "signed_out", message, removed }));
      }
      if (token && (outcome.code === CLOSE_CODE.tokenExpired || !outcome.wasOpen)) {
        const { isValid, isOverloaded = false, error, stranger } = await checkToken(this.#nodes, node, token);
        if (isStopped()) return;
        this.isOverloaded = isOverloaded;
        if (error) {
          const isFinal = this.#credentials.isFixed || error.isGone || ++rejections > TOKEN_REJECTIONS_MAX;
          if (isFinal) return this.#events.onSignedOut(error.cause);
          await this.#credentials.token(token).catch(() => {});
          if (rejections === 1) continue;
        } else if (stranger) {
          this.#events.onOtherCluster(stranger);
          // The cluster may have replaced its keys, and a new token would then be accepted.
          await this.#credentials.token(token).catch(() => {});
          if (isStopped()) return;
        }
        // The cursor may be the cause, but more often the node is shutting down.
        if (isValid && ++refusals >= CURSOR_REJECTIONS_MAX) this.cursor = undefined;
      }
      this.#nodes.failed(node);
      if (outcome.code !== CLOSE_CODE.draining) await this.#backOff(failures++);
    }
  }

  /** @param {number} failures */
  #backOff(failures) {
    const woken = new Promise((resolve) => this.#endBackoff = () => resolve(0));
    return Promise.race([sleep(backoff(failures / this.#nodes.list.length)), woken]);
  }

  /**
   * Opens a socket, and resolves when it has closed. The token goes into the first frame, which proxies do not log.
   * @param {string} node
   * @param {string} token
   * @param {string | undefined} device
   * @param {number} timeout How long to wait for `welcome`, in milliseconds.
   * @returns {Promise<{ code: number, reason: string, wasOpen: boolean }>} `wasOpen` tells whether `welcome` came.
   */
  #connect(node, token, device, timeout) {
    const restore = this.cursor ? undefined : this.#restores.parameter;
    const parameters = query({ device, cursor: this.cursor, restore, device_events: 1, auth: "frame" });
    const socket = new WebSocket(node.replace(/^http/, "ws") + "/v1/ws" + parameters);
    this.#target = { node, token };
    this.#isDraining = false;
    return new Promise((resolve) => {
      /** @type {string | undefined} */
      let lastError;
      let wasOpen = false, wasAccepted = false;
      const close = (code = 0, reason = "") => {
        clearTimeout(timer);
        socket.onopen =
          socket.onerror =
          socket.onmessage =
          socket.onclose =
            null;
        // Does not wait for the closing handshake, which a dead node never completes.
        socket.close();
        if (this.#socket === socket) this.#socket = undefined;
        resolve({ code, reason, wasOpen });
      };
      const timer = setTimeout(() => close(), timeout);
      this.#closeSocket = close;
      socket.onopen = () => {
        wasAccepted = true;
        socket.send(JSON.stringify({ type: "authenticate", token }));
      };
      // Node 22 reports a failed handshake without `close`.
      socket.onerror = () => wasAccepted || close();
      socket.onclose = ({ code, reason }) => isNodesClose(code, reason, lastError) ? close(code, reason) : close();
      socket.onmessage = ({ data }) => {
        const raw = JSON.parse(data), frame = this.#events.check(raw);
        this.#receivedAt = now();
        this.#pingedAt = 0;
        if (raw?.type === "welcome" && (!frame || device && (frame.device_id ??= device) !== device)) return close();
        if (!frame) return;
        if (frame.type === "draining") {
          this.#nodes.learn(frame.reconnect_to, true);
          this.#isDraining = true;
          return this.#obeyDraining();
        }
        lastError = frame.type === "error" ? frame.code : undefined;
        if (frame.code === "overloaded") this.#nodes.overloadedAt = now();
        if (frame.type === "welcome") {
          clearTimeout(timer);
          wasOpen = true;
          this.#socket = socket;
          this.#sentAt = now();
          this.#events.onOpen(node);
        }
        // The parameter can also recall a restore that the client has already handled.
        const isKnown = frame.type === "restored" && restore !== undefined && !this.#restores.isNew;
        if (wasOpen && !isKnown) this.#events.onFrame(frame);
      };
    });
  }
}

/**
 * Browsers do not reveal why a WebSocket was rejected, so this tries the token in an ordinary request.
 * @param {Nodes} nodes
 * @param {string} node
 * @param {string} token
 * @returns {Promise<{ isValid?: boolean, isOverloaded?: boolean, stranger?: MartletError, error?: { cause: MartletError, isGone: boolean } }>} Empty if unknown.
 */
async function checkToken(nodes, node, token) {
  const signal = AbortSignal.timeout(3_000);
  const response = await nodes.once("GET", node, "/v1/users/me/settings", token, { signal }).catch(() => {});
  const cause = response?.error;
  if (!cause) return { isValid: !!response };
  if (isOtherCluster(cause)) return { stranger: cause };
  if (!["unauthenticated", "suspended", "gone"].includes(cause.code)) {
    return { isOverloaded: cause.code === "overloaded" };
  }
  return { error: { cause, isGone: cause.code !== "unauthenticated" } };
}
