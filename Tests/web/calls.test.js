import assert from "node:assert/strict";
import { Link } from "../../Sources/Web/sdk/calls/link.js";
import { Members } from "../../Sources/Web/sdk/e2ee/groups/members.js";
import { STANDBY_ID } from "../../Sources/Web/sdk/e2ee/identity/standby.js";
import { callTest, encrypt, GROUP } from "./call-world.js";

/** The first client calls, and the others answer. */
async function talk({ pass }, [first, ...others], options) {
  await first.dial(options);
  await pass(0);
  for (const client of others) await client.call.accept(options);
  await pass(400);
}

/** One client is told that the others have left, and then that they are back. */
async function flicker({ server, pass }, client) {
  const own = server.call.seats.filter(({ user_id }) => user_id === client.user_id);
  for (const seats of [own, server.call.seats]) {
    server.send(client, { ...server.call, seats });
    await pass(0);
  }
}

const senders = (browser, at) => browser.open().map(({ transceivers }) => transceivers[at].sender);

callTest("nothing is captured or connected before the answer", "ann bob", async ({ browser, pass }, ann, bob) => {
  await ann.dial({ video: true });
  await pass(5_000);
  assert.deepEqual([ann.call.state, bob.call.state, bob.call.ringing], ["calling", "available", true]);
  assert.deepEqual([browser.tracks.length, browser.connections.length, bob.peers], [2, 0, ["ann listed"]]);
  await bob.call.accept();
  await pass(0);
  assert.deepEqual([ann.peers, bob.peers], [["bob connected"], ["ann connected"]]);
  assert.deepEqual([bob.call.camera, bob.call.encrypted, bob.call.ringing], [undefined, false, false]);
  for (const { call } of [ann, bob]) call.hangUp();
  assert.deepEqual([browser.live(), browser.open()], [[], []]);
  await pass(0);
  assert.deepEqual([ann.call.state, bob.call.state], ["ended", "ended"]);
});

callTest("eight connect, and the ninth is told that it is full", "a b c d e f g h i", async (world, ...clients) => {
  await encrypt(clients);
  await talk(world, clients.slice(0, 8));
  assert.equal(clients.flatMap(({ peers }) => peers).filter((peer) => peer.endsWith(" connected")).length, 56);
  await assert.rejects(clients[8].call.accept(), { code: "call_full" });
  assert.deepEqual([clients[8].call.state, world.browser.live().length], ["available", 8]);
  assert.equal(world.browser.connections.length, 56);
});

callTest("two who call at once end up in one call", "ann bob", async ({ pass, server }, ann, bob) => {
  // One of them hears of the other's call only in the response.
  for (const isSilent of [false, true]) {
    server.tamper = (frame) =>
      isSilent && frame.type === "call" && frame.seats.length === 1 && !frame.ref ? [] : [frame];
    await Promise.all([ann.dial(), bob.dial()]);
    await pass(400);
    assert.deepEqual([ann.peers, bob.peers], [["bob connected"], ["ann connected"]]);
    for (const { call } of [ann, bob]) call.hangUp();
    await pass(0);
  }
});

callTest("a call moves to another device only on request", "ann bob bob", async (world, ann, phone, laptop) => {
  await talk(world, [ann, phone]);
  assert.equal(laptop.call.ringing, false);
  await assert.rejects(laptop.call.accept(), { code: "call_answered" });
  await laptop.call.accept({ move: true });
  await world.pass(2_000);
  assert.deepEqual([phone.call.state, phone.call.reason, ann.peers], ["available", "moved", ["bob connected"]]);
  assert.deepEqual([world.browser.live().length, world.browser.open().length], [2, 2]);
});

callTest("missing and refused devices are explained", "ann bob", async ({ browser, server }, ann) => {
  const codes = {
    NotAllowedError: "permission_denied",
    NotFoundError: "no_microphone",
    NotReadableError: "device_busy",
  };
  for (const [name, code] of Object.entries(codes)) {
    browser.failures.audio = name;
    await assert.rejects(ann.dial({ video: true }), { code, device: "microphone" });
  }
  await assert.rejects(ann.dial({ relay_only: true }), { code: "no_relay" });
  assert.deepEqual(server.log, []);
  browser.failures = { video: "NotFoundError" };
  await ann.dial({ video: true });
  assert.deepEqual([ann.call.error.code, ann.call.camera], ["no_camera", undefined]);
  ann.call.setMuted(true);
  browser.tracks[0].onended();
  await browser.pass(0);
  assert.deepEqual(browser.live().map(({ kind, enabled }) => [kind, enabled]), [["audio", false]]);
});

