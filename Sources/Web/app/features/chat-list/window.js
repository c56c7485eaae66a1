// Of a long list, only the rows near the view are on the page. Padding stands for the others.

import { useLayoutEffect, useRef, useState } from "preact";

/** Shorter lists are whole, so that the browser's search and a screen reader find every row. */
const WHOLE_MAX = 60;
/** The window moves by this many rows, and reaches at least as far beyond the view. */
const STEP = 8;

/** `list` is the ref of the rows' parent, and `onScroll` belongs on the element that scrolls. @param {number} count */
export function useWindow(count) {
  const list = useRef(), [view, setView] = useState({ first: 0, rows: STEP, height: 0 });
  const measure = () => {
    /** @type {HTMLElement} */
    const parent = list.current, height = parent.firstElementChild?.getBoundingClientRect().height;
    if (!height || !parent.parentElement) return;
    const above = parent.parentElement.getBoundingClientRect().top - parent.getBoundingClientRect().top;
    const first = STEP * Math.floor(Math.max(0, above) / height / STEP), rows = Math.ceil(innerHeight / height);
    setView((old) => old.first === first && old.rows === rows && old.height === height ? old : { first, rows, height });
  };
  const isLong = count > WHOLE_MAX;
  useLayoutEffect(() => {
    if (!isLong) return;
    const resizes = new ResizeObserver(measure);
    resizes.observe(list.current.parentElement);
    return () => resizes.disconnect();
  }, [isLong]);
  if (!isLong) return { list, from: 0, to: count };
  const to = Math.min(count, view.first + view.rows + 2 * STEP), from = Math.max(0, Math.min(view.first, to) - STEP);
  const style = { paddingBlock: `${from * view.height}px ${(count - to) * view.height}px`, overflowAnchor: "none" };
  return { list, from, to, style, onScroll: measure };
}
