// Positions in a full binary tree that is stored left to right in an array (RFC 9420, appendix C).
// Leaf `i` is node `2 * i`. A node's level is the number of ones at the end of its index.

/** @type {(node: number) => number} */
const span = (node) => ~node & (node + 1);

/** @type {(node: number) => boolean} */
export const isLeaf = (node) => node % 2 === 0;

/** @type {(leafCount: number) => number} */
export const root = (leafCount) => leafCount - 1;

/** @type {(node: number) => number} */
export const left = (node) => node - span(node) / 2;

/** @type {(node: number) => number} */
export const right = (node) => node + span(node) / 2;

/** @type {(node: number) => number} */
export const parent = (node) => node & (2 * span(node)) ? node - span(node) : node + span(node);

/** @type {(node: number) => number} */
export const sibling = (node) => 2 * parent(node) - node;

/**
 * Whether a leaf is in the subtree of a node.
 * @type {(node: number, leafIndex: number) => boolean}
 */
export const covers = (node, leafIndex) => Math.abs(2 * leafIndex - node) < span(node);

/**
 * The nodes above a leaf, from its parent to the root.
 * @type {(leafIndex: number, leafCount: number) => number[]}
 */
export function directPath(leafIndex, leafCount) {
  const path = [];
  for (let node = 2 * leafIndex; span(node) < leafCount;) path.push(node = parent(node));
  return path;
}
