// The device's keys. Unlike the store of martlet.js, it reports failed writes, and has locks that all tabs respect.

import { Database } from "../database.js";
import { failure } from "./errors.js";
import { fileStorage, memoryStorage } from "./file-storage.js";

/** @import { Host, Json, Storage } from "./types.d.ts" */

const isBrowser = typeof document !== "undefined";

export class Vault {
  #storage;
  #name;
  /** @type {Map<string, Promise<unknown>>} */
  #queues = new Map();
  isClosed = false;

  /** @param {Storage} storage @param {string | undefined} name */
  constructor(storage, name) {
    this.#storage = storage;
    this.#name = name;
    this.isTemporary = !name;
  }

  /** @param {Host} host */
  static async open({ storeName, user_id }) {
    if (!storeName) return new Vault(memoryStorage(new Map()), undefined);
    const name = isBrowser ? `${storeName} keys ${user_id}` : `${storeName}.keys-${encodeURIComponent(user_id)}`;
    if (isBrowser && !navigator.locks) throw failure("encryption_unsupported", "this browser has no Web Locks");
    try {
      return new Vault(await (isBrowser ? databaseStorage(name) : fileStorage(name)), name);
    } catch (error) {
      throw failure("storage_failed", "the key store cannot be opened: " + error);
    }
  }

  /** @type {<T>(work: () => Promise<T>) => Promise<T>} */
  async #use(work) {
    if (this.isClosed) throw failure("closed", "the client was closed");
    try {
      return await work();
    } catch (error) {
      throw failure("storage_failed", "the key store failed: " + error);
    }
  }

  /** @param {string[]} keys */
  get(keys) {
    return this.#use(() => this.#storage.get(keys));
  }

  /** The entries with a prefix, optionally only those whose rest sorts before `before`. @param {string} prefix */
  list(prefix, limit = 1_000, before = "\uffff") {
    return this.#use(() => this.#storage.range(prefix, prefix + before, limit));
  }

  /** Stores all changes or none. @param {Iterable<[string, Json]>} changes */
  write(changes, isDurable = false) {
    return this.#use(() => this.#storage.write(new Map(changes), isDurable));
  }

  /**
   * Runs `work` while no other tab or task holds the lock. A tab that dies releases its locks.
   * @type {<T>(name: string, work: () => Promise<T>) => Promise<T>}
   */
  lock(name, work) {
    if (isBrowser && this.#name) return navigator.locks.request(`${this.#name} ${name}`, work);
    const result = Promise.resolve(this.#queues.get(name)).then(work);
    /** @type {Promise<unknown>} */
    const done = result.catch(() => {}).then(() => this.#queues.get(name) === done && this.#queues.delete(name));
    this.#queues.set(name, done);
    return result;
  }

  /** @param {boolean} forgets Also deletes everything. */
  async close(forgets) {
    if (this.isClosed) return;
    this.isClosed = true;
    if (forgets) await this.#storage.destroy();
    else this.#storage.close();
  }
}

/** @param {string} name @returns {Promise<Storage>} */
export async function databaseStorage(name) {
  const database = await Database.open(name, "keys");
  return {
    get: (keys) => database.read((store) => keys.map((key) => store.get(key))),
    range: async (lower, upper, limit) => {
      const range = IDBKeyRange.bound(lower, upper, false, true);
      const [keys, values] = await database.read((
        store,
      ) => [store.getAllKeys(range, limit), store.getAll(range, limit)]);
      return keys.map((/** @type {string} */ key, /** @type {number} */ index) => [key, values[index]]);
    },
    write: async (changes, isDurable) => {
      /** @param {IDBObjectStore} store */
      const work = (store) =>
        [...changes].map(([key, value]) => value === undefined ? store.delete(key) : store.put(value, key));
      await database.write(work, isDurable);
    },
    destroy: async () => {
      await database.write((store) => [store.clear()], true).finally(() => database.close());
    },
    close: () => database.close(),
  };
}
