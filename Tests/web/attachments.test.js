// Attachments in a browser's outbox: every kind, at every step, with every interruption.

import assert from "node:assert/strict";
import { Failure } from "../../Sources/Web/app/features/media/failure.js";
import { loaded } from "../../Sources/Web/app/features/media/files.js";
import { Job, unprepared, withCaption } from "../../Sources/Web/app/features/sending/job.js";
import { PickedFile, World } from "./outbox-world.js";
import { test } from "./virtual-time.js";

const DETAILS = { reply_to: "m1", mentions: ["bob"], expires_in_ms: 5_000 };
const LONG_MS = 30_000;

const raw = (type, recipe = {}) => (file) => unprepared(file, type, { recipe, bytesMax: 100 });
const ready = (message_type, more) => (file) => ({ message_type, content: {}, files: [file], ...more });
const begun = (file, tab) =>
  unprepared(file, "video", { recipe: {}, bytesMax: 100 }, new Job((work) => tab.prepare(file, {}, work)));

/** The file's name, the message as the page hands it over, and the file that has to arrive. */
const KINDS = {
  photo: ["a.jpg", raw("image"), "small a.jpg"],
  video: ["a.mov", raw("video"), "small a.mov"],
  "trimmed video": ["a.mov", raw("video", { trim: { start: 1, end: 2 } }), "trimmed a.mov"],
  "video that the dialog has begun": ["a.mov", begun, "small a.mov"],
  "photo that the dialog has finished": ["b.jpg", ready("image"), "b.jpg"],
  document: ["a.pdf", ready("file"), "a.pdf"],
  "voice message": ["a.m4a", ready("audio"), "a.m4a"],
  sticker: ["a.webp", ready("image", { extras: { sticker: {} } }), "a.webp"],
  forward: ["", ready("image", { files: undefined, forwarded: true, copy_of: { media: ["old"] } }), "copy"],
};

const cancel = (tab) => !tab.outbox.discard(tab.outbox.items()[0].client_message_id);

/** Each returns false if the message must not arrive. */
const INTERRUPTIONS = {
  nothing() {},
  async reload({ world, tab }) {
    tab.close();
    await world.open();
  },
  async crash({ world, tab }) {
    tab.crash();
    await world.open();
  },
  async offline({ world, pass }) {
    for (const isOnline of [false, true]) {
      world.isOnline = isOnline;
      world.reconnect();
      await pass(10_000);
    }
  },
  "the tab closes": ({ tab }) => tab.close(),
  async "the tab freezes"({ world, tab, pass }) {
    tab.freeze();
    await pass(LONG_MS);
    assert.equal(world.messages.length, 1, "the other tab has taken over");
    await tab.wake();
  },
  async "the tab freezes briefly"({ tab, pass }) {
    tab.freeze();
    await pass(4_500);
    await tab.wake();
  },
  "the file vanishes": ({ file }) => void (file.isGone = true),
  cancel: ({ tab }) => cancel(tab),
  // Only the tab with the connection knows whether it is too late.
  "cancel in another tab": ({ other, step }) => cancel(other) || step === "sending",
  "sign-out"({ world, step }) {
    for (const tab of world.tabs) tab.signOut();
    return step === "sending";
  },
};

function send(tab, message, to = "bob") {
  const { content, ...options } = withCaption(message, "Caption");
  tab.outbox.send(to, content, { ...options, ...DETAILS }).catch(() => {});
}

async function reach(world, step, pass) {
  for (let ms = 0; !world.steps.includes(step); ms += 200) {
    assert.ok(ms < LONG_MS, `it never gets to ${step}`);
    await pass(200);
  }
}

function assertNothingKept(world) {
  assert.deepEqual([...world.records.keys(), ...world.localStorage.keys()], []);
  for (const tab of world.tabs) if (!tab.hasEnded) assert.deepEqual(tab.outbox.items(), []);
}

const arrived = (world) => world.messages.map(({ media, content }) => media?.[0] ?? content);

for (const [kind, [name, make, result]] of Object.entries(KINDS)) {
  test(`a ${kind} arrives once, or leaves no trace`, async (pass) => {
    const steps = [...result.endsWith(" " + name) ? ["preparing"] : [], "uploading", "encrypting", "sending"];
    for (const step of steps) {
      for (const [interruption, interrupt] of Object.entries(INTERRUPTIONS)) {
        const world = new World(), tab = await world.open(), other = await world.open(), file = new PickedFile(name);
        try {
          send(tab, make(file, tab));
          await pass(20);
          await reach(world, step, pass);
          const arrives = await interrupt({ world, tab, other, file, step, pass }) ?? true;
          await pass(LONG_MS);
          assert.deepEqual(arrived(world), arrives ? [result] : []);
          for (const message of world.messages) {
            assert.deepEqual(message, { ...message, ...DETAILS });
            assert.equal(JSON.parse(message.content).text, "Caption");
            assert.ok(!("preparation" in message || "saving" in message));
          }
          assert.deepEqual(world.uploads.filter((uploaded) => uploaded !== result), []);
          if (interruption === "nothing") assert.deepEqual(world.steps, steps, "no step runs twice");
          assertNothingKept(world);
        } catch (cause) {
          throw new Error(`while ${step}: ${interruption}`, { cause });
        }
      }
    }
  });
}

