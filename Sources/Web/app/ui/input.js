// Touch, keyboard and focus.

import { isMirrored } from "../lib/i18n.js";

/**
 * A finger that rests on something opens its menu; not every phone has an event for that. With `slid`, it can also be drawn
 * aside, which does that.
 * @param {() => void} open
 * @param {(() => void) | false} [slid]
 */
export const held = (open, slid) => (/** @type {PointerEvent} */ event) => {
  if (event.pointerType !== "touch") return;
  const element = /** @type {HTMLElement} */ (event.currentTarget), timer = setTimeout(open, 450);
  const sign = isMirrored() ? -1 : 1, ended = new AbortController(), { signal } = ended;
  let way = 0;
  const move = (/** @type {PointerEvent} */ { clientX }) => {
    way = Math.min(72, sign * (clientX - event.clientX));
    if (Math.abs(way) > 8) clearTimeout(timer);
    if (slid) element.style.transform = way > 8 ? `translateX(${sign * way}px)` : "";
  };
  const end = (/** @type {Event} */ { type }) => {
    clearTimeout(timer);
    ended.abort();
    element.style.transform = "";
    if (type === "pointerup" && way > 56 && slid) slid();
  };
  addEventListener("pointermove", move, { signal });
  for (const name of ["pointerup", "pointercancel"]) addEventListener(name, end, { signal });
};

const touch = matchMedia("(pointer: coarse)");
export let isTouch = touch.matches;
touch.addEventListener("change", () => isTouch = touch.matches);

/** Whether the page shows one column at a time. The width in rem is that of layout.css. */
export const isNarrow = () => innerWidth <= 43.75 * parseFloat(getComputedStyle(document.documentElement).fontSize);

/** The steps of the left and right arrow keys. @returns {Record<string, number>} */
export const sideways = () => isMirrored() ? { ArrowLeft: 1, ArrowRight: -1 } : { ArrowLeft: -1, ArrowRight: 1 };

/** Whether a key belongs to an input method. Safari ends the composition before it reports the Enter that confirms it. @param {KeyboardEvent} event */
export const isComposing = (event) => event.isComposing || event.keyCode === 229;

/** Whether a key press sends. On a phone, Enter adds a line. @param {KeyboardEvent} event */
export const isSendKey = (event) =>
  event.key === "Enter" && !isComposing(event) && (event.ctrlKey || event.metaKey || !isTouch && !event.shiftKey);

/** @param {string} selector */
export const focusOn = (selector) => /** @type {HTMLElement | null} */ (document.querySelector(selector))?.focus();

/** Debounces `work`. @param {number} milliseconds @param {() => void} work */
export function settle(milliseconds, work) {
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  return () => {
    clearTimeout(timer);
    timer = setTimeout(work, milliseconds);
  };
}
