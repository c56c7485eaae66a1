// The dialog that sends a contact: a person on this server, or details that are typed or come from a .vcf file.

/** @import { Person, SendOptions } from "../../../sdk/martlet-types.d.ts" */
/** @import { Session } from "../../ui/session.js" */
/** @import { Card } from "./card.js" */

import { html, useEffect, useRef, useState } from "preact";
import { Problem } from "../../lib/errors.js";
import { t } from "../../lib/i18n.js";
import { excess } from "../../lib/limits.js";
import { loadMatching, matchesName } from "../../lib/matching.js";
import { plain } from "../../lib/text.js";
import { Name } from "../../ui/avatar.js";
import { bind, submitting, useAction } from "../../ui/controls.js";
import { Dialog } from "../../ui/dialog.js";
import { Icon, SendButton } from "../../ui/icons.js";
import { SearchField, walk } from "../../ui/search-field.js";
import { PersonRow, usePeople } from "../people/index.js";
import { contentFor, emailLink, ENTRIES_MAX, FIELD_MAX } from "./card.js";
import { readVCards } from "./vcard.js";

const FILE_BYTES_MAX = 20_000_000;
const ROWS_MAX = 60;

/** @param {File} file */
async function cardsIn(file) {
  if (file.size > FILE_BYTES_MAX) throw new Problem(t("This contact file is too large. The limit is 20 MB."));
  const cards = readVCards(new Uint8Array(await file.arrayBuffer()));
  if (!cards.length) throw new Problem(t("This file has no contacts. Choose a vCard (.vcf) file."));
  return cards;
}

/** @param {{ label: string, icon: string, onClick: () => void }} props */
const ActionRow = ({ label, icon, onClick }) =>
  html`
    <button type="button" class="row action" onClick=${onClick}>
      <span class="name">${label}</span><span class="avatar plain" aria-hidden="true"><${Icon} name=${icon} /></span>
    </button>
  `;

/** @param {{ session: Session, onSend: (card: Card) => void, children: unknown }} props */
function People({ session, onSend, children }) {
  const [text, setText] = useState("");
  const [chosen, setChosen] = useState(/** @type {Person | undefined} */ (undefined));
  const { people, isComplete, notice } = usePeople(session, text);
  const shown = [...people, ...[session.chat.me].filter(({ name }) => matchesName(name, text))];
  const send = () => chosen && onSend({ name: plain(chosen.name), user_id: chosen.user_id, phones: [], emails: [] });
  /** @param {Person} person */
  const row = (person) =>
    html`
      <${PersonRow} key=${person
        .user_id} person=${person} among=${people} isChosen=${person.user_id === chosen?.user_id}
        onPick=${setChosen} />
    `;
  return html`
    <div class="choices" onKeyDown=${walk}>
      <${SearchField} value=${text} onText=${setText} onEnter=${() => setChosen(shown[0])} />
      <div class="rows">
        ${!text && children}
        <ul role="list" aria-label=${t("People")}>${shown.map(row)}</ul>
        ${notice}
        ${!shown.length && isComplete && html`<p class="empty">${t("No results")}</p>`}
      </div>
    </div>
    <footer><span>${plain(
      chosen?.name,
    )}</span><${SendButton} type="button" disabled=${!chosen} onClick=${send} /></footer>
  `;
}

/** The contacts of an address book. @param {{ cards: Card[], onPick: (card: Card) => void }} props */
function Cards({ cards, onPick }) {
  const [text, setText] = useState("");
  const shown = cards.filter(({ name }) => matchesName(name, text));
  /** @param {Card} card */
  const row = (card) =>
    html`
      <li>
        <button type="button" class="row" onClick=${() => onPick(card)}>
          <span class="name"><${Name} text=${card.name} /></span>
          <span class="preview"><bdi dir="ltr">${card.phones[0] ?? card.emails[0]}</bdi></span>
          <span class="avatar plain" aria-hidden="true"><${Icon} name="user" /></span>
        </button>
      </li>
    `;
  return html`
    <div class="choices" onKeyDown=${walk}>
      <${SearchField} value=${text} onText=${setText} onEnter=${() => shown[0] && onPick(shown[0])} />
      <div class="rows">
        <ul role="list" aria-label=${t("People")}>${shown.slice(0, ROWS_MAX).map(row)}</ul>
        ${shown.length > ROWS_MAX && html`<p class="empty">${t("Search to see the other contacts.")}</p>`}
        ${!shown.length && html`<p class="empty">${t("No results")}</p>`}
      </div>
    </div>
  `;
}

