/** @import { Json } from "./api.js" */

import { el, note, section } from "./dom.js";
import { LINK_STATES, linkState } from "./link-states.js";

/** If the columns' names have more characters than this in all, they are vertical. */
const HORIZONTAL_CHARACTERS_MAX = 20;
const FEW_NODES = 4;
const NODES_MAX = 32;

/** @param {Json} member @param {string} scope */
const heading = ({ name }, scope) => el("th", { scope }, el("span", {}, name));

/** @param {Json[]} members @param {Json[]} faults */
function matrix(members, faults) {
  /** @param {Json} from @param {Json} to */
  function cell(from, to) {
    if (from === to) return el("td", {});
    const { symbol, text, tone } = linkState(faults, from.node_id, to.node_id);
    return el("td", { className: tone, title: `${from.name} to ${to.name}: ${text}`, ariaLabel: text }, symbol);
  }
  const rows = members.map((from) => el("tr", {}, heading(from, "row"), ...members.map((to) => cell(from, to))));
  return el(
    "table",
    { className: members.map(({ name }) => name).join("").length > HORIZONTAL_CHARACTERS_MAX ? "vertical" : "" },
    el("thead", {}, el("tr", {}, el("td", {}), ...members.map((member) => heading(member, "col")))),
    el("tbody", {}, ...rows),
  );
}

/** A matrix of the links between the nodes. `update` takes `GET /cluster`. */
export function linksView() {
  const caption = note(), frame = el("div", { className: "scroll", tabIndex: 0, role: "group", ariaLabel: "Links" });
  const key = Object.values(LINK_STATES).map(({ symbol, text, tone }) =>
    note(el("b", { className: tone }, symbol), " " + text)
  );
  const element = section("Links", el("div", { id: "links" }, caption, frame, el("div", { className: "key" }, ...key)));
  let drawn = "";

  /** @param {Json} cluster */
  function update(cluster) {
    const { members, faults } = /** @type {{ members: Json[], faults?: Json[] }} */ (cluster);
    const present = members.filter(({ state }) => state !== "left" && state !== "dead");
    element.hidden = !faults || present.length < 2;
    // Redrawing would close a tooltip.
    const content = JSON.stringify([present.map(({ name }) => name), faults]);
    if (!faults || content === drawn) return;
    drawn = content;
    // A phone shows only the first columns without scrolling.
    const rank = (/** @type {Json} */ { node_id }) =>
      faults.some(({ node }) => node === node_id) ? 0 : faults.some(({ peers }) => peers.includes(node_id)) ? 1 : 2;
    const isSorted = present.length > FEW_NODES && faults.length > 0;
    if (isSorted) present.sort((a, b) => rank(a) - rank(b));
    caption.textContent = "Between the row’s node and the column’s node." +
      (isSorted ? " Nodes with faults come first." : "") +
      (present.length > NODES_MAX ? ` ${NODES_MAX} of ${present.length} nodes are shown.` : "");
    frame.replaceChildren(matrix(present.slice(0, NODES_MAX), faults));
  }
  return { element, update };
}
