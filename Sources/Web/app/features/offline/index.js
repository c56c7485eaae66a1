// Chats without a connection. The code loads after the page has started.

/** @import { Session } from "../../ui/session.js" */

import { onDemand } from "../../ui/lazy.js";

export const loadOffline = onDemand(() => import("./screens.js"));

/** @param {Session} session */
export function followOffline(session) {
  loadOffline().then(({ keepCopies }) => keepCopies(session), () => {
    if (!session.signal.aborted) addEventListener("online", () => followOffline(session), { once: true });
  });
}
