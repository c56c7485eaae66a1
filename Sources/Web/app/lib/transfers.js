// Lets several parts of the page wait for one download, and keeps automatic downloads from filling the line.

/** @import { DownloadOptions } from "../../sdk/martlet-types.d.ts" */

/** Browsers open six connections to a host, and messages and uploads need some of them. */
const AUTOMATIC_MAX = 3;

/** @typedef {{ result: Promise<any>, controller: AbortController, callers: Set<DownloadOptions>, share: number }} Transfer */

export class Transfers {
  /** @type {Map<string, Transfer>} */
  #running = new Map();
  /** @type {(() => void)[]} */
  #waiting = [];
  #automatic = 0;

  /**
   * Starts a download, or joins the one with this key. It is aborted when all its callers have cancelled.
   * @template T
   * @param {string} key
   * @param {(options: DownloadOptions) => Promise<T>} start
   * @param {DownloadOptions} options
   * @returns {Promise<T>}
   */
  join(key, start, { signal, onProgress }) {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const { result, controller, callers, share } = this.#running.get(key) ?? this.#start(key, start);
      const caller = { onProgress };
      const leave = () => {
        signal?.removeEventListener("abort", cancel);
        return callers.delete(caller) && !callers.size && this.#running.delete(key);
      };
      const cancel = () => {
        if (leave()) controller.abort();
        reject(signal?.reason);
      };
      callers.add(caller);
      if (share) onProgress?.(share);
      signal?.addEventListener("abort", cancel);
      result.finally(leave).then(resolve, reject);
    });
  }

  /** @param {string} key @param {(options: DownloadOptions) => Promise<unknown>} start */
  #start(key, start) {
    const transfer = /** @type {Transfer} */ ({ controller: new AbortController(), callers: new Set(), share: 0 });
    transfer.result = start({
      signal: transfer.controller.signal,
      onProgress(share) {
        transfer.share = share;
        for (const { onProgress } of transfer.callers) onProgress?.(share);
      },
    });
    this.#running.set(key, transfer);
    return transfer;
  }

  /** The latest request goes first, because that picture is on the screen now. @template T @param {() => Promise<T>} work */
  async inTurn(work) {
    if (this.#automatic++ >= AUTOMATIC_MAX) await new Promise((resolve) => this.#waiting.push(() => resolve(0)));
    return work().finally(() => {
      this.#automatic--;
      this.#waiting.pop()?.();
    });
  }
}
