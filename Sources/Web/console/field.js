// A text field with a limit. It keeps a text that is too long, and says so.

/** @import { Limit } from "../app/lib/limits.js" */

import { excess } from "../app/lib/limits.js";
import { el } from "./dom.js";

/** The admin API's limit for a search. */
export const QUERY_LIMIT = { bytes: 256 };

/**
 * Returns the input, and the element for its problem. While there is one, the browser does not submit the form.
 * @param {Partial<HTMLInputElement>} properties
 * @param {Limit} [limit]
 */
export function limitedField(properties, limit) {
  const input = el("input", { className: "field", ...properties });
  const problem = el("span", { className: "error too-long", role: "alert" });
  const check = () => {
    const count = limit ? excess(input.value, limit) : 0;
    const text = count ? `This text is ${count.toLocaleString("en")} character${count > 1 ? "s" : ""} too long.` : "";
    input.setCustomValidity(problem.textContent = text);
    input.ariaInvalid = count ? "true" : null;
    problem.style.display = count ? "" : "none";
  };
  input.addEventListener("input", check);
  check();
  return { input, problem, check };
}
