/** @import { Json } from "./types.d.ts" */

/** Calls the application's listeners. A listener that throws is logged and does not affect the others. */
export class Emitter {
  /** @type {Map<string, Set<(value: Json) => unknown>>} */
  #listeners = new Map();

  /** Returns a function that removes the listener. @param {string} event @param {(value: Json) => unknown} listener */
  on(event, listener) {
    const listeners = this.#listeners.get(event) ?? new Set();
    this.#listeners.set(event, listeners.add(listener));
    return () => void listeners.delete(listener);
  }

  /** Whether the event has ever had a listener. @param {string} event */
  isObserved(event) {
    return this.#listeners.has(event);
  }

  /** Resolves when all listeners have finished. @param {string} event @param {unknown} value */
  emit(event, value) {
    return Promise.all([...this.#listeners.get(event) ?? []].map(async (listener) => {
      try {
        await listener(value);
      } catch (error) {
        console.error(`martlet: a listener of "${event}" failed:`, error);
      }
    }));
  }
}
