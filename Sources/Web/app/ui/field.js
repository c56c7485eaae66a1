// A text field with a limit. It keeps a text that is too long, and says so.

/** @import { Limit } from "../lib/limits.js" */

import { html, useLayoutEffect, useRef } from "preact";
import { plural } from "../lib/i18n.js";
import { excess } from "../lib/limits.js";

/** Empty if the text fits. @param {string} text @param {Limit} limit */
export function tooLong(text, limit) {
  const count = excess(text, limit);
  return count
    ? plural(count, "This text is {count} character too long.", "This text is {count} characters too long.")
    : "";
}

/** @param {{ problem: string }} props */
export const FieldProblem = ({ problem }) =>
  problem && html`<span class="error too-long" role="alert">${problem}</span>`;

/**
 * While the text is too long, the browser does not submit the field's form. Inside a `label` it needs an `aria-label`, or
 * the problem becomes a part of its name.
 * @param {{ tag?: string, limit: Limit, value: string, fieldRef?: { current: any }, [attribute: string]: unknown }} props
 */
export function Field({ tag = "input", limit, fieldRef, ...attributes }) {
  const own = useRef(), field = fieldRef ?? own;
  const problem = tooLong(attributes.type === "password" ? attributes.value : attributes.value.trim(), limit);
  useLayoutEffect(() => field.current.setCustomValidity(problem), [problem]);
  return html`
    <${tag} class="field" ref=${field} aria-invalid=${problem ? "true" : null} ...${attributes} />
    <${FieldProblem} problem=${problem} />
  `;
}
