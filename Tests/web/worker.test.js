// The service worker's notifications under each browser's rules. The default is WebKit, in which a tag replaces nothing
// and a young notification cannot be closed.

import assert from "node:assert/strict";

const AGENTS = { WebKit: "Mozilla/5.0 (iPhone)", Firefox: "Gecko/20100101 Firefox/153.0", Chromium: "Chrome/156.0" };
const listeners = {}, realTimeout = setTimeout;
/** `fault` makes every lookup of notifications fail or hang. */
let shown = [], timers = [], now = 0, showings = 0, engine, fault, pages;

const registration = {
  getNotifications: ({ tag }) => fault?.() ?? Promise.resolve(shown.filter((each) => !tag || each.tag === tag)),
  showNotification(title, options) {
    const closableAt = now + (engine === "WebKit" ? 30_000 : 0);
    const close = () => now >= closableAt && (shown = shown.filter((each) => each.close !== close));
    shown = [...shown.filter(({ tag }) => engine === "WebKit" || tag !== options.tag), { ...options, title, close }];
    showings++;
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

const test = (name, work, browser = "WebKit") =>
  Deno.test(name, () =>
    withGlobals({
      self: {
        registration,
        addEventListener: (type, listener) => listeners[type] = listener,
        clients: { matchAll: () => Promise.resolve(pages) },
      },
      navigator: { userAgent: AGENTS[browser] },
      caches: { has: () => Promise.resolve(false), open: () => Promise.reject(new Error("no catalogue")) },
      setTimeout: (run, delay) => timers.push({ run, at: now + delay }),
      Date: { now: () => now },
      PAGE_FILES: [],
      ON_DEMAND_FILES: [],
      RARE_FILES: [],
    }, async () => {
      await import("../../Sources/Web/app/worker.js");
      [shown, timers, engine, fault, pages] = [[], [], browser, undefined, []];
      now += 60_000;
      await work();
    }));

const tell = (data) =>
  new Promise((waitUntil) =>
    listeners.message({ data: { conversation_id: "c", ...data }, source: { id: "tab" }, waitUntil })
  );
const push = (data) => new Promise((waitUntil) => listeners.push({ data: { json: () => data }, waitUntil }));
const bodies = () => shown.map(({ body }) => body);

/** Runs the timers that come due, and the promises that each of them starts. */
async function pass(milliseconds) {
  const end = now + milliseconds;
  for (;;) {
    await new Promise((done) => realTimeout(done));
    if (!timers.some(({ at }) => at <= end)) return void (now = end);
    const { run, at } = timers.sort((a, b) => a.at - b.at).shift();
    now = at;
    run();
  }
}

test("a chat's notification replaces the one before it", async () => {
  await tell({ type: "message", body: "one" });
  await tell({ type: "message", body: "elsewhere", conversation_id: "d" });
  await pass(60_000);
  await tell({ type: "message", body: "two" });
  assert.deepEqual(bodies(), ["elsewhere", "two"]);
});

test("a short ring gives way to the missed call as soon as WebKit allows it", async () => {
  await tell({ type: "call", call_id: "short", state: "ringing" });
  await tell({ type: "call", call_id: "short", state: "missed" });
  await pass(31_000);
  assert.deepEqual(bodies(), ["Missed call"]);
});

test("if the worker has ended before that, reading the chat closes both, but not a later ring", async () => {
  for (const [call_id, state] of [["first", "ringing"], ["first", "missed"], ["second", "ringing"]]) {
    await tell({ type: "call", call_id, state });
  }
  timers.length = 0;
  await pass(60_000);
  await tell({ type: "clear", seq: 1 });
  assert.deepEqual(shown.map(({ data }) => data.call_id), ["second"]);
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
    [push, { change: "deleted", body: "forged" }, ["This message was deleted."]],
    [tell, { change: "deleted" }, []],
    [tell, { change: "edited", body: "third" }, []],
  ];
  for (const [deliver, fields, expected] of steps) {
    await deliver({ ...clear, ...fields });
    await pass(31_000);
    assert.deepEqual(bodies(), expected, JSON.stringify(fields));
  }
});

test("a message that is reported after it was read or deleted shows no text", async () => {
  const conversation_id = "late";
  await tell({ type: "clear", conversation_id, seq: 1 });
  await tell({ type: "clear", conversation_id, seq: 0, changed_seq: 2, change: "deleted" });
  for (const seq of [3, 2, 1]) await tell({ type: "message", conversation_id, seq, body: "text " + seq });
  assert.deepEqual(bodies(), ["text 3"]);
});

test("reactions and missed calls outlast a chat without unread messages, but not signing out", async () => {
  await tell({ type: "message", seq: 9, body: "text" });
  await tell({ type: "reaction", seq: 8, user_id: "bob", body: "liked" });
  await tell({ type: "call", call_id: "last", state: "missed" });
  await pass(31_000);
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

const MESSAGE = { type: "message", conversation_id: "c", message_id: "m5", seq: 5, title: "Ann" };
const CALL = { type: "call", conversation_id: "c", call_id: "ring", title: "Ann" };
const CLEAR = { type: "clear", conversation_id: "c", seq: 5 };
const DELETED = "This message was deleted.";
/** What a page has reported before, the push, and what is left a minute later. */
const PUSHES = {
  "a message": [[], MESSAGE, ["New message"]],
  "a repeat": [[MESSAGE], MESSAGE, ["New message"]],
  "a message that was read": [[CLEAR], MESSAGE, []],
  "a message that was deleted": [[{ ...CLEAR, seq: 0, changed_seq: 5, change: "deleted" }], MESSAGE, []],
  "a message that its own push calls read": [[], { ...MESSAGE, read: { c: 5 } }, ["New message"]],
  "a deletion": [[MESSAGE], { ...MESSAGE, change: "deleted" }, [DELETED]],
  "a deletion of what was dismissed": [[], { ...MESSAGE, change: "deleted" }, []],
  "a deletion of an earlier message": [[MESSAGE], { ...MESSAGE, seq: 4, change: "deleted" }, ["New message"]],
  "a reaction": [[], { ...MESSAGE, type: "reaction", user_id: "bob" }, ["Reacted to your message"]],
  "a ring": [[], { ...CALL, call_id: "new", state: "ringing" }, ["Voice call"]],
  "a missed call": [[], { ...CALL, state: "missed" }, ["Missed call"]],
  "a call that was answered": [[{ ...CALL, call_id: "a", state: "ringing" }], {
    ...CALL,
    call_id: "a",
    state: "elsewhere",
  }, []],
  "a ring after its end": [[{ ...CALL, state: "stopped" }], { ...CALL, state: "ringing" }, []],
  "a test": [[], { type: "test" }, ["New message"]],
  "an unknown type": [[], { type: "future" }, ["New message"]],
  "no object": [[], null, ["New message"]],
  "a forged clear": [[MESSAGE], CLEAR, []],
  "a forged edit": [[MESSAGE], { ...CLEAR, seq: 0, changed_seq: 5, change: "edited" }, ["New message"]],
  "a forged deletion": [[MESSAGE], { ...CLEAR, seq: 0, changed_seq: 5, change: "deleted" }, [DELETED]],
  "the end of a ring": [[], { ...CALL, call_id: "old", state: "stopped" }, []],
};

/** Delivers a push, and judges it as the browser does. */
async function judged(payload, what) {
  const before = showings;
  let atEnd;
  push(payload).then(() => atEnd = shown.length);
  await pass(3_000);
  if (engine === "Firefox") assert.ok(showings > before && shown.length, what);
  await pass(27_000);
  assert.ok(showings > before && atEnd !== undefined, what);
  if (engine === "Chromium") assert.ok(atEnd, what);
}

for (const browser of Object.keys(AGENTS)) {
  test(`no push counts as invisible in ${browser}`, async () => {
    for (const [what, [reports, payload, left]] of Object.entries(PUSHES)) {
      shown = [];
      for (const report of reports) await tell(report);
      await judged(payload, what);
      await pass(30_000);
      assert.deepEqual(bodies(), left, what);
    }
  }, browser);

  test(`a push that fails or hangs is still shown in ${browser}`, async () => {
    let resume;
    const stall = new Promise((resolve) => resume = resolve);
    for (fault of [() => assert.fail("broken"), () => stall]) {
      shown = [];
      await judged(MESSAGE, "a message");
      assert.deepEqual(shown.map(({ title, body }) => [title, body]), [["Ann", "New message"]]);
    }
    fault = undefined;
    resume([]);
    await pass(60_000);
    assert.deepEqual(bodies(), ["New message"]);
  }, browser);
}

test("a push closes what was read elsewhere, and a ring whose end was lost", async () => {
  await tell({ ...CALL, call_id: "lost", state: "ringing" });
  for (const conversation_id of ["read", "partly", "unlisted"]) await tell({ ...MESSAGE, conversation_id });
  await pass(120_000);
  await push({ ...MESSAGE, read: { read: 5, partly: 4 } });
  assert.deepEqual(shown.map(({ tag }) => tag), ["partly", "unlisted", "c"]);
}, "Chromium");

test("a subscription that ends is reported to a page, or else to the user", async () => {
  const told = [], change = () => new Promise((waitUntil) => listeners.pushsubscriptionchange({ waitUntil }));
  pages = [{ url: "https://chat.example/", postMessage: ({ type }) => told.push(type) }];
  await change();
  assert.deepEqual([told, shown], [["subscription_changed"], []]);
  pages = [];
  await change();
  assert.deepEqual(bodies(), ["Notifications have stopped in this browser."]);
  await tell({ type: "clear", seq: 0, settled: {} });
  assert.deepEqual(shown, []);
}, "Firefox");