/** One tab, in which a video has just been sent. */
async function sendingVideo(changes, recipe) {
  const world = Object.assign(new World(), changes), tab = await world.open(), file = new PickedFile("a.mov");
  send(tab, raw("video", recipe)(file));
  return { world, tab, file };
}

/** The only message has failed, and nothing has left the device. */
function assertFailed(world, code) {
  const [item] = world.leader.outbox.items();
  assert.deepEqual([item.status, item.error?.code, JSON.parse(item.content).text], ["failed", code, "Caption"]);
  assert.deepEqual(world.uploads, []);
  return item;
}

test("texts and other chats overtake a video, and attachments do not", async (pass) => {
  const { world, tab } = await sendingVideo();
  send(tab, raw("image")(new PickedFile("b.jpg")));
  send(tab, ready("file")(new PickedFile("c.pdf")));
  send(tab, raw("image")(new PickedFile("other.jpg")), "cat");
  tab.outbox.send("bob", "text", {});
  await pass(LONG_MS);
  assert.deepEqual(arrived(world), ["text", "small other.jpg", "small a.mov", "small b.jpg", "c.pdf"]);
});

for (const concern of ["notShrunk", "mayHaveLocation", "mayHaveTrimmedParts", "losesSound"]) {
  test(`${concern} needs consent, also after a reload`, async (pass) => {
    const { world, tab } = await sendingVideo({ findings: () => ({ [concern]: true }) });
    await pass(LONG_MS);
    tab.close();
    const next = await world.open();
    next.preparer.retry(assertFailed(world, "needs_consent"));
    await pass(LONG_MS);
    next.preparer.retry(assertFailed(world, "needs_consent"), { isAccepted: true });
    await pass(3_000);
    assert.deepEqual(arrived(world), ["small a.mov"], "the result was kept");
    assertNothingKept(world);
  });
}

test("consent to the size is none to the location", async (pass) => {
  const { world, tab } = await sendingVideo({ findings: () => ({ notShrunk: "cannot_encode" }) });
  await pass(LONG_MS);
  tab.close();
  world.findings = () => ({ notShrunk: "cannot_encode", mayHaveLocation: true });
  (await world.open()).preparer.retry(assertFailed(world, "needs_consent"), { isAccepted: true });
  await pass(LONG_MS);
  assertFailed(world, "needs_consent");
});

test("a converter that could not be loaded is tried again with the next connection", async (pass) => {
  const { world } = await sendingVideo({ findings: () => ({ notShrunk: "offline" }) });
  await pass(LONG_MS);
  assertFailed(world, "needs_consent");
  Object.assign(world, { findings: () => ({}) }).reconnect();
  await pass(LONG_MS);
  assert.deepEqual(arrived(world), ["small a.mov"]);
});

test("offline, a video waits for the converter and keeps its place", async (pass) => {
  for (const findings of [() => ({ notShrunk: "offline" }), () => assert.fail(new Failure("offline"))]) {
    const { world, tab } = await sendingVideo({ isOnline: false, findings });
    send(tab, ready("image")(new PickedFile("b.jpg")));
    await pass(LONG_MS);
    assert.deepEqual(world.steps, ["preparing"]);
    Object.assign(world, { isOnline: true, findings: () => ({}) }).reconnect();
    await pass(LONG_MS);
    assert.deepEqual(arrived(world), ["small a.mov", "b.jpg"]);
    assertNothingKept(world);
  }
});

const FAILURES = {
  out_of_memory: () => assert.fail(Object.assign(new Error(), { code: "out_of_memory" })),
  preparation_failed: () => assert.fail(new TypeError()),
  media_too_large: () => ({ message: { files: [{ size: 101 }] } }),
};
for (const [code, fail] of Object.entries(FAILURES)) {
  test(`after ${code}, the original can still be sent`, async (pass) => {
    const { world, tab } = await sendingVideo({ findings: (recipe) => recipe.asFile ? {} : fail() });
    await pass(LONG_MS);
    tab.preparer.retry(assertFailed(world, code), { recipe: { asFile: true } });
    await pass(LONG_MS);
    assert.deepEqual([arrived(world), world.messages[0].message_type], [["a.mov"], "file"]);
    assertNothingKept(world);
  });
}