callTest("a permission that comes after hanging up starts nothing", "ann", async ({ browser, server, pass }, ann) => {
  const prompt = Promise.withResolvers(), cancel = new AbortController();
  browser.prompt = prompt.promise;
  const dialling = assert.rejects(ann.dial({ video: true, signal: cancel.signal }), { code: "cancelled" });
  await pass(1_000);
  cancel.abort();
  await dialling;
  prompt.resolve();
  await pass(1_000);
  assert.deepEqual([browser.tracks.length, browser.live(), server.log], [2, [], []]);
});

callTest("ringing stops without the server, and an ended call stays ended", "ann bob", async (world, ann, bob) => {
  await ann.dial();
  await world.pass(0);
  const stale = { ...structuredClone(world.server.call), ring: true, version: 99 }, { call } = bob;
  assert.equal((await bob.calls.currentCall(GROUP)).ringing, true);
  bob.isOnline = false;
  await world.pass(45_000);
  assert.equal(call.ringing, false);
  ann.call.hangUp();
  bob.reconnect();
  await world.pass(0);
  assert.equal(call.state, "ended");
  bob.calls.receive({ type: "group", event: "call_ended", conversation_id: GROUP, call_id: call.call_id });
  bob.calls.receive(stale);
  assert.equal(bob.call, call);
});

callTest("a call that was hung up offline is left after reconnecting", "ann bob", async (world, ann, bob) => {
  await talk(world, [ann, bob]);
  bob.isOnline = false;
  bob.call.hangUp();
  await world.pass(20_000);
  bob.reconnect();
  await world.pass(0);
  assert.deepEqual(ann.peers, []);
});

callTest("media outlasts a lost socket and a timed-out seat", "ann bob", async (world, ann, bob) => {
  const { server, browser, pass } = world;
  await talk(world, [ann, bob]);
  bob.isOnline = false;
  await pass(45_000);
  server.call.timed_out = server.call.seats.splice(1);
  server.broadcast();
  bob.call.setMuted(true);
  await pass(10_000);
  server.call.timed_out = [];
  server.call.seats.push({ ...server.log.findLast(({ hello }) => hello), user_id: "bob", device_id: bob.device_id });
  bob.reconnect();
  await pass(0);
  assert.deepEqual([ann.peers, ann.call.participants[0].muted], [["bob connected"], true]);
  assert.equal(browser.connections.length, 2);
});

for (const end of [0, 1]) {
  callTest(`ICE restarts with new credentials when end ${end} fails`, "ann bob", async (world, ann, bob) => {
    await talk(world, [ann, bob]);
    await world.pass(5_000);
    const { connections } = world.browser, credentials = () => connections[end].configuration.iceServers[0].username;
    const before = credentials();
    connections[end].enter("failed");
    await world.pass(600);
    assert.deepEqual([ann.peers, bob.peers, connections.length], [["bob connected"], ["ann connected"], 2]);
    assert.notEqual(credentials(), before);
  });
}

callTest("a hidden address stays hidden when ICE restarts", "ann bob", async (world, ann, bob) => {
  ann.about = { calls: { relay: true } };
  await ann.dial({ relay_only: true });
  await world.pass(0);
  await bob.call.accept();
  await world.pass(5_000);
  const policies = () => world.browser.open().map(({ configuration }) => configuration.iceTransportPolicy).sort();
  assert.deepEqual(policies(), ["all", "relay"]);
  for (const connection of world.browser.open()) connection.enter("failed");
  await world.pass(600);
  assert.deepEqual([ann.peers, policies()], [["bob connected"], ["all", "relay"]]);
});

callTest("a connection that cannot be made is shown, and is tried again", "ann bob", async (world, ann, bob) => {
  world.browser.canConnect = () => false;
  await talk(world, [ann, bob]);
  await world.pass(16_000);
  assert.deepEqual([ann.peers, bob.peers], [["bob failed"], ["ann failed"]]);
  world.browser.canConnect = ({ number }) => number > 1;
  await world.pass(16_000);
  assert.deepEqual([ann.peers, bob.peers, world.browser.open().length], [["bob connected"], ["ann connected"], 2]);
});

