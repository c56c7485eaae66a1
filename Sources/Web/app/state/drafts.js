// What the user has written in a conversation but not sent: the text, its mentions and the message that it answers.

/** @import { Update } from "../../sdk/martlet-types.d.ts" */
/** @import { Draft } from "./types.d.ts" */

import { parse, targets } from "../lib/formatting.js";
import { disappears, updated } from "./message.js";

/** @type {Draft} */
export const NO_DRAFT = Object.freeze({ text: "", mentioned: [] });

/** White space alone is no draft. @param {Draft} draft @param {string} text @returns {Draft} */
export function withText(draft, text) {
  const kept = text.trim() ? text : "";
  return kept === draft.text ? draft : { ...draft, text: kept };
}

/** The quoted message follows its edits, and a deleted one cannot be answered. @param {Draft} draft @param {Update} update @returns {Draft} */
export function withUpdate(draft, update) {
  if (update.change === "deleted" && draft.edit?.message.message_id === update.message_id) draft = withEdit(draft);
  if (draft.replyTo?.message_id !== update.message_id) return draft;
  return { ...draft, replyTo: update.change === "deleted" ? undefined : updated(draft.replyTo, update) };
}

/** The messages up to `cut` are gone. @param {Draft} draft @param {number} cut @returns {Draft} */
export function withCut(draft, cut) {
  if (draft.edit && draft.edit.message.seq <= cut) draft = withEdit(draft);
  return draft.replyTo && draft.replyTo.seq <= cut ? { ...draft, replyTo: undefined } : draft;
}

/** @param {Draft} draft @param {Draft["edit"]} [edit] @returns {Draft} */
export const withEdit = (draft, edit) => draft.edit === edit ? draft : { ...draft, edit };

/** What is stored beside the text, as JSON; null if there is nothing. @param {Draft} draft */
export function savedDetails({ replyTo, mentioned }) {
  const quote = replyTo && !disappears(replyTo) ? { ...replyTo, sender: undefined } : undefined;
  return quote || mentioned.length ? JSON.stringify({ replyTo: quote, mentioned }) : null;
}

/** Damaged details are ignored. @param {Draft} draft @param {string | null} json @returns {Draft} */
export function withSavedDetails(draft, json) {
  try {
    const { replyTo, mentioned } = JSON.parse(json ?? "{}");
    return { ...draft, replyTo, mentioned: Array.isArray(mentioned) ? mentioned : [] };
  } catch {
    return draft;
  }
}

/** The completed mentions that are still in the text. @param {Draft} draft @param {string} text */
export function mentionsIn({ mentioned }, text) {
  const present = targets(parse(text, [...mentioned]), "mention");
  return mentioned.filter(([, user_id]) => present.includes(user_id));
}

/**
 * Adds a mention. It becomes the last one, whose label is to be put into the text.
 * @param {Draft} draft
 * @param {string} text As it is before that.
 * @param {{ user_id: string, name: string, username?: string }} person
 * @returns {Draft}
 */
export function withMention(draft, text, { user_id, name, username }) {
  const others = mentionsIn(draft, text).filter(([, id]) => id !== user_id);
  // A namesake who is already mentioned keeps the name.
  const label = others.some(([each]) => each === name) ? username ?? user_id : name;
  return { ...draft, mentioned: [...others, [label, user_id]] };
}

/**
 * The mentions of an edited message; undefined if they stay the same. One that the old text did not show, for example
 * because the person has another name now, is kept.
 * @param {{ text: string, mentions: string[] }} old
 * @param {string} text
 * @param {Draft["mentioned"]} labels Those of the old mentions, and of the ones completed while editing.
 */
export function mentionsAfterEdit(old, text, labels) {
  const now = targets(parse(text, [...labels]), "mention");
  const before = targets(parse(old.text, labels.filter(([, id]) => old.mentions.includes(id))), "mention");
  const mentions = [...new Set([...old.mentions.filter((id) => now.includes(id) || !before.includes(id)), ...now])];
  return mentions.join() === old.mentions.join() ? undefined : mentions;
}
