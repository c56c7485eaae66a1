import assert from "node:assert/strict";
import { ephemeralKeyPair } from "../../Sources/Web/mls/crypto.js";
import { budgetsFor, UPLOAD_BITS_MAX } from "../../Sources/Web/sdk/calls/bandwidth.js";
import { checkView, parseHello, parseSignal } from "../../Sources/Web/sdk/calls/frames.js";
import { isFresh, makesOffers, pairCipher } from "../../Sources/Web/sdk/calls/keys.js";
import { Recovery } from "../../Sources/Web/sdk/calls/recovery.js";
import { ReceiveQueue, SendQueue, WINDOW } from "../../Sources/Web/sdk/calls/sequence.js";
import { encode } from "../../Sources/Web/sdk/e2ee/base/encoding.js";
import { range } from "./support.js";

const CALL = { conversation_id: "0a1b2c3d-0000-4000-8000-00000000abcd", call_id: "c" };

Deno.test("boxes arrive once and in order, although the server loses, repeats and reorders them", () => {
  for (let seed = 1; seed <= 50; seed++) {
    let state = seed;
    const random = () => (state = state * 48_271 % 2_147_483_647) / 2_147_483_647;
    const sending = new SendQueue(), receiving = new ReceiveQueue(), delivered = [], underWay = [];
    for (const n of range(1, 100)) sending.add(n, "box " + n);
    for (let now = 0; sending.length; now += 200) {
      assert.ok(now < 600_000, `seed ${seed} is stuck`);
      for (const packet of sending.takeDue(now)) underWay.push(...Array(Math.floor(3 * random())).fill(packet));
      while (underWay.length && random() < 0.95) {
        const [{ n, box }] = underWay.splice(Math.floor(random() * underWay.length), 1);
        delivered.push(...receiving.add(n, box));
      }
      if (random() < 0.5) sending.acknowledge(receiving.ack);
    }
    assert.deepEqual(delivered, range(1, 100).map((n) => "box " + n), `seed ${seed}`);
  }
});

Deno.test("repeats slow down, and neither end goes beyond the window", () => {
  const sending = new SendQueue();
  for (const n of range(1, 100)) sending.add(n, "");
  const times = range(0, 60).map((step) => 100 * step).filter((now) => sending.takeDue(now).length === WINDOW);
  assert.deepEqual(times, [0, 500, 1_500, 3_500, 5_500]);
  assert.deepEqual([0, 1, WINDOW, WINDOW + 1].map((n) => new ReceiveQueue().wants(n)), [false, true, true, false]);
});

Deno.test("a box opens only for its pair, direction, call and number", async () => {
  const [ann, bob] = await Promise.all(["ann", "bob"].map(async (user_id) => {
    const { publicKey, privateKey } = await ephemeralKeyPair();
    return { user_id, session_id: user_id, key: encode(publicKey), time: 1, privateKey };
  }));
  const cipher = (own, peer, call = CALL) => pairCipher(call, own.privateKey, own, peer);
  const box = await (await cipher(ann, bob)).seal(1, new Uint8Array([7]));
  assert.deepEqual(await (await cipher(bob, ann)).open(1, box), new Uint8Array([7]));
  assert.equal(await (await cipher(bob, ann)).open(2 ** 32 + 1, box), undefined);
  const others = [
    cipher(ann, bob),
    cipher(bob, ann, { ...CALL, call_id: "d" }),
    cipher(bob, { ...ann, user_id: "eve" }),
    cipher(bob, { ...ann, session_id: "eve" }),
  ];
  for (const other of await Promise.all(others)) assert.equal(await other.open(1, box), undefined);
  await assert.rejects(cipher(ann, { ...bob, key: encode(new Uint8Array(32)) }));
  assert.notEqual(makesOffers(ann, bob), makesOffers(bob, ann));
  assert.ok(makesOffers({ ...ann, time: 2 }, bob));
  assert.deepEqual([-8, -1, 1, 8].map((days) => isFresh(ann, days * 86_400_000)), [false, true, true, false]);
});