callTest("everybody connects although signals are lost and seats flicker", "a b c", async (world, ...clients) => {
  const { server, pass } = world;
  let state = 7;
  const random = () => (state = state * 48_271 % 2_147_483_647) / 2_147_483_647;
  await talk(world, clients);
  for (let round = 0; round < 10; round++) {
    server.tamper = (frame) => {
      if (frame.type === "call") frame.seats = frame.seats.filter(() => random() < 0.7);
      return frame.type === "call_signal" ? Array(Math.floor(3 * random())).fill(frame) : [frame];
    };
    for (let step = 0; step < 5; step++) {
      server.broadcast();
      await pass(2_000 * random());
    }
    server.tamper = (frame) => [frame];
    server.broadcast();
    await pass(10_000);
    assert.deepEqual(clients.flatMap(({ peers }) => peers).filter((peer) => !peer.endsWith(" connected")), []);
    assert.equal(world.browser.open().length, 6);
  }
  const boxes = new Map();
  for (const { session_id, to_session, n, box } of server.log.filter(({ n }) => n)) {
    const name = `${session_id} ${to_session} ${n}`;
    assert.equal(boxes.get(name) ?? box, box, "a nonce was used twice");
    boxes.set(name, box);
  }
});

callTest("video that is not shown is not sent, and one screen is shared", "ann bob", async (world, ann, bob) => {
  const { browser, pass } = world;
  await talk(world, [ann, bob], { video: true });
  bob.call.setVisible(bob.call.participants[0].session_id, { camera: false });
  await pass(0);
  assert.equal(senders(browser, 1).filter(({ track }) => track).length, 1);
  await ann.call.setScreen(true);
  await pass(0);
  await bob.call.setScreen(true);
  await pass(0);
  assert.deepEqual([!!ann.call.screen, !!bob.call.screen, !!ann.call.participants[0].screen], [false, true, true]);
  await bob.call.setScreen(false);
  await Promise.all([ann.call.setScreen(true), bob.call.setScreen(true)]);
  await pass(0);
  assert.deepEqual(senders(browser, 2).flatMap(({ track }) => track?.contentHint ?? []), ["detail"]);
});

callTest("an offer that was waiting when its seat vanished is asked for again", "ann bob", async (world, ann, bob) => {
  await talk(world, [ann, bob]);
  await world.pass(2_000);
  // Ann's request gets an offer at once. Bob's second offer then falls into her pause.
  for (const client of [ann, bob, ann]) await flicker(world, client);
  await world.pass(3_000);
  assert.deepEqual([ann.peers, bob.peers], [["bob connected"], ["ann connected"]]);
});

callTest("a call that starts after its caller has hung up is ended", "ann bob", async ({ server, pass }, ann, bob) => {
  const cancel = new AbortController();
  server.call_join = () => ({ type: "error", code: "unavailable" });
  const dialling = assert.rejects(ann.dial({ signal: cancel.signal }), { code: "cancelled" });
  await pass(0);
  cancel.abort();
  await dialling;
  await pass(0);
  delete server.call_join;
  server.receive(ann, server.log[0]);
  await pass(0);
  assert.deepEqual([server.call, bob.call.state], [undefined, "ended"]);
});

// A dishonest server, in an encrypted conversation

/** Changes Bob's seat in what Ann is told. */
const lieAboutBob = (server, ann, change) =>
  server.tamper = (frame, client) => {
    const seat = client === ann && frame.seats?.find(({ user_id }) => user_id === "bob");
    if (seat) Object.assign(seat, change(JSON.parse(seat.hello), seat));
    return [frame];
  };

const FOREIGN_KEY = "CQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";
const LIES = {
  "swaps a key": (hello) => ({ hello: JSON.stringify({ ...hello, key: FOREIGN_KEY }) }),
  "strips a signature": ({ key, time }) => ({ hello: JSON.stringify({ key, time }) }),
  "changes a hello's time": (hello) => ({ hello: JSON.stringify({ ...hello, time: hello.time + 1 }) }),
  "moves a hello to another session": () => ({ session_id: "other" }),
  "gives a seat another user's name": () => ({ user_id: "cat" }),
};

for (const [name, lie] of Object.entries(LIES)) {
  callTest(`a server that ${name} gets no signal`, "ann bob cat", async (world, ann, bob, cat) => {
    await encrypt([ann, bob, cat]);
    lieAboutBob(world.server, ann, lie);
    await talk(world, [ann, bob]);
    await world.pass(20_000);
    assert.match(ann.peers.join(), /^\w+ unverified$/);
    const { session_id } = world.server.call.seats[0];
    assert.ok(!world.server.log.some((frame) => frame.type === "call_signal" && frame.session_id === session_id));
  });
}

