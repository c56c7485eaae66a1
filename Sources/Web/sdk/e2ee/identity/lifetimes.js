// How long key packages last, and when they are replaced. Times are the server's, because every other device must find
// a package valid too (K13).

/** @import { Host } from "../types.d.ts" */

const DAY_MS = 86_400_000;
export const LIFETIME_MS = 365 * DAY_MS;
const RENEW_AFTER_MS = 30 * DAY_MS;

/** For `createKeyPackage`. @param {Host} host @param {boolean} lastResort */
export const packageOptions = (host, lastResort) => (
  { lastResort, lifetimeSeconds: LIFETIME_MS / 1_000, now: host.serverTime }
);

/** A package is valid from a day before it was made, so one that is dated further ahead is useless. @param {Host} host */
export function needsRenewal(host, madeAt = -Infinity) {
  const age = host.serverTime() - madeAt;
  return age >= RENEW_AFTER_MS || age <= -DAY_MS;
}
