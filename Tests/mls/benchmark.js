// Times the operations of one member in a large group, under Deno or Node: benchmark.js [DEVICES]

import process from "node:process";
import * as mls from "../../Sources/Web/mls/mls.js";
import { ANYONE, createCandidate, join, range, receive } from "./support.js";

async function timed(label, operation, repeats = 1) {
  const times = [];
  let result;
  for (const _ of range(repeats)) {
    const start = performance.now();
    result = await operation();
    times.push(performance.now() - start);
  }
  console.log(`${label}: ${times.sort((a, b) => a - b)[repeats >> 1].toFixed(1)} ms`);
  return result;
}

const count = Number(process.argv[2] ?? 500);
const [creator, ...others] = await Promise.all(range(count).map((index) => createCandidate(`device ${index}`)));
const empty = await mls.createGroup(creator.device);
const add = others.map(({ own }) => own.message);
const first = await timed(`add ${add.length} devices`, () => mls.createCommit(empty, { ...ANYONE, add }));
const joined = await timed("join", () => join(others.at(-1), first.welcome));
const renewal = await timed("commit", () => mls.createCommit(joined, ANYONE));
let { group: reader } = await timed("receive a commit", () => receive(first.next, renewal.message));
let writer = renewal.next;
const messages = [];
const small = await timed("encrypt and save, median", async () => {
  const { group, message } = await mls.encrypt(writer, new Uint8Array(100));
  messages.push(message);
  return mls.saveMessageState(writer = group);
}, 101);
await timed("decrypt and save, median", async () => {
  reader = (await receive(reader, messages.shift())).group;
  mls.saveMessageState(reader);
}, 101);
const large = await timed("save the epoch state", () => mls.saveEpochState(writer));
await timed("load", () => mls.loadGroup(large, small));
const sizes = { commit: first.message, welcome: first.welcome, "epoch state": large, "message state": small };
for (const [name, bytes] of Object.entries(sizes)) console.log(`${name}: ${bytes.length} bytes`);
