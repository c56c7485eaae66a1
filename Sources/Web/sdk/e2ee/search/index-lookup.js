// Finds the newest matches in the terms of the search index.

/** @import { BlockTerms } from "./index-types.d.ts" */
/** @import { Pattern } from "./search-pattern.js" */

/** @typedef {{ id: string, seq: number, timestamp: number }} Hit */

/** @type {(a: { timestamp: number, seq: number }, b: { timestamp: number, seq: number }) => number} */
export const newestFirst = (a, b) => b.timestamp - a.timestamp || b.seq - a.seq;

/**
 * The newest `limit` matches, and any others of the same time as the last, because a cursor is a time.
 * @param {BlockTerms[]} blocks
 * @param {Pattern} pattern
 * @param {number} limit
 * @param {number} now
 * @returns {{ hits: Hit[], end?: number }} `end` is that time, if there are more matches.
 */
export function lookUp(blocks, pattern, limit, now) {
  const ordered = blocks.map((block) => ({ ...block, newest: Math.max(...block.timestamps) }))
    .sort((a, b) => b.newest - a.newest);
  /** @type {Hit[]} */
  const hits = [];
  for (const { id, terms, seqs, timestamps, senders, contents, expiries, newest } of ordered) {
    if (hits.length > limit && newest < hits[limit - 1].timestamp) break;
    if (!seqs.length || !pattern.matchesTerms(terms)) continue;
    for (const [at, line] of terms.split("\n").entries()) {
      const isMatch = pattern.matchesFilters(timestamps[at], senders[at], contents[at]) && pattern.matchesTerms(line);
      if (isMatch && !(expiries[at] && expiries[at] <= now)) {
        hits.push({ id, seq: seqs[at], timestamp: timestamps[at] });
      }
    }
    hits.sort(newestFirst);
  }
  if (hits.length <= limit) return { hits };
  const end = hits[limit - 1].timestamp;
  return { hits: hits.filter(({ timestamp }) => timestamp >= end), end };
}
