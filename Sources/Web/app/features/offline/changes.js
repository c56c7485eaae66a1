// Collects what happens to messages from the first event on, until the stored copies have taken it over.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */
/** @import { Change } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { forgetPictures } from "../../lib/file-links.js";

/** The browser's storage has an item with this prefix for each copy that lacks an edit or a deletion. */
export const STALE_PREFIX = "martlet stale copy ";
/** The same for a reaction or an annotation. Such a copy is shown until it has been fetched again. */
export const DUE_PREFIX = "martlet due copy ";

/** The changes by conversation. Those of an earlier visit are lost, so their copies are emptied. @param {Session} session */
export function collectChanges(session) {
  const { chat, storage, signal } = session;
  /** @type {Map<string, Change[]>} */
  const changes = new Map();
  /** @param {string} id @param {Change} change */
  const note = (id, change) => {
    if (!changes.get(id)?.push(change)) changes.set(id, [change]);
    if ("cut" in change) forgetPictures(id, 0, change.cut);
    const update = "update" in change ? change.update : undefined;
    if (update?.change === "deleted") forgetPictures(id, update.seq, update.seq);
    if (signal.aborted || "message" in change) return;
    const removesText = "cut" in change || update?.change === "deleted" || update?.change === "edited";
    try {
      storage.setItem((removesText ? STALE_PREFIX : DUE_PREFIX) + id, "1");
    } catch { /* Without space, only closing the page before the next round loses the change. */ }
  };
  // Either cut has the copy fetched again.
  for (const [prefix, cut] of /** @type {const} */ ([[DUE_PREFIX, 0], [STALE_PREFIX, Infinity]])) {
    for (const key of storage.keys()) if (key.startsWith(prefix)) changes.set(key.slice(prefix.length), [{ cut }]);
  }
  chat.on("update", (update) => note(update.conversation_id, { update }));
  chat.on("gone", ({ conversation_id, up_to_seq }) => note(conversation_id, { cut: up_to_seq }));
  chat.on("restored", ({ conversation_id }) => note(conversation_id, { cut: Infinity }));
  chat.on("annotations", (change) => {
    const revise = (/** @type {Message} */ message) => chat.withAnnotations(message, change);
    note(change.conversation_id, { message_id: change.message_id, revise });
  });
  session.observers.onChange = note;
  return changes;
}
