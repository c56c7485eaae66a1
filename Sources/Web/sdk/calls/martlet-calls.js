// The entry point of /martlet-calls.js, which martlet.js loads at the first call. It follows the calls of all of a
// client's conversations. docs/encryption-protocol.md describes how they are secured.

import { isTransient } from "../basics/errors.js";
import { isDirectID, isPeerOf } from "../basics/ids.js";
import { Call } from "./call.js";
import { checkEnvelope, checkView } from "./frames.js";
import { Requests } from "./requests.js";

/** @import * as T from "../martlet-types.d.ts" */
/** @import { Json } from "../types.d.ts" */
/** @import { Seat } from "./seat.js" */
/** @import { Host, View } from "./types.d.ts" */

const TICK_MS = 200;
const CALLS_MAX = 256, ENDED_MAX = 1_024;
const REASONS = ["ended", "missed", "declined"];

export class Calls {
  #host;
  #requests;
  /** Those that have not ended, by conversation. @type {Map<string, Call>} */
  #calls = new Map();
  /** The latest version of each of them during this connection. @type {Map<string, number>} */
  #versions = new Map();
  /** The conversation and ID of each call that has ended. @type {Set<string>} */
  #ended = new Set();
  /** @type {Seat[]} */
  #leftSeats = [];
  /** @type {ReturnType<typeof setInterval> | undefined} */
  #timer;
  #isClosed = false;

