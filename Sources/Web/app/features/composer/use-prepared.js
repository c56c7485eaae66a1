// Prepares the chosen files one after the other: thirty photos at once are more than a phone has memory for.

import { useLayoutEffect, useState } from "preact";
import { kindOf } from "../media/index.js";
import { prepared } from "../media/screens.js";

/** @typedef {Awaited<ReturnType<typeof prepared>>} Prepared */

/**
 * The work on a file stops as soon as it is no longer wanted. `percent` is set while `current` is being shrunk.
 * @param {File[]} files
 * @param {number} limit
 * @param {boolean} shrinksVideos
 */
export function usePrepared(files, limit, shrinksVideos) {
  const [[shrunk, others]] = useState(() => /** @type {Map<File, Prepared>[]} */ ([new Map(), new Map()]));
  const [{ percent }, setProgress] = useState(/** @type {{ percent?: number }} */ ({}));
  const resultsFor = (/** @type {File} */ file) => shrinksVideos && kindOf(file) === "video" ? shrunk : others;
  const resultOf = (/** @type {File} */ file) => resultsFor(file).get(file);
  const [state] = useState(/** @type {{ current?: File }} */ ({})), waiting = files.filter((file) => !resultOf(file));
  // Photos come first, so that they can be cropped meanwhile. That does not interrupt a video.
  const current = state.current = waiting.find((file) => file === state.current) ??
    waiting.find((file) => kindOf(file) !== "video") ?? waiting.at(0);
  const results = current && resultsFor(current);
  useLayoutEffect(() => {
    if (!current) return;
    const controller = new AbortController(), { signal } = controller;
    /** @param {number} share */
    const onProgress = (share) => {
      const percent = Math.floor(100 * share);
      if (!signal.aborted) setProgress((old) => old.percent === percent ? old : { percent });
    };
    prepared(current, limit, results === shrunk ? { signal, onProgress } : undefined).then((result) => {
      if (signal.aborted) return;
      results?.set(current, result);
      setProgress({});
    });
    return () => {
      controller.abort();
      setProgress({});
    };
  }, [current, results]);
  return { resultOf, current, percent };
}
