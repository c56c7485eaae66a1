/** @import { Json } from "./api.js" */
/** @import { Child } from "./dom.js" */

import { get } from "./api.js";
import { button, el, nodes, partialWarning, problem, table } from "./dom.js";
import { limitedField, QUERY_LIMIT } from "./field.js";

const TYPING_PAUSE_MS = 150;
const PAGE = 50;
/** The admin port lists by ID. A list of up to this many items is loaded whole, so that it can be sorted by name. */
const SORTED_MAX = 1_000;

const collator = new Intl.Collator(undefined, { numeric: true });
/** @param {Json} a @param {Json} b */
export const byName = (a, b) => collator.compare(a.name, b.name);

/** The search text of each list, kept while the operator looks at an item. @type {Map<string, string>} */
const searches = new Map();

/**
 * A list of the admin port that loads one page at a time.
 * @param {object} list
 * @param {string} list.path
 * @param {string} list.field The field of the response that holds the items.
 * @param {string} list.ifEmpty
 * @param {string} [list.search] The label of the search field, if it has one.
 * @param {{ element: HTMLElement, body: HTMLElement, add: (item: Json) => void }} list.view
 * @param {string} [list.sort]
 * @param {boolean} [list.isByName] Sorts the items by name, unless there are too many.
 * @param {Json} [list.first] The first page, if it is already loaded.
 * @returns {Promise<HTMLElement>}
 */
export async function pagedList({ path, field, ifEmpty, search, view, sort = "", isByName, first }) {
  const footer = el("div", { className: "footer" });
  const warning = el("div", { className: "partial" });
  let latest = 0;

  /** @param {string} cursor */
  async function fetchPage(cursor) {
    const limit = String(isByName && !cursor ? SORTED_MAX : PAGE);
    const page = await get(`${path}?${new URLSearchParams({ query: searches.get(path) ?? "", sort, cursor, limit })}`);
    if (page.partial || !cursor) warning.replaceChildren(...nodes([page.partial && partialWarning()]));
    return page;
  }

  /** @param {Json} page */
  const showFirst = (page) =>
    show(isByName && !page.next_cursor ? page[field].toSorted(byName) : page[field], page.next_cursor);

  /** @param {Json[]} items Loaded, and not shown yet. @param {string | undefined} cursor Continues after them. */
  function show(items, cursor) {
    items.slice(0, PAGE).forEach(view.add);
    const isEmpty = view.element.hidden = !view.body.children.length;
    const emptyText = searches.get(path) ? "Nothing matches this search." : ifEmpty;
    footer.replaceChildren(...nodes([
      items.length > PAGE
        ? button("Show more", () => show(items.slice(PAGE), cursor))
        : cursor
        ? button("Show more", () => load(cursor))
        : isEmpty && el("p", { className: "soft" }, emptyText),
    ]));
  }

  /** @param {string} cursor Empty to start again. */
  async function load(cursor) {
    const number = ++latest;
    try {
      const page = await fetchPage(cursor);
      if (number !== latest) return;
      if (cursor) return show(page[field], page.next_cursor);
      view.body.replaceChildren();
      showFirst(page);
    } catch (error) {
      if (number !== latest) return;
      if (!cursor) view.element.hidden = true;
      footer.replaceChildren(problem(error), button("Try again", () => load(cursor)));
    }
  }

  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  const { input, problem: tooLong } = limitedField({
    type: "search",
    hidden: !search,
    placeholder: search ?? "",
    ariaLabel: search ?? null,
    value: searches.get(path) ?? "",
  }, QUERY_LIMIT);
  input.oninput = () => {
    if (!input.validity.valid) return;
    searches.set(path, input.value);
    // The cursor on display belongs to the previous search.
    footer.replaceChildren();
    latest++;
    clearTimeout(timer);
    timer = setTimeout(() => load(""), TYPING_PAUSE_MS);
  };
  showFirst(first ?? await fetchPage(""));
  return el("div", { className: "list" }, input, tooLong, warning, view.element, footer);
}

/** Shows a list's items as rows. @param {string[]} columns @param {(item: Json) => Child[]} cells */
export function tableView(columns, cells) {
  const { element, body, add } = table(columns);
  return { element, body, add: (/** @type {Json} */ item) => void add(cells(item)) };
}
