// No key is derived from a secret that the server could compute.

import assert from "node:assert/strict";
import { expand } from "../../Sources/Web/mls/crypto.js";
import { expandWithLabel } from "../../Sources/Web/mls/labeled.js";
import { Identity } from "../../Sources/Web/sdk/e2ee/identity/identity.js";
import { prfOutputOf } from "../../Sources/Web/sdk/e2ee/identity/webauthn.js";
import { table } from "./table.js";

const bytes = (length) => Uint8Array.from({ length }, (_, at) => at + 1);
const OUTPUT = bytes(32), PADDED = Uint8Array.of(9, 9, ...OUTPUT, 9), EMPTY = bytes(0);

table("a PRF result counts", {
  "a buffer": [OUTPUT.buffer],
  "bytes": [OUTPUT],
  "an array": [[...OUTPUT]],
  "a part of a buffer": [PADDED.subarray(2, 34)],
  "a data view": [new DataView(PADDED.buffer, 2, 32)],
  "32 bytes in wider elements": [new Uint32Array(OUTPUT.buffer)],
}, (result) => assert.deepEqual(prfOutputOf(result), OUTPUT));

table("a PRF result counts as none", {
  "undefined": [undefined],
  "null": [null],
  "a number": [32],
  "an empty string": [""],
  "a string of 32 digits": ["1".repeat(32)],
  "a string of base64": [btoa(String.fromCharCode(...OUTPUT))],
  "an object with a length": [{ ...OUTPUT, length: 32 }],
  "an empty buffer": [EMPTY.buffer],
  "an empty array": [[]],
  "31 bytes": [bytes(31)],
  "33 bytes": [bytes(33).buffer],
  "an array of 31": [[...bytes(31)]],
  "an array of 33": [[...bytes(33)]],
  "a short view of 32 bytes": [OUTPUT.subarray(1)],
  "32 wider elements": [Uint16Array.from(OUTPUT)],
  "a buffer of zeros": [new ArrayBuffer(32)],
  "an array of zeros": [Array(32).fill(0)],
  "an array with holes": [Object.assign(Array(32), { 0: 1 })],
  "an array of strings": [[...OUTPUT].map(String)],
  "an array with 256": [[256, ...bytes(31)]],
  "an array with -1": [[-1, ...bytes(31)]],
  "an array with a fraction": [[0.5, ...bytes(31)]],
}, (result) => assert.equal(prfOutputOf(result), undefined));

const identity = new Identity({ user_id: "ann" }, {});

table("an empty secret is refused", {
  "expand": [(secret) => expand(secret, EMPTY, 32), /must not be empty/],
  "expandWithLabel": [(secret) => expandWithLabel(secret, "label", EMPTY), /must not be empty/],
  "Identity.derive": [(secret) => identity.derive(secret, "archive"), /has 32 bytes/],
}, async (derive, message) => {
  assert.equal((await derive(OUTPUT)).length, 32);
  await assert.rejects(async () => await derive(EMPTY), message);
});

Deno.test("an account's secret has exactly 32 bytes", () => {
  for (const length of [1, 31, 33]) assert.throws(() => identity.derive(bytes(length), "archive"), /has 32 bytes/);
});
