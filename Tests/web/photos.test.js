import assert from "node:assert/strict";
import { collect } from "../../Sources/Web/app/features/media/collect.js";
import { dragged, isWhole, layoutOf, turned, WHOLE } from "../../Sources/Web/app/features/media/crop.js";
import { decoderConfig } from "../../Sources/Web/app/features/media/video/codec-names.js";
import { planFor } from "../../Sources/Web/app/features/media/video/plan.js";
import { readMovie } from "../../Sources/Web/app/features/media/video/shrink.js";
import { soundTracks } from "../../Sources/Web/app/features/media/video/sound.js";
import { avcRecord, videoEntry, writeMP4 } from "../../Sources/Web/app/features/media/video/write-mp4.js";
import { savedName } from "../../Sources/Web/app/lib/file-names.js";

const sample = (name) => Deno.readFileSync("Tests/web/media/" + name);
const timestamp = new Date(2026, 2, 4, 23, 5, 9).getTime(), STAMP = "2026-03-04_23-05-09";
const message = (message_type, name) => ({ message_type, timestamp, content: JSON.stringify({ name }) });

function movie(width, height, end, rate = 30) {
  const samples = Array.from({ length: end * rate }, (_, at) => ({ time: at / rate + at % 2 / 600 }));
  return { pictures: { width, height, end, samples }, sound: { start: 0, end } };
}

Deno.test("a minute of 1080p is planned at 720p and 15 MB, with at most 30 frames a second", () => {
  for (const [rate, frames] of [[24, 1440], [30, 1800], [60, 1800], [240, 1800]]) {
    const { width, height, bitrate, times } = planFor(movie(1080, 1920, 60, rate), 126e6, 100e6);
    assert.deepEqual([width, height, bitrate * 60 / 8], [720, 1280, 15e6]);
    assert.ok(Math.abs(times.length - frames) <= 1, `${times.length} frames of ${rate} a second`);
  }
});

Deno.test("a long video gets smaller to fit the limit, and a lean or endless one is left alone", () => {
  const { width, bitrate } = planFor(movie(1920, 1080, 1200), 2.5e9, 100e6);
  assert.ok(width < 700 && (bitrate + 96_000) * 1200 / 8 < 100e6);
  assert.equal(planFor(movie(1280, 720, 60), 16e6, 100e6), undefined);
  assert.equal(planFor(movie(1920, 1080, 7200, 1), 9e9, 100e6), undefined);
  assert.throws(() => planFor(movie(0, 0, 1), 9e9, 100e6), RangeError);
});

Deno.test("every container gives its frames and its sound", async () => {
  for (const name of ["tags.mp4", "camera.mov", "drone.mp4", "fragments.mp4", "drone.mkv", "live.webm"]) {
    const { pictures: { width, height, samples }, sound } = await readMovie(new Blob([sample(name)]));
    assert.deepEqual([width, height, !!sound], [48, 32, name !== "live.webm"], name);
    assert.deepEqual(samples.map(({ isKey }) => isKey), [true, false, false, false], name);
    const times = samples.map(({ time }) => time).sort();
    assert.equal((times[3] - times[1]).toFixed(3), "0.500", name);
  }
});

Deno.test("a file that is cut off is refused", async () => {
  for (const name of ["tags.mp4", "camera.mov", "live.webm"]) {
    const cut = (await readMovie(new Blob([sample(name)]))).pictures.samples.at(-1).end - 1;
    for (const end of [0, 20, cut]) await assert.rejects(readMovie(new Blob([sample(name).slice(0, end)])), RangeError);
  }
});

Deno.test("a written file keeps the times and bytes of reordered frames and of sound, and no location", async () => {
  const file = new Blob([sample("tags.mp4")]), before = await readMovie(file), { pictures } = before;
  const packetsIn = (bytes, { samples }) =>
    samples.map(({ start, end, time, isKey }) => ({ data: bytes.slice(start, end), time, isKey }));
  const packets = packetsIn(sample("tags.mp4"), pictures).map((each, at) => ({
    ...each,
    time: [0, 0.75, 0.25, 0.5][at],
  }));
  const video = { entry: videoEntry(pictures.config, pictures), scale: 600, size: pictures, packets, end: 1 };
  const copy = writeMP4([video, ...await soundTracks(file, before, new AbortController().signal)]);
  const after = await readMovie(copy), bytes = await copy.bytes();
  assert.deepEqual(packetsIn(bytes, after.pictures), packets);
  assert.deepEqual(packetsIn(bytes, after.sound.copy), packetsIn(sample("tags.mp4"), before.sound.copy));
  assert.doesNotMatch(await copy.text(), /Secretville|48\.83/);
});

Deno.test("Firefox's H.264 record is repaired, and a valid one stays", () => {
  const valid = [1, 100, 0, 40, 0xff, 0xe1, 0, 2, 0x67, 100, 1, 0, 2, 0x68, 0xeb];
  const damaged = [1, 100, 0, 40, 3, 1, 0, 3, 0x67, 0x67, 100, 1, 0, 3, 0x68, 0x68, 0xeb];
  for (const record of [valid, damaged]) assert.deepEqual(avcRecord(Uint8Array.from(record)), valid);
});

Deno.test("HEVC Main 10 gets its codec name", () => {
  const record = Uint8Array.of(1, 2, 0x20, 0, 0, 0, 0xb0, 0, 0, 0, 0, 0, 123);
  assert.equal(decoderConfig("hvcC", record).codec, "hvc1.2.4.L123.b0");
});

Deno.test("a crop stays inside the picture, and keeps its part through turns", () => {
  assert.ok(isWhole(dragged(WHOLE, [], 1, -1)));
  assert.equal(dragged(WHOLE, ["right"], -5, 0).right, 0.05);
  let crop = dragged(WHOLE, ["right", "top"], -0.5, 0.75);
  for (let turn = 0; turn < 4; turn++, crop = turned(crop)) {
    const { width, height, transform: [a, b, c, d, x, y] } = layoutOf(crop, 400, 200, { side: 999, pixels: 1e6 });
    assert.deepEqual([width, height], turn % 2 ? [50, 200] : [200, 50]);
    assert.deepEqual([100 * a + 175 * c + x, 100 * b + 175 * d + y], [width / 2, height / 2]);
  }
});

Deno.test("pictures are named after their local time, and documents keep their names", () => {
  assert.equal(savedName(message("image"), { type: "image/jpeg" }), `photo_${STAMP}.jpg`);
  assert.equal(savedName(message("video"), { type: "", name: "a.mkv" }), `video_${STAMP}.mkv`);
  assert.equal(savedName(message("audio"), { type: "audio/webm;codecs=opus" }), `audio_${STAMP}.webm`);
  assert.equal(savedName(message("image", "a.exe"), { type: "image/exe" }), `photo_${STAMP}`);
  assert.equal(savedName(message("file", "Plan.pdf")), "Plan.pdf");
});

Deno.test("collected files have distinct names without paths, and a failed download fails all", async () => {
  const messages = ["a.txt", "A.txt", "gone", "../b"].map((name) => message("file", name));
  const files = await collect(messages, (each) => Promise.resolve(each !== messages[2] && new Blob()), () => {});
  assert.deepEqual(files.map(({ name }) => name), ["a.txt", "A_2.txt", "__b"]);
  await assert.rejects(collect(messages, () => Promise.reject({ code: "unavailable" }), () => {}));
});