Deno.test("the upload stays within its budget, and pictures shrink as people join", () => {
  for (const peers of range(1, 16)) {
    for (const [cameraLines, hasScreen] of [[720, false], [720, true], [0, true]]) {
      const { microphone, camera, screen } = budgetsFor({ peers, cameraLines, hasScreen });
      const sent = [microphone, cameraLines && camera, hasScreen && screen].filter(Boolean);
      assert.ok(sent.every(({ maxBitrate }) => maxBitrate > 0));
      assert.ok(peers * sent.reduce((sum, { maxBitrate }) => sum + maxBitrate, 0) <= UPLOAD_BITS_MAX);
      assert.deepEqual([microphone.maxBitrate, screen.scaleResolutionDownBy], [32_000, 1]);
    }
  }
  const lines = (peers, cameraLines) => cameraLines / budgetsFor({ peers, cameraLines }).camera.scaleResolutionDownBy;
  assert.deepEqual([1, 2, 3, 4, 7].map((peers) => lines(peers, 1080)), [720, 360, 360, 180, 180]);
  assert.equal(lines(7, 120), 120);
});

Deno.test("a broken connection is restarted twice, then rebuilt, and never given up", () => {
  const recovery = new Recovery(0);
  recovery.observe("connected", 100);
  recovery.observe("disconnected", 1_000);
  const actions = range(1, 60).map((second) => [second, recovery.takeAction(1_000 * second)]).filter(([, is]) => is);
  assert.equal(actions.join(" "), "2,restart 7,restart 17,rebuild 37,restart 57,restart");
  assert.deepEqual([recovery.stateAt(30_000), recovery.stateAt(31_000)], ["reconnecting", "failed"]);
  recovery.observe("connected", 61_000);
  recovery.hurry(62_000);
  assert.deepEqual([recovery.stateAt(99_000), recovery.takeAction(99_000)], ["connected", undefined]);
  assert.deepEqual([new Recovery(0).stateAt(14_000), new Recovery(0).stateAt(15_000)], ["connecting", "failed"]);
});

Deno.test("an offer waits long for its answer, and the attempt's time runs from that", () => {
  const [slow, silent] = [new Recovery(0), new Recovery(0)];
  for (const recovery of [slow, silent]) recovery.offered(0);
  slow.hurry(1_000);
  assert.equal(slow.takeAction(30_000), undefined);
  slow.answered(30_000);
  assert.deepEqual([slow.takeAction(37_000), slow.takeAction(38_000)], [undefined, "restart"]);
  assert.deepEqual([silent.takeAction(44_000), silent.takeAction(45_000)], [undefined, "rebuild"]);
});

Deno.test("frames, hellos and signals of the wrong form are dropped", () => {
  const seat = (session_id) => ({ user_id: "ann", session_id, hello: "" });
  const view = { ...CALL, version: 1, state: "active", started_by: "ann", started_at: 0, seats: [seat("s")] };
  assert.equal(checkView({ ...view, encrypted: true }).encrypted, undefined);
  assert.equal(checkView({ ...view, ice_servers: [{ urls: "https://relay.test" }] }).ice_servers, undefined);
  const changes = [
    { timed_out: [seat("s")] },
    { seats: range(0, 16).map(String).map(seat) },
    { seats: [{ ...seat("s"), hello: "x".repeat(2_049) }] },
    { call_id: "a b" },
    { version: -1 },
  ];
  for (const change of changes) assert.equal(checkView({ ...view, ...change }), undefined);
  for (const text of ["", "null", "[]", '{"key":"k","time":1}', '{"type":"offer"}', '{"type":"constructor"}']) {
    assert.deepEqual([parseHello(text), parseSignal(text)], [undefined, undefined]);
  }
});
