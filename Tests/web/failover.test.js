import assert from "node:assert/strict";
import { Connection } from "../../Sources/Web/sdk/connection/connection.js";
import { Nodes } from "../../Sources/Web/sdk/connection/nodes.js";
import { Sender } from "../../Sources/Web/sdk/sending/sender.js";
import { test } from "./virtual-time.js";

/**
 * A node's response to a send's recipient or a request's path: "ok", "silent" or an error code.
 * @typedef {(subject: string) => string} Behaviour
 */

const url = (/** @type {string} */ name) => "http://" + name;
const ok = () => "ok", silent = () => "silent";
/** @param {string} outcome @returns {Behaviour} */
const forBob = (outcome) => (subject) => subject.includes("bob") ? outcome : "ok";

/** Replaces `fetch` and `WebSocket` with these nodes. @param {Record<string, Behaviour>} behaviours */
function fakeCluster(behaviours) {
  const cluster = { sockets: [], stored: [], afterWelcome() {} };
  const refusal = (/** @type {string} */ code) => ({ code, message: code, retry_after_ms: 1_000 });
  globalThis.fetch = (address, { signal }) =>
    new Promise((resolve, reject) => {
      const { host, pathname } = new URL(address), outcome = behaviours[host](pathname);
      if (outcome === "silent") return signal.addEventListener("abort", () => reject(signal.reason));
      const ok = outcome === "ok", text = () => JSON.stringify(ok ? host : { error: refusal(outcome) });
      const headers = new Headers({ "content-type": "application/json", "martlet-cluster": "ours" });
      resolve({ ok, status: ok ? 200 : 503, headers, text });
    });
  globalThis.WebSocket = class {
    constructor(/** @type {string} */ address) {
      this.node = new URL(address).host;
      cluster.sockets.push(this);
      this.emit({ type: "welcome" });
      cluster.afterWelcome(this);
    }
    emit(/** @type {object} */ frame) {
      setTimeout(() => this.onmessage?.({ data: JSON.stringify(frame) }), 10);
    }
    send(/** @type {string} */ text) {
      const { type, recipient_id, client_message_id } = JSON.parse(text);
      if (type === "ping") return this.emit({ type: "pong" });
      const outcome = behaviours[this.node](recipient_id);
      if (outcome === "silent") return;
      if (outcome === "ok") cluster.stored.push(client_message_id);
      this.emit({
        client_message_id,
        ...(outcome === "ok" ? { type: "sent" } : { type: "error", ...refusal(outcome) }),
      });
    }
    close() {}
  };
  return cluster;
}

/** A client that connects to the first node. @param {Record<string, Behaviour>} behaviours */
function rig(behaviours, known = Object.keys(behaviours)) {
  const cluster = fakeCluster(behaviours), nodes = new Nodes(known.map(url)), token = () => Promise.resolve("token");
  const connection = new Connection(nodes, { token, device() {} }, {}, {
    onStart() {},
    onOpen: () => sender.flush(),
    check: (frame) => frame,
    onFrame: (frame) => frame.client_message_id && sender.receive(frame),
    onLost: () => sender.connectionLost(false),
  });
  const sender = new Sender({
    connection,
    places: { target: (item) => ({ id: item.recipient_id }), remember() {} },
    encryption: { isEncrypted: () => false, isPlain: () => true, settled: () => false },
    due: (entries) => entries,
    onSettled: (entry) => (sender.remove(entry), sender.flush()),
  });
  (function tick() {
    connection.checkHealth(sender.isWaiting);
    sender.checkResponses();
    setTimeout(tick, 1_000);
  })();
  connection.start();
  return Object.assign(cluster, {
    visited: () => cluster.sockets.map(({ node }) => node).join(""),
    send(/** @type {string} */ client_message_id, to = "bob") {
      sender.add({ item: { client_message_id, recipient_type: "user", recipient_id: to }, to }, false);
      sender.flush();
    },
    request(method = "GET", path = "/v1/users/bob", options = { token }) {
      const outcome = {};
      nodes.call(method, path, options).then((node) => outcome.node = node, ({ code }) => outcome.code = code);
      return outcome;
    },
  });
}

