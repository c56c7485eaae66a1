// Describes a video track to WebCodecs. Matroska uses the same configuration records as MP4.

import { numberAt } from "../metadata/bytes.js";

const hex = (/** @type {number} */ byte) => byte.toString(16).padStart(2, "0");
const two = (/** @type {number} */ number) => String(number).padStart(2, "0");

/** @param {Uint8Array} record */
function hevcName(record) {
  const profile = ["", "A", "B", "C"][record[1] >> 6] + (record[1] & 31);
  const flags = parseInt([...numberAt(record, 2, 4).toString(2).padStart(32, "0")].reverse().join(""), 2);
  const level = (record[1] & 32 ? "H" : "L") + record[12];
  return ["hvc1", profile, flags.toString(16), level, ...Array.from(record.subarray(6, 12), hex)].join(".")
    .replace(/(\.00)+$/, "");
}

/** Undefined if this is no known record. @param {string} type Its box type. @param {Uint8Array} record @returns {VideoDecoderConfig | undefined} */
export function decoderConfig(type, record) {
  switch (type) {
    case "avcC":
      return { codec: "avc1." + Array.from(record.subarray(1, 4), hex).join(""), description: record };
    case "hvcC":
      return { codec: hevcName(record), description: record };
    case "vpcC":
      return { codec: `vp09.${two(record[4])}.${two(record[5] || 10)}.${two(record[6] >> 4)}` };
    case "av1C": {
      const depth = record[2] & 32 ? 12 : record[2] & 64 ? 10 : 8;
      return { codec: `av01.${record[1] >> 5}.${two(record[1] & 31)}${record[2] & 128 ? "H" : "M"}.${two(depth)}` };
    }
  }
}

/** The numbers that containers store for WebCodecs' primaries, transfer function and matrix. @type {Record<string, number>[]} */
const COLOURS = [
  { bt709: 1, bt470bg: 5, smpte170m: 6, bt2020: 9, smpte432: 12 },
  { bt709: 1, smpte170m: 6, linear: 8, "iec61966-2-1": 13, pq: 16, hlg: 18 },
  { bt709: 1, bt470bg: 5, smpte170m: 6, "bt2020-ncl": 9 },
];
const UNSPECIFIED = 2;

/** @param {VideoColorSpaceInit} space */
export const colourNumbers = ({ primaries, transfer, matrix }) =>
  [primaries, transfer, matrix].map((name, at) => COLOURS[at][name ?? ""] ?? UNSPECIFIED);

/** @param {number[]} numbers @param {boolean} fullRange */
export function colourSpace(numbers, fullRange) {
  const names = COLOURS.map((known, at) => Object.keys(known).find((name) => known[name] === numbers[at]));
  const [primaries, transfer, matrix] = names;
  if (names.every(Boolean)) return /** @type {VideoColorSpaceInit} */ ({ primaries, transfer, matrix, fullRange });
}
