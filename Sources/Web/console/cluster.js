/** @import { Json } from "./api.js" */

import { get } from "./api.js";
import { charts } from "./charts.js";
import { el, filledTable, nodes, section, svg } from "./dom.js";
import { faultsView, warningsView } from "./faults.js";
import { age, duration, rate, size } from "./format.js";
import { linksView } from "./links.js";
import { membersTable } from "./members.js";

const CHART_INTERVAL_MS = 5_000;
/** More partitions than this are drawn without their numbers. */
const NUMBERED_PARTITIONS_MAX = 256;
// White text is readable on all of them.
const COLORS = ["#3b6fd4", "#a66410", "#1d8078", "#b0488f", "#4a8038", "#7a5bd0", "#c2503f", "#56708c"];

/** @param {Json} [member] */
const color = (member) => member ? COLORS[(member.number - 1) % COLORS.length] : "#8a94a3";

/** @param {number} count @param {string} noun */
const counted = (count, noun) => `${count} ${noun}${count === 1 ? "" : "s"}`;

/** The tone and text of the cluster's worst condition. @param {Json} cluster */
export function health(cluster) {
  const { unavailable, under_replicated, moves, outage, outage_reason, forming, faults = [], warnings = [] } = cluster;
  const members = /** @type {Json[]} */ (cluster.members);
  const away = members.filter((member) => member.state !== "left" && member.gossip !== "alive");
  if (members.some((member) => member.node_id === cluster.answered_by && member.state === "left")) {
    return ["bad", "This node has left the cluster"];
  }
  if (forming) return ["wait", "Not ready: " + forming];
  if (faults.some((/** @type {Json} */ fault) => fault.kind === "cut_off")) {
    return ["bad", "This node reaches no quorum"];
  }
  if (outage) return ["bad", "Outage: " + (outage_reason ?? "some messages cannot be delivered")];
  if (unavailable) return ["bad", `${unavailable} partitions have no quorum`];
  if (away.length) {
    const names = away.map((member) => member.name).join(", ");
    return ["wait", `${names} ${away.length > 1 ? "are" : "is"} not responding; all partitions are available`];
  }
  if (faults.length) return ["wait", counted(faults.length, "fault") + "; all partitions are available"];
  if (under_replicated) return ["wait", under_replicated + " partitions are under-replicated"];
  if (cluster.moves_wait) return ["wait", "Moves are waiting; all partitions are available"];
  const text = moves.length || cluster.replicas_to_move ? "Healthy, moving partitions" : "Healthy";
  return warnings.length ? ["wait", `${text}; ${counted(warnings.length, "warning")}`] : ["good", text];
}

/** How much remains to be moved, and why it waits. @param {Json} cluster */
const moveNotes = ({ replicas_to_move, moves_wait }) =>
  nodes([
    replicas_to_move > 0 && el("p", {}, `${counted(replicas_to_move, "replica")} still to be copied or dropped.`),
    moves_wait && el("p", { className: "wait" }, `Waiting: ${moves_wait}.`),
  ]);

/** The operator's choices that differ from the defaults. @param {Json} cluster */
const policyNotes = ({ healing, preferred_zone }) =>
  nodes([
    healing === false &&
    el(
      "p",
      { className: "wait" },
      "Automatic healing is off, so faulty nodes are not set aside. To turn it on, run ",
      el("code", {}, "martlet healing on"),
      ".",
    ),
    preferred_zone && el("p", {}, `Leaders prefer zone ${preferred_zone}.`),
  ]);

/** @param {Json} node */
function figures({ rates, latencies, connections, disk_bytes, backup_age_s }) {
  return [
    ...Object.entries(rates).map(([name, value]) => [rate(value), name + " per second"]),
    [duration(latencies.send_to_deliver?.p99_us ?? 0), "delivery latency, p99"],
    [connections, "connections"],
    [disk_bytes === undefined ? "…" : size(disk_bytes), "on disk"],
    [backup_age_s === undefined ? "Unknown" : age(backup_age_s), "age of the backup"],
  ].map(([value, name]) => el("div", {}, el("b", {}, value), el("span", {}, name)));
}

/** @param {Json} value @param {string} prefix @returns {[string, string][]} */
const flatten = (value, prefix = "") =>
  Object.entries(value).flatMap(([key, inner]) =>
    inner && typeof inner === "object" ? flatten(inner, `${prefix}${key}.`) : [[prefix + key, String(inner)]]
  );

