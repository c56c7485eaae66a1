// Keeps the session and unsent messages across restarts: in IndexedDB, in a file, or only in memory.

/** @import { ConnectOptions } from "../martlet-types.d.ts" */
/** @import { Json, Store } from "./types.d.ts" */

import { isBrowser } from "./clock.js";

/**
 * Opens the store that the options name. By default, browsers have one for each `name` and path prefix.
 * @param {ConnectOptions} options
 * @param {string[]} nodes The configured addresses.
 * @returns {Promise<{ store: Store, scope: string, storeName?: string }>} Tabs with the same store have the same `scope`.
 */
export async function openStore({ store: chosen, name = "" }, nodes) {
  if (chosen !== undefined || !isBrowser) {
    return { store: await open(chosen), scope: chosen ?? name, storeName: chosen ?? undefined };
  }
  const unprefixed = await open("martlet " + name);
  const prefix = new URL(nodes[0] + "/", location.href).pathname;
  // Earlier releases used the unprefixed store for every address. It stays with the installation that wrote it.
  const owners = await unprefixed.get("nodes");
  if (prefix === "/" || nodes.some((node) => owners?.includes(node))) {
    return { store: unprefixed, scope: name, storeName: "martlet " + name };
  }
  const scope = `${name} ${prefix}`;
  return { store: await open("martlet " + scope), scope, storeName: "martlet " + scope };
}

/** Falls back to memory without IndexedDB, and ignores failed writes. @param {string | null | undefined} name */
async function open(name) {
  const persistent = name && await (isBrowser ? databaseStore(name).catch(() => {}) : fileStore(name));
  const store = persistent || memoryStore(new Map());
  return /** @type {Store} */ ({ ...store, set: (key, value) => store.set(key, value).catch(() => {}) });
}

/** @param {Map<string, Json>} map @param {string} key @param {Json} value */
const assign = (map, key, value) => value === undefined ? map.delete(key) : map.set(key, value);

/**
 * @param {Map<string, Json>} map
 * @param {(key?: string, value?: Json) => void} [onChange] Gets no key after `clear`.
 * @returns {Store}
 */
function memoryStore(map, onChange) {
  /** Runs at once, and turns an exception into a rejection. @param {() => Json} work */
  const run = (work) => new Promise((resolve) => resolve(work()));
  return {
    get: (key) => run(() => map.get(key)),
    set: (key, value) =>
      run(() => {
        assign(map, key, value);
        onChange?.(key, value);
      }),
    clear: () =>
      run(() => {
        map.clear();
        onChange?.();
      }),
    all: (prefix) =>
      run(() => [...map.keys()].filter((key) => key.startsWith(prefix)).sort().map((key) => map.get(key))),
  };
}

/** An append-only log with one JSON line per change, compacted when it has grown. @param {string} path */
async function fileStore(path) {
  const fs = await import("node:fs");
  /** @type {Map<string, Json>} */
  const map = new Map();
  for (const line of fs.existsSync(path) ? fs.readFileSync(path, "utf8").split("\n") : []) {
    try {
      const [key, value] = JSON.parse(line);
      assign(map, key, value);
    } catch { /* A crash can leave the last line incomplete. */ }
  }
  let appended = 0;
  const compact = () => {
    fs.writeFileSync(path + ".new", [...map].map((entry) => JSON.stringify(entry) + "\n").join(""), { mode: 0o600 });
    fs.renameSync(path + ".new", path);
    appended = 0;
  };
  compact();
  const store = memoryStore(map, (key, value) => {
    if (!key || ++appended > 1_000 + 2 * map.size) return compact();
    // Without a mode, Deno makes the file writable for everyone.
    fs.appendFileSync(path, JSON.stringify(value === undefined ? [key] : [key, value]) + "\n", { mode: 0o600 });
  });
  return { ...store, compact: () => new Promise((resolve) => resolve(compact())) };
}

/** @param {string} name @returns {Promise<IDBDatabase>} */
const openDatabase = (name) =>
  new Promise((resolve, reject) => {
    const request = indexedDB.open(name, 1);
    request.onupgradeneeded = () => request.result.createObjectStore("martlet");
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
    setTimeout(reject, 2_000);
  });

/** @param {string} name @returns {Promise<Store>} */
async function databaseStore(name) {
  const database = await openDatabase(name);
  /** @type {(mode: IDBTransactionMode, work: (store: IDBObjectStore) => IDBRequest | void) => Promise<Json>} */
  const transact = (mode, work) =>
    new Promise((resolve, reject) => {
      const transaction = database.transaction("martlet", mode);
      const request = work(transaction.objectStore("martlet"));
      transaction.oncomplete = () => resolve(request?.result);
      transaction.onabort = transaction.onerror = () => reject(transaction.error);
      transaction.commit();
    });
  /** @param {[string, Json][]} changes */
  const write = (changes) =>
    transact("readwrite", (store) => {
      for (const [key, value] of changes) value ? store.put(value, key) : store.delete(key);
    });

  // IndexedDB drops the writes that are pending when a page closes. They go to localStorage, which is synchronous,
  // and the next page replays them.
  const pending = new Map(), journalKey = "martlet rest " + name;
  const journal = () => JSON.parse(localStorage.getItem(journalKey) ?? "[]");
  addEventListener("pagehide", () => {
    const withoutFiles = [...pending].filter(([, value]) => !value?.item?.files);
    if (withoutFiles.length) localStorage.setItem(journalKey, JSON.stringify([...journal(), ...withoutFiles]));
  });
  await write(journal());
  localStorage.removeItem(journalKey);

  return {
    get: (key) => transact("readonly", (store) => store.get(key)),
    set: async (key, value) => {
      pending.set(key, value);
      await write([[key, value]]);
      if (pending.get(key) === value) pending.delete(key);
    },
    clear: () => {
      localStorage.removeItem(journalKey);
      return transact("readwrite", (store) => store.clear());
    },
    all: (prefix) => transact("readonly", (store) => store.getAll(IDBKeyRange.bound(prefix, prefix + "\uffff"))),
  };
}
