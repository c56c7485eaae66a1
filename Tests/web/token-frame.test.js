import assert from "node:assert/strict";
import { Connection } from "../../Sources/Web/sdk/connection/connection.js";
import { Nodes } from "../../Sources/Web/sdk/connection/nodes.js";
import { test } from "./virtual-time.js";

const TOKEN = "the-token";
const asNode = { "martlet-cluster": "ours" };
const refusal = (status, code, headers) => () => Response.json({ error: { code } }, { status, headers });
const proxyPage = (status) => () => new Response("<h1>No</h1>", { status });
const success = () => Response.json({}, { headers: asNode });

/** How an address responds to a request with the token, and whether it accepts the WebSocket's handshake. */
const KINDS = {
  working: { check: success, accepts: true },
  rejecting: { check: refusal(401, "unauthenticated", asNode) },
  unreachable: {},
  downBehindProxy: { check: proxyPage(502) },
  draining: { check: refusal(503, "draining", asNode) },
  proxyWithoutWebSockets: { check: success },
  proxyWithOurErrors: { check: refusal(401, "unauthenticated") },
  proxyWithPassword: { check: proxyPage(401) },
};

/** A client of one address, which behaves as `seen.kind` says. */
function rig(kind) {
  const seen = { kind, urls: [], sockets: [], signedOut: undefined };
  globalThis.fetch = (url) => {
    seen.urls.push(url);
    const respond = KINDS[seen.kind].check;
    return respond ? Promise.resolve(respond()) : Promise.reject(new TypeError("Failed to fetch"));
  };
  globalThis.WebSocket = class {
    constructor(/** @type {string} */ url) {
      seen.urls.push(url);
      seen.sockets.push(this);
      const { accepts } = KINDS[seen.kind];
      setTimeout(() => accepts ? this.onopen() : this.onerror(), 10);
    }
    send(/** @type {string} */ text) {
      assert.deepEqual(JSON.parse(text), { type: "authenticate", token: TOKEN });
      this.onmessage({ data: '{"type":"welcome"}' });
    }
    close() {}
  };
  const credentials = { token: () => Promise.resolve(TOKEN), device() {}, isFixed: true };
  const connection = new Connection(new Nodes("http://a"), credentials, {}, {
    onStart() {},
    onOpen() {},
    check: (frame) => frame,
    onFrame() {},
    onLost() {},
    onSignedOut: (error) => seen.signedOut = error.code,
  });
  connection.start();
  return { connection, seen, leaks: () => seen.urls.filter((url) => url.includes(TOKEN)).length };
}

test("no outage puts the token into a URL", async (pass) => {
  const proxies = ["downBehindProxy", "proxyWithoutWebSockets", "proxyWithPassword", "proxyWithOurErrors"];
  for (const kind of ["unreachable", "draining", ...proxies]) {
    const { connection, seen, leaks } = rig(kind);
    await pass(20_000);
    assert.ok(seen.sockets.length > 3, kind);
    seen.kind = "working";
    await pass(60_000);
    assert.deepEqual([connection.isOpen, leaks()], [true, 0], kind);
    connection.stop();
  }
});

test("a token that the node rejects signs the client out", async (pass) => {
  const { seen, leaks } = rig("rejecting");
  await pass(20);
  assert.deepEqual([seen.signedOut, leaks()], ["unauthenticated", 0]);
});
