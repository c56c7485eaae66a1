/** @import { Json } from "./api.js" */

import { el, section } from "./dom.js";

/** What is broken, and what the cluster did about it. `update` takes `GET /cluster`. */
export function faultsView() {
  const list = el("ul", { id: "faults" }), element = section("Faults", list);

  /** @param {Json} cluster */
  function update({ faults = [] }) {
    const summaries = /** @type {Json[]} */ (faults).map((fault) => fault.summary);
    element.hidden = !summaries.length;
    // Replacing unchanged text would clear the operator's selection.
    if (list.textContent === summaries.join("")) return;
    list.replaceChildren(...summaries.map((summary) => el("li", { className: "notice" }, summary)));
  }
  return { element, update };
}
