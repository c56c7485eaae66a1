// Completes @mentions in the composer. The text holds "@" and the person's name, and the message lists the user IDs.

/** @import { Person } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html } from "preact";
import { t } from "../../lib/i18n.js";
import { loadMatching, matchesName } from "../../lib/matching.js";
import { Avatar, Name, Username } from "../../ui/avatar.js";
import { allMembers } from "../groups/index.js";

const SUGGESTIONS_MAX = 6;

/** @typedef {{ start: number, end: number, people: Person[], chosen: number }} Completion */

/**
 * The members who match the mention that is being typed before the caret.
 * @param {Session} session
 * @param {Talk} talk
 * @param {HTMLTextAreaElement} field
 * @returns {Promise<Completion | undefined>}
 */
export async function complete(session, talk, field) {
  // An "@" after a Latin letter or a digit is part of an email address.
  const typed = () =>
    /(?:^|[^\w])[@＠]([^\s@＠]{0,32})$/.exec(field.value.slice(0, field.selectionStart).slice(-40))?.[1];
  if (talk.kind !== "group" || typed() === undefined) return;
  const [members] = await Promise.all([allMembers(session, talk), loadMatching()]);
  const query = typed(), end = field.selectionStart;
  if (query === undefined) return;
  const people = members
    .filter(({ user_id, deleted }) => user_id !== session.me && !deleted)
    .filter(({ name, username, user_id }) => matchesName(name, query) || matchesName(username ?? user_id, query));
  return people.length
    ? { start: end - query.length - 1, end, people: people.slice(0, SUGGESTIONS_MAX), chosen: 0 }
    : undefined;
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
        <small><${Username} person=${person} among=${completion.people} /></small>
      </li>
    `;
  // The text field keeps the focus, and with it a phone's keyboard.
  const keepFocus = (/** @type {Event} */ event) => event.preventDefault();
  return html`<ul class="suggestions" id="mentions" role="listbox" aria-label=${
    t("Mention someone")
  } onMouseDown=${keepFocus}>${completion.people.map(option)}</ul>`;
}
