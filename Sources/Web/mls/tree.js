// The public ratchet tree (RFC 9420, sections 4 and 7.7). Functions that take a `draft` modify it, so they must be
// given a tree from `copyTree`. Nodes are replaced, never modified, which lets copies share them.

import { decode, encode } from "./codec.js";
import { check } from "./errors.js";
import { LIMITS } from "./limits.js";
import { covers, directPath, isLeaf, left, right } from "./tree-math.js";
import { RatchetTree } from "./wire.js";

/** @import { Bytes } from "./bytes.js" */
/** @import { LeafNode, ParentNode } from "./wire.js" */
/** @typedef {{nodes: RatchetTree, hashes: (Bytes | null)[]}} Tree `hashes` caches the tree hash of each node. */

/** @type {(leaf: LeafNode) => Tree} */
export const treeOf = (leaf) => ({ nodes: [{ type: "leaf", value: leaf }], hashes: [null] });

/** @type {(tree: Tree) => Tree} */
export const copyTree = (tree) => ({ nodes: [...tree.nodes], hashes: [...tree.hashes] });

/** @type {(tree: Tree) => number} */
export const leafCount = (tree) => (tree.nodes.length + 1) / 2;

/** @type {(tree: Tree, leafIndex: number) => LeafNode | null} */
export function leafAt(tree, leafIndex) {
  const entry = tree.nodes[2 * leafIndex];
  return entry?.type === "leaf" ? entry.value : null;
}

/** @type {(tree: Tree, node: number) => ParentNode | null} */
export function parentAt(tree, node) {
  const entry = tree.nodes[node];
  return entry?.type === "parent" ? entry.value : null;
}

/** @type {(tree: Tree) => {leafIndex: number, leaf: LeafNode}[]} */
export const leavesOf = (tree) =>
  tree.nodes.flatMap((entry, node) => entry?.type === "leaf" ? [{ leafIndex: node / 2, leaf: entry.value }] : []);

/** @type {(tree: Tree) => Bytes[]} */
export const encryptionKeysOf = (tree) => tree.nodes.flatMap((entry) => entry ? [entry.value.encryptionKey] : []);

/**
 * The non-blank nodes that together cover all members below a node.
 * @type {(tree: Tree, node: number) => number[]}
 */
export function resolution(tree, node) {
  if (isLeaf(node)) return tree.nodes[node] ? [node] : [];
  const value = parentAt(tree, node);
  if (value) return [node, ...value.unmerged.map((leafIndex) => 2 * leafIndex)];
  return resolution(tree, left(node)).concat(resolution(tree, right(node)));
}

/**
 * The nodes above a leaf that have members on their other side, each with its child on that side.
 * @type {(tree: Tree, leafIndex: number) => {node: number, copath: number}[]}
 */
export const filteredPath = (tree, leafIndex) =>
  directPath(leafIndex, leafCount(tree))
    .map((node) => ({ node, copath: covers(left(node), leafIndex) ? right(node) : left(node) }))
    .filter(({ copath }) => resolution(tree, copath).length > 0);

/** @type {(draft: Tree, length: number) => void} */
function resize(draft, length) {
  for (const array of [draft.nodes, draft.hashes]) {
    while (array.length < length) array.push(null);
    array.length = length;
  }
}

/** @type {(draft: Tree, leafIndex: number, leaf: LeafNode | null) => void} */
export function setLeaf(draft, leafIndex, leaf) {
  draft.nodes[2 * leafIndex] = leaf && { type: "leaf", value: leaf };
  for (const node of [2 * leafIndex, ...directPath(leafIndex, leafCount(draft))]) draft.hashes[node] = null;
}

/**
 * Replaces a leaf and blanks the nodes above it.
 * @type {(draft: Tree, leafIndex: number, leaf: LeafNode | null) => void}
 */
export function resetLeaf(draft, leafIndex, leaf) {
  setLeaf(draft, leafIndex, leaf);
  for (const node of directPath(leafIndex, leafCount(draft))) draft.nodes[node] = null;
}

/**
 * Returns the leftmost blank leaf, after doubling the tree if it is full.
 * @type {(draft: Tree) => number}
 */
export function freeLeaf(draft) {
  let leafIndex = 0;
  while (draft.nodes[2 * leafIndex]) leafIndex++;
  check(leafIndex < LIMITS.leaves, "group_size");
  if (leafIndex === leafCount(draft)) resize(draft, 2 * draft.nodes.length + 1);
  return leafIndex;
}

/** @type {(draft: Tree, leaf: LeafNode) => number} */
export function addLeaf(draft, leaf) {
  const leafIndex = freeLeaf(draft);
  setLeaf(draft, leafIndex, leaf);
  for (const node of directPath(leafIndex, leafCount(draft))) {
    const value = parentAt(draft, node);
    if (!value) continue;
    const unmerged = [...value.unmerged, leafIndex].sort((a, b) => a - b);
    draft.nodes[node] = { type: "parent", value: { ...value, unmerged } };
  }
  return leafIndex;
}

/** @type {(draft: Tree, leafIndex: number) => void} */
export function removeLeaf(draft, leafIndex) {
  resetLeaf(draft, leafIndex, null);
  const last = draft.nodes.findLastIndex((entry) => entry?.type === "leaf");
  while (draft.nodes.length > 1 && last < leafCount(draft)) resize(draft, leafCount(draft) - 1);
}

/** @type {(tree: Tree) => Bytes} */
export const encodeTree = ({ nodes }) => encode(RatchetTree, nodes.slice(0, nodes.findLastIndex(Boolean) + 1));

/**
 * Checks only the tree's shape. `checkTree` validates its content.
 * @type {(bytes: Bytes) => Tree}
 */
export function decodeTree(bytes) {
  const nodes = decode(RatchetTree, bytes);
  check(nodes.at(-1), "tree_end");
  check(nodes.every((entry, node) => !entry || (entry.type === "leaf") === isLeaf(node)), "tree_node_type");
  const tree = { nodes, hashes: [] };
  resize(tree, 2 ** (32 - Math.clz32(nodes.length)) - 1);
  return tree;
}
