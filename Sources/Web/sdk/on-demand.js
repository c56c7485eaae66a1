// Rarely used code is in martlet-mls.js, so that martlet.js stays small.

/** @import { Json } from "./types.d.ts" */

import { importBundle } from "./hosting.js";

/** Undefined until it has loaded. @type {Awaited<ReturnType<typeof importBundle>> | undefined} */
export let bundle;

/** @param {string[]} [nodes] */
export const requireBundle = async (nodes) => bundle ??= await importBundle(nodes);

/**
 * Loads the code for polls and annotations if these frames or messages need it. Without it, a poll is only a text.
 * @param {Json[]} items
 * @returns {unknown} A promise if there is something to wait for.
 */
export const prepareFor = (items) =>
  !bundle && items.some(({ kind, annotations, extras }) => kind || annotations || extras?.poll) &&
  requireBundle().catch(() => {});

/**
 * Methods that wait for `load`, and then call those of its result.
 * @param {string} names Separated by spaces.
 * @param {() => Promise<Json>} load
 * @returns {Json}
 */
export const onDemand = (names, load) =>
  Object.fromEntries(
    names.split(" ").map((
      name,
    ) => [name, async (/** @type {unknown[]} */ ...values) => (await load())[name](...values)]),
  );
