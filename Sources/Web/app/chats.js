// @ts-nocheck
// The side of the page: the list of chats with its search, and how new chats and groups begin.

import { AccountNotices } from "./account.js";
import { typingText } from "./chat-header.js";
import { Switch } from "./controls.js";
import { KeysBanner, NewDevicesBanner } from "./encryption.js";
import { reason } from "./errors.js";
import { formatList, formatNumber, isolate, plural, rich, t } from "./i18n.js";
import { Hits, useHits } from "./message-search.js";
import { matchesName } from "./names.js";
import { toast, toastError } from "./overlays.js";
import { PersonRow, SearchField, usePeople, walk } from "./people.js";
import { html, useEffect, useRef, useState } from "preact";
import { ChatAvatar, held, Icon, IconButton, Logo, Menu, Name, plain, serverName, Tick, whenText } from "./ui.js";
import { happened, listedPreview, marked, previewOf } from "./wording.js";

/** Rows on the page at first; more come with scrolling. */
const ROWS = 60;
/** More people than this would push the messages that were found out of view. */
const PEOPLE_BEFORE_HITS = 4;

/** The server runs on this computer: somebody is trying it out. */
const isAtHome = /^(localhost|127\.|\[::1\])/.test(location.hostname);

/** One row of the list. The name comes first in the text; the picture is put before it by the style sheet. */
function Row({ talk, model, isOpen, onOpen, onMenu }) {
  const link = useRef();
  const menu = () => onMenu({ talk, anchor: link.current });
  const title = model.title(talk);
  const typing = typingText(model, talk);
  const last = talk.waiting.at(-1) ?? (talk.messages.at(-1)?.seq === talk.last_seq ? talk.messages.at(-1) : undefined);
  const isGroup = talk.kind === "group";
  const isEvent = last?.message_type === "system";
  const draft = !isOpen && model.storage.getItem("draft " + talk.conversation_id);
  const writer = isGroup && last?.sender_id && !isEvent && !last.deleted
    ? isolate(last.mine ? t("You") : model.firstName(last.sender_id)) + ": " : "";
  const unread = talk.unread_count;
  const text = isEvent ? happened(model, last) : last ? previewOf(last)
    : marked({ unverified: talk.last_message_unverified }, listedPreview(talk.last_message_preview));
  return html`
    <li aria-label=${title + (unread ? ", " + plural(unread, "{count} unread", "{count} unread") : "")}>
      <a class="row" href=${"#" + talk.conversation_id} aria-current=${isOpen ? "page" : null} ref=${link} draggable="false" onPointerDown=${held(menu)}
        onContextMenu=${(event) => {
          event.preventDefault();
          if (event.pointerType !== "touch") menu();
        }}
        onClick=${(event) => {
          if (event.ctrlKey || event.metaKey || event.shiftKey) return;
          event.preventDefault();
          onOpen(talk);
        }}>
        <span class="name"><${Name} text=${title} /></span>
        <time class="when ${unread && !model.isMuted(talk) ? "fresh" : ""}">${whenText(Math.max(talk.last_message_at, last?.timestamp ?? 0))}</time>
        <span class="preview" dir="auto">${
          typing ? html`<em>${typing}</em>`
          : draft ? html`<em class="draft">${t("Draft:")}</em> ${draft.slice(0, 100)}`
          : html`${last?.mine && !isEvent && !last.deleted && last.status !== "failed" && html`<${Tick} state=${last.status ?? "sent"} />`}${
            last?.status === "failed" && html`<em class="error">${t("Not sent:")}</em> `}${writer}${text}`}</span>
        <span class="marks">
          ${model.isMuted(talk) && html`<${Icon} name="mute" size="16" />`}
          ${talk.pinned && html`<${Icon} name="pin" size="16" />`}
          ${unread > 0 && talk.mentionSeq > (talk.readSeq ?? 0) && html`<span class="badge" title=${t("You were mentioned")}>@</span>`}
          ${(unread > 0 || talk.marked_unread) && html`
            <span class="badge ${model.isMuted(talk) ? "muted" : ""}">${unread ? formatNumber(Math.min(unread, 999)) + (unread > 999 ? "+" : "") : ""}</span>`}
        </span>
        <${ChatAvatar} model=${model} talk=${talk} online=${model.presence.get(talk.peer_id)?.status === "online"} />
      </a>
    </li>`;
}

