/** @import { EpochNumber } from "./types.d.ts" */

/** Unlike seqs, epochs are authenticated, and keep rising after a restore. @param {EpochNumber} one @param {EpochNumber} other */
export const compareEpochs = (one, other) => one.generation - other.generation || one.epoch - other.epoch;

/** @param {EpochNumber} one @param {EpochNumber} other */
export const isBefore = (one, other) => compareEpochs(one, other) < 0;