callTest("a seat from an earlier call is refused", "ann bob", async (world, ann, bob) => {
  await encrypt([ann, bob]);
  await talk(world, [ann, bob]);
  const earlier = world.server.call.seats[1];
  for (const { call } of [ann, bob]) call.hangUp();
  await world.pass(0);
  await ann.dial();
  world.server.call.seats.push(earlier);
  world.server.broadcast();
  await world.pass(5_000);
  assert.deepEqual([ann.peers, world.browser.open()], [["bob unverified"], []]);
});

callTest("a seat that the server adds is refused, signed or not", "ann bob eve mal", async (world, ...clients) => {
  const [ann, bob, eve] = clients;
  await encrypt(clients.slice(0, 3));
  for (const client of [ann, bob]) await client.changeDevice(eve);
  await talk(world, clients);
  await world.pass(5_000);
  assert.deepEqual(ann.peers, ["bob connected", "eve unverified", "mal unverified"]);
  assert.ok(ann.call.encrypted);
  // With its quotes and colon, the marker is too long to occur in ciphertext by chance.
  const boxes = world.server.log.map(({ box = "" }) => atob(box.replaceAll("-", "+").replaceAll("_", "/")));
  assert.ok(boxes.some(Boolean) && !boxes.some((box) => box.includes('"sdp":')));
});

callTest("altered and reflected signals are dropped", "ann bob", async (world, ann, bob) => {
  await encrypt([ann, bob]);
  world.server.tamper = (frame) => {
    if (!frame.box) return [frame];
    const { box, n, from_session, to_session } = frame, altered = (box[0] === "A" ? "B" : "A") + box.slice(1);
    for (const { calls } of [ann, bob]) calls.receive({ ...frame, from_session: to_session, to_session: from_session });
    return [{ ...frame, box: altered }, { ...frame, box: box.slice(0, -4) }, { ...frame, n: n + 1 }];
  };
  await talk(world, [ann, bob]);
  await world.pass(20_000);
  assert.deepEqual([ann.peers, bob.peers], [["bob failed"], ["ann failed"]]);
  assert.ok(world.browser.connections.every(({ peer }) => !peer));
});

const removeBob = (ann) => ann.change((session) => session.amend({ removing: ["bob"] }));
const verifyBob = (ann, key) => ann.session.parts.trust.decide("bob", key, true);
const REMOVAL = { type: "commit", generation: 1, epoch: 1, seq: 1, author: "ann", decisions: { remove: ["bob"] } };

async function replaceVerifiedKey(ann, bob) {
  await verifyBob(ann, "key of bob");
  await ann.meet("bob", "new");
  await ann.changeDevice(bob, { account_key: "new" });
}

const DISMISSALS = {
  "this user is removing": [removeBob, "not_admitted"],
  "a commit has removed": [(ann) => ann.change((session) => session.apply(REMOVAL)), "not_admitted"],
  "has left the roster": [(ann, bob) => ann.changeDevice(bob), "unverified"],
  "is a standby": [(ann, bob) => ann.changeDevice(bob, { device_id: STANDBY_ID }), "unverified"],
  "has a verified contact's new keys": [replaceVerifiedKey, "keys_changed"],
  "has keys that are neither pinned nor listed": [
    (ann, bob) => ann.changeDevice(bob, { account_key: "invented" }),
    "unverified",
  ],
  "has replaced keys": [(ann) => ann.meet("bob", "new"), "unverified"],
  "has keys that another conversation has seen replaced": [
    (ann) => ann.session.parts.trust.take("listed", new Map([["bob", "new"]])),
    "unverified",
  ],
};

for (const [name, [dismiss, refusal]] of Object.entries(DISMISSALS)) {
  callTest(`a seat that the server keeps is cut off: one that ${name}`, "ann bob", async (world, ann, bob) => {
    await encrypt([ann, bob]);
    await talk(world, [ann, bob]);
    await dismiss(ann, bob);
    await world.pass(800);
    assert.deepEqual([ann.peers, ann.call.participants[0].microphone], [["bob " + refusal], undefined]);
    await world.pass(30_000);
    assert.deepEqual([bob.peers, world.browser.open().length], [["ann failed"], 1]);
  });
}

const noticesOf = ({ session }) => session.head.notices.map(({ kind, user_ids }) => `${kind} ${user_ids}`);

