// Voice messages that are not sent yet. They stay with their chat, also across a reload.

/** @import { Session } from "../../ui/session.js" */
/** @import { Recording } from "./recording.js" */

import { storedForm, storeForm } from "../../lib/device-store.js";

const PREFIX = "martlet voice ";

/** The device may be unable to store them. @type {WeakMap<Session, Map<string, Promise<Recording | undefined>>>} */
const drafts = new WeakMap();

/** @param {Session} session @param {string} id */
export const hasVoiceDraft = (session, id) => !!drafts.get(session)?.has(id) || !!session.storage.getItem(PREFIX + id);

/** @param {Session} session @param {string} id @returns {Promise<Recording | undefined>} */
export async function voiceDraft(session, id) {
  const known = drafts.get(session)?.get(id),
    form = !known && hasVoiceDraft(session, id) && await storedForm(PREFIX + id);
  if (!form) return known;
  const types = JSON.parse(String(form.get("types")));
  const parts = form.getAll("part").map((part, at) => new Blob([part], { type: types[at] }));
  return { parts, levels: JSON.parse(String(form.get("levels"))) };
}

/** @param {Session} session @param {string} id @param {Promise<Recording>} pending Its last part may still be ending. */
export async function keepVoiceDraft(session, id, pending) {
  const own = drafts.get(session) ?? new Map();
  drafts.set(session, own.set(id, pending));
  const { parts, levels } = await pending, form = new FormData();
  if (own.get(id) !== pending || session.signal.aborted) return;
  if (!parts.length) return dropVoiceDraft(session, id);
  for (const part of parts) form.append("part", part);
  form.set("types", JSON.stringify(parts.map(({ type }) => type)));
  form.set("levels", JSON.stringify(levels));
  try {
    session.storage.setItem(PREFIX + id, "1");
  } catch { /* Without space, the draft lasts as long as the page. */ }
  await storeForm(PREFIX + id, form);
}

/** @param {Session} session @param {string} id */
export function dropVoiceDraft(session, id) {
  drafts.get(session)?.delete(id);
  session.storage.removeItem(PREFIX + id);
  storeForm(PREFIX + id, undefined);
}
