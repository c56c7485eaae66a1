// Time, backoff, and a timer that keeps its pace in background tabs.

export const isBrowser = typeof document !== "undefined";

/** Monotonic time in milliseconds. */
export const now = () => performance.now();

/** @param {number} ms @returns {Promise<void>} */
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** Exponential backoff with full jitter, in milliseconds. @param {number} attempts */
export const backoff = (attempts) => Math.random() * Math.min(100 * 2 ** attempts, 10_000);

const TICK_MS = 1_000;
const WORKER_HASH = "#beat";

/**
 * Calls `tick` at least once a second. Browsers throttle the timers of hidden pages, so there a worker ticks too.
 * @param {() => void} tick
 * @returns {() => void} Stops the clock.
 */
export function startClock(tick) {
  const timer = setInterval(tick, TICK_MS);
  const worker = isBrowser ? startWorker(tick) : undefined;
  return () => {
    clearInterval(timer);
    worker?.terminate();
  };
}

/** @param {() => void} tick */
function startWorker(tick) {
  try {
    const worker = new Worker(import.meta.url + WORKER_HASH, { type: "module" });
    worker.onmessage = tick;
    worker.onerror = (event) => event.preventDefault();
    return worker;
  } catch {
    // A page cannot start a worker from another origin.
    return undefined;
  }
}

/** The worker of `startClock` loads this same file, marked by a URL fragment. */
export function runClockIfWorker() {
  if (!isBrowser && globalThis.location?.hash === WORKER_HASH) setInterval(() => postMessage(0), TICK_MS);
}
