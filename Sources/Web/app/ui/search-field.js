// A search field, and the list of choices below it.

import { html, useLayoutEffect, useRef, useState } from "preact";
import { t } from "../lib/i18n.js";
import { excess } from "../lib/limits.js";
import { FieldProblem, tooLong } from "./field.js";
import { Icon } from "./icons.js";
import { isComposing } from "./input.js";

const QUERY_LIMIT = { characters: 512 };

/** The mark of a row that can be chosen. @param {{ isOn?: boolean }} props */
export const Check = ({ isOn }) =>
  isOn !== undefined &&
  html`<span class="check ${isOn ? "on" : ""}">${isOn && html`<${Icon} name="check" size="16" />`}</span>`;

/** Moves between a search field and the rows below it with the arrow keys. @param {any} event */
export function walk(event) {
  const step = event.key === "ArrowDown" ? 1 : event.key === "ArrowUp" ? -1 : 0;
  if (!step || isComposing(event)) return;
  const stops = [...event.currentTarget.querySelectorAll(".search input, .row")];
  const next = stops[stops.indexOf(document.activeElement) + step];
  if (!next) return;
  event.preventDefault();
  next.focus();
}

/** @param {{ value: string, label?: string, focus?: boolean, onText: (text: string) => void, onEnter: () => void }} props */
export function SearchField({ value, label = t("Search"), focus, onText, onEnter }) {
  const field = useRef();
  useLayoutEffect(() => void (focus && field.current.focus()), []);
  // A text that is too long stays in the field, and is not searched for.
  const [overlong, setOverlong] = useState("");
  useLayoutEffect(() => setOverlong(""), [value]);
  const text = overlong || value;
  /** @param {{ target: HTMLInputElement }} event */
  const typed = ({ target }) => {
    const fits = !excess(target.value, QUERY_LIMIT);
    setOverlong(fits ? "" : target.value);
    if (fits) onText(target.value);
  };
  const clear = () => {
    setOverlong("");
    onText("");
    field.current.focus();
  };
  /** @param {KeyboardEvent} event */
  const pressed = (event) => {
    if (isComposing(event) || !(event.key === "Enter" || event.key === "Escape" && text)) return;
    event.preventDefault();
    if (event.key === "Escape") clear();
    else if (!overlong) onEnter();
  };
  return html`
    <div class="search">
      <${Icon} name="search" size="18" />
      <input type="text" inputmode="search" data-first=${label === t("Search") ||
        null} aria-label=${label} placeholder=${label} value=${text} aria-invalid=${overlong
        ? "true"
        : null} ref=${field}
        autocomplete="off" spellcheck="false" onInput=${typed} onKeyDown=${pressed} />
      ${text && html`
        <button type="button" class="icon" tabindex="-1" aria-label=${t("Clear")}
          onClick=${clear}><${Icon} name="close" size="16" /></button>
      `}
      <${FieldProblem} problem=${tooLong(overlong, QUERY_LIMIT)} />
    </div>
  `;
}
