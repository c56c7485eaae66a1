// Uploads, downloads and long responses on lines that are slow, stall or drop.

import assert from "node:assert/strict";
import { Transfers } from "../../Sources/Web/app/lib/transfers.js";
import { sleep } from "../../Sources/Web/sdk/basics/clock.js";
import { download } from "../../Sources/Web/sdk/receiving/download.js";
import { sealFile } from "../../Sources/Web/sdk/e2ee/base/ciphers.js";
import { Nodes } from "../../Sources/Web/sdk/connection/nodes.js";
import { Pieces } from "../../Sources/Web/sdk/basics/pieces.js";
import { Uploader } from "../../Sources/Web/sdk/sending/upload.js";
import { test } from "./virtual-time.js";

const AS_NODE = { "martlet-cluster": "ours" };
const FILE = Uint8Array.from({ length: 400_000 }, (_, at) => at % 113), BYTES_PER_SECOND = 16_000;
const locate = () => Promise.resolve({ url: "http://node/file" });

/** `fault` gets the request's number and the seconds since it began, and can return "drop" or "stall". */
function serve({ fault = () => {}, ignoresRange, type = "image/svg+xml" } = {}) {
  const served = { requests: 0, bytes: 0 };
  globalThis.fetch = (_, { headers, signal }) => {
    const range = !ignoresRange && headers?.range?.match(/\d+/g).map(Number), number = served.requests++;
    const bytes = range ? FILE.subarray(range[0], range[1] + 1) : FILE;
    let second = 0;
    const body = new ReadableStream({
      start: (stream) => signal.onabort = () => stream.error(signal.reason),
      async pull(stream) {
        const kind = fault(number, second), part = bytes.slice(second * BYTES_PER_SECOND, ++second * BYTES_PER_SECOND);
        if (kind) return kind === "drop" ? stream.error(new TypeError("reset")) : new Promise(() => {});
        if (!part.length) return stream.close();
        await sleep(1_000);
        stream.enqueue(part);
        served.bytes += part.length;
      },
    }, { highWaterMark: 0 });
    const size = range ? { "content-range": `bytes ${range.join("-")}/400000` } : { "content-length": FILE.length };
    return Promise.resolve(
      new Response(body, { status: range ? 206 : 200, headers: { ...AS_NODE, "content-type": type, ...size } }),
    );
  };
  return served;
}

const LINES = {
  "drops": { fault: (_, second) => second === 3 && "drop" },
  "stalls": { fault: (_, second) => second === 3 && "stall" },
  "is down for two minutes": { fault: () => performance.now() > 5_000 && performance.now() < 125_000 && "drop" },
  "ignores ranges": { fault: (number, second) => !number && second === 3 && "drop", ignoresRange: true },
};
for (const [name, line] of Object.entries(LINES)) {
  test(`a download resumes on a line that ${name}`, async (pass) => {
    const served = serve(line), shares = [], result = download(locate, { onProgress: (share) => shares.push(share) });
    await pass(300_000);
    assert.equal(await (await result).text(), new TextDecoder().decode(FILE));
    assert.equal((await result).type, "application/octet-stream");
    assert.deepEqual([shares.toSorted(), shares.at(-1)], [shares, 1]);
    if (!line.ignoresRange) assert.equal(served.bytes, FILE.length);
  });
}

test("neither a part of a file nor a portal's page is a result", async (pass) => {
  for (const line of [{ fault: (number, second) => (number || second) && "stall" }, { type: "text/html" }]) {
    serve(line);
    await Promise.all([assert.rejects(download(locate), { code: "unavailable" }), pass(700_000)]);
  }
});

test("another response neither ends nor continues a download", async (pass) => {
  const others = [[20, "image/svg+xml"], [500_000, "image/svg+xml"], [FILE.length, "text/plain"]];
  for (const [length, type] of others) {
    serve({ fault: (number, second) => !number && second === 3 && "drop" });
    const other = new Response(new Uint8Array(length), { headers: { "content-length": length, "content-type": type } });
    const real = fetch, responders = [real, () => other];
    globalThis.fetch = (...request) => (responders.shift() ?? real)(...request);
    const [file] = await Promise.all([download(locate), pass(60_000)]);
    assert.ok(await file.text() === new TextDecoder().decode(FILE), `${length} bytes of ${type}`);
  }
});

test("a part stops at its end if the range is ignored", async (pass) => {
  const served = serve({ ignoresRange: true });
  const [part] = await Promise.all([download(locate, { start: 20_000, end: 20_010 }), pass(60_000)]);
  assert.deepEqual([await part.bytes(), served.bytes], [FILE.slice(20_000, 20_010), 2 * BYTES_PER_SECOND]);
});

test("an upload that the server keeps losing fails", async (pass) => {
  globalThis.fetch = async (_, { method }) => {
    await sleep(1_000);
    return new Response(null, { status: method === "POST" ? 201 : 404, headers: { ...AS_NODE, "upload-offset": 1 } });
  };
  const result = new Uploader(new Nodes("http://node"), {}, new Map()).upload(FILE.slice(0, 2));
  await Promise.all([assert.rejects(result, { code: "unavailable" }), pass(60_000)]);
});

test("a response that keeps arriving does not time out", async (pass) => {
  const served = serve(), result = new Nodes("http://node").call("GET", "/v1/conversations");
  await pass(30_000);
  assert.deepEqual([(await result).length, served.requests], [FILE.length, 1]);
});

test("an upload finds the size that gets through a proxy which discards broken requests", async (pass) => {
  const stored = new Uint8Array(FILE.length);
  let offset = 0;
  globalThis.fetch = async (_, { body = [], headers }) => {
    await sleep(100);
    if (body.length > 50_000) throw new TypeError("reset");
    stored.set(body, Number(headers["upload-offset"] ?? 0));
    offset += body.length;
    const state = { location: "a", "upload-offset": offset, ...offset === FILE.length && { "media-id": "a" } };
    return new Response(null, { headers: { ...AS_NODE, ...state } });
  };
  await Promise.all([new Uploader(new Nodes("http://node"), {}, new Map()).upload(FILE), pass(30_000)]);
  assert.ok(stored.every((byte, at) => byte === FILE[at]));
});

Deno.test("pieces follow the speed of the line", () => {
  const pieces = new Pieces();
  for (const [bytesPerMs, size] of [[10_000, 2 ** 22], [16, 80_000], [1, 2 ** 15]]) {
    for (let count = 0; count < 2; count++) pieces.succeeded(pieces.size, pieces.size / bytesPerMs);
    assert.equal(pieces.size, size);
  }
});

Deno.test("an interrupted upload's key never encrypts other content", async () => {
  const first = await sealFile(new Blob(["one"]));
  assert.equal((await sealFile(new Blob(["one"]), first)).hash, first.hash);
  assert.notEqual((await sealFile(new Blob(["two"]), first)).key, first.key);
});

test("callers share a download until the last one cancels", async (pass) => {
  const served = serve(), transfers = new Transfers();
  const join = (ms) => transfers.join("a", (options) => download(locate, options), { signal: AbortSignal.timeout(ms) });
  await Promise.all([assert.rejects(join(1_500)), assert.rejects(join(3_500)), pass(30_000)]);
  assert.deepEqual(served, { requests: 1, bytes: 3 * BYTES_PER_SECOND });
});

test("three pictures load at a time, and the latest goes next", async (pass) => {
  const transfers = new Transfers(), started = [];
  for (const number of [1, 2, 3, 4, 5]) transfers.inTurn(() => sleep(started.push(number) * 1_000));
  await pass(1_500);
  assert.deepEqual(started, [1, 2, 3, 5]);
});
