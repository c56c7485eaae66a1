// Keeps the saved view in the browser's storage.

/** @import { SiteStorage } from "../../lib/site.js" */
/** @import { Session } from "../../ui/session.js" */

import { forgetPlain } from "../../lib/file-links.js";
import { savedView, withSavedView } from "../../state/saved-view.js";
import { changeAccount } from "../../state/state.js";

const KEY = "martlet view";
const SAVE_DELAY_MS = 400;

/** @param {SiteStorage} storage */
export const forgetView = (storage) => storage.removeItem(KEY);

/** Starts from the saved view, and saves it again after changes. @param {Session} session */
export function followView(session) {
  const { storage, signal } = session;
  session.dispatch(changeAccount, { callsSince: Date.now() });
  session.dispatch(withSavedView, storage.getItem(KEY));
  for (const { messages } of session.state.timelines.values()) messages.forEach(forgetPlain);
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  const write = () => void (signal.aborted || storage.setItem(KEY, savedView(session.state)));
  const save = () => {
    clearTimeout(timer);
    timer = undefined;
    try {
      write();
    } catch { /* Without space, a reload waits for the server. */ }
  };
  session.subscribe(() => timer ??= setTimeout(save, SAVE_DELAY_MS));
  // A failure prevents the confirmation, because the older view may still show a deleted message.
  session.chat.on("checkpoint", write);
  addEventListener("pagehide", save, { signal });
}