/** @param {string} text */
const linesOf = (text) => [...new Set(text.split("\n").map(plain))].filter(Boolean);

/** Why a card cannot be sent, if that is so. @param {Card} card */
function objection({ name, phones, emails }) {
  if (!name || !phones.length && !emails.length) return t("Enter a name, and a phone number or an e-mail address.");
  if (phones.length > ENTRIES_MAX || emails.length > ENTRIES_MAX) {
    return t("A contact can have up to {number} phone numbers and as many e-mail addresses.", { number: ENTRIES_MAX });
  }
  const long = [name, ...phones, ...emails].find((text) => excess(text, { characters: FIELD_MAX }));
  if (long) {
    return t("“{text}” is longer than {number} characters.", { text: long.slice(0, 20) + "…", number: FIELD_MAX });
  }
  const phone = phones.find((text) => !/\p{Nd}/u.test(text)), email = emails.find((text) => !emailLink(text));
  if (phone) return t("“{text}” isn't a phone number.", { text: phone });
  return email && t("“{text}” isn't an e-mail address.", { text: email });
}

/** Only what this form shows is sent. @param {{ card: Card, onSend: (card: Card) => void }} props */
function Details({ card, onSend }) {
  const [name, setName] = useState(card.name);
  const [phones, setPhones] = useState(card.phones.join("\n"));
  const [emails, setEmails] = useState(card.emails.join("\n"));
  const [problem, setProblem] = useState("");
  const send = () => {
    const typed = { name: plain(name), phones: linesOf(phones), emails: linesOf(emails) }, text = objection(typed);
    if (text) setProblem(text);
    else onSend(typed);
  };
  /** @param {string} label @param {string} value @param {(text: string) => void} set */
  const list = (label, value, set) =>
    html`
      <label>${label}
        <textarea class="field" dir="ltr" autocomplete="off" autocapitalize="off" spellcheck=${false}
          rows=${Math.min(5, value.split("\n").length + 1)} ...${bind(value, set)}></textarea>
      </label>
    `;
  return html`
    <form class="contact-form" onSubmit=${submitting(send)}>
      <label>${t("Name")}
        <input class="field" type="text" dir="auto" data-first autocomplete="off" ...${bind(name, setName)} />
      </label>
      ${list(t("Phone numbers, one per line"), phones, setPhones)}
      ${list(t("E-mail addresses, one per line"), emails, setEmails)}
      ${problem && html`<p class="error" role="alert">${problem}</p>`}
      <button type="submit" class="button">${t("Send")}</button>
    </form>
  `;
}

/**
 * @param {object} props
 * @param {Session} props.session
 * @param {File} [props.file] A .vcf file to start with.
 * @param {(content: object, options: SendOptions) => void} props.onSend
 * @param {() => void} props.onClose
 */
export function SendContact({ session, file, onSend, onClose }) {
  const [cards, setCards] = useState(/** @type {Card[]} */ ([]));
  const [run, , problem] = useAction();
  const input = useRef();
  const open = (/** @type {File | undefined} */ chosen) =>
    chosen && run(() => loadMatching().then(() => cardsIn(chosen)).then(setCards));
  useEffect(() => void open(file), []);
  const send = (/** @type {Card} */ card) => onSend(contentFor(card), { message_type: "contact" });
  /** @param {{ target: HTMLInputElement }} event */
  const picked = ({ target }) => {
    open(target.files?.[0]);
    target.value = "";
  };
  const start = html`
    <${People} session=${session} onSend=${send}>
      <${ActionRow} label=${t("Enter a phone number")} icon="edit"
        onClick=${() => setCards([{ name: "", phones: [], emails: [] }])} />
      <${ActionRow} label=${t("Open a contact file (.vcf)")} icon="file" onClick=${() => input.current.click()} />
      <input type="file" accept=".vcf,.vcard,text/vcard,text/x-vcard" hidden ref=${input} onChange=${picked} />
      ${problem}
    <//>
  `;
  const isForm = cards.length === 1;
  return html`
    <${Dialog} key=${isForm} title=${t("Send a contact")} kind=${isForm ? "" : "sheet chooser"} onClose=${onClose}>
      ${isForm
        ? html`<${Details} card=${cards[0]} onSend=${send} />`
        : cards.length
        ? html`<${Cards} cards=${cards} onPick=${(/** @type {Card} */ card) => setCards([card])} />`
        : start}
    <//>
  `;
}
