// Finding and listing people, for new chats, groups and forwarding.

/** @import { Person } from "../sdk/martlet-types.d.ts" */
/** @import { Model } from "./types/page.d.ts" */

import { t } from "./i18n.js";
import { findPeople, matchesName } from "./names.js";
import { html, useEffect, useLayoutEffect, useRef, useState } from "preact";
import { Avatar, Icon, isComposing, Name, plain, Username } from "./ui.js";

const DEBOUNCE_MS = 80;
const QUERY_MAX = 200;

/** @param {Model} model @param {string} query @returns {Promise<Person[]>} */
async function search(model, query) {
  try {
    return await findPeople(model.chat, query);
  } catch {
    // An exact ID works where there is no directory.
    if (!/^[\w.@|+:='~-]{1,64}$/.test(query)) return [];
    return await model.chat.request("GET", "/v1/users/" + encodeURIComponent(query)).then(
      (/** @type {Person} */ person) => [person],
      () => [],
    );
  }
}

/**
 * The people who match a text while it is typed: those from the user's chats, then those from the server's directory.
 * Without a text, these are the people from the user's chats.
 * @param {Model} model
 * @param {string} text
 */
export function usePeople(model, text) {
  const query = text.trim().replace(/^@/, "");
  const [found, setFound] = useState({ query: "", people: /** @type {Person[]} */ ([]) });
  useEffect(() => {
    if (!query) return setFound({ query, people: [] });
    let isCurrent = true;
    const timer = setTimeout(
      () => search(model, query).then((people) => isCurrent && setFound({ query, people })),
      DEBOUNCE_MS,
    );
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [query]);
  const isDone = found.query === query;
  /** @param {Person} person */
  const matches = ({ name, username, user_id }) => matchesName(name, query) || matchesName(username ?? user_id, query);
  const known = model.listed().filter((talk) => talk.peer_id).slice(0, 200).map((talk) =>
    model.chat.person(talk.peer_id)
  );
  const all = [...known.filter(matches), ...(isDone ? found.people : found.people.filter(matches))];
  const people = [...new Map(all.map((person) => [person.user_id, person])).values()];
  return { people: people.filter(({ user_id, deleted, bot }) => user_id !== model.me && !deleted && !bot), isDone };
}

/** The mark of a row that can be chosen. @param {{ isOn?: boolean }} props */
export const Check = ({ isOn }) =>
  isOn !== undefined &&
  html`<span class="check ${isOn ? "on" : ""}">${isOn && html`<${Icon} name="check" size="16" />`}</span>`;

/** @param {{ person: Person, isChosen?: boolean, onPick: (person: Person) => void }} props */
export const PersonRow = ({ person, isChosen, onPick }) =>
  html`
    <li aria-label=${plain(person.name)}>
      <button type="button" class="row" aria-pressed=${isChosen} onClick=${() => onPick(person)}>
        <span class="name"><${Name} text=${person.name} /></span>
        <span class="preview"><${Username} person=${person} />${person.about &&
          [" · ", html`<${Name} text=${person.about} />`]}</span>
        <${Check} isOn=${isChosen} />
        <${Avatar} id=${person.user_id} name=${person.name} />
      </button>
    </li>
  `;

/** Moves between a search field and the rows below it with the arrow keys. @param {any} event */
export function walk(event) {
  const step = event.key === "ArrowDown" ? 1 : event.key === "ArrowUp" ? -1 : 0;
  if (!step || isComposing(event)) return;
  const stops = [...event.currentTarget.querySelectorAll(".search input, .row")];
  const next = stops[stops.indexOf(document.activeElement) + step];
  if (!next) return;
  event.preventDefault();
  next.focus();
}

/** @param {{ value: string, label?: string, focus?: boolean, onText: (text: string) => void, onEnter: () => void }} props */
export function SearchField({ value, label = t("Search"), focus, onText, onEnter }) {
  const field = useRef();
  useLayoutEffect(() => void (focus && field.current.focus()), []);
  const clear = () => {
    onText("");
    field.current.focus();
  };
  /** @param {KeyboardEvent} event */
  const pressed = (event) => {
    if (isComposing(event) || !(event.key === "Enter" || event.key === "Escape" && value)) return;
    event.preventDefault();
    if (event.key === "Enter") onEnter();
    else clear();
  };
  return html`
    <div class="search">
      <${Icon} name="search" size="18" />
      <input type="text" inputmode="search" data-first=${label === t("Search") ||
        null} aria-label=${label} placeholder=${label} value=${value} maxlength=${QUERY_MAX} ref=${field}
        autocomplete="off" spellcheck="false" onInput=${(/** @type {any} */ event) =>
          onText(event.target.value)} onKeyDown=${pressed} />
      ${value && html`
        <button type="button" class="icon" tabindex="-1" aria-label=${t("Clear")}
          onClick=${clear}><${Icon} name="close" size="16" /></button>
      `}
    </div>
  `;
}
