// What becomes of a live message if the engine fails to open it.

import assert from "node:assert/strict";
import { Incoming } from "../../Sources/Web/sdk/receiving/incoming.js";
import { test } from "./virtual-time.js";

const FRAME = { type: "message", conversation_id: "c", message_id: "m", seq: 1, message_type: "encrypted" };
const LOCKED = { code: "keys_locked" }, UNAUTHENTICATED = { code: "unauthenticated", status: 401 };

const CASES = {
  "is opened again if the device was locked meanwhile": [[LOCKED], undefined],
  "is opened again after the token was rejected": [[UNAUTHENTICATED, UNAUTHENTICATED], undefined],
  "does not hold up its chat if it always needs the keys": [[LOCKED, LOCKED], "unsupported"],
};

for (const [name, [errors, unreadable]] of Object.entries(CASES)) {
  test(`a message ${name}`, async (pass) => {
    const due = [...errors], receive = (frame) => due.length ? Promise.reject(due.shift()) : frame;
    const encryption = { engine: () => ({ reading: { receive } }), log: { failed: () => () => {} } };
    const incoming = new Incoming({}, { learn: () => true, since: () => 0 }, encryption), delivered = [];
    incoming.frame(FRAME, (frame) => delivered.push(frame.unreadable));
    await pass(1_000);
    assert.deepEqual([delivered, incoming.hasFailed], [[unreadable], !!unreadable]);
  });
}
