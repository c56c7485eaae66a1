// When the whole client confirms a cursor, against a scripted socket.

import assert from "node:assert/strict";
import { connect, directConversation } from "../../Sources/Web/sdk/martlet.js";
import { range } from "./support.js";
import { test } from "./virtual-time.js";

const place = (peer = "bob") => ({ conversation_id: directConversation("ann", peer), message_id: "m", seq: 1 });
const message = (sender_id = "bob") => (
  { type: "message", ...place(sender_id), sender_id, recipient_id: "ann", message_type: "text", timestamp: 1 }
);
const EDIT = { type: "update", ...place(), change: "edited", content: "new" };
const cursor = (cursor) => ({ type: "cursor", cursor });

function scenario(name, body, welcome = { accepts_confirm: true }) {
  test(name, async (pass) => {
    const written = [], real = { setInterval }, { error } = console;
    let socket;
    const emit = (frame) => socket.onmessage({ data: JSON.stringify(frame) });
    console.error = () => {};
    globalThis.setInterval = (tick, ms) => void setTimeout(() => (tick(), setInterval(tick, ms)), ms);
    globalThis.fetch = () =>
      Promise.resolve({
        ok: true,
        status: 200,
        headers: new Headers({ "content-type": "application/json", "martlet-cluster": "ours" }),
        text: () => "{}",
      });
    globalThis.WebSocket = function () {
      setTimeout(() => emit({ type: "welcome", user_id: "ann", ...welcome }), 1);
      return socket = {
        send: (text) => /ping/.test(text) ? emit({ type: "pong" }) : written.push(JSON.parse(text)),
        close() {},
      };
    };
    try {
      const token = `x.${btoa('{"sub":"ann"}')}.y`;
      const [chat] = await Promise.all([connect({ url: "http://node", token, encryption: false }), pass(10)]);
      await body({
        chat,
        pass,
        receive: (...frames) => (frames.forEach(emit), pass(1)),
        written: () => written.map((frame) => frame.cursor ?? frame.status),
        disconnect: () => socket.onclose({ code: 1006 }),
      });
      chat.close();
    } finally {
      Object.assign(globalThis, real);
      console.error = error;
    }
  });
}

scenario("a cursor is confirmed after the receipts, then every five seconds, and at the end", async (rig) => {
  rig.chat.on("message", () => {});
  await rig.receive(
    message(),
    { type: "group", ...place("cleo"), event: "pinned" },
    { type: "gone", ...place("dan"), from_seq: 1, up_to_seq: 2 },
    { ...message("eve"), sender_id: "ann", recipient_id: "eve" },
    { type: "sync_done", cursor: "a" },
  );
  await rig.receive(cursor("b"), cursor("c"));
  assert.deepEqual(rig.written(), [...Array(4).fill("delivered"), "a"]);
  await rig.pass(7_000);
  await rig.receive(cursor("d"));
  rig.chat.close();
  assert.deepEqual(rig.written().slice(4), ["a", "c", "d"]);
});

scenario("a connection that does not accept confirmations gets none", async ({ receive, written }) => {
  await receive(cursor("a"));
  assert.deepEqual(written(), []);
}, {});

scenario("a message without a listener prevents it", async ({ receive, written }) => {
  await receive(message(), cursor("a"));
  assert.deepEqual(written(), []);
});

scenario("so does an edit that came before the program listened", async ({ chat, receive, written }) => {
  await receive(EDIT, cursor("a"));
  for (const event of ["message", "update"]) chat.on(event, () => {});
  await receive(cursor("b"));
  assert.deepEqual(written(), []);
});

for (const event of ["message", "update", "checkpoint"]) {
  scenario(`it waits for a listener of ${event}`, async ({ chat, receive, written, pass }) => {
    const { promise, resolve } = Promise.withResolvers();
    chat.on("message", () => {});
    chat.on(event, () => promise);
    await receive(event === "message" ? message() : EDIT, cursor("a"));
    await pass(7_000);
    assert.deepEqual(written(), []);
    resolve();
    await pass(1);
    assert.equal(written().at(-1), "a");
  });
}

for (const [event, expected] of [["update", []], ["checkpoint", ["b"]]]) {
  scenario(`a failed listener of ${event} prevents it`, async ({ chat, receive, written }) => {
    chat.on("message", () => {});
    const stop = chat.on(event, () => Promise.reject(new Error("the disk is full")));
    await receive(EDIT, cursor("a"));
    stop();
    await receive(cursor("b"));
    assert.deepEqual(written(), expected);
  });
}

scenario("a cursor is not confirmed on another connection", async ({ chat, receive, written, pass, disconnect }) => {
  chat.on("update", () => new Promise((resolve) => setTimeout(resolve, 2_000)));
  await receive(EDIT, cursor("a"));
  disconnect();
  await pass(3_000);
  await receive(cursor("b"));
  assert.deepEqual(written(), ["b"]);
});

scenario(
  "receipts that met the rate limit are repeated slowly, and first",
  async ({ chat, receive, written, pass }) => {
    chat.on("message", () => {});
    await receive(...range(1, 100).map((number) => message("user" + number)));
    await pass(100);
    await receive({ type: "error", code: "rate_limited", message: "" }, cursor("a"));
    assert.equal(written().length, 110);
    await pass(2_000);
    assert.deepEqual(written().slice(200), ["a"]);
  },
);
