// Clients of martlet-calls.js around a model of the server, with a virtual clock and fake WebRTC. Keys are real.

import { signatureKeyPair } from "../../Sources/Web/mls/crypto.js";
import { Calls } from "../../Sources/Web/sdk/calls/martlet-calls.js";
import { founded } from "../../Sources/Web/sdk/e2ee/core/group-state.js";
import { CallMembers } from "../../Sources/Web/sdk/e2ee/groups/call-members.js";
import { encode } from "../../Sources/Web/sdk/e2ee/base/encoding.js";
import { Session } from "../../Sources/Web/sdk/e2ee/groups/session.js";
import { Emitter } from "../../Sources/Web/sdk/emitter.js";
import { MartletError } from "../../Sources/Web/sdk/errors.js";
import { fakeBrowser } from "./call-browser.js";

export const GROUP = "0a1b2c3d-0000-4000-8000-00000000abcd";

/** One group's call, as docs/protocol.md describes it. Seats do not time out. */
export class Server {
  clients = [];
  call;
  /** Every frame from a client. */
  log = [];
  /** Returns the frames that a client gets in place of this one. */
  tamper = (frame, _client) => [frame];

  #version = 0;
  gone = new Set();

  send(client, frame) {
    if (!client.isOnline) return;
    for (const each of this.tamper(structuredClone(frame), client)) queueMicrotask(() => client.calls.receive(each));
  }

  broadcast() {
    this.call.version = ++this.#version;
    for (const client of this.clients) this.send(client, this.#describe(client));
    if (this.call.state !== "ended") return;
    this.gone.add(this.call.call_id);
    this.call = undefined;
  }

  unseat(isGone) {
    for (const seat of this.call.seats.filter(isGone)) this.gone.add(seat.session_id);
    this.call.seats = this.call.seats.filter((seat) => !isGone(seat));
  }

  receive(client, frame) {
    this.log.push(frame);
    const response = this[frame.type](client, frame) ?? { type: "ok" };
    if (frame.ref) this.send(client, { ...response, ref: frame.ref });
  }

  call_join(client, { call_id, session_id, video, hello, move }) {
    const { user_id } = client;
    if (this.gone.has(call_id) || this.gone.has(session_id)) return refusal("call_ended");
    if (this.call && this.call.call_id !== call_id) return refusal("call_active", { call_id: this.call.call_id });
    const start = { started_by: user_id, started_at: 0, ring_until: 45_000, seats: [], timed_out: [], silent: [] };
    const call = this.call ??= { type: "call", conversation_id: GROUP, call_id, state: "ringing", video, ...start };
    if (!call.seats.some((seat) => seat.session_id === session_id)) {
      const own = call.seats.find((seat) => seat.user_id === user_id);
      if (own && own.device_id !== client.device_id && !move) return refusal("call_answered");
      if (!own && call.seats.length === 8) return refusal("call_full");
      this.unseat((seat) => seat === own);
      call.seats.push({ user_id, device_id: client.device_id, session_id, video, hello });
      call.silent.push(user_id);
      if (call.seats.length > 1) call.state = "active";
      this.broadcast();
    }
    return { ...this.#describe(client), ice_servers: [{ urls: "turn:relay.test", username: `${this.log.length}` }] };
  }

  call_leave(_, { session_id }) {
    if (!this.call?.seats.some((seat) => seat.session_id === session_id)) return;
    this.unseat((seat) => seat.session_id === session_id);
    if (!this.call.seats.length) Object.assign(this.call, { state: "ended", reason: "ended" });
    this.broadcast();
  }

  call_alive(_, { session_id }) {
    if (!this.call?.seats.some((seat) => seat.session_id === session_id)) return refusal("call_ended");
  }

  call_decline({ user_id }) {
    this.call?.silent.push(user_id);
    if (this.call) this.broadcast();
  }

  call_get() {
    return this.call ? { ...this.call, ring: false } : refusal("not_found");
  }

  call_signal(_, { session_id, ...signal }) {
    const seat = this.call?.seats.find((each) => each.session_id === signal.to_session);
    const to = this.clients.find(({ device_id }) => device_id === seat?.device_id);
    if (to) this.send(to, { ...signal, from_session: session_id });
  }

  #describe({ user_id }) {
    return { ...this.call, ring: !this.call.silent.includes(user_id) };
  }
}

const refusal = (code, more) => ({ type: "error", code, message: code, status: 409, ...more });

export class Client {
  isOnline = true;
  /** Its latest call. */
  call;
  /** The conversation as this device has stored it, once it knows it to be encrypted. */
  session;
  pins = new Map();
  /** The response to `GET /v1/server`. */
  about = {};

  constructor(server, user_id) {
    this.server = server;
    this.user_id = user_id;
    this.device_id = user_id + server.clients.push(this);
    this.emitter = new Emitter();
    this.emitter.on("call", (call) => this.call = call);
    const engine = { callMembers: () => new CallMembers(this.session, this.session) };
    this.calls = new Calls({
      self: this,
      MartletError,
      emitter: this.emitter,
      request: () => this.about,
      people: { get: (id) => id },
      places: { resolve: () => ({ id: GROUP }), remember: () => {} },
      encryption: { isEncrypted: () => !!this.session, engineForSend: () => this.session && engine },
      transport: { write: (frame) => this.isOnline && server.receive(this, frame), connection: { checkHealth() {} } },
    });
  }

  /** The other participants, such as "bob connected". */
  get peers() {
    return this.call.participants.map(({ user_id, state, refusal }) => `${user_id} ${refusal ?? state}`);
  }

  async dial(options) {
    this.call = await this.calls.call(GROUP, options);
  }

  reconnect() {
    this.isOnline = true;
    this.calls.receive({ type: "welcome" });
  }
}

/** Gives each client its own copy of a group with all of them. */
export async function encrypt(clients) {
  const proofs = [];
  for (const client of clients) {
    const { user_id, device_id } = client, signatureKeys = await signatureKeyPair();
    client.identity = { key: encode(signatureKeys.publicKey), device: { signatureKeys } };
    proofs.push({ user_id, device_id, signature_key: client.identity.key, account_key: "key of " + user_id });
  }
  for (const client of clients) {
    const contacts = { pins: (users) => users.map((user) => client.pins.get(user)) };
    const session = client.session = new Session({ host: client, identity: client.identity, contacts }, GROUP);
    session.roster = { devices: new Map(proofs.map((proof) => [proof.signature_key, { ...proof }])), users: new Map() };
    session.admissions = founded(clients.map(({ user_id }) => user_id), 0);
    session.copy = () => session.forgetPins();
    session.use = () => Promise.resolve();
  }
}

/** `play` gets the server, the fake browser, and a client for each name. */
export function callTest(name, users, play) {
  Deno.test(name, async () => {
    const browser = fakeBrowser(), server = new Server();
    try {
      await play({ server, browser, pass: browser.pass }, ...users.split(" ").map((user) => new Client(server, user)));
    } finally {
      for (const client of server.clients) client.emitter.emit("state", "closed");
      await browser.pass(0);
      browser.restore();
    }
  });
}
