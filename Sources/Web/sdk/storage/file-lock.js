// Keeps two processes from using one file. Node has no system lock, so a lock is a file with its owner's process ID.

/** @import { Json } from "../types.d.ts" */

const WAIT_MS = 10_000;
const TOUCH_MS = 2_000;

/** @type {Set<string>} */
const held = new Set();

/** The same text for every spelling of a path. The file need not exist. @param {Json} fs @param {string} path */
export function canonicalPath(fs, path) {
  const start = path.search(/[^/\\]*$/);
  try {
    return `${fs.realpathSync(path.slice(0, start) || ".")}/${path.slice(start)}`;
  } catch {
    return path;
  }
}

/**
 * Takes the lock of a file, also from a process that has ended. Resolves to the function that releases it.
 * @param {Json} fs
 * @param {string} file
 * @param {boolean} [expires] Also takes a lock that its owner has not touched for ten seconds, because a process ID can be
 * reused. The lock of the keys cannot use this, because 0.6.0 never touches it.
 * @returns {Promise<() => void>}
 */
export async function lockFile(fs, file, expires) {
  const { process, Deno } = /** @type {Json} */ (globalThis), path = canonicalPath(fs, file) + ".lock";
  const touchedAt = () => fs.statSync(path, { throwIfNoEntry: false })?.mtimeMs, first = touchedAt();
  // Deno would ask its user for the permission.
  const canProbe = !expires || !Deno || Deno.permissions.querySync({ name: "run" }).state === "granted";
  for (const deadline = Date.now() + WAIT_MS;; await new Promise((resolve) => setTimeout(resolve, 50))) {
    try {
      fs.writeFileSync(path, String(process.pid), { flag: "wx", mode: 0o600 });
      break;
    } catch (error) {
      if (/** @type {Json} */ (error).code !== "EEXIST") throw error;
    }
    let isAbandoned = Date.now() > deadline;
    if (isAbandoned && !(expires && touchedAt() === first)) {
      throw Object.assign(new Error(`another program uses it; if none does, delete ${path}`), { code: "EBUSY" });
    }
    try {
      const owner = Number(fs.readFileSync(path, "utf8"));
      // A restarted container gives its process the same ID again.
      if (owner === process.pid) isAbandoned ||= !held.has(path);
      else if (canProbe) process.kill(owner, 0);
    } catch (error) {
      isAbandoned ||= /** @type {Json} */ (error).code === "ESRCH";
    }
    if (isAbandoned) fs.rmSync(path, { force: true });
  }
  held.add(path);
  /** @type {Json} */
  const timer = expires && setInterval(() => fs.utimes(path, new Date(), new Date(), () => {}), TOUCH_MS);
  if (timer) timer.unref ? timer.unref() : Deno?.unrefTimer(timer);
  let isHeld = true;
  const release = () => {
    if (!isHeld) return;
    isHeld = false;
    held.delete(path);
    clearInterval(timer);
    fs.rmSync(path, { force: true });
  };
  // Without the permission to probe, the next start would wait for the lock to expire.
  if (!canProbe) addEventListener("unload", release);
  return release;
}
