// The geometry of cropping and rotating a picture.

/** `turns` are clockwise quarter turns. The edges are shares of the turned picture. @typedef {{ turns: number, left: number, top: number, right: number, bottom: number }} Crop */
/** @typedef {"left" | "top" | "right" | "bottom"} Edge */

/** @type {Crop} */
export const WHOLE = { turns: 0, left: 0, top: 0, right: 1, bottom: 1 };
const SIDE_MIN = 0.05;

/** @param {number} value @param {number} low @param {number} high */
const clamp = (value, low, high) => Math.max(low, Math.min(high, value));

/** @param {Crop} crop */
export const isWhole = ({ turns, left, top, right, bottom }) => !turns && right - left === 1 && bottom - top === 1;

/** The same part of the picture, after another turn. @param {Crop} crop @returns {Crop} */
export const turned = ({ turns, left, top, right, bottom }) => (
  { turns: (turns + 1) % 4, left: 1 - bottom, top: left, right: 1 - top, bottom: right }
);

/** @param {Crop} crop @param {Edge} edge @param {number} value @returns {Crop} */
export function withEdge(crop, edge, value) {
  const [low, high] = {
    left: [0, crop.right - SIDE_MIN],
    top: [0, crop.bottom - SIDE_MIN],
    right: [crop.left + SIDE_MIN, 1],
    bottom: [crop.top + SIDE_MIN, 1],
  }[edge];
  return { ...crop, [edge]: clamp(value, low, high) };
}

/** Moves some edges, or without any the whole frame. @param {Crop} crop @param {Edge[]} edges @param {number} x @param {number} y @returns {Crop} */
export function dragged(crop, edges, x, y) {
  if (edges.length) {
    const steps = { left: x, right: x, top: y, bottom: y };
    return edges.reduce((result, edge) => withEdge(result, edge, crop[edge] + steps[edge]), crop);
  }
  const { turns, left, top, right, bottom } = crop, dx = clamp(x, -left, 1 - right), dy = clamp(y, -top, 1 - bottom);
  return { turns, left: left + dx, top: top + dy, right: right + dx, bottom: bottom + dy };
}

/**
 * The size of the result, and the transform that draws the picture into it.
 * @param {Crop} crop
 * @param {number} width
 * @param {number} height
 * @param {{ side: number, pixels: number }} limits
 */
export function layoutOf({ turns, left, top, right, bottom }, width, height, limits) {
  const [wide, high] = turns % 2 ? [height, width] : [width, height];
  const x = Math.floor(left * wide), y = Math.floor(top * high);
  const w = Math.max(1, Math.round(right * wide) - x), h = Math.max(1, Math.round(bottom * high) - y);
  const scale = Math.min(1, limits.side / Math.max(w, h), Math.sqrt(limits.pixels / (w * h)));
  const [cos, sin, dx, dy] = [[1, 0, 0, 0], [0, 1, wide, 0], [-1, 0, wide, high], [0, -1, 0, high]][turns];
  return {
    width: Math.max(1, Math.floor(w * scale)),
    height: Math.max(1, Math.floor(h * scale)),
    transform: [cos, sin, -sin, cos, dx - x, dy - y].map((value) => value * scale),
  };
}
