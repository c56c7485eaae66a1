// Tree hashes and parent hashes (RFC 9420, sections 7.8 and 7.9).

import { encode, opaque, optional, struct, u32, u8, variant } from "./codec.js";
import { hash } from "./crypto.js";
import { covers, isLeaf, left, right, root } from "./tree-math.js";
import { leafAt, leafCount, parentAt } from "./tree.js";
import { LeafNode, ParentNode } from "./wire.js";

/** @import { Bytes } from "./bytes.js" */
/** @import { Tree } from "./tree.js" */

const TreeHashInput = variant(u8, {
  leaf: [1, { leafIndex: u32, leaf: optional(LeafNode) }],
  parent: [2, { value: optional(ParentNode), leftHash: opaque, rightHash: opaque }],
});
const ParentHashInput = struct({ encryptionKey: opaque, parentHash: opaque, siblingHash: opaque });

/**
 * The hash of a subtree as it was before the `omitted` leaves were added.
 * @type {(draft: Tree, node: number, omitted: number[]) => Promise<Bytes>}
 */
async function subtreeHash(draft, node, omitted) {
  const below = omitted.filter((leafIndex) => covers(node, leafIndex));
  if (below.length > 0) return hash(await hashInput(draft, node, below));
  return draft.hashes[node] ??= await hash(await hashInput(draft, node, below));
}

/** @type {(draft: Tree, node: number, omitted: number[]) => Promise<Bytes>} */
async function hashInput(draft, node, omitted) {
  if (isLeaf(node)) {
    const leaf = omitted.length > 0 ? null : leafAt(draft, node / 2);
    return encode(TreeHashInput, { type: "leaf", leafIndex: node / 2, leaf });
  }
  const children = [left(node), right(node)];
  const [leftHash, rightHash] = await Promise.all(children.map((child) => subtreeHash(draft, child, omitted)));
  const current = parentAt(draft, node);
  const later = new Set(omitted);
  const value = current && { ...current, unmerged: current.unmerged.filter((leafIndex) => !later.has(leafIndex)) };
  return encode(TreeHashInput, { type: "parent", value, leftHash, rightHash });
}

/**
 * Returns the root's hash, and fills the tree's cache of hashes.
 * @type {(draft: Tree) => Promise<Bytes>}
 */
export const treeHash = (draft) => subtreeHash(draft, root(leafCount(draft)), []);

/** @type {(draft: Tree, parent: ParentNode, copath: number) => Promise<Bytes>} */
export const parentHashOf = async (draft, parent, copath) =>
  hash(encode(ParentHashInput, { ...parent, siblingHash: await subtreeHash(draft, copath, parent.unmerged) }));
