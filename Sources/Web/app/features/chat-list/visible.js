// Which rows of a list are on the screen.

import { useEffect, useRef } from "preact";

/** Rows that scroll past within this time are not reported. */
const REST_MS = 100;

/**
 * Reports the visible items after each render, scroll and resize, and at once when `key` changes.
 * @template Item
 * @param {{ current?: HTMLElement }} list The rows' parent. Its own parent scrolls.
 * @param {Item[]} items Those of its first rows.
 * @param {unknown} key
 * @param {(visible: Item[]) => void} onVisible
 */
export function useVisible(list, items, key, onVisible) {
  const timer = useRef(), report = useRef();
  report.current = () => {
    clearTimeout(timer.current);
    timer.current = undefined;
    const view = list.current?.parentElement?.getBoundingClientRect();
    if (!view) return;
    onVisible(items.filter((_, at) => {
      const row = list.current?.children[at]?.getBoundingClientRect();
      return row && row.bottom > view.top && row.top < view.bottom;
    }));
  };
  const delay = () => {
    clearTimeout(timer.current);
    timer.current = setTimeout(() => report.current(), REST_MS);
  };
  useEffect(() => void (timer.current ?? delay()));
  useEffect(() => report.current(), [key]);
  useEffect(() => {
    list.current?.parentElement?.addEventListener("scroll", delay);
    addEventListener("resize", delay);
    return () => removeEventListener("resize", delay);
  }, []);
}
