// Derives the state of each link between two nodes from the faults in `GET /cluster`.

/** @import { Json } from "./api.js" */
/** @typedef {{ symbol: string, text: string, tone: string }} LinkState */

/** By the kind of fault, worst first. @type {Record<string, LinkState>} */
export const LINK_STATES = {
  tcp: { symbol: "×", text: "no connection", tone: "bad" },
  unstable_link: { symbol: "~", text: "unstable", tone: "wait" },
  slow_link: { symbol: "S", text: "slow", tone: "wait" },
  udp: { symbol: "U", text: "UDP is blocked", tone: "wait" },
  dns: { symbol: "D", text: "DNS fails", tone: "wait" },
  unknown: { symbol: "?", text: "unknown", tone: "soft" },
  healthy: { symbol: "✓", text: "healthy", tone: "good" },
};

/**
 * The worst state of the link from one node to another.
 * @param {Json[]} faults
 * @param {string} from
 * @param {string} to
 */
export function linkState(faults, from, to) {
  const kinds = faults.map(({ kind, node, peers }) => {
    if (kind === "unreachable") return node === to ? "tcp" : node === from && "unknown";
    // A fault that both ends have is listed for only one of them, unless it is about DNS.
    const isNamed = node === from && peers.includes(to) || kind !== "dns" && node === to && peers.includes(from);
    // A node that is cut off has no current reports from the others.
    if (kind === "cut_off") return isNamed ? "tcp" : "unknown";
    return isNamed && kind;
  });
  return LINK_STATES[Object.keys(LINK_STATES).find((kind) => kinds.includes(kind)) ?? "healthy"];
}
