// Tells the user when an action that cannot wait in the outbox has no connection.

import { t } from "./i18n.js";

const CHECK_MS = 1_000;

/** @type {{ state: string } | undefined} */
let client;

/** @param {typeof client} chat */
export const followReachability = (chat) => void (client = chat);

/**
 * Waits for an action's result. Calls `say` once if the page is offline meanwhile.
 * @template T
 * @param {T} result
 * @param {(text: string) => unknown} say
 */
export async function sayIfOffline(result, say) {
  const timer = setInterval(() => {
    if (client?.state !== "connecting" && navigator.onLine) return;
    clearInterval(timer);
    say(t("You're offline. This needs a connection."));
  }, CHECK_MS);
  try {
    return await result;
  } finally {
    clearInterval(timer);
  }
}
