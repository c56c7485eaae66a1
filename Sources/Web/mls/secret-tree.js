// The single-use keys of messages (RFC 9420, section 9). Taking a key returns a secret tree from which that key can no
// longer be derived.

import { EMPTY, utf8 } from "./bytes.js";
import { encode, u32 } from "./codec.js";
import { check } from "./errors.js";
import { deriveMessageKey, expandWithLabel } from "./labeled.js";
import { LIMITS } from "./limits.js";
import { covers, isLeaf, left, right, root } from "./tree-math.js";

/** @import { Bytes } from "./bytes.js" */
/** @import { MessageKey } from "./crypto.js" */
/** @typedef {"handshake" | "application"} RatchetKind */
/** @typedef {{generation: number, secret: Bytes, skipped: Map<number, MessageKey>}} Ratchet */
/**
 * @typedef {object} SecretTree
 * @property {Map<number, Bytes>} nodes The secrets of the subtrees in which nobody has sent yet.
 * @property {Map<number, Record<RatchetKind, Ratchet>>} senders The ratchets of the other leaves.
 */

const LAST_GENERATION = 2 ** 32 - 1;

/** @type {(encryptionSecret: Bytes, leafCount: number) => SecretTree} */
export const createSecretTree = (encryptionSecret, leafCount) => ({
  nodes: new Map([[root(leafCount), encryptionSecret]]),
  senders: new Map(),
});

/** @type {(tree: SecretTree, leafIndex: number) => Promise<[SecretTree["nodes"], Record<RatchetKind, Ratchet>]>} */
async function ratchetsOf(tree, leafIndex) {
  const existing = tree.senders.get(leafIndex);
  if (existing) return [tree.nodes, existing];
  const nodes = new Map(tree.nodes);
  const start = [...nodes].find(([node]) => covers(node, leafIndex));
  check(start, "sender_blank");
  let [node, secret] = start;
  nodes.delete(node);
  while (!isLeaf(node)) {
    const sides = ["left", "right"].map((side) => expandWithLabel(secret, "tree", utf8(side)));
    const [leftSecret, rightSecret] = await Promise.all(sides);
    const goesLeft = covers(left(node), leafIndex);
    nodes.set(goesLeft ? right(node) : left(node), goesLeft ? rightSecret : leftSecret);
    [node, secret] = goesLeft ? [left(node), leftSecret] : [right(node), rightSecret];
  }
  /** @type {(kind: RatchetKind) => Promise<Ratchet>} */
  const begin = async (kind) => ({
    generation: 0,
    secret: await expandWithLabel(secret, kind, EMPTY),
    skipped: new Map(),
  });
  return [nodes, { handshake: await begin("handshake"), application: await begin("application") }];
}

/** @type {(ratchet: Ratchet, wanted: number, keepCount: number) => Promise<[MessageKey, Ratchet]>} */
async function advance(ratchet, wanted, keepCount) {
  const skipped = new Map(ratchet.skipped);
  let { generation, secret } = ratchet;
  check(wanted - generation <= LIMITS.generationGap, "generation_gap");
  check(wanted < LAST_GENERATION, "ratchet_exhausted");
  for (; generation <= wanted; generation++) {
    const context = encode(u32, generation);
    if (wanted - generation <= keepCount) skipped.set(generation, await deriveMessageKey(secret, context));
    secret = await expandWithLabel(secret, "secret", context);
  }
  const key = skipped.get(wanted);
  check(key, "key_used");
  const kept = [...skipped].filter(([other]) => other !== wanted && generation - 1 - other <= keepCount);
  return [key, { generation, secret, skipped: new Map(kept) }];
}

/**
 * @param {SecretTree} tree
 * @param {number} leafIndex
 * @param {RatchetKind} kind
 * @param {number} [generation] Defaults to the next unused one.
 * @param {number} [reorderWindow] How many generations before the newest keep their unused keys.
 * @returns {Promise<{key: MessageKey, generation: number, secretTree: SecretTree}>}
 */
export async function takeKey(tree, leafIndex, kind, generation, reorderWindow = LIMITS.skippedKeys) {
  check(reorderWindow >= 0 && reorderWindow <= LIMITS.skippedKeys, "argument", "reorderWindow is out of range");
  const [nodes, ratchets] = await ratchetsOf(tree, leafIndex);
  generation ??= ratchets[kind].generation;
  const [key, ratchet] = await advance(ratchets[kind], generation, reorderWindow);
  const senders = new Map(tree.senders).set(leafIndex, { ...ratchets, [kind]: ratchet });
  return { key, generation, secretTree: { nodes, senders } };
}
