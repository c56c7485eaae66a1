/** @import { Json } from "./api.js" */

import { path, request } from "./api.js";
import { confirmButton } from "./dialogs.js";
import { actions, el, nodes, note, table, tag } from "./dom.js";

/** @type {Record<string, string>} */
const TONES = { alive: "good", up: "good", dead: "bad", left: "bad" };

/** @param {string} state */
const toned = (state) => el("span", { className: TONES[state] ?? "wait" }, state);

/** @param {{ serves_clients: boolean }} status */
const setAside = ({ serves_clients }) =>
  el("div", {}, tag("set aside", "wait"), note(serves_clients ? "still serves clients" : "sends clients away"));

/** The table of nodes. Buttons are replaced only when a node's state changes, so that updates do not swallow clicks. */
export function membersTable() {
  const columns = ["Node", "State", "Gossip", "Leaders", "Replicas", "Round trip", "Addresses", "Version", ""];
  const { element, add } = table(columns);
  /** @type {Map<string, HTMLTableRowElement>} */
  const rows = new Map();

  /** @param {Json} cluster */
  function update(cluster) {
    for (const member of cluster.members) {
      const row = rows.get(member.node_id) ?? add(columns.map(() => ""));
      rows.set(member.node_id, row);
      const cells = [
        [
          el("b", {}, member.name),
          member.zone && note("zone " + member.zone, member.zone === cluster.preferred_zone && " (preferred)"),
          member.node_id === cluster.answered_by && note("this node"),
          member.advice && el("small", { className: "wait advice" }, member.advice),
        ],
        [toned(member.state), member.set_aside && setAside(member.set_aside)],
        [toned(member.gossip)],
        [member.leaders],
        [member.replicas],
        [member.rtt_ms === null ? "–" : member.rtt_ms.toFixed(1) + " ms"],
        ["client", "peer", "admin"].map((port) => member[port] && note(`${port} ${member[port]}`)),
        [member.version],
      ];
      cells.forEach((cell, index) => row.cells[index].replaceChildren(el("div", {}, ...cell)));
      const state = member.state + member.gossip;
      if (row.dataset.state !== state) row.cells[cells.length].replaceChildren(...nodes([actions(action(member))]));
      row.dataset.state = state;
    }
  }
  return { element, update };
}

/** @param {Json} member */
function action({ node_id, name, state, gossip }) {
  /** @param {string} verb */
  const order = (verb) => ({ run: () => request("POST", path`/cluster/members/${node_id}/${verb}`), done() {} });
  if (state === "left" || state === "dead") return;
  if (gossip === "dead") {
    return confirmButton({
      label: "Replace",
      title: `Replace ${name}?`,
      text: "Its replicas are rebuilt on the other nodes now. Do this if the node will not come back soon.",
      isDestructive: true,
      ...order("replace"),
    });
  }
  if (state === "up") {
    return confirmButton({
      label: "Drain",
      title: `Drain ${name}?`,
      text: "Its clients and leaders move to other nodes, so that it can be stopped. Its replicas stay.",
      ...order("drain"),
    });
  }
  if (state === "draining") {
    return confirmButton({
      label: "Undrain",
      title: `Return ${name} to service?`,
      text: "It accepts clients and leads partitions again.",
      ...order("undrain"),
    });
  }
}