/** What can be done with a chat without opening it. */
function RowMenu({ model, talk, anchor, onClose }) {
  const set = (settings) => () => model.chat.set(talk, settings).then((row) => model.apply(row), toastError);
  const isUnread = talk.unread_count > 0 || talk.marked_unread, isMuted = model.isMuted(talk);
  return html`
    <${Menu} label=${t("Chat menu")} anchor=${anchor} onClose=${onClose} actions=${[
      [isUnread ? t("Mark as read") : t("Mark as unread"), "unread", isUnread ? () => model.read(talk, talk.last_seq) : set({ marked_unread: true })],
      [talk.pinned ? t("Unpin chat") : t("Pin chat"), "pin", set({ pinned: !talk.pinned })],
      [isMuted ? t("Unmute") : t("Mute for 8 hours"), isMuted ? "bell" : "mute", set({ muted_until: isMuted ? null : Date.now() + 8 * 3_600_000 })],
      [talk.archived ? t("Unarchive") : t("Archive"), "archive", set({ archived: !talk.archived })],
    ]} />`;
}

/** The list, with one search box for chats, people and messages. */
export function Chats({ model, open, isArchive, onOpen, onHit, onPanel, onClose, server }) {
  const [text, setText] = useState("");
  const [rows, setRows] = useState(ROWS);
  const [isExpanded, setExpanded] = useState(false);
  const [menu, setMenu] = useState();
  const found = usePeople(model, text);
  const part = plain(text).toLowerCase();
  const hits = useHits(model, server?.search === false ? "" : text.trim());
  const all = part ? [...model.listed(), ...model.listed(true)] : model.listed(isArchive);
  const talks = part ? all.filter((talk) => matchesName(model.title(talk), part) || talk.peer_id?.toLowerCase().startsWith(part)) : all;
  const known = new Set(talks.map((talk) => talk.peer_id));
  const people = part ? found.people.filter(({ user_id }) => !known.has(user_id)) : [];
  const shownPeople = hits.messages.length && !isExpanded ? people.slice(0, PEOPLE_BEFORE_HITS) : people;
  const archived = part || isArchive ? 0 : model.listed(true).length;
  const show = (talk) => {
    setText("");
    onOpen(talk);
  };
  const first = () => {
    if (talks.length) show(talks[0]);
    else if (people.length) show(model.withPerson(people[0].user_id));
    else if (hits.isDone && hits.messages.length) onHit(hits.messages[0], text.trim());
  };
  const isNothing = part && !talks.length && !people.length && found.isDone && hits.isDone && !hits.messages.length && !hits.hasFailed;
  useEffect(() => model.watch([open?.peer_id, ...talks.slice(0, ROWS).map((talk) => talk.peer_id)].filter(Boolean)));
  return html`
    <section class="side" onKeyDown=${walk}>
      <header class="bar">
        ${isArchive
          ? html`<${IconButton} icon="back" label=${t("Back")} onClick=${onClose} /><h1>${t("Archived")}</h1>`
          : html`<span class="brand"><${Logo} size="26" /></span><h1>${serverName(server)}</h1>`}
        <${IconButton} icon="write" label=${t("New chat")} onClick=${() => onPanel("new")} />
        <${IconButton} icon="settings" label=${t("Settings")} onClick=${() => onPanel("settings")} />
      </header>
      <${AccountNotices} chat=${model.chat} server=${server} storage=${model.storage} />
      <${NewDevicesBanner} model=${model} />
      <${KeysBanner} model=${model} />
      <${SearchField} value=${text} onText=${setText} onEnter=${first} />
      <div class="rows" onScroll=${({ target }) => target.scrollTop + target.clientHeight > target.scrollHeight - 400 && rows < talks.length &&
        setRows(rows + ROWS)}>
        ${hits.messages.length > 0 && talks.length + people.length > 0 && html`<h2 class="heading">${t("Chats and people")}</h2>`}
        <ul role="list" aria-label=${t("Chats")}>
          ${talks.slice(0, rows).map((talk) => html`
            <${Row} key=${talk.conversation_id} talk=${talk} model=${model} isOpen=${talk === open} onOpen=${show} onMenu=${setMenu} />`)}
          ${shownPeople.map((person) => html`
            <${PersonRow} key=${person.user_id} person=${person} onPick=${() => show(model.withPerson(person.user_id))} />`)}
        </ul>
        ${shownPeople.length < people.length && html`
          <div class="pages-end"><button type="button" class="button quiet" onClick=${() => setExpanded(true)}>${t("Show more")}</button></div>`}
        ${part && html`<${Hits} model=${model} hits=${hits} query=${text.trim()} onPick=${onHit} />`}
        ${archived > 0 && html`<button type="button" class="archive" onClick=${() => onPanel("archive")}>${t("Archived")} <span>${formatNumber(archived)}</span></button>`}
        ${isNothing && html`<p class="empty">${t("No results")}</p>`}
        ${!part && !talks.length && !model.isListed && html`<p class="empty late">${t("Loading…")}</p>`}
        ${!part && !talks.length && isArchive && html`<p class="empty">${t("No archived chats")}</p>`}
        ${!part && !talks.length && !archived && !isArchive && model.isListed && html`
          <div class="empty">
            <p>${t("No chats yet")}</p>
            <button type="button" class="button" onClick=${() => onPanel("new")}>${t("Start a chat")}</button>
            ${isAtHome && html`<p class="small">${rich("Trying it alone? {link}", { link: html`<a href="./?new" target="_blank">${t("Open a tab as another user")}</a>` })}</p>`}
          </div>`}
      </div>
      ${menu && html`<${RowMenu} ...${menu} model=${model} onClose=${() => setMenu(undefined)} />`}
    </section>`;
}

