// Gives each device its own network, timers and WebCrypto, although all of them share one copy of the SDK.

import { AsyncLocalStorage } from "node:async_hooks";
import process from "node:process";
import { Timer } from "./clock.js";

/** Holds `{ clock, device }`. A run's own code has no device. */
const context = new AsyncLocalStorage();

export const RealWebSocket = WebSocket;

/** Calls `work`, and everything that it starts, on behalf of a run or a device. */
export const within = (scope, work) => context.run(scope, work);

/** Calls `work` with the real timers. */
export const outside = (work) => context.run(undefined, work);

/** Calls into a device from outside. An exception there would end a real program, so the device records it. */
export function enter(scope, work) {
  try {
    within(scope, work);
  } catch (error) {
    if (!scope.device) throw error;
    scope.device.crashed(error);
  }
}

function replaceTimers(set, clear, repeats) {
  const realSet = globalThis[set], realClear = globalThis[clear];
  globalThis[set] = (callback, delay, ...values) => {
    const scope = context.getStore();
    if (!scope) return realSet(callback, delay, ...values);
    return new Timer(scope.clock, () => enter(scope, () => callback(...values)), delay, repeats);
  };
  globalThis[clear] = (timer) => timer instanceof Timer ? timer.cancel() : realClear(timer);
}

/** Stops the caller's clock while an asynchronous method runs on another thread. */
function holdClockIn(prototype, name) {
  const real = prototype[name];
  prototype[name] = function (...values) {
    const scope = context.getStore(), replacement = scope?.device?.subtle?.[name];
    const result = replacement ? replacement(real.bind(this), ...values) : real.apply(this, values);
    return scope ? scope.clock.during(result) : result;
  };
}

export function replaceGlobals() {
  // Node loads these classes on first use, and they must find the real globals then.
  void [Response, Headers];
  replaceTimers("setTimeout", "clearTimeout", false);
  replaceTimers("setInterval", "clearInterval", true);
  const realNow = performance.now.bind(performance), realError = console.error;
  performance.now = () => context.getStore()?.clock.now ?? realNow();
  const realDate = Date.now;
  Date.now = () => {
    const { clock, device } = context.getStore() ?? {};
    return realDate() + (clock?.skipped ?? 0) + (device?.dateError ?? 0);
  };
  // Outside browsers, the key store copies whatever it reads or writes.
  const realClone = structuredClone;
  globalThis.structuredClone = (value) => {
    if (context.getStore()?.device?.storageFails?.()) throw new Error("the storage is gone");
    return realClone(value);
  };
  console.error = (...values) => context.getStore()?.device || realError(...values);

  const operations = "decrypt deriveBits deriveKey digest encrypt exportKey generateKey importKey sign verify";
  for (const name of operations.split(" ")) holdClockIn(SubtleCrypto.prototype, name);
  for (const name of ["arrayBuffer", "text"]) holdClockIn(Blob.prototype, name);

  globalThis.fetch = (url, options) => context.getStore().device.line.fetch(String(url), options);
  globalThis.WebSocket = function (url) {
    return context.getStore().device.line.openSocket(String(url));
  };
  process.on("unhandledRejection", (error) => {
    const device = context.getStore()?.device;
    if (!device) throw error;
    device.crashed(error);
  });
}