test("three crashes stop the attempts, and reloads do not", async (pass) => {
  const { world } = await sendingVideo();
  for (const end of ["close", "close", "close", "close", "crash", "crash", "crash"]) {
    await pass(5_000);
    assert.equal(world.leader.outbox.items()[0].status, "waiting");
    world.leader[end]();
    await world.open();
  }
  await pass(LONG_MS);
  world.leader.preparer.retry(assertFailed(world, "preparation_crashed"));
  await pass(LONG_MS);
  assert.deepEqual(arrived(world), ["small a.mov"]);
});

test("a message is marked until its copy is stored, and is sent without one", async (pass) => {
  for (const isFull of [false, true]) {
    for (const [name, make, result] of [KINDS.video, KINDS.document]) {
      const world = Object.assign(new World(), { isFull, isOnline: false }), tab = await world.open();
      send(tab, make(new PickedFile(name)));
      assert.ok(tab.outbox.items()[0].saving);
      for (const ms of [100, LONG_MS]) {
        await pass(ms);
        const [{ saving, unsaved }] = tab.outbox.items();
        assert.deepEqual([!!saving, !!unsaved], [false, isFull]);
      }
      Object.assign(world, { isOnline: true }).reconnect();
      await pass(LONG_MS);
      assert.deepEqual(arrived(world), [result]);
      assertNothingKept(world);
    }
  }
});

test("without a copy, a lost file is named as the cause", async (pass) => {
  const { world, tab } = await sendingVideo({ isFull: true });
  await pass(100);
  tab.crash();
  await world.open();
  await pass(LONG_MS);
  assertFailed(world, "original_lost");

  const other = new World();
  send(await other.open(), ready("file")(Object.assign(new PickedFile("a.pdf"), { isGone: true })));
  await pass(LONG_MS);
  assertFailed(other, "file_unreadable");
});

test("a message in preparation that 0.6.0 stored is sent", async (pass) => {
  const { world, tab } = await sendingVideo();
  await pass(100);
  tab.close();
  const [key, record] = [...world.records].find(([key]) => key.startsWith("out "));
  world.records.set(key, { key, item: { ...record.item, status: "failed", files: [null] } });
  await world.open();
  await pass(LONG_MS);
  assert.deepEqual(arrived(world), [KINDS.video[2]]);
  assertNothingKept(world);
});

test("an original without a message is deleted", async (pass) => {
  const { world, tab } = await sendingVideo();
  await pass(100);
  tab.close();
  const key = [...world.records.keys()].find((key) => key.startsWith("out "));
  world.records.delete(key);
  await world.open();
  await pass(100);
  assertNothingKept(world);
});

test("no URL keeps an original on the disk once it has been opened", async (pass) => {
  const image = new EventTarget(), opening = loaded(image, new Blob(["photo"]), "load");
  image.dispatchEvent(new Event("load"));
  await opening;
  assert.equal(await (await fetch(image.src)).text(), "photo");
  await pass(LONG_MS);
  await assert.rejects(fetch(image.src));
});

test("a client without a preparer uploads nothing", async (pass) => {
  const { world, tab } = await sendingVideo();
  tab.preparer.close();
  await pass(LONG_MS);
  assert.deepEqual([world.steps, tab.outbox.items()[0].status], [[], "waiting"]);
  assert.throws(() => tab.outbox.send("bob", {}, { preparation: {} }), { field: "preparation" });
});

test("if two tabs finish at once, both keep the first result", async (pass) => {
  const { world, tab } = await sendingVideo({ isOnline: false }), other = await world.open();
  await pass(100);
  const [{ client_message_id }] = tab.outbox.items();
  tab.outbox.revise(client_message_id, { files: [new PickedFile("first")] });
  other.outbox.revise(client_message_id, { files: [new PickedFile("second")] });
  await pass(LONG_MS);
  assert.deepEqual(world.tabs.map(({ outbox }) => outbox.items()[0].files[0].name), ["first", "first"]);
});

test("a tab that has missed the end of its message is told when it reports a step", async (pass) => {
  const { world, tab } = await sendingVideo();
  await pass(1_000);
  await world.open();
  tab.isDeaf = true;
  tab.freeze();
  await pass(LONG_MS);
  tab.isDeaf = false;
  await tab.wake();
  await pass(LONG_MS);
  assert.deepEqual(arrived(world), ["small a.mov"]);
  assertNothingKept(world);
});