  /** @param {Host} host */
  constructor(host) {
    this.#host = host;
    this.#requests = new Requests((frame) => {
      this.#keepTicking();
      host.transport.write(frame);
    });
    host.onFrame = (frame) => this.receive(frame);
    host.emitter.on("state", (state) => state === "connecting" || state === "online" || this.#close());
    // In Chromium, even a capturing `pagehide` listener would run after the transport's, which closes the connection.
    host.transport.onHide = () => this.#hangUp();
  }

  /** @type {T.Chat["call"]} */
  async call(place, options) {
    const { places } = this.#host, { id, peer } = await places.resolve(place);
    places.remember({ conversation_id: id, peer_id: peer });
    const known = this.#calls.get(id);
    return await this.#join(known ?? this.#add(id), options).catch((error) => {
      // The end of the known call may have been missed.
      if (!known || error.code !== "call_ended" || !error.status) throw error;
      return this.#join(this.#calls.get(id) ?? this.#add(id), options);
    });
  }

  /** @type {T.Chat["currentCall"]} */
  async currentCall(place) {
    const { id } = await this.#host.places.resolve(place);
    await this.#ask(id);
    const call = this.#calls.get(id);
    return call?.view && call.api;
  }

  /** Takes every frame. Those of calls have not been checked. @param {Json} frame */
  receive(frame) {
    if (this.#isClosed) return;
    const { type, conversation_id, event } = frame;
    if (type === "call") this.#show(checkView(frame), !!frame.ref);
    if (type === "call_signal") {
      const envelope = checkEnvelope(frame);
      this.#calls.get(envelope?.conversation_id)?.receiveSignal(envelope);
    }
    if (type === "group" && event === "call_ended") this.#end(conversation_id, frame.call_id, frame.reason);
    // A former member is not told of the call's end.
    if (type === "group" && ["removed", "left", "deleted"].includes(event)) {
      const isOwn = (frame.user_ids ?? [frame.actor]).includes(this.#host.self.user_id) || event === "deleted";
      if (isOwn) this.#calls.get(conversation_id)?.reconnected();
    }
    if (type === "welcome") {
      this.#versions.clear();
      this.#requests.hurry();
      for (const call of this.#calls.values()) call.reconnected();
    }
    this.#requests.receive(frame);
  }

  /** @param {Call} call @param {T.CallOptions | undefined} options */
  async #join(call, options) {
    const { isAnnounced } = call;
    call.isAnnounced = true;
    try {
      await call.join(options);
      return call.api;
    } catch (error) {
      call.isAnnounced = isAnnounced;
      if (!call.view) call.end();
      throw error;
    }
  }

  /** @param {string} id */
  #add(id) {
    let asking = new AbortController();
    const call = new Call(this.#host, this.#requests, this.#leftSeats, id, {
      onJoin: () => this.#hangUp(),
      onDoubt: () => {
        asking.abort();
        asking = new AbortController();
        this.#ask(id, asking.signal).catch(() => {});
      },
      onEnd: (reason) => {
        asking.abort();
        this.#calls.delete(id);
        this.#versions.delete(id);
        // Otherwise the call may be going on, for example without a user who can be added again.
        if (reason === "left" && call.view) this.#rememberEnd(id, call.call_id);
      },
    });
    this.#calls.set(id, call);
    this.#keepTicking();
    if (this.#isClosed) call.end();
    return call;
  }

  /** @param {View | undefined} view @param {boolean} isResponse A response does not say whether to ring. */
  #show(view, isResponse) {
    if (!view) return;
    const { conversation_id: id, call_id, version, started_by } = view, self = this.#host.self.user_id;
    if (view.state === "ended") return this.#end(id, call_id, view.reason);
    if (this.#ended.has(id + call_id) || version < Number(this.#versions.get(id))) return;
    if (isDirectID(id) && started_by !== self && !isPeerOf(id, self, started_by)) return;
    const earlier = this.#calls.get(id);
    if (earlier?.view && earlier.call_id !== call_id) this.#end(id, earlier.call_id, "ended");
    if (!this.#calls.has(id) && this.#calls.size >= CALLS_MAX) return;
    this.#versions.set(id, version);
    const call = this.#calls.get(id) ?? this.#add(id);
    call.show(isResponse ? { ...view, ring: !!call.view?.ring } : view);
    this.#announce(call);
  }

  /** An application registers its listener after it has connected, when a call may be ringing already. @param {Call} call */
  #announce(call) {
    const { emitter, people } = this.#host;
    if (call.isAnnounced || !call.view || !emitter.isObserved("call")) return;
    call.isAnnounced = true;
    people.get(call.view.started_by);
    emitter.emit("call", call.api);
  }

  /** @param {string} id @param {string | undefined} call_id @param {Json} reason */
  #end(id, call_id, reason) {
    const call = this.#calls.get(id);
    if (call && call.call_id === call_id) call.end(REASONS.includes(reason) ? reason : "ended");
    this.#rememberEnd(id, call_id);
  }

  /** @param {string} id @param {string | undefined} call_id */
  #rememberEnd(id, call_id) {
    this.#ended.add(id + call_id);
    for (const oldest of this.#ended) {
      if (this.#ended.size <= ENDED_MAX) break;
      this.#ended.delete(oldest);
    }
  }

  /** A response with a call is shown like any other frame. @param {string} conversation_id @param {AbortSignal} [signal] */
  async #ask(conversation_id, signal) {
    const known = this.#calls.get(conversation_id), wasDescribed = !!known?.view;
    await this.#requests.send({ type: "call_get", conversation_id }, { signal }).catch((error) => {
      if (isTransient(error.code) || error.code === "closed") throw error;
      if (wasDescribed) known.end();
    });
  }

  #keepTicking() {
    this.#timer ??= setInterval(() => this.#tick(), TICK_MS);
  }

  #tick() {
    const { connection } = this.#host.transport;
    this.#requests.tick();
    for (const call of this.#calls.values()) {
      call.tick();
      this.#announce(call);
      // After a change of network, media cannot come back until the dead socket is noticed.
      if (call.isJoined) connection.checkHealth(true);
    }
    if (this.#calls.size || !this.#requests.isEmpty) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #hangUp() {
    for (const call of this.#calls.values()) call.hangUp();
  }

  #close() {
    this.#hangUp();
    for (const call of this.#calls.values()) call.end();
    this.#isClosed = true;
    this.#requests.close();
    this.#tick();
  }
}
