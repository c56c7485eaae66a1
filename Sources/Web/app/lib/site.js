// Where this installation is served. A proxy can put it under a path such as /chat/, and one origin can have several.

/** The page's own URL, ending in a slash. */
export const BASE = new URL(".", import.meta.url);

/** Distinguishes the installations of one origin. It is empty at the root, which keeps that one's stored data valid. */
export const SUFFIX = BASE.pathname === "/" ? "" : " " + BASE.pathname;

const KEY_MARK = "#key=", KEY_ITEM = "martlet link key";

/** A link to this page with one query parameter. A key stays in the fragment. @param {string} name @param {string} value */
export function linkWith(name, value) {
  const [code, key] = value.split(KEY_MARK);
  return `${BASE}?${name}=${encodeURIComponent(code)}${key ? KEY_MARK + key : ""}`;
}

// The key of an invite or a device link leaves the address at once, and must outlast a reload or single sign-on.
if (location.hash.startsWith(KEY_MARK)) {
  sessionStorage.setItem(KEY_ITEM, location.search + location.hash);
  history.replaceState(null, "", location.pathname + location.search);
}

/** Adds the key that came with this code, if any. @param {string} code */
export function withKey(code) {
  const [search, key] = (sessionStorage.getItem(KEY_ITEM) ?? "").split(KEY_MARK);
  return key && [...new URLSearchParams(search).values()].includes(code) ? code + KEY_MARK + key : code;
}

/** This installation's part of localStorage or sessionStorage. Keys start with "martlet " or "draft ". */
export class SiteStorage {
  #storage;
  #prefix = SUFFIX && BASE.pathname + " ";

  /** @param {Storage} storage */
  constructor(storage) {
    this.#storage = storage;
  }

  /** @param {string} key */
  getItem(key) {
    return this.#storage.getItem(this.#prefix + key);
  }

  /** @param {string} key @param {string} value */
  setItem(key, value) {
    this.#storage.setItem(this.#prefix + key, value);
  }

  /** @param {string} key */
  removeItem(key) {
    this.#storage.removeItem(this.#prefix + key);
  }

  keys() {
    const own = Object.keys(this.#storage).filter((key) => key.startsWith(this.#prefix));
    return own.map((key) => key.slice(this.#prefix.length));
  }

  /** Reports the keys that other tabs change. @param {(key: string) => void} onChange @param {AbortSignal} signal */
  watch(onChange, signal) {
    addEventListener("storage", ({ key, storageArea }) => {
      if (storageArea === this.#storage && key?.startsWith(this.#prefix)) onChange(key.slice(this.#prefix.length));
    }, { signal });
  }

  /** Keeps the keys of other installations and applications, and those of martlet.js ("martlet rest ..."). */
  clear() {
    for (const key of this.keys()) if (/^(draft |martlet (?!rest ))/.test(key)) this.removeItem(key);
  }
}

/** Browsers offer passkeys only with HTTPS or at localhost, and never at an IP address. */
export const hasPasskeys = "PublicKeyCredential" in globalThis && !/^[\d.]+$|:/.test(location.hostname);
