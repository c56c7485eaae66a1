// The service worker's notifications under WebKit's rules: a tag replaces nothing, and a young notification cannot be closed.

import assert from "node:assert/strict";

const listeners = {}, timers = [];
let shown = [], now = 0;

const registration = {
  getNotifications: ({ tag }) => Promise.resolve(shown.filter((each) => !tag || each.tag === tag)),
  showNotification(_title, options) {
    const shownAt = now;
    const close = () => now - shownAt >= 30_000 && (shown = shown.filter((each) => each.close !== close));
    shown.push({ ...options, close });
  },
};

/** Runs `work` with these globals, which other test files must not meet. */
async function withGlobals(globals, work) {
  const before = Object.keys(globals).map((name) => [name, Object.getOwnPropertyDescriptor(globalThis, name)]);
  for (const [name, value] of Object.entries(globals)) {
    Object.defineProperty(globalThis, name, { value, configurable: true });
  }
  try {
    await work();
  } finally {
    for (const [name, property] of before) {
      if (property) Object.defineProperty(globalThis, name, property);
      else delete globalThis[name];
    }
  }
}

const test = (name, work) =>
  Deno.test(name, () =>
    withGlobals({
      self: { registration, addEventListener: (type, listener) => listeners[type] = listener },
      navigator: { userAgent: "Mozilla/5.0 (iPhone)" },
      caches: { has: () => Promise.resolve(false), open: () => Promise.reject(new Error("no catalogue")) },
      setTimeout: (run, delay) => timers.push({ run, at: now + delay }),
      PAGE_FILES: [],
      ON_DEMAND_FILES: [],
      RARE_FILES: [],
    }, async () => {
      await import("../../Sources/Web/app/worker.js");
      shown = [];
      timers.length = 0;
      await work();
    }));

const tell = (data) =>
  new Promise((waitUntil) => listeners.message({ data: { conversation_id: "c", ...data }, waitUntil }));
const bodies = () => shown.map(({ body }) => body);

function pass(milliseconds) {
  now += milliseconds;
  for (const { run, at } of timers) if (at <= now) run();
}

test("a chat's notification replaces the one before it", async () => {
  await tell({ type: "message", body: "one" });
  await tell({ type: "message", body: "elsewhere", conversation_id: "d" });
  pass(60_000);
  await tell({ type: "message", body: "two" });
  assert.deepEqual(bodies(), ["elsewhere", "two"]);
});

test("a short ring gives way to the missed call as soon as WebKit allows it", async () => {
  await tell({ type: "call", call_id: "short", state: "ringing" });
  await tell({ type: "call", call_id: "short", state: "missed" });
  pass(31_000);
  assert.deepEqual(bodies(), ["Missed call"]);
});

test("if the worker has ended before that, reading the chat closes both, but not a later ring", async () => {
  for (const [call_id, state] of [["first", "ringing"], ["first", "missed"], ["second", "ringing"]]) {
    await tell({ type: "call", call_id, state });
  }
  timers.length = 0;
  pass(60_000);
  await tell({ type: "clear", seq: 1 });
  assert.deepEqual(shown.map(({ data }) => data.call_id), ["second"]);
});

const push = (data) => new Promise((waitUntil) => listeners.push({ data: { json: () => data }, waitUntil }));

test("a push for a call that has stopped ringing still shows something, and then closes it", async () => {
  for (const state of ["stopped", "ringing"]) {
    await push({ type: "call", conversation_id: "stopped", call_id: "late", state, title: "Ann" });
    assert.deepEqual(shown.map(({ silent, data }) => [silent, data.isRinging]), [[true, false]], state);
    pass(31_000);
    assert.deepEqual(shown, [], state);
  }
});

test("a notification follows its own message, and the server cannot write its edit", async () => {
  const clear = { type: "clear", conversation_id: "changes", seq: 0, changed_seq: 5 };
  await tell({ type: "message", conversation_id: "changes", seq: 5, body: "first" });
  const steps = [
    [tell, { change: "deleted", changed_seq: 4 }, ["first"]],
    [tell, { change: "deleted", conversation_id: "other" }, ["first"]],
    [tell, { change: "reaction", user_id: "bob" }, ["first"]],
    [tell, { change: "edited", body: "second" }, ["second"]],
    [push, { change: "edited", body: "forged" }, ["New message"]],
    [push, { change: "deleted" }, []],
    [tell, { change: "edited", body: "third" }, []],
  ];
  for (const [deliver, fields, expected] of steps) {
    await deliver({ ...clear, ...fields });
    pass(31_000);
    assert.deepEqual(bodies(), expected, JSON.stringify(fields));
  }
});

test("a message that is reported after it was read or deleted shows no text", async () => {
  const conversation_id = "late";
  await tell({ type: "clear", conversation_id, seq: 1 });
  await tell({ type: "clear", conversation_id, seq: 0, changed_seq: 2, change: "deleted" });
  for (const seq of [3, 2, 1]) await tell({ type: "message", conversation_id, seq, body: "text " + seq });
  assert.deepEqual(bodies().filter(Boolean), ["text 3"]);
  pass(31_000);
  assert.deepEqual(bodies(), ["text 3"]);
});

test("reactions and missed calls outlast a chat without unread messages, but not signing out", async () => {
  await tell({ type: "message", seq: 9, body: "text" });
  await tell({ type: "reaction", seq: 8, user_id: "bob", body: "liked" });
  await tell({ type: "call", call_id: "last", state: "missed" });
  pass(31_000);
  const steps = [
    [{ settled: { c: 8, d: 9 }, conversation_id: undefined }, ["text", "liked", "Missed call"]],
    [{ settled: { c: 9 }, conversation_id: undefined }, ["liked", "Missed call"]],
    [{ change: "reaction", changed_seq: 8, user_id: "bob" }, ["Missed call"]],
    [{ all: true, conversation_id: undefined }, []],
  ];
  for (const [fields, expected] of steps) {
    await tell({ type: "clear", seq: 0, ...fields });
    assert.deepEqual(bodies(), expected);
  }
});
