// The files in media/ come from real programs; see media/make. The others are built here, in the shape that cameras write.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { edited } from "../../Sources/Web/app/features/media/metadata/bytes.js";
import { cleanAnimation, cleanVideo } from "../../Sources/Web/app/features/media/metadata/clean.js";

// Here a file is a string with one character for each byte.
const blobOf = (text) => new Blob([Buffer.from(text, "latin1")]);
const textOf = async (blob) => Buffer.from(await blob.arrayBuffer()).toString("latin1");
const sample = (name) => Buffer.from(Deno.readFileSync("Tests/web/media/" + name)).toString("latin1");
const u32 = (...numbers) =>
  numbers.map((number) => String.fromCharCode(...[24, 16, 8, 0].map((shift) => number >>> shift & 255))).join("");
const box = (type, ...parts) => u32(8 + parts.join("").length) + type + parts.join("");
const longBox = (type, body) => u32(1) + type + u32(0, 16 + body.length) + body;

const PLACE = "Secretville", TRACES = /Secretville|48\.83|48,50|loci|\xa9xyz|location/i;
const FTYP = box("ftyp", "isom", u32(0)), DATA_AT = FTYP.length + 8;

/** Each chunk is an offset and a size, and has one sample. */
function trak(id, handler, format, chunks, { extra = "", isLong = false } = {}) {
  const table = box(
    "stbl",
    box("stsd", u32(0, 1), box(format, "\0".repeat(28))),
    box("stsc", u32(0, 1, 1, 1, 1)),
    box("stsz", u32(0, 0, chunks.length, ...chunks.map(([, size]) => size))),
    box(isLong ? "co64" : "stco", u32(0, chunks.length, ...chunks.flatMap(([at]) => isLong ? [0, at] : at))),
  );
  return box(
    "trak",
    box("tkhd", u32(0, 0, 0, id)),
    box("mdia", box("hdlr", u32(0, 0), handler), box("minf", table)),
    extra,
  );
}

/** Two frames with `between` them, which `other` makes a track of. */
function movie({ between = "", other, inTrack, inMovie = "", after = "", frame = "FRAME1" } = {}) {
  const at = DATA_AT + frame.length, frames = [[DATA_AT, frame.length], [at + between.length, 6]];
  const tracks = trak(1, "vide", "avc1", frames, { extra: inTrack }) +
    (other ? trak(2, ...other, [[at, between.length]]) : "");
  return FTYP + box("mdat", frame, between, "FRAME2") + box("moov", tracks, inMovie) + after;
}

async function cleaned(text, clean = cleanVideo) {
  const { file, mayHaveLocation } = await clean(blobOf(text));
  return { text: await textOf(file), type: file.type, mayHaveLocation };
}

const cue = (text) => u32(text.length).slice(2) + text;
const xyz = box("udta", box("\xa9xyz", "\0\x10\x15\xc7+48.8371+02.2945"));
const keys = box("keys", u32(0, 1), box("mdta", "com.apple.quicktime.location.name")) + box("ilst", box(u32(1), PLACE));

for (
  const [name, text] of Object.entries({
    "a value of any shape": movie({ inMovie: xyz }),
    "a track's own data": movie({ inTrack: xyz + box("udta", box("loci", PLACE)) }),
    "QuickTime keys": movie({ inMovie: box("meta", keys), inTrack: box("meta", u32(0), keys) }),
    "XMP": movie({ inMovie: box("udta", box("XMP_", PLACE)), after: box("uuid", "0123456789abcdef", PLACE) }),
    "a maker's Exif": movie({ inMovie: box("uuid", "0123456789abcdef", box("CMT4", PLACE)) + box("PANA", PLACE) }),
    "an editor's leftovers": movie({ inMovie: box("free", PLACE), after: box("free", xyz) }),
    "a GoPro track": movie({ between: "GPS5" + PLACE, other: ["meta", "gpmd"] }),
    "a camera motion track": movie({ between: PLACE, other: ["camm", "camm"] }),
    "an iPhone's timed metadata": movie({ between: PLACE, other: ["meta", "mebx"] }),
    "a drone's subtitles": movie({ between: cue("F/2.8, GPS (2.2945, 48.8371, 19)"), other: ["sbtl", "tx3g"] }),
    "binary data as subtitles": movie({ between: cue("ok") + "\x01\x02" + PLACE, other: ["text", "text"] }),
    "a dashboard camera's blocks among the frames": movie({
      between: box("free", "GPS ", PLACE),
      inMovie: box("gps "),
    }),
    "an appendix that is no box": movie({ after: "\x01\x02\x03\x04\x05\x06\x07\x08" + PLACE }),
    "64-bit sizes and offsets": FTYP + longBox("mdat", "FRAME1FRAME2") +
      longBox("moov", trak(1, "vide", "avc1", [[DATA_AT + 8, 12]], { isLong: true }) + longBox("udta", PLACE)),
    "a last box without a size": movie({ after: u32(0) + "udta" + PLACE }),
  })
) {
  Deno.test(`a video loses the location in ${name}`, async () => {
    const result = await cleaned(text);
    assert.doesNotMatch(result.text, TRACES);
    assert.equal(result.mayHaveLocation, false);
    const places = (file) => [file.length, ...["FRAME1", "FRAME2", "avc1"].map((part) => file.indexOf(part))];
    assert.deepEqual(places(result.text), places(text));
  });
}

