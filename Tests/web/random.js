// Seeded choices for the property tests.

import { range } from "./support.js";

export class Random {
  constructor(seed) {
    this.state = Math.imul(seed, 0x9e3779b9) | 1;
  }

  /** Xorshift. */
  below(limit) {
    this.state ^= this.state << 13;
    this.state ^= this.state >>> 17;
    this.state ^= this.state << 5;
    return Math.floor((this.state >>> 0) / 2 ** 32 * limit);
  }

  pick(items) {
    return items[this.below(items.length)];
  }
}

/** The seeds that MARTLET_TEST_SEEDS chooses, or else the first `count`. */
export function seeds(count) {
  const [first, last = first] = (Deno.env.get("MARTLET_TEST_SEEDS") ?? `1-${count}`).split("-").map(Number);
  return range(first, last);
}
