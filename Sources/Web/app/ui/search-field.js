// A search field, and the list of choices below it.

import { html, useLayoutEffect, useRef } from "preact";
import { t } from "../lib/i18n.js";
import { Icon } from "./icons.js";
import { isComposing } from "./input.js";

const QUERY_MAX = 200;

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
  const clear = () => {
    onText("");
    field.current.focus();
  };
  /** @param {KeyboardEvent} event */
  const pressed = (event) => {
    if (isComposing(event) || !(event.key === "Enter" || event.key === "Escape" && value)) return;
    event.preventDefault();
    if (event.key === "Enter") onEnter();
    else clear();
  };
  return html`
    <div class="search">
      <${Icon} name="search" size="18" />
      <input type="text" inputmode="search" data-first=${label === t("Search") ||
        null} aria-label=${label} placeholder=${label} value=${value} maxlength=${QUERY_MAX} ref=${field}
        autocomplete="off" spellcheck="false" onInput=${(/** @type {any} */ event) =>
          onText(event.target.value)} onKeyDown=${pressed} />
      ${value && html`
        <button type="button" class="icon" tabindex="-1" aria-label=${t("Clear")}
          onClick=${clear}><${Icon} name="close" size="16" /></button>
      `}
    </div>
  `;
}
