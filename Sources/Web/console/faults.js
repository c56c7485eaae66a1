/** @import { Json } from "./api.js" */

import { el, section } from "./dom.js";

/**
 * A section that is hidden while it has no notices.
 * @param {string} title
 * @param {string} id
 * @param {(cluster: Json) => Json[]} select Each notice has a `summary`, and may have `advice`.
 */
function noticesView(title, id, select) {
  const list = el("ul", { id, className: "notices" }), element = section(title, list);

  /** @param {Json} cluster */
  function update(cluster) {
    const notices = select(cluster);
    const items = notices.map(({ summary, advice }) =>
      el("li", { className: "notice" }, summary, advice && el("small", {}, advice))
    );
    element.hidden = !items.length;
    // Replacing unchanged text would clear the operator's selection.
    if (list.textContent !== items.map((item) => item.textContent).join("")) list.replaceChildren(...items);
  }
  return { element, update };
}

/** What will break unless somebody acts. `update` takes `GET /cluster`. */
export const warningsView = () => noticesView("Warnings", "warnings", ({ warnings = [] }) => warnings);

/** What is broken, and what the cluster did about it. `update` takes `GET /cluster`. */
export const faultsView = () =>
  noticesView(
    "Faults",
    "faults",
    ({ faults = [], advice }) => advice ? [{ summary: advice + "." }, ...faults] : faults,
  );
