/** @import { Limit } from "../app/lib/limits.js" */
/** @import { Child } from "./dom.js" */

import { actions, button, el, nodes, problem } from "./dom.js";
import { limitedField } from "./field.js";

/** @param {string} title @param {...Child} children */
function open(title, ...children) {
  const dialog = el("dialog", { ariaLabel: title, onclose: () => dialog.remove() }, el("h2", {}, title), ...children);
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

/** Makes the current page load its data again. */
export const reload = () => dispatchEvent(new Event("reload"));

/**
 * A button that asks before it acts. If the request fails, the dialog shows why and stays open.
 * @template T
 * @param {object} action
 * @param {string} action.label
 * @param {string} action.title
 * @param {string} action.text What will happen.
 * @param {boolean} [action.isDestructive]
 * @param {[string, Partial<HTMLInputElement>, Limit?][]} [action.fields] Labels, properties and limits of inputs.
 * @param {() => Child[] | Promise<Child[]>} [action.content] Follows the inputs. The action waits until it is there.
 * @param {(...values: string[]) => Promise<T>} action.run
 * @param {(result: T) => void} [action.done]
 */
export function confirmButton({ label, title, text, isDestructive, fields = [], content, run, done = reload }) {
  return button(label, () => {
    const inputs = fields.map(([ariaLabel, properties, limit]) => limitedField({ ariaLabel, ...properties }, limit));
    const status = el("div", {});
    const more = el("div", { className: "more" });
    const submit = el("button", { className: isDestructive ? "button danger" : "button" }, label);
    const form = el(
      "form",
      {},
      el("p", {}, text),
      ...fields.map(([name], index) => el("label", {}, name, inputs[index].input, inputs[index].problem)),
      more,
      status,
      actions(button("Cancel", () => dialog.close()), submit),
    );
    const dialog = open(title, form);
    if (content) {
      submit.disabled = true;
      Promise.resolve(content())
        .then((children) => more.append(...nodes(children)), (error) => status.append(problem(error)))
        .finally(() => submit.disabled = false);
    }
    form.onsubmit = async (event) => {
      event.preventDefault();
      submit.disabled = true;
      status.replaceChildren();
      try {
        const result = await run(...inputs.map(({ input }) => input.value));
        dialog.close();
        done(result);
      } catch (error) {
        status.replaceChildren(problem(error));
        submit.disabled = false;
      }
    };
  }, isDestructive ? "bad" : "quiet");
}

/** @param {string} title @param {string} text @param {string} url */
export function showLink(title, text, url) {
  const field = el("input", { className: "field", readOnly: true, value: url, ariaLabel: title });
  const copy = button("Copy", async () => {
    field.select();
    // The clipboard API exists only on HTTPS and localhost.
    const isCopied = await navigator.clipboard?.writeText(url).then(() => true, () => false);
    if (isCopied || document.execCommand("copy")) copy.textContent = "Copied";
  }, "");
  const dialog = open(title, el("p", {}, text), field, actions(button("Close", () => dialog.close()), copy));
  field.select();
}
