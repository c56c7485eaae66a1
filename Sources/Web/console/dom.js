// Builds elements. Strings always become text nodes, never markup.

/** @typedef {Node | string | number | false | null | undefined} Child */

/** @param {Child[]} children */
export const nodes = (children) =>
  children.filter((child) => child || child === 0).map((child) => child instanceof Node ? child : String(child));

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Partial<HTMLElementTagNameMap[Tag]>} properties
 * @param {...Child} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function el(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...nodes(children));
  return element;
}

/** @param {string} tag @param {Record<string, string | number>} attributes @param {...Element} children */
export function svg(tag, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  element.append(...children);
  return element;
}

/** @param {string} title @param {...Child} children */
export const section = (title, ...children) => el("section", {}, title && el("h2", {}, title), ...children);

/** Users' text, whose writing direction must not affect its surroundings. @param {string} text */
export const isolated = (text) => el("bdi", {}, text);

/** @param {...Child} children */
export const note = (...children) => el("small", { className: "soft" }, ...children);

/** @param {string} text @param {"good" | "wait" | "bad" | ""} [tone] */
export const tag = (text, tone = "") => el("span", { className: "tag " + tone }, text);

/** @param {...Child} children */
export const actions = (...children) => el("div", { className: "actions" }, ...children);

/** @param {string} label @param {() => void} onclick @param {"" | "quiet" | "bad"} [kind] */
export const button = (label, onclick, kind = "quiet") =>
  el("button", { type: "button", className: "button " + kind, onclick }, label);

/** @param {string} id @param {string} name */
export const personLink = (id, name) => el("a", { href: "#/people/" + encodeURIComponent(id) }, isolated(name || id));

/** @param {string} id @param {string} name */
export const groupLink = (id, name) => el("a", { href: "#/groups/" + id }, isolated(name || id));

/** A table whose rows become cards on a narrow screen. @param {string[]} columns */
export function table(columns) {
  const body = el("tbody", {});
  const head = el("tr", {}, ...columns.map((column) => el("th", { scope: "col" }, column)));
  return {
    element: el("table", { className: "rows" }, el("thead", {}, head), body),
    body,
    /** @param {Child[]} cells */
    add(cells) {
      const row = el("tr", {}, ...cells.map((cell) => el("td", {}, cell)));
      columns.forEach((column, index) => row.cells[index].dataset.label = column);
      body.append(row);
      return row;
    },
  };
}

/** @param {string[]} columns @param {Child[][]} rows @param {string} ifEmpty */
export function filledTable(columns, rows, ifEmpty) {
  if (!rows.length) return el("p", { className: "soft" }, ifEmpty);
  const result = table(columns);
  rows.forEach((row) => result.add(row));
  return result.element;
}

/** @param {[string, Child][]} entries */
export const facts = (entries) =>
  el(
    "dl",
    { className: "facts" },
    ...entries.map(([name, value]) => el("div", {}, el("dt", {}, name), el("dd", {}, value))),
  );

/** @param {unknown} error */
export const problem = (error) =>
  el("p", { className: "error", role: "alert" }, error instanceof Error ? error.message : String(error));

/** For a response that is marked `partial`. */
export const partialWarning = () =>
  problem("Part of the cluster is not responding, so some names or settings are missing. Reload later.");

/** @param {Blob} file @param {string} name */
export function download(file, name) {
  const href = URL.createObjectURL(file);
  el("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
