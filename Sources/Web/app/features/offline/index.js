// Chats without a connection. The code loads after the page has started.

/** @import { Session } from "../../ui/session.js" */

import { onDemand } from "../../ui/lazy.js";
import { collectChanges } from "./changes.js";

export const loadOffline = onDemand(() => import("./screens.js"));

/** Call it before the first event. Returns the function that loads the rest. @param {Session} session */
export function followOffline(session) {
  const changes = collectChanges(session);
  const start = () =>
    loadOffline().then(({ keepCopies }) => keepCopies(session, changes), () => {
      if (!session.signal.aborted) addEventListener("online", start, { once: true });
    });
  return start;
}
