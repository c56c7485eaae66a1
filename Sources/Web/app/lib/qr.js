// @ts-nocheck
// QR codes (ISO/IEC 18004): text as bytes, error correction level M, versions 1 to 10, which hold 213 bytes.

/** Of each version: codewords in all, correction codewords of a block, blocks. */
const VERSIONS = [
  [26, 10, 1], [44, 16, 1], [70, 26, 1], [100, 18, 2], [134, 24, 2], [172, 16, 4], [196, 18, 4], [242, 22, 4], [292, 22, 5], [346, 26, 5],
];

/** Powers of 2 in the field of 256 elements, and their logarithms. */
const POWERS = [], LOGARITHMS = [];
for (let i = 0, value = 1; i < 255; i++) {
  POWERS[i] = value;
  LOGARITHMS[value] = i;
  value = value << 1 ^ (value > 127 ? 0x11d : 0);
}
const times = (a, b) => a && b ? POWERS[(LOGARITHMS[a] + LOGARITHMS[b]) % 255] : 0;

/** The Reed-Solomon remainder of a block. */
function correction(block, count) {
  let divisor = [1];
  for (let i = 0; i < count; i++) {
    const next = [...divisor, 0];
    divisor.forEach((factor, at) => next[at + 1] ^= times(factor, POWERS[i]));
    divisor = next;
  }
  const rest = [...block, ...Array(count).fill(0)];
  for (let at = 0; at < block.length; at++) {
    const factor = rest[at];
    if (factor) divisor.forEach((value, i) => rest[at + i] ^= times(value, factor));
  }
  return rest.slice(block.length);
}

/** Length, data and padding, cut into blocks and put together in turn. */
function codewords(bytes, version) {
  const [total, extra, count] = VERSIONS[version - 1];
  const capacity = total - extra * count;
  const bits = [];
  const put = (value, length) => {
    for (let i = length - 1; i >= 0; i--) bits.push(value >> i & 1);
  };
  put(4, 4);
  put(bytes.length, version < 10 ? 8 : 16);
  for (const byte of bytes) put(byte, 8);
  put(0, Math.min(4, capacity * 8 - bits.length));
  put(0, -bits.length & 7);
  const data = [];
  for (let at = 0; at < bits.length; at += 8) data.push(bits.slice(at, at + 8).reduce((sum, bit) => sum * 2 + bit, 0));
  for (let i = 0; data.length < capacity; i++) data.push(i % 2 ? 0x11 : 0xec);
  const short = Math.floor(capacity / count), longs = capacity % count;
  const blocks = [];
  for (let i = 0, at = 0; i < count; i++) blocks.push(data.slice(at, at += short + (i >= count - longs ? 1 : 0)));
  const corrections = blocks.map((block) => correction(block, extra));
  const inTurn = (lists) => Array.from({ length: Math.max(...lists.map((list) => list.length)) }, (_, i) =>
    lists.flatMap((list) => i < list.length ? [list[i]] : [])).flat();
  return [...inTurn(blocks), ...inTurn(corrections)];
}

/** The remainder that protects format and version. */
function protect(value, generator, length) {
  let rest = value << length;
  for (let i = 31; i >= length; i--) if (rest >> i & 1) rest ^= generator << (i - length);
  return value << length | rest;
}

const MASKS = [
  (x, y) => (x + y) % 2, (_, y) => y % 2, (x) => x % 3, (x, y) => (x + y) % 3,
  (x, y) => (Math.floor(x / 3) + Math.floor(y / 2)) % 2, (x, y) => x * y % 2 + x * y % 3,
  (x, y) => (x * y % 2 + x * y % 3) % 2, (x, y) => ((x + y) % 2 + x * y % 3) % 2,
];