/** Bob's device has a new account key, which Ann has not looked up yet. */
async function giveNewKey(ann, bob) {
  ann.directory.set("bob", "new");
  await ann.changeDevice(bob, { account_key: "new" });
}

callTest("a verified contact's new keys get media once they are accepted", "ann bob", async (world, ann, bob) => {
  await encrypt([ann, bob]);
  await verifyBob(ann, "key of bob");
  await giveNewKey(ann, bob);
  await talk(world, [ann, bob]);
  await world.pass(30_000);
  assert.deepEqual([ann.peers, noticesOf(ann)], [["bob keys_changed"], ["keys_changed bob"]]);
  assert.ok(world.browser.connections.every(({ peer }) => !peer));
  await ann.session.parts.trust.decide("bob", "new", false);
  await world.pass(3_000);
  assert.deepEqual([ann.peers, bob.peers], [["bob connected"], ["ann connected"]]);
});

callTest("an unverified contact's new keys get media after one notice", "ann bob", async (world, ann, bob) => {
  await encrypt([ann, bob]);
  await giveNewKey(ann, bob);
  await talk(world, [ann, bob]);
  await world.pass(3_000);
  assert.deepEqual([ann.peers, bob.peers], [["bob connected"], ["ann connected"]]);
  await world.pass(60_000);
  assert.deepEqual(noticesOf(ann), ["keys_changed bob"]);
});

callTest("a newly pinned key gets no media before this conversation's notice", "ann bob", async (world, ann, bob) => {
  await encrypt([ann, bob]);
  await giveNewKey(ann, bob);
  await ann.session.parts.trust.take("listed", ann.directory);
  const lock = Promise.withResolvers(), locked = ann.change(() => lock.promise);
  await talk(world, [ann, bob]);
  await world.pass(3_000);
  assert.deepEqual(noticesOf(ann), []);
  assert.ok(world.browser.connections.every(({ peer }) => !peer));
  lock.resolve();
  await locked;
  await world.pass(3_000);
  assert.deepEqual([ann.peers, noticesOf(ann)], [["bob connected"], ["keys_changed bob"]]);
});

callTest("a call is authenticated once its conversation is encrypted", "ann bob eve", async (world, ann, bob, eve) => {
  await talk(world, [ann, bob, eve]);
  await encrypt([ann, bob]);
  await world.pass(3_000);
  assert.deepEqual([ann.call.encrypted, ann.call.state], [true, "active"]);
  assert.deepEqual(ann.peers, ["eve unverified", "bob connected"]);
});

callTest("a flood of frames does not delay cutting a seat off", "ann bob", async (world, ann, bob) => {
  await encrypt([ann, bob]);
  await talk(world, [ann, bob]);
  let frames = 0, passes = 0;
  const { session } = ann, { copy } = session;
  await removeBob(ann);
  session.copy = (stored) => {
    if (ann.peers.includes("bob connected")) passes++;
    if (frames++ < 20) world.server.broadcast();
    return copy.call(session, stored);
  };
  await world.pass(800);
  assert.deepEqual([ann.peers, passes], [["bob not_admitted"], 1]);
});

callTest("nobody can listen unseen under a session that this device has left", "ann bob cat", async (world, ...all) => {
  const [ann, bob, cat] = all, { getRandomValues } = crypto;
  await talk(world, [bob, ann]);
  const { session_id } = world.server.call.seats[1];
  ann.call.hangUp();
  await ann.call.accept();
  world.server.gone.clear();
  world.server.call_leave = () => {};
  crypto.getRandomValues = () => session_id.split("-");
  await cat.call.accept().finally(() => crypto.getRandomValues = getRandomValues);
  await world.pass(2_000);
  assert.deepEqual([ann.peers, cat.peers[1]], [["bob connected"], "ann connecting"]);
});

callTest("a removal cuts a seat off although the server keeps the lock taken", "ann bob", async (world, ann, bob) => {
  await encrypt([ann, bob]);
  await talk(world, [ann, bob]);
  const lock = Promise.withResolvers();
  const conversations = { readyIfLocked() {}, session: () => ann.session, transact: () => lock.promise };
  const removal = new Members({}, conversations).remove({ id: GROUP }, "bob");
  await world.pass(800);
  assert.deepEqual(ann.peers, ["bob not_admitted"]);
  lock.reject(new Error("refused"));
  await assert.rejects(removal);
  await world.pass(3_000);
  assert.deepEqual(ann.peers, ["bob connected"]);
});

