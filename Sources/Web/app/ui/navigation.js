// The browser's history. Each chat and side panel has an entry, and so has each layer above them (a dialog, a picture,
// a selection), so that Back goes up one level.
//
// A layer that is closed by other means leaves its entry behind, because removing one is asynchronous and would race
// with the next navigation. The next layer or place reuses that entry, and Back skips it.

import { useLayoutEffect, useRef } from "preact";

/** How to close each open layer, the topmost last. @type {(() => void)[]} */
const layers = [];
const depth = () => history.state?.layer ?? 0;
const position = () => ({ place: `${location.href} ${history.state?.panel}`, depth: depth() });
let last = position();
/** A layer that Back has closed stays closed while it asks whether it may be. */
export let isAsking = false;

/** @template T @param {Promise<T>} question */
export function whileAsking(question) {
  isAsking = true;
  return question.finally(() => isAsking = false);
}

/** Closes the calling component when the user goes back. If it stays and renders again, so does its entry. @param {() => void} onBack */
export function useBack(onBack) {
  const latest = useRef(onBack), close = useRef(() => latest.current()).current;
  const isMounted = useRef(false);
  latest.current = onBack;
  useLayoutEffect(() => {
    if (layers.includes(close) || isAsking && isMounted.current) return;
    isMounted.current = true;
    if (layers.push(close) > depth()) history.pushState({ ...history.state, layer: layers.length }, "");
    last = position();
  });
  useLayoutEffect(() => () => void (layers.includes(close) && layers.splice(layers.indexOf(close), 1)), []);
}

/** Makes Back close something that is no dialog. @param {{ onBack: () => void }} props */
export const Layer = ({ onBack }) => useBack(onBack);

/** Goes to a place. @param {object} state @param {string} url @param {boolean} [replaces] */
export function navigate(state, url, replaces = false) {
  if (replaces || depth()) history.replaceState(state, "", url);
  else history.pushState(state, "", url);
  last = position();
}

/** Calls `route` when the user moves through the history to another place. @param {() => void} route */
export function onNavigation(route) {
  addEventListener("popstate", () => {
    const before = last;
    last = position();
    const hasMoved = before.place !== last.place;
    const closed = layers.splice(hasMoved ? 0 : last.depth);
    for (const close of closed.reverse()) close();
    if (hasMoved) route();
    else if (!closed.length && before.depth > last.depth) history.back();
  });
}