/** Finds a person to write to, or begins a group. */
export function NewChat({ model, onOpen, onPanel, onClose }) {
  const [text, setText] = useState("");
  const { people, isDone } = usePeople(model, text);
  const pick = (person) => onOpen(model.withPerson(person.user_id));
  return html`
    <section class="side" onKeyDown=${walk}>
      <header class="bar"><${IconButton} icon="back" label=${t("Back")} onClick=${onClose} /><h1>${t("New chat")}</h1></header>
      <${SearchField} value=${text} onText=${setText} focus onEnter=${() => people[0] && pick(people[0])} />
      <div class="rows">
        <button type="button" class="row action" onClick=${() => onPanel("group")}>
          <span class="name">${t("New group")}</span><span class="avatar plain" aria-hidden="true"><${Icon} name="group" /></span>
        </button>
        <ul role="list" aria-label=${t("Chats")}>
          ${people.map((person) => html`<${PersonRow} key=${person.user_id} person=${person} onPick=${pick} />`)}
        </ul>
        ${!people.length && html`<p class="empty">${text.trim() && isDone ? t("No results") : t("Search by name or username")}</p>`}
      </div>
    </section>`;
}

/** A group's name and its first members. */
export function NewGroup({ model, onOpen, onClose }) {
  const [name, setName] = useState("");
  const [text, setText] = useState("");
  const [chosen, setChosen] = useState([]);
  const [problem, setProblem] = useState("");
  const [isBusy, setBusy] = useState(false);
  const [isEncrypted, setEncrypted] = useState(true);
  const found = usePeople(model, text);
  const ids = chosen.map(({ user_id }) => user_id);
  const people = [...chosen, ...found.people.filter(({ user_id }) => !ids.includes(user_id))];
  const toggle = (person) => {
    setChosen(ids.includes(person.user_id) ? chosen.filter(({ user_id }) => user_id !== person.user_id) : [...chosen, person]);
    setText("");
  };
  const create = async (event) => {
    event.preventDefault();
    if (!name.trim()) return setProblem(t("Enter a group name."));
    setBusy(true);
    try {
      const group = await model.chat.groups.create(name.trim(), ids, isEncrypted ? {} : { encrypted: false });
      // If this fails, whoever writes first turns encryption on.
      if (isEncrypted && model.encryptsByDefault) await model.encryptIfPossible(group).catch(() => {});
      const missing = (group.members ?? []).filter(({ result }) => !["added", "already"].includes(result));
      if (missing.length) toast(t("Couldn't add {people}. Send them an invite link instead.", { people: formatList(missing.map(({ user_id }) => model.name(user_id))) }), { stays: true });
      onOpen(await model.meet(group.conversation_id ?? group.group_id));
    } catch (error) {
      setProblem(reason(error));
      setBusy(false);
    }
  };
  return html`
    <section class="side" onKeyDown=${walk}>
      <header class="bar"><${IconButton} icon="back" label=${t("Back")} onClick=${onClose} /><h1>${t("New group")}</h1></header>
      <form class="group-form" onSubmit=${create}>
        <input class="field" type="text" aria-label=${t("Group name")} placeholder=${t("Group name")} maxlength="80" dir="auto" value=${name} autocomplete="off"
          ref=${(field) => field && !field.seen && (field.seen = true) && field.focus()} onInput=${(event) => setName(event.target.value)} />
        ${model.encryptsByDefault && html`
          <${Switch} icon="lock" label=${t("End-to-end encryption")} note=${t("Only members can read the messages. Turn it off to use webhooks.")} isOn=${isEncrypted} onPick=${setEncrypted} />`}
        <button type="submit" class="button" disabled=${isBusy}>${t("Create group")}</button>
        ${problem && html`<p class="error" role="alert">${problem}</p>`}
      </form>
      <${SearchField} value=${text} onText=${setText} onEnter=${() => people[ids.length] && toggle(people[ids.length])} />
      <div class="rows">
        <ul role="list" aria-label=${t("People")}>
          ${people.map((person) => html`
            <${PersonRow} key=${person.user_id} person=${person} isChosen=${ids.includes(person.user_id)} onPick=${toggle} />`)}
        </ul>
      </div>
    </section>`;
}
