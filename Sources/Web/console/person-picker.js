/** @import { Json } from "./api.js" */

import { get } from "./api.js";
import { el, isolated, note, problem } from "./dom.js";
import { limitedField, QUERY_LIMIT } from "./field.js";
import { byName } from "./list.js";

const TYPING_PAUSE_MS = 150;
const SHOWN_MAX = 20;
/** The admin port lists by ID, so more are loaded to find the first by name. */
const LOADED_MAX = 1_000;

/**
 * A search for people, from whose results one or several can be chosen. Chosen people stay listed, and
 * suspended ones are not offered.
 * @param {string} label
 * @param {"radio" | "checkbox"} type
 */
export function personPicker(label, type) {
  const list = el("div", { className: "choices" });
  const status = el("div", {});
  const { input: search, problem: tooLong, check } = limitedField({
    type: "search",
    ariaLabel: label,
    placeholder: "Name, username or ID",
  }, QUERY_LIMIT);
  const chosen = () => [...list.querySelectorAll("input")].filter((input) => input.checked).map(({ value }) => value);
  let latest = 0;

  /** @param {Json} user */
  const choice = (user) =>
    el(
      "label",
      {},
      el("input", { type, name: "person", value: user.user_id }),
      el(
        "span",
        {},
        isolated(user.name),
        note([user.username, user.provider_email, user.user_id].filter(Boolean).join(" · ")),
      ),
    );

  async function load() {
    const number = ++latest;
    try {
      const page = await get(`/users?${new URLSearchParams({ query: search.value, limit: String(LOADED_MAX) })}`);
      const users = page.users.filter((/** @type {Json} */ user) => !user.suspended).toSorted(byName).slice(
        0,
        SHOWN_MAX,
      );
      if (number !== latest) return;
      for (const input of list.querySelectorAll("input")) if (!input.checked) input.parentElement?.remove();
      const kept = chosen();
      list.append(...users.filter((/** @type {Json} */ user) => !kept.includes(user.user_id)).map(choice));
      status.replaceChildren(...users.length ? [] : [note("Nobody matches this search.")]);
    } catch (error) {
      if (number === latest) status.replaceChildren(problem(error));
    }
  }

  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  search.oninput = () => {
    clearTimeout(timer);
    if (search.validity.valid) timer = setTimeout(load, TYPING_PAUSE_MS);
  };
  // Enter would submit the dialog before anybody is chosen.
  search.onkeydown = (event) => event.key !== "Enter";
  return {
    /** Starts afresh, for a dialog that opens. */
    open() {
      search.value = "";
      check();
      list.replaceChildren();
      load();
      return [el("label", {}, label, search, tooLong), list, status];
    },
    /** The chosen user IDs. Throws if there is none. */
    ids() {
      if (!chosen().length) throw new Error("Choose a person from the list.");
      return chosen();
    },
  };
}