callTest("an unsigned seat is refused if encryption began while joining", "ann eve", async (world, ann, eve) => {
  await eve.dial();
  await world.pass(0);
  const prompt = Promise.withResolvers();
  world.browser.prompt = prompt.promise;
  const joining = ann.call.accept();
  await world.pass(0);
  await encrypt([ann]);
  prompt.resolve();
  await joining;
  await world.pass(2_000);
  assert.deepEqual([ann.peers, ann.call.encrypted], [["eve unverified"], true]);
  assert.ok(world.browser.connections.every(({ peer }) => !peer));
});

callTest("an unsigned seat is refused if it comes just after encryption began", "ann eve", async (world, ann, eve) => {
  await ann.dial();
  await encrypt([ann]);
  await eve.dial();
  await world.pass(2_000);
  assert.deepEqual(ann.peers, ["eve unverified"]);
  assert.ok(world.browser.connections.every(({ peer }) => !peer));
});

callTest("a call in which somebody listens is not shown as unanswered", "ann bob", async (world, ann, bob) => {
  await encrypt([ann, bob]);
  world.server.tamper = (frame) => [frame.state === "active" ? { ...frame, state: "ringing" } : frame];
  await talk(world, [ann, bob]);
  assert.deepEqual([ann.peers, ann.call.state], [["bob connected"], "active"]);
});

callTest("a seat that comes and goes makes few connections", "ann bob", async (world, ann, bob) => {
  const { server, browser, pass } = world;
  await talk(world, [ann, bob]);
  server.tamper = (frame) => frame.type === "call_signal" ? [] : [frame];
  for (let round = 0; round < 50; round++) await flicker(world, bob);
  assert.ok(browser.connections.length <= 3);
  for (let round = 0; round < 50; round++) await flicker(world, bob).then(() => pass(1_000));
  assert.ok(browser.connections.length < 25, "offers pile up although none is acknowledged");
  server.tamper = (frame) => [frame];
  await pass(10_000);
  assert.deepEqual([ann.peers, bob.peers], [["bob connected"], ["ann connected"]]);
});

callTest("a flood of answers and changes does not pile up in a connection", "ann", async ({ browser, pass }) => {
  const link = new Link(1, {}, { send() {}, onChange() {}, onAnswer() {} }), [connection] = browser.connections;
  link.offer();
  await pass(0);
  let answers = 0, changes = 0;
  connection.setRemoteDescription = () => answers++;
  connection.transceivers[0].sender.getParameters = () => (changes++, {});
  for (let signals = 0; signals < 100; signals++) {
    link.takeAnswer(1, "");
    link.transmit({ microphone: { track: null }, camera: { track: null }, screen: { track: null } });
  }
  await pass(0);
  assert.deepEqual([answers, changes], [1, 2]);
});

callTest("a flood of frames leaves one request of each kind waiting", "ann bob", async (world, ann, bob) => {
  const { server, pass } = world;
  await talk(world, [ann, bob]);
  server.receive = (client, frame) => client === bob && server.log.push(frame);
  bob.call.hangUp();
  for (let frames = 0; frames < 100; frames++) {
    server.broadcast();
    server.send(bob, { type: "group", event: "deleted", conversation_id: GROUP });
  }
  await pass(0);
  server.log = [];
  await pass(2_000);
  assert.deepEqual(server.log.map(({ type }) => type), ["call_leave", "call_get"]);
});

callTest("nothing is kept of a call that the server no longer knows", "ann bob", async ({ server }, ann, bob) => {
  await ann.dial();
  const call = { ...server.call, call_id: "next", version: 0 };
  server.call = undefined;
  await bob.calls.currentCall(GROUP);
  bob.calls.receive(call);
  assert.equal(bob.call.call_id, "next");
});

callTest("a member who keeps rejoining does not shut others out", "ann bob", async ({ server, pass }, ann, bob) => {
  await ann.dial();
  const hello = JSON.stringify({ key: FOREIGN_KEY, time: Date.now() + 1 });
  for (let round = 0; round < 128; round++) {
    const seats = Array.from({ length: 8 }, (_, at) => ({ user_id: "eve", session_id: `${round}_${at}`, hello }));
    server.send(ann, { ...server.call, seats: [...server.call.seats, ...seats] });
    await pass(0);
  }
  await bob.call.accept();
  await pass(400);
  assert.deepEqual(ann.peers, ["bob connected"]);
});