/** The squares of a code with one mask: rows of 0 and 1. */
function draw(version, data, mask) {
  const size = 17 + 4 * version;
  const grid = Array.from({ length: size }, () => Array(size).fill(undefined));
  const set = (x, y, value) => {
    if (x >= 0 && y >= 0 && x < size && y < size) grid[y][x] = value ? 1 : 0;
  };
  const square = (x, y, radius, rings) => {
    for (let i = -radius; i <= radius; i++) {
      for (let j = -radius; j <= radius; j++) set(x + i, y + j, rings.includes(Math.max(Math.abs(i), Math.abs(j))));
    }
  };
  for (let i = 0; i < size; i++) {
    set(i, 6, i % 2 === 0);
    set(6, i, i % 2 === 0);
  }
  for (const [x, y] of [[3, 3], [size - 4, 3], [3, size - 4]]) square(x, y, 4, [0, 1, 3]);
  if (version > 1) {
    const places = version < 7 ? [6, size - 7] : [6, 2 * version + 8, size - 7];
    for (const x of places) {
      for (const y of places) {
        const isCorner = x === 6 && y === 6 || x === 6 && y === size - 7 || x === size - 7 && y === 6;
        if (!isCorner) square(x, y, 2, [0, 2]);
      }
    }
  }
  // Level M is 0 in the format's two bits.
  const format = protect(mask, 0x537, 10) ^ 0x5412;
  for (let i = 0; i < 15; i++) {
    const bit = format >> i & 1;
    set(8, i < 6 ? i : i < 8 ? i + 1 : size - 15 + i, bit);
    set(i < 8 ? size - 1 - i : i < 9 ? 7 : 14 - i, 8, bit);
  }
  set(8, size - 8, 1);
  if (version >= 7) {
    const bits = protect(version, 0x1f25, 12);
    for (let i = 0; i < 18; i++) {
      const near = Math.floor(i / 3), far = size - 11 + i % 3;
      set(near, far, bits >> i & 1);
      set(far, near, bits >> i & 1);
    }
  }
  let at = 0;
  for (let right = size - 1; right > 0; right -= 2) {
    if (right === 6) right = 5;
    for (let step = 0; step < size; step++) {
      const y = (right + 1 & 2) === 0 ? size - 1 - step : step;
      for (const x of [right, right - 1]) {
        if (grid[y][x] !== undefined) continue;
        const bit = (data[at >> 3] ?? 0) >> (7 - (at & 7)) & 1;
        grid[y][x] = bit ^ (MASKS[mask](x, y) === 0 ? 1 : 0);
        at++;
      }
    }
  }
  return grid;
}

/** How hard a code is to read: long runs, blocks, false corners, and too much of one colour. */
function penalty(grid) {
  const size = grid.length;
  let sum = 0, dark = 0;
  for (const lines of [grid, grid.map((_, x) => grid.map((row) => row[x]))]) {
    for (const line of lines) {
      const text = line.join("");
      for (const [run] of text.matchAll(/0{5,}|1{5,}/g)) sum += run.length - 2;
      sum += 40 * ([...text.matchAll(/(?=00001011101|10111010000)/g)].length);
    }
  }
  for (let y = 0; y < size; y++) {
    for (let x = 0; x < size; x++) {
      dark += grid[y][x];
      if (x && y && grid[y][x] === grid[y - 1][x] && grid[y][x] === grid[y][x - 1] && grid[y][x] === grid[y - 1][x - 1]) sum += 3;
    }
  }
  return sum + 10 * Math.floor(Math.abs(dark * 20 / size ** 2 - 10));
}

/** The dark squares as an SVG path, and how many squares a side has; undefined if the text does not fit. */
export function qrPath(text) {
  const bytes = new TextEncoder().encode(text);
  const version = 1 + VERSIONS.findIndex(([total, extra, count], i) => bytes.length + (i < 9 ? 2 : 3) <= total - extra * count);
  if (!version) return undefined;
  const data = codewords(bytes, version);
  const grids = MASKS.map((_, mask) => draw(version, data, mask));
  const best = grids.reduce((a, b) => penalty(b) < penalty(a) ? b : a);
  const path = best.flatMap((row, y) => row.map((bit, x) => bit ? `M${x} ${y}h1v1h-1z` : "")).join("");
  return { path, size: best.length };
}
