// The boxes of MP4, QuickTime, 3GP and AVIF files (ISO/IEC 14496-12).

import { letters, numberAt } from "./bytes.js";

/** Offsets count from the start of the file. `body` follows the header. @typedef {{ type: string, start: number, body: number, end: number }} Header */
/** `bytes` is the body. @typedef {Header & { bytes: Uint8Array }} Box */

/**
 * Undefined if the bytes are no header. The box may claim to go beyond `limit`.
 * @param {Uint8Array} bytes From the box's start.
 * @param {number} start
 * @param {number} limit The end of what contains the box.
 * @returns {Header | undefined}
 */
export function headerIn(bytes, start, limit) {
  if (bytes.length < 8) return undefined;
  const short = numberAt(bytes, 0, 4), length = short === 1 ? 16 : 8;
  if (bytes.length < length) return undefined;
  const size = short === 1 ? numberAt(bytes, 8, 8) : short || limit - start;
  return size < length ? undefined : { type: letters(bytes, 4, 4), start, body: start + length, end: start + size };
}

/** @param {Box} parent @param {number} [skipped] The length of the fields before the first child. */
export function childrenOf({ bytes, body, end }, skipped = 0) {
  /** @type {Box[]} */
  const children = [];
  // QuickTime may end a list with four zeros.
  for (let at = body + skipped; at + 8 <= end;) {
    const header = headerIn(bytes.subarray(at - body), at, end);
    if (!header || header.end > end) throw new RangeError("a box does not fit into its parent");
    children.push({ ...header, bytes: bytes.subarray(header.body - body, header.end - body) });
    at = header.end;
  }
  return children;
}

/** @param {Box} parent @param {string} type */
export const allIn = (parent, type) => childrenOf(parent).filter((child) => child.type === type);

/** The first box on a path, which must exist. @param {Box} parent @param {...string} path */
export const boxIn = (parent, ...path) =>
  path.reduce((box, type) => {
    const [child] = allIn(box, type);
    if (!child) throw new RangeError(`there is no ${type} box`);
    return child;
  }, parent);

/** Returns a function that reads the next number of a given length. @param {Box} box @param {number} at */
export const fieldsOf = ({ bytes }, at) => (/** @type {number} */ length) =>
  numberAt(bytes, (at += length) - length, length);
