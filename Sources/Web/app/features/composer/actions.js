// Drafts. Each has items of its own in the browser's storage, which all tabs share.

/** @import { Message, Person, SendOptions } from "../../../sdk/martlet-types.d.ts" */
/** @import { State } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { mentionsIn, savedDetails, withMention, withSavedDetails, withText } from "../../state/drafts.js";
import { changeDraft, draftOf } from "../../state/state.js";
import { sendMessage } from "../sync/index.js";

const TEXT = "draft ", DETAILS = "martlet draft ";

/** @param {Session} session @param {string} key @param {string | null} value */
function store({ storage, signal }, key, value) {
  if (signal.aborted) return;
  try {
    if (value) storage.setItem(key, value);
    else storage.removeItem(key);
  } catch { /* Without space, the draft lasts as long as the page. */ }
}

/** Loads the stored drafts, follows the changes that other tabs make to them, and stores their details. @param {Session} session */
export function followDrafts(session) {
  const { storage, signal } = session;
  /** @param {string} key */
  const load = (key) => {
    if (key.startsWith(TEXT)) {
      session.dispatch(changeDraft, key.slice(TEXT.length), (draft) => withText(draft, storage.getItem(key) ?? ""));
    } else if (key.startsWith(DETAILS)) {
      const id = key.slice(DETAILS.length), json = storage.getItem(key);
      stored.set(id, json);
      session.dispatch(changeDraft, id, (draft) => withSavedDetails(draft, json));
    }
  };
  /** The details in the storage, by conversation. @type {Map<string, string | null>} */
  const stored = new Map();
  /** @type {State["drafts"] | undefined} */
  let seen;
  storage.keys().forEach(load);
  storage.watch(load, signal);
  session.subscribe(() => {
    const { drafts } = session.state;
    for (const [id, draft] of drafts === seen ? [] : drafts) {
      const json = savedDetails(draft);
      if (json !== (stored.get(id) ?? null)) store(session, DETAILS + id, json);
      stored.set(id, json);
    }
    seen = drafts;
  });
}

/** @param {Session} session @param {string} id @param {string} text */
export function saveDraft(session, id, text) {
  session.dispatch(changeDraft, id, (draft) => withText(draft, text));
  store(session, TEXT + id, draftOf(session.state, id).text);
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
