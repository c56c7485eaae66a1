// Completes @mentions in the composer. The text holds "@" and the person's name, and the message lists the user IDs.

/** @import { Person } from "../sdk/martlet-types.d.ts" */
/** @import { Model, Talk } from "./types/page.d.ts" */

import { parse, targets } from "./formatting.js";
import { t } from "./i18n.js";
import { matchesName } from "./names.js";
import { html } from "preact";
import { Avatar, Name, Username } from "./ui.js";

const SUGGESTIONS_MAX = 6;

/** @typedef {{ start: number, end: number, people: Person[], chosen: number }} Completion */

/**
 * The members who match the mention that is being typed before the caret.
 * @param {Model} model
 * @param {Talk} talk
 * @param {HTMLTextAreaElement} field
 * @returns {Promise<Completion | undefined>}
 */
export async function complete(model, talk, field) {
  // An "@" after a Latin letter or a digit is part of an email address.
  const typed = () =>
    /(?:^|[^\w])[@＠]([^\s@＠]{0,32})$/.exec(field.value.slice(0, field.selectionStart).slice(-40))?.[1];
  if (talk.kind !== "group" || typed() === undefined) return;
  /** @type {Person[]} */
  const members = await model.members(talk);
  const query = typed(), end = field.selectionStart;
  if (query === undefined) return;
  const people = members
    .filter(({ user_id, deleted }) => user_id !== model.me && !deleted)
    .filter(({ name, username, user_id }) => matchesName(name, query) || matchesName(username ?? user_id, query));
  return people.length
    ? { start: end - query.length - 1, end, people: people.slice(0, SUGGESTIONS_MAX), chosen: 0 }
    : undefined;
}

/** The IDs of the completed mentions that are still in the text. @param {Talk} talk @param {string} text */
export function mentionsIn(talk, text) {
  /** @type {[string, string][]} */
  const completed = talk.mentioned ?? [];
  const present = targets(parse(text, completed), "mention");
  return completed.filter(([, user_id]) => present.includes(user_id)).map(([, user_id]) => user_id);
}

/** Replaces the typed part with the person's name. @param {Model} model @param {Talk} talk @param {HTMLTextAreaElement} field @param {Completion} completion @param {Person} person */
export function insertMention(model, talk, field, { start, end }, { user_id, username }) {
  const present = mentionsIn(talk, field.value);
  /** @type {[string, string][]} */
  const others = (talk.mentioned ?? []).filter((/** @type {string[]} */ [, id]) =>
    id !== user_id && present.includes(id)
  );
  // A namesake who is already mentioned keeps the name.
  const label = others.some(([name]) => name === model.name(user_id)) ? username ?? user_id : model.name(user_id);
  talk.mentioned = [...others, [label, user_id]];
  field.setRangeText(`@${label} `, start, end, "end");
}

/** @param {{ completion: Completion, onPick: (person: Person) => void }} props */
export function Suggestions({ completion, onPick }) {
  /** @param {Person} person @param {number} at */
  const option = (person, at) =>
    html`
      <li key=${person
        .user_id} id="mention-${at}" role="option" aria-selected=${at === completion.chosen} onClick=${() =>
        onPick(person)}>
        <${Avatar} id=${person.user_id} name=${person.name} size="small" />
        <b><${Name} text=${person.name} /></b>
        <small><${Username} person=${person} /></small>
      </li>
    `;
  // The text field keeps the focus, and with it a phone's keyboard.
  const keepFocus = (/** @type {Event} */ event) => event.preventDefault();
  return html`<ul class="suggestions" id="mentions" role="listbox" aria-label=${
    t("Mention someone")
  } onMouseDown=${keepFocus}>${completion.people.map(option)}</ul>`;
}