/** @param {Json} token @param {Json} [member] */
function ringMark({ position }, member) {
  const x = Math.sin(position * 2 * Math.PI), y = -Math.cos(position * 2 * Math.PI);
  return svg("line", { x1: 80 * x, y1: 80 * y, x2: 105 * x, y2: 105 * y, stroke: color(member), "stroke-width": 1.5 });
}

/** @param {Json | undefined} member @param {string} text @param {string} [title] */
function swatch(member, text, title = "") {
  const element = el("i", { title }, text);
  element.style.background = color(member);
  return element;
}

/** The live view of the cluster. `update` takes `GET /cluster`. */
export function clusterView() {
  const members = membersTable(), warnings = warningsView(), faults = faultsView(), links = linksView();
  const numbers = el("div", { id: "figures" }), history = el("div", { id: "charts" });
  const survives = el("p", { id: "survives" }), moves = el("div", { id: "moves" }), details = el("div", {});
  const grid = el("div", { id: "grid" }), legend = el("div", { id: "legend" });
  const ringView = svg("svg", { id: "ring", viewBox: "-110 -110 220 220", role: "img", "aria-label": "The hash ring" });
  const policy = el("div", { id: "policy" });
  const moving = section("Partition moves", moves);
  moving.hidden = true;
  let chartsDrawnAt = -Infinity;

  /** @param {Json} cluster */
  async function update(cluster) {
    const [ring, node] = await Promise.all([get("/cluster/ring"), get("/node")]);
    const byID = new Map(/** @type {Json[]} */ (cluster.members).map((member) => [member.node_id, member]));
    /** @param {string[]} ids */
    const names = (ids) => ids.map((id) => byID.get(id)?.name ?? id ?? "unknown").join(", ");
    numbers.replaceChildren(...figures(node));
    survives.textContent = cluster.survives?.summary ?? "";
    members.update(cluster);
    warnings.update(cluster);
    faults.update(cluster);
    links.update(cluster);
    policy.replaceChildren(...policyNotes(cluster));
    moving.hidden = !cluster.moves.length && !cluster.replicas_to_move;
    const moveRows = cluster.moves.map((/** @type {Json} */ move) => [
      move.partition,
      move.stage,
      `${names(move.from)} → ${names(move.to)}`,
      typeof move.lag_entries === "number"
        ? `${move.lag_entries} entries behind, ${size(move.snapshot_bytes ?? 0)} of snapshot sent`
        : move.leader
        ? "led by " + names([move.leader])
        : move.stage === "queued" && "not started",
    ]);
    moves.replaceChildren(
      ...moveNotes(cluster),
      filledTable(["Partition", "Stage", "Replicas", "Progress"], moveRows, ""),
    );
    const isDense = grid.classList.toggle("dense", ring.owners.length > NUMBERED_PARTITIONS_MAX);
    grid.replaceChildren(...ring.owners.map((/** @type {Json} */ { partition, leader, replicas }) => {
      const title = `partition ${partition}; leader ${names([leader])}; replicas ${names(replicas)}`;
      return swatch(byID.get(leader), isDense ? "" : String(partition), title);
    }));
    legend.replaceChildren(
      ...[...byID.values()].map((member) => el("span", {}, swatch(member, ""), `${member.name}: ${member.leaders}`)),
    );
    ringView.replaceChildren(
      ...ring.tokens.map((/** @type {Json} */ token) => ringMark(token, byID.get(token.node_id))),
    );
    details.replaceChildren(filledTable(["Figure", "Value"], flatten(node), ""));
    if (performance.now() - chartsDrawnAt < CHART_INTERVAL_MS) return;
    history.replaceChildren(...charts((await get("/node/history")).samples));
    chartsDrawnAt = performance.now();
  }

  const elements = [
    warnings.element,
    faults.element,
    section("", numbers),
    section("Nodes", survives, policy, el("div", { className: "scroll" }, members.element)),
    links.element,
    moving,
    section("The last hour on this node", history),
    el("div", { className: "pair" }, section("Partitions by leader", grid, legend), section("Ring", ringView)),
    section("", el("details", {}, el("summary", {}, "Node details"), details)),
  ];
  return { elements, update };
}
