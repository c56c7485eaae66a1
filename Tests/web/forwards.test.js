// Forwards that wait in a browser's outbox for their files.

import assert from "node:assert/strict";
import { test } from "./virtual-time.js";

// The modules decide whether they are in a browser when they load.
globalThis.document = {};
const { Outbox } = await import("../../Sources/Web/sdk/sending/outbox.js");
const { Uploader } = await import("../../Sources/Web/sdk/sending/upload.js");
const { Files } = await import("../../Sources/Web/sdk/e2ee/files/files.js");
delete globalThis.document;

/** An outbox whose server copies every file except "broken". */
function tab(isOpen, records = new Map()) {
  const frames = [], shared = [];
  const outbox = new Outbox({
    self: { user_id: "ann" },
    request: (_, path) => path.includes("broken") ? Promise.reject({ code: "unavailable" }) : { media_id: "copy" },
    store: {
      set: (key, value) => Promise.resolve(records.set(key, structuredClone(value))),
      all: (prefix) => [...records.values()].filter(({ key }) => key.startsWith(prefix)),
    },
    emitter: { emit() {} },
    transport: {
      connection: { isOpen, send: (text) => frames.push(JSON.parse(text)) },
      shareOutgoing: (record) => shared.push(structuredClone(record)),
    },
    people: { annotate: (item) => item },
    places: {
      recipient: (recipient_id) => ({ recipient_type: "user", recipient_id }),
      target: ({ recipient_id }) => ({ id: recipient_id }),
    },
    encryption: { engineIfUsed() {}, isEncrypted: () => false, isPlain: () => true },
    upload: (file) => new Uploader().upload(file),
  });
  const forward = (to, id) => outbox.send(to, "{}", { forwarded: true, copy_of: { media: [id] } });
  return { outbox, forward, records, frames, shared };
}

test("the leader and the next start send a forward with its file, also from a record of 0.6.0", async (pass) => {
  for (const placeholder of [{}, { files: [null] }]) {
    const { forward, records, shared } = tab(false), leader = tab(true), next = tab(true, records);
    forward("bob", "photo");
    const [{ item, key }] = shared;
    assert.deepEqual(records.get(key), { item, key });
    records.set(key, { key, item: { ...item, ...placeholder } });
    leader.outbox.receive({ ...item, ...placeholder }, key);
    await next.outbox.restore();
    next.outbox.flush();
    await pass(10);
    for (const { frames } of [leader, next]) assert.deepEqual(frames.map(({ media }) => media), [["copy"]]);
  }
});

test("files that keep failing block no other chat", async (pass) => {
  const { forward, frames } = tab(true);
  for (const to of ["bob", "cat", "dan"]) forward(to, "broken");
  forward("eve", "photo");
  await pass(5_000);
  assert.deepEqual(frames.map(({ recipient_id }) => recipient_id), ["eve"]);
});

Deno.test("a copy does not take the key of a later upload that got the same ID", async () => {
  const item = { client_message_id: "forward", copy_of: { media: ["photo"] }, media: ["copy"] };
  const attach = (origin) => new Files({}, { get: () => [{ key: "secret", origin }] }).attach(item);
  await assert.rejects(attach("other0"), { code: "invalid_file" });
  assert.equal((await attach("forward0"))[0].key, "secret");
});
