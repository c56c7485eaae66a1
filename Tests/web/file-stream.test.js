// Reading an encrypted file in parts, from a server that a member helps to replace it.

import assert from "node:assert/strict";
import { CHUNK_BYTES, SEALED_CHUNK_BYTES, sealFile } from "../../Sources/Web/sdk/e2ee/base/ciphers.js";
import { decode } from "../../Sources/Web/sdk/e2ee/base/encoding.js";
import { openStream } from "../../Sources/Web/sdk/e2ee/base/file-stream.js";

const plain = Uint8Array.from({ length: 2 * CHUNK_BYTES + 5 }, (_, at) => at % 251);
const { blob, ...sealed } = await sealFile(new Blob([plain])), key = { ...sealed, size: plain.length };

function streamFrom(served, changes) {
  globalThis.fetch = (_, { headers }) => {
    const [first, last] = headers.range.match(/\d+/g).map(Number);
    return Promise.resolve(new Response(served.slice(first, last + 1), { status: 206 }));
  };
  return openStream({ ...key, ...changes }, () => Promise.resolve({ url: "" }));
}

Deno.test("any part can be read first", async () => {
  const { read } = await streamFrom(blob);
  assert.deepEqual(await read(2 * CHUNK_BYTES + 1), plain.slice(-4));
  assert.deepEqual(await read(CHUNK_BYTES - 3), plain.slice(CHUNK_BYTES - 3, CHUNK_BYTES));
  assert.equal((await read(plain.length)).length, 0);
});

Deno.test("a chunk that another member has encrypted with the right key is refused", async () => {
  const secret = await crypto.subtle.importKey("raw", decode(key.key), "AES-GCM", false, ["encrypt"]);
  const iv = new Uint8Array(12);
  const forged = await crypto.subtle.encrypt({ name: "AES-GCM", iv }, secret, new Uint8Array(CHUNK_BYTES));
  const { read } = await streamFrom(new Blob([forged, blob.slice(SEALED_CHUNK_BYTES)]));
  await assert.rejects(read(0), { code: "invalid_file" });
  assert.equal((await read(2 * CHUNK_BYTES)).length, 5);
});

Deno.test("the hashes and the size must be the file's", async () => {
  const { chunks } = await sealFile(new Blob([plain]));
  for (const changes of [{ chunks }, { chunks: undefined }, { size: CHUNK_BYTES }]) {
    assert.equal(await streamFrom(blob, changes), undefined);
  }
  const { read } = await streamFrom(blob, { size: plain.length - 1 });
  await assert.rejects(read(2 * CHUNK_BYTES), { code: "invalid_file" });
});
