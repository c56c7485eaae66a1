// The engine's only source of time, timers and chance. Keys come from WebCrypto.

export class Clock {
  /** @type {Set<ReturnType<typeof setTimeout>>} */
  #timers = new Set();
  #isStopped = false;

  /** Milliseconds since 1970. */
  now() {
    return Date.now();
  }

  /** From 0 to 1. */
  random() {
    return Math.random();
  }

  /** @param {number} ms @returns {Promise<void>} */
  sleep(ms) {
    return new Promise((resolve) => setTimeout(resolve, ms));
  }

  /** Calls `work` later, unless the clock stops first. Returns a function that cancels that. @param {number} ms @param {() => unknown} work */
  after(ms, work) {
    if (this.#isStopped) return () => {};
    const cancel = () => {
      clearTimeout(timer);
      this.#timers.delete(timer);
    };
    const timer = setTimeout(() => (cancel(), work()), ms);
    this.#timers.add(timer);
    return cancel;
  }

  /** Waits until `work` has ended in any way, but no longer than this. @param {number} ms @param {Promise<unknown>} work */
  within(ms, work) {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms);
      Promise.allSettled([work]).then(() => resolve(clearTimeout(timer)));
    });
  }

  stop() {
    this.#isStopped = true;
    for (const timer of this.#timers) clearTimeout(timer);
  }
}
