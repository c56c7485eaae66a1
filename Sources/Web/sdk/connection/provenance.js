// Tells the cluster's responses from those of a proxy, a captive portal or another cluster. The Swift SDK has the same
// rule in Provenance.swift, and docs/protocol.md states it.

import { isTransient } from "../basics/errors.js";

export const CLUSTER_HEADER = "martlet-cluster";

/** A node gives these reasons only after it has verified the token's signature. */
const VERIFIED = /signed out|revoked|has expired/;

/** @type {Record<number, string[] | undefined>} */
const CLOSE_REASONS = {
  4001: ["replaced"],
  4002: ["token expired", "signing key replaced"],
  4003: ["revoked", "session_ended", "suspended"],
};

/**
 * @typedef {object} Evidence
 * @property {number} status
 * @property {string} [cluster] The header `Martlet-Cluster`.
 * @property {{ code: string, message: string }} [error] If the body has the form of Martlet's errors.
 * @property {string} [knownCluster] The cluster that last welcomed this client.
 */

/** @param {Evidence} evidence @returns {"cluster" | "other_cluster" | "proxy"} */
export function provenance({ status, cluster, error, knownCluster }) {
  // A proxy can replace the body and keep the headers.
  if (status >= 400 && !error) return "proxy";
  // A transient error is retried, so its source does not matter.
  if (!cluster && !(status >= 400 && error && isTransient(error.code))) return "proxy";
  const isStranger = error?.code === "unauthenticated" && !VERIFIED.test(error.message);
  return isStranger && knownCluster && cluster !== knownCluster ? "other_cluster" : "cluster";
}

/**
 * Whether a close code means what the protocol says. Gateways use the same numbers for purposes of their own.
 * @param {number} code
 * @param {string} reason
 * @param {string} [lastError] The code of the last `error` frame, which a node repeats when it refuses the session.
 */
export const isNodesClose = (code, reason, lastError) =>
  reason === lastError || (CLOSE_REASONS[code]?.includes(reason) ?? true);
