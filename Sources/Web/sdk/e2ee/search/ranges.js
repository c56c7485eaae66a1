// Sets of whole numbers, as ascending ranges that include both ends and do not touch.

/** @typedef {[first: number, last: number]} Range */

/** @param {Range[]} ranges @param {Range[]} others @returns {Range[]} */
export function union(ranges, others) {
  /** @type {Range[]} */
  const merged = [];
  for (const [first, last] of [...ranges, ...others].sort((a, b) => a[0] - b[0])) {
    const previous = merged.at(-1);
    if (previous && first <= previous[1] + 1) previous[1] = Math.max(previous[1], last);
    else if (first <= last) merged.push([first, last]);
  }
  return merged;
}

/** @param {Range[]} ranges @param {Range[]} others @returns {Range[]} */
export function without(ranges, others) {
  /** @type {Range[]} */
  const rest = [], removed = union(others, []);
  let at = 0;
  for (let [first, last] of ranges) {
    while (removed[at]?.[1] < first) at++;
    for (let next = at; removed[next]?.[0] <= last; next++) {
      if (removed[next][0] > first) rest.push([first, removed[next][0] - 1]);
      first = removed[next][1] + 1;
    }
    if (first <= last) rest.push([first, last]);
  }
  return rest;
}