for (const name of ["tags.mp4", "camera.mov", "drone.mp4", "fragments.mp4", "drone.mkv", "live.webm"]) {
  Deno.test(`${name} loses its location, and keeps ordinary subtitles`, async () => {
    const before = sample(name), { text, mayHaveLocation } = await cleaned(before);
    assert.match(before, TRACES);
    assert.doesNotMatch(text, TRACES);
    assert.deepEqual([mayHaveLocation, text.length], [false, before.length]);
    for (const words of ["Good morning", "We leave at 9:30"]) assert.equal(text.indexOf(words), before.indexOf(words));
    assert.equal((await cleaned(text)).mayHaveLocation, false, "the result is still well formed");
  });
}

Deno.test("every byte of picture and sound stays", async () => {
  assert.equal((await cleaned(movie())).text, movie());
  for (const name of ["tags.mp4", "camera.mov"]) {
    const before = sample(name), at = before.indexOf("mdat"), size = Buffer.from(before, "latin1").readUInt32BE(at - 4);
    assert.equal((await cleaned(before)).text.slice(at, at + size - 4), before.slice(at, at + size - 4), name);
  }
});

Deno.test("no track refers to one that was removed", async () => {
  const { text } = await cleaned(
    movie({ between: PLACE, other: ["meta", "mebx"], inTrack: box("tref", box("cdsc", u32(2))) }),
  );
  assert.doesNotMatch(text, /cdsc|mebx/);
});

Deno.test("what cannot be understood or removed gets a warning, and loses what can be", async () => {
  for (
    const [name, text] of Object.entries({
      "AVI": "RIFF\0\0\0\0AVI LIST",
      "an empty file": "",
      "no tracks": FTYP + box("moov", xyz) + box("mdat", "FRAME1"),
      "a broken box": movie({ inMovie: u32(999) + "udta" }),
      "frames outside the data": movie({ inMovie: xyz }).replace("mdat", "abcd"),
      "a camcorder's frames": movie({ inMovie: xyz, frame: "FRAME1\x9a\x66MDPM" }),
      "half of a Matroska file": sample("live.webm").slice(0, 1_000),
      "one reading among subtitles": sample("drone.mp4").replace("Good morning", "At 52.520012"),
    })
  ) {
    const result = await cleaned(text);
    assert.equal(result.mayHaveLocation, true, name);
    assert.doesNotMatch(result.text, TRACES, name);
    assert.equal(result.text.indexOf("FRAME1"), text.indexOf("FRAME1"), name);
  }
});

Deno.test("a damaged video never fails or changes its length", async () => {
  for (const name of ["fragments.mp4", "drone.mp4", "drone.mkv"]) {
    const whole = sample(name);
    for (let at = 0; at < whole.length; at += 23) {
      for (const text of [whole.slice(0, at), whole.slice(0, at) + "\xff" + whole.slice(at + 1)]) {
        assert.equal((await cleanVideo(blobOf(text))).file.size, text.length);
      }
    }
  }
});

Deno.test("a small file cannot claim millions of samples", async () => {
  const many = 2_000_000, empty = box("moov", trak(1, "vide", "avc1", []), xyz);
  const listed = movie({ inMovie: xyz }).replace("stsc" + u32(0, 1, 1, 1), "stsc" + u32(0, 1, 1, many))
    .replace("stsz" + u32(0, 0, 2), "stsz" + u32(0, 1, many))
    .replace("stco" + u32(0, 2, DATA_AT), "stco" + u32(0, 2, 2 ** 20));
  const run = box("traf", box("tfhd", u32(0x11, 1, 0, 2 ** 20, 1)), box("trun", u32(0, many)));
  for (const text of [listed, FTYP + empty + box("moof", run) + box("mdat", "FRAME1")]) {
    const result = await cleaned(text);
    assert.equal(result.mayHaveLocation, true);
    assert.doesNotMatch(result.text, TRACES);
    assert.match(result.text, /FRAME1/);
  }
});

Deno.test("an edit can cross the windows in which a file is copied", async () => {
  const at = 2 ** 19 - 1,
    text = await textOf(await edited(blobOf("x".repeat(2 ** 21)), [{ start: at, end: at + 4, bytes: [65, 66] }]));
  assert.ok(text === "x".repeat(at) + "AB\0\0" + "x".repeat(2 ** 21 - at - 4));
});

for (const [format, frames] of Object.entries({ png: /fcTL/g, webp: /ANMF/g, gif: /!\xf9/g, avif: /stsz/g })) {
  Deno.test(`an animation in ${format} keeps its frames and loses its location`, async () => {
    const before = sample("moving." + format), { text, type, mayHaveLocation } = await cleaned(before, cleanAnimation);
    assert.match(before, TRACES);
    assert.doesNotMatch(text, /Secretville|GPS|exif/i);
    assert.deepEqual([type, mayHaveLocation], ["image/" + format, false]);
    assert.equal(text.match(frames).length, before.match(frames).length);
  });
}

Deno.test("a picture that does not move is no animation", async () => {
  const stills = [
    sample("moving.png").replace("acTL", "teST") + "acTL",
    "RIFF\0\0\0\0WEBPVP8X\x0a\0\0\0\x08",
    box("ftyp", "avif", u32(0), "mif1"),
    "\xff\xd8\xff",
    "",
  ];
  for (const still of stills) assert.equal(await cleanAnimation(blobOf(still)), undefined);
});
