// Drafts. Each text has an item of its own in the browser's storage, which all tabs share.

/** @import { Message, Person, SendOptions } from "../../../sdk/martlet-types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { mentionsIn, withMention, withText } from "../../state/drafts.js";
import { changeDraft, draftOf } from "../../state/state.js";
import { sendMessage } from "../sync/index.js";

const PREFIX = "draft ";

/** Loads the stored texts, and follows the changes that other tabs make to them. @param {Session} session */
export function followDrafts(session) {
  const { storage, signal } = session;
  /** @param {string} key */
  const load = (key) => {
    if (!key.startsWith(PREFIX)) return;
    session.dispatch(changeDraft, key.slice(PREFIX.length), (draft) => withText(draft, storage.getItem(key) ?? ""));
  };
  storage.keys().forEach(load);
  storage.watch(load, signal);
}

/** @param {Session} session @param {string} id @param {string} text */
export function saveDraft(session, id, text) {
  if (session.signal.aborted) return;
  session.dispatch(changeDraft, id, (draft) => withText(draft, text));
  try {
    if (text.trim()) session.storage.setItem(PREFIX + id, text);
    else session.storage.removeItem(PREFIX + id);
  } catch { /* Without space, the draft lasts as long as the page. */ }
}

/** @param {Session} session @param {string} id */
export function clearDraft(session, id) {
  session.dispatch(changeDraft, id, (draft) => ({ ...draft, mentioned: [] }));
  saveDraft(session, id, "");
}

/** @param {Session} session @param {string} id @param {Message | undefined} replyTo */
export const setReply = (session, id, replyTo) =>
  session.dispatch(changeDraft, id, (draft) => draft.replyTo === replyTo ? draft : { ...draft, replyTo });

/** Returns the label for the text. @param {Session} session @param {string} id @param {string} text @param {Person} person */
export function addMention(session, id, text, { user_id, username }) {
  const person = { user_id, username, name: session.name(user_id) };
  session.dispatch(changeDraft, id, (draft) => withMention(draft, text, person));
  return draftOf(session.state, id).mentioned.at(-1)?.[0];
}

/**
 * Sends a message with the draft's mentions and, unless the options say otherwise, as its reply.
 * @param {Session} session
 * @param {string} id
 * @param {string | { text?: string }} content
 * @param {SendOptions} [options]
 */
export function sendDraft(session, id, content, options) {
  const draft = draftOf(session.state, id), text = typeof content === "string" ? content : content.text ?? "";
  const mentions = mentionsIn(draft, text).map(([, user_id]) => user_id);
  const fromDraft = { reply_to: draft.replyTo?.message_id, ...(mentions.length > 0 && { mentions }) };
  sendMessage(session, id, content, { ...fromDraft, ...options });
}
