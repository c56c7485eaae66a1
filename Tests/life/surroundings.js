// Gives each running client its own network, disk, date, passkeys and WebRTC, although all of them share one process.

import { AsyncLocalStorage } from "node:async_hooks";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import process from "node:process";
import { fakeBrowser } from "../web/call-browser.js";

const context = new AsyncLocalStorage();
const RealWebSocket = WebSocket;
export const realFetch = fetch;

export class Disk {
  #successes = 0;
  #failures = 0;
  #failsReads = false;
  hasFailed = false;

  /** Lets `after` more writes succeed, and the next `count` fail. With `failsReads`, the key store's reads count too. */
  fail(after, count, failsReads = false) {
    [this.#successes, this.#failures, this.#failsReads] = [after, count, failsReads];
  }

  read() {
    if (this.#failsReads) this.write();
  }

  write() {
    if (!this.#failures || this.#successes-- > 0) return;
    this.#failures--;
    this.hasFailed = true;
    throw Object.assign(new Error("ENOSPC: no space left on device"), { code: "ENOSPC" });
  }
}

/** Waits for the network before it connects, so that a client is back as soon as the network is. */
class Socket {
  #real;
  #isClosed = false;

  constructor(run, url) {
    run.network.then(() => {
      if (this.#isClosed) return;
      this.#real = new RealWebSocket(url);
      this.#real.onopen = (event) => this.#isClosed || run.enter(() => this.onopen?.(event));
      this.#real.onmessage = (event) => this.#isClosed || run.enter(() => this.onmessage?.(event));
      this.#real.onclose = (event) => this.#isClosed || run.enter(() => this.onclose?.(event));
      run.sockets.add(this);
    });
  }

  send(text) {
    if (!this.#isClosed) this.#real.send(text);
  }

  close() {
    this.#isClosed = true;
    this.#real?.close();
  }
}

/** One run of a client, from its start to its end. */
export class Run {
  network = Promise.resolve();
  sockets = new Set();
  peerConnections = [];
  isConnected = true;
  hasEnded = false;
  hasAppended = false;
  #plugIn;

  /** The nodes limit sign-ins by `address`. `onCrash` gets the errors that would end a real program. */
  constructor({ address, disk, accidents, authenticator, onCrash, onRequest }) {
    Object.assign(this, { address, disk, accidents, authenticator, onCrash, onRequest });
  }

  /** Calls `work`, and everything that it starts, as this client. */
  enter(work) {
    return context.run(this, work);
  }

  disconnect() {
    if (!this.isConnected) return;
    this.isConnected = false;
    this.network = new Promise((resolve) => this.#plugIn = resolve);
    for (const socket of this.sockets) {
      socket.close();
      this.enter(() => socket.onclose?.({ code: 1006, reason: "" }));
    }
    this.sockets.clear();
  }

  reconnect() {
    this.isConnected = true;
    this.#plugIn?.();
  }

  /** From now on, the client reaches neither the network nor its disk. */
  end() {
    this.hasEnded = true;
    this.disconnect();
  }

  async fetch(url, options = {}) {
    await this.network;
    const headers = { ...options.headers, "x-forwarded-for": this.address };
    const { proxyStatus: status, isHistoryStalled } = this.accidents;
    if (isHistoryStalled && /\/conversations\/[^/]+\/messages\?/.test(url)) await new Promise(() => {});
    const response = status
      ? new Response("<h1>Sign in to this network</h1>", { status, headers: { "content-type": "text/html" } })
      : await context.exit(() => realFetch(url, { ...options, headers }));
    this.onRequest?.(options.method ?? "GET", url, options.body, response);
    await this.network;
    return response;
  }
}

/** Takes only the media of the fake browser, because the nodes need the real clock. */
function addWebRTC() {
  const browser = fakeBrowser(), { MediaStream, RTCPeerConnection } = globalThis, { mediaDevices } = navigator;
  browser.restore();
  navigator.mediaDevices = mediaDevices;
  globalThis.MediaStream = MediaStream;
  globalThis.RTCPeerConnection = class extends RTCPeerConnection {
    #run = context.getStore();

    constructor(configuration) {
      super(configuration);
      this.#run.peerConnections.push(this);
    }

    enter(state) {
      this.#run.enter(() => super.enter(state));
    }
  };
}

function addPasskeys() {
  const dialog = (kind) => ({ publicKey }) =>
    Promise.resolve().then(() => context.getStore().authenticator()[kind](publicKey));
  globalThis.PublicKeyCredential = class {};
  navigator.credentials = { create: dialog("create"), get: dialog("get") };
}

function addAccidents() {
  const realNow = Date.now, realClone = structuredClone;
  Date.now = () => realNow() + (context.getStore()?.accidents.dateError ?? 0);
  // Outside browsers, the key store copies what it reads, and what it has just appended to its file.
  globalThis.structuredClone = (value, ...rest) => {
    const run = context.getStore();
    if (run?.hasAppended) run.hasAppended = false;
    else run?.disk.read();
    return realClone(value, ...rest);
  };
}

export function replaceGlobals() {
  addWebRTC();
  addPasskeys();
  addAccidents();
  globalThis.fetch = (url, options) => context.getStore().fetch(url, options);
  globalThis.WebSocket = function (url) {
    return new Socket(context.getStore(), url);
  };
  for (const name of ["openSync", "writeFileSync", "appendFileSync"]) {
    const real = fs[name];
    fs[name] = (file, ...rest) => {
      const run = context.getStore();
      const isWrite = run && typeof file === "string" && (name !== "openSync" || ["a", "w"].includes(rest[0]));
      if (isWrite && run.hasEnded) throw new Error("the program has ended");
      if (isWrite) run.disk.write();
      if (isWrite && rest[0] === "a" && file.includes(".keys")) run.hasAppended = true;
      return context.exit(() => real(file, ...rest));
    };
  }
  syncBuiltinESMExports();
  const realError = console.error;
  console.error = (...values) => context.getStore() || realError(...values);
  process.on("unhandledRejection", (error) => {
    const run = context.getStore();
    if (!run) throw error;
    if (!run.hasEnded) run.onCrash(error);
  });
}
