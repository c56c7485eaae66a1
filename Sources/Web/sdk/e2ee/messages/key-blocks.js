// The form of the archive's records that hold the keys of eight consecutive log entries.

import { concat, utf8 } from "../../../mls/bytes.js";
import { expandWithLabel } from "../../../mls/labeled.js";
import { openRecord, sealRecord } from "../base/ciphers.js";
import { decode, encode, listOf } from "../base/encoding.js";

/** @import { BodyKey, Bytes } from "../types.d.ts" */

export const BLOCK_SIZE = 8;
/** A row is a position within the block, a body's hash and its key. */
const ROW_BYTES = 65;
/** With this much JSON, a record stays within the server's 2,048 bytes. */
const JSON_BYTES_MAX = 2_000;

/** @param {{ position?: number }} body */
export const blockOf = ({ position = 0 }) => Math.floor(position / BLOCK_SIZE);

/** @param {Bytes} archiveKey @param {string} conversation @param {number} block */
export const blockID = async (archiveKey, conversation, block) =>
  encode(await expandWithLabel(archiveKey, "martlet block", utf8(`${conversation} ${block}`)));

/** Keys with equal fields share them. Undefined if they do not fit. @param {Bytes} archiveKey @param {string} id @param {BodyKey[]} keys */
export function sealBlock(archiveKey, id, keys) {
  const groups = [
    ...Map.groupBy(
      keys,
      ({ id: _, key: __, position: ___, target: ____, ...fields }) =>
        JSON.stringify({ ...fields, conversation: undefined }),
    ),
  ];
  const json = groups.map(([fields, keys]) => [
    JSON.parse(fields),
    encode(concat(...keys.flatMap(({ id, key, position = 0 }) => [[position % BLOCK_SIZE], decode(id), decode(key)]))),
  ]);
  return utf8(JSON.stringify(json)).length > JSON_BYTES_MAX ? undefined : sealRecord(archiveKey, id, json);
}

/** @param {Bytes} archiveKey @param {{ id: string, data: string }} record @param {number} block @returns {Promise<BodyKey[]>} */
export async function openBlock(archiveKey, { id, data }, block) {
  return listOf(await openRecord([archiveKey], id, data)).filter(Array.isArray).flatMap(([fields, text]) => {
    const rows = decode(text);
    return Array.from({ length: rows.length / ROW_BYTES }, (_, at) => {
      const row = rows.subarray(at * ROW_BYTES, (at + 1) * ROW_BYTES);
      return {
        ...fields,
        position: block * BLOCK_SIZE + row[0],
        id: encode(row.subarray(1, 33)),
        key: encode(row.subarray(33)),
      };
    });
  });
}