for (const failure of ["silent", "unavailable", "unknown"]) {
  test(`sends leave a node that is ${failure} for one chat, skip a dead node and keep their order`, async (pass) => {
    const { send, stored, visited } = rig({ a: forBob(failure), b: silent, c: ok });
    send("1"), send("2");
    await pass(3_000);
    send("other", "cat"), send("3");
    await pass(6_900);
    assert.deepEqual([visited(), stored], ["ac", ["other", "1", "2", "3"]]);
  });

  test(`a read leaves a node that is ${failure}, and the socket follows`, async (pass) => {
    const { request, visited } = rig({ a: () => failure, b: ok }), outcome = request();
    await pass(6_000);
    assert.deepEqual([visited(), outcome], ["ab", { node: "b" }]);
  });
}

test("the backoff for a failing node does not delay a send on the next", async (pass) => {
  Math.random = () => 0.99;
  const { send, stored, visited } = rig({ a: forBob("unavailable"), b: ok });
  send("1");
  await pass(5_200);
  assert.deepEqual([visited(), stored], ["ab", ["1"]]);
});

test("signing in leaves a failing node", async (pass) => {
  const outcome = rig({ a: () => "unavailable", b: ok }).request("POST", "/v1/sessions", {});
  await pass(6_000);
  assert.deepEqual(outcome, { node: "b" });
});

test("a write is not repeated elsewhere while the node that was left may still apply it", async (pass) => {
  const { request, visited } = rig({ a: silent, b: ok }), outcome = request("PUT");
  await pass(10_000);
  assert.deepEqual([visited(), outcome], ["ab", {}]);
  await pass(3_000);
  assert.deepEqual(outcome, { node: "b" });
});

test("a brief failure, a long poll and an upload are no reason to leave", async (pass) => {
  const a = (subject) => subject !== "bob" ? "silent" : performance.now() < 1_000 ? "unavailable" : "ok";
  const { send, request, stored, visited } = rig({ a, b: ok });
  send("1"), request("GET", "/v1/links/x?wait_ms=25000"), request("PATCH", "/v1/media/x", { isTus: true });
  await pass(20_000);
  assert.deepEqual([visited(), stored], ["a", ["1"]]);
});

for (const codes of [["overloaded"], ["rate_limited"], ["overloaded", "unknown"]]) {
  for (const action of ["send", "request"]) {
    test(`a ${action} that gets ${codes.join(" and ")} stays`, async (pass) => {
      let attempts = 0;
      const client = rig({ a: () => codes[attempts++ % codes.length], b: ok });
      action === "send" ? client.send("1") : client.request();
      await pass(40_000);
      assert.ok(attempts > 5);
      assert.equal(client.visited(), "a");
    });
  }
}

test("a partition that is down everywhere causes few reconnections, and does not delay a later move", async (pass) => {
  const behaviours = { a: forBob("silent"), b: forBob("silent") }, { send, sockets, stored } = rig(behaviours);
  send("1");
  await pass(240_000);
  assert.ok(sockets.length > 2 && sockets.length <= 10, String(sockets.length));
  Object.assign(behaviours, { a: ok, b: ok });
  await pass(50_000);
  behaviours[sockets.at(-1).node] = silent;
  send("2");
  await pass(6_000);
  assert.deepEqual(stored, ["1", "2"]);
});

for (const [name, others] of Object.entries({ no: {}, "no working": { b: silent, c: () => "unavailable" } })) {
  test(`with ${name} other node, the client keeps its connection`, async (pass) => {
    const { send, request, stored, visited } = rig({ a: forBob("unavailable"), ...others });
    send("1");
    await pass(30_000);
    send("other", "cat");
    const outcome = request("GET", "/v1/users/cat");
    await pass(100);
    assert.deepEqual([visited(), stored, outcome], ["a", ["other"], { node: "a" }]);
  });
}

test("draining moves the client at once to the node that it names", async (pass) => {
  const { sockets, visited } = rig({ a: ok, b: ok, c: ok }, ["a", "b"]);
  await pass(100);
  sockets[0].emit({ type: "draining", reconnect_to: ["ws://c/v1/ws"] });
  await pass(100);
  assert.equal(visited(), "ac");
});

for (const targets of [[], ["a"], ["b"]]) {
  test(`a node that always sends draining to [${targets}] keeps serving a client that reaches no other`, async (pass) => {
    const client = rig({ a: ok, b: silent }, ["a"]);
    client.afterWelcome = (socket) => socket.emit({ type: "draining", reconnect_to: targets.map(url) });
    for (let count = 1; count <= 40; count++) {
      client.send(String(count));
      await pass(1_000);
      assert.equal(new Set(client.stored).size, count);
    }
    assert.match(client.visited(), /^a{2,6}$/);
  });
}
