import assert from "node:assert/strict";
import { Nodes } from "../../Sources/Web/sdk/connection/nodes.js";
import { Places } from "../../Sources/Web/sdk/sending/places.js";
import { directConversation } from "../../Sources/Web/sdk/basics/ids.js";
import { Sender } from "../../Sources/Web/sdk/sending/sender.js";
import { test } from "./virtual-time.js";

const OVERLOADED = { code: "overloaded", message: "too busy", retry_after_ms: 500 };

/** A sender whose frames and requests end up in `written`. */
function rig(encryption = {}) {
  /** @type {{ id: string, at: number, resolve?: (sent: object) => void, reject?: (error: object) => void }[]} */
  const written = [];
  const write = (/** @type {{ client_message_id: string }} */ frame, more = {}) =>
    written.push({ id: frame.client_message_id, at: performance.now(), follows: frame.follows, ...more });
  const row = {
    conversation_id: directConversation("ann", "bob"),
    peer_id: "bob",
    title: "",
    last_seq: 0,
    last_message_preview: "",
  };
  const places = new Places({ user_id: "ann" }, () => Promise.resolve(row), {
    has: () => false,
    knownAt: () => Infinity,
  });
  const sender = new Sender({
    connection: { isOpen: true, isRunning: true, send: (text) => write(JSON.parse(text)) },
    places,
    request: (_method, _path, body) => new Promise((resolve, reject) => write(body, { resolve, reject })),
    encryption: { isEncrypted: () => false, isPlain: () => true, settled: () => false, ...encryption },
    due: (entries) => entries,
    onSettled: (entry) => (sender.remove(entry), sender.flush()),
  });
  return {
    sender,
    written,
    ids: () => written.map(({ id }) => id).join(" "),
    send(/** @type {string} */ client_message_id, /** @type {object} */ place = { user_id: "bob" }) {
      const item = { client_message_id, ...places.recipient(place) };
      sender.add({ item, to: item.recipient_id }, false);
      sender.flush();
    },
    refuse: (/** @type {string} */ id) => sender.receive({ type: "error", client_message_id: id, ...OVERLOADED }),
    confirm: (/** @type {string} */ id) => sender.receive({ type: "sent", client_message_id: id }),
  };
}

test("only the oldest refused send is retried, with a pause that grows, varies and stays short", async (pass) => {
  const { written, send, refuse, confirm } = rig(), pauses = [];
  for (const id of "abc") send(id);
  refuse("b"), refuse("c"), send("d");
  for (let attempts = 0; attempts < 40; attempts++) {
    const refusedAt = performance.now();
    written.length = 0;
    refuse("a");
    await pass(4_000);
    assert.deepEqual(written.map(({ id }) => id), ["a"]);
    pauses.push(written[0].at - refusedAt);
  }
  assert.ok(pauses[0] < 1_000 && Math.min(...pauses) >= 500 && Math.max(...pauses) > 2_000, String(pauses));
  assert.ok(new Set(pauses).size > 30);
  confirm("a"), confirm("b");
  assert.deepEqual(written.map(({ id }) => id), [..."abcd"]);
});

test("every send except a conversation's oldest says that it follows another", async (pass) => {
  const { sender, written, send, confirm } = rig();
  send("a"), send("b"), send("other", { user_id: "cat" }), send("c");
  confirm("other");
  for (const client_message_id of "abc") {
    sender.receive({ type: "error", client_message_id, code: "rate_limited", retry_after_ms: 20 });
  }
  await pass(1_000);
  confirm("a");
  assert.equal(written.map(({ id, follows }) => follows ? "+" + id : id).join(" "), "a +b other +c a b +c");
});

test("a message of a new epoch waits for the responses to those of the old one", async (pass) => {
  let epoch = 1;
  const { sender, ids, send, confirm } = rig({
    isPlain: () => false,
    seal: ({ client_message_id }) => ({
      client_message_id,
      content: JSON.stringify({ epoch, message: Math.random() }),
    }),
    settled: (_item, { code }) => code === "stale_epoch",
  });
  send("a"), send("b");
  await pass(0);
  epoch = 2, send("c");
  await pass(0);
  assert.equal(ids(), "a b");
  confirm("a");
  sender.receive({ type: "error", client_message_id: "b", code: "stale_epoch" });
  await pass(1_000);
  confirm("b");
  await pass(0);
  assert.equal(ids(), "a b b c");
});

test("a refusal does not hold up another conversation", async (pass) => {
  const { ids, send, refuse } = rig();
  send("a"), send("b", { user_id: "cat" }), refuse("a"), send("c", { user_id: "dan" });
  await pass(0);
  assert.equal(ids(), "a b c");
});

test("a send to a user waits for a refused one to their conversation", async (pass) => {
  const { ids, send, refuse } = rig();
  send("a", { conversation_id: directConversation("ann", "bob") });
  await pass(0);
  refuse("a"), send("b");
  await pass(1_000);
  assert.equal(ids(), "a a");
});

test("nothing overtakes a send that is repeated over HTTP", async (pass) => {
  const { sender, written, ids, send } = rig();
  send("a"), send("b");
  sender.receive({ type: "error", code: "invalid_request" });
  await pass(2_000);
  send("c");
  written[2].reject({ ...OVERLOADED, status: 503 });
  await pass(4_000);
  assert.equal(ids(), "a b a a");
  assert.ok(written[3].reject);
});

/** Starts a request to a node that responds with `error`. @param {object} error @param {Nodes} nodes */
function request(error, nodes = new Nodes("http://localhost")) {
  const outcome = { attempts: 0, code: "", at: 0 }, headers = new Headers({ "content-type": "application/json" });
  globalThis.fetch = () => {
    outcome.attempts++;
    return Promise.resolve({ status: 503, headers, text: () => JSON.stringify({ error }) });
  };
  nodes.call("GET", "/v1/conversations").catch(({ code }) => Object.assign(outcome, { code, at: performance.now() }));
  return outcome;
}

test("a request outlasts five minutes of overload, with few attempts", async (pass) => {
  const outcome = request(OVERLOADED);
  await pass(330_000);
  assert.ok(outcome.code === "overloaded" && outcome.at > 300_000 && outcome.attempts < 200, JSON.stringify(outcome));
});

test("other errors, and a client that has ended, give up after 20 seconds", async (pass) => {
  const unavailable = request({ ...OVERLOADED, code: "unavailable" });
  await pass(20_000);
  const ended = request(OVERLOADED, Object.assign(new Nodes("http://localhost"), { isPatient: false }));
  await pass(20_000);
  assert.deepEqual([unavailable.code, ended.code], ["unavailable", "overloaded"]);
});
