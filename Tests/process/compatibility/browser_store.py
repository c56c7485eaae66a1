"""Copies an origin's localStorage and IndexedDB databases to JSON and back.

A browser profile would tie a fixture to one port and to the file formats of one browser version.
"""

import json

# Stands for the origin in a copy, which is restored at another port.
ORIGIN = "http://origin.invalid"

# A value that JSON would change becomes {"$": [type, ...]}. Unknown types fail, so that nothing is lost silently.
CODEC = """
  const done = (request) => new Promise((resolve, reject) => {
    request.onsuccess = request.oncomplete = () => resolve(request.result);
    request.onerror = request.onabort = () => reject(request.error);
  });
  const mapValues = (object, change) => Object.fromEntries(Object.entries(object).map(([k, v]) => [k, change(v)]));
  const encode = (value) => {
    if (value === undefined) return { $: ["undefined"] };
    if (value === null || ["string", "boolean"].includes(typeof value) || Number.isFinite(value)) return value;
    if (value.constructor === Number) return { $: ["number", String(value)] };
    if (value.constructor === Uint8Array) return { $: ["bytes", value.toBase64()] };
    if (value.constructor === BigInt) return { $: ["bigint", String(value)] };
    if (value.constructor === Map) return { $: ["map", encode([...value])] };
    if (value.constructor === Set) return { $: ["set", encode([...value])] };
    if (value.constructor === Array) return value.map(encode);
    if (value.constructor === Object && !("$" in value)) return mapValues(value, encode);
    throw new Error(`cannot copy a ${value.constructor.name}`);
  };
  const decode = (value) => {
    if (value === null || typeof value !== "object") return value;
    if (Array.isArray(value)) return value.map(decode);
    if (!value.$) return mapValues(value, decode);
    const [type, content] = value.$;
    return {
      undefined: () => undefined,
      number: Number,
      bigint: BigInt,
      bytes: Uint8Array.fromBase64,
      map: (entries) => new Map(entries),
      set: (items) => new Set(items),
    }[type](decode(content));
  };
"""

READ = """
  const databases = [];
  for (const { name, version } of await indexedDB.databases()) {
    const database = await done(indexedDB.open(name)), stores = {};
    for (const storeName of database.objectStoreNames) {
      const store = database.transaction(storeName).objectStore(storeName);
      if (store.keyPath || store.autoIncrement || store.indexNames.length) throw new Error(`cannot copy ${storeName}`);
      const [keys, values] = await Promise.all([done(store.getAllKeys()), done(store.getAll())]);
      stores[storeName] = encode(keys.map((key, index) => [key, values[index]]));
    }
    database.close();
    databases.push({ name, version, stores });
  }
  return { localStorage: { ...localStorage }, databases };
"""

WRITE = """
  for (const [key, value] of Object.entries(copy.localStorage)) localStorage.setItem(key, value);
  for (const { name, version, stores } of copy.databases) {
    const request = indexedDB.open(name, version);
    request.onupgradeneeded = () => {
      for (const [storeName, entries] of Object.entries(stores)) {
        const store = request.result.createObjectStore(storeName);
        for (const [key, value] of decode(entries)) store.put(value, key);
      }
    };
    (await done(request)).close();
  }
"""


def idle_address(origin):
    """A document of the origin in which no script runs."""
    return origin + "/v1/server"


async def read(page, origin):
    """Leaves the web chat, as closing its tab would, and returns what it has stored."""
    await page.go(idle_address(origin))
    copy = await page.run(f"(async () => {{ {CODEC} {READ} }})()")
    return json.dumps(copy, indent=1).replace(origin, ORIGIN)


async def write(page, origin, copy):
    await page.go(idle_address(origin))
    await page.run(f"(async (copy) => {{ {CODEC} {WRITE} }})({copy.replace(ORIGIN, origin)})")
