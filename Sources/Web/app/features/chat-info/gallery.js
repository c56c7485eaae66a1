// A chat's photos and videos, files and links.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useState } from "preact";
import { textOf } from "../../lib/content.js";
import { Problem } from "../../lib/errors.js";
import { parse, targets } from "../../lib/formatting.js";
import { formatDate, isolate, t } from "../../lib/i18n.js";
import { plain } from "../../lib/text.js";
import { whenText } from "../../lib/times.js";
import { Dialog } from "../../ui/dialog.js";
import { IconButton } from "../../ui/icons.js";
import { loadImport } from "../import/index.js";
import { Attachment, SaveDialog, Viewer } from "../media/index.js";
import { PagesEnd, usePages } from "../search/index.js";
import { markOf } from "../../ui/wording.js";

const PAGE = 60;
/** @type {Record<string, string[]>} */
const TYPES = { media: ["image", "video"], "file,audio": ["file", "audio"] };

/** Imported attachments come after all others. Among them, the cursor is a number. @param {Session} session @param {Talk} talk @param {string} has @param {any} cursor */
async function pageOf(session, talk, has, cursor) {
  const offset = typeof cursor === "number" ? cursor : 0;
  /** @type {any} */
  const page = offset ? [] : await session.chat.attachments(talk, { has, cursor, limit: PAGE });
  if (page.next_cursor || talk.kind !== "group" || !TYPES[has]) return page;
  const imported =
    await loadImport().then((module) => module.importedAttachments(session, talk.conversation_id, TYPES[has]))
      .catch(() => void (page.partial = true)) ?? [];
  page.push(...imported.slice(offset, offset + PAGE));
  return Object.assign(page, { next_cursor: imported.length > offset + PAGE ? offset + PAGE : null });
}

/** Oldest first. Throws if the list is incomplete. @param {Session} session @param {Talk} talk @param {string} has @param {AbortSignal} signal */
async function allOf(session, talk, has, signal) {
  const messages = [];
  let page;
  do {
    page = await pageOf(session, talk, has, page?.next_cursor);
    signal.throwIfAborted();
    if (page.partial || page.indexing) throw new Problem(t("Couldn't load this. Try again in a moment."));
    messages.push(...page);
  } while (page.next_cursor);
  return messages.reverse();
}

/** @param {{ session: Session, talk: Talk, onShow: (message: Message) => void, onClose: () => void }} props */
export function Gallery({ session, talk, onShow, onClose }) {
  const [has, setHas] = useState("media");
  const [viewed, setViewed] = useState();
  const [isSaving, setSaving] = useState(false);
  const listAll = (/** @type {AbortSignal} */ signal) => allOf(session, talk, has, signal);
  const pages = usePages(session, has, (cursor) => pageOf(session, talk, has, cursor));
  const messages = pages.isDone ? pages.messages : [];
  /** @type {Map<string, Message[]>} */
  const months = new Map();
  for (const message of messages) {
    const month = formatDate(message.timestamp, { month: "long", year: "numeric" });
    months.set(month, [...months.get(month) ?? [], message]);
  }
  const tab = (/** @type {string[]} */ [key, label]) =>
    html`<button type="button" key=${key} aria-pressed=${has === key} onClick=${() => setHas(key)}>${label}</button>`;
  /** @param {Message & { claimed?: string }} message */
  const item = (message) => {
    const isImported = message.claimed !== undefined, note = isImported ? t("imported") : markOf(message);
    const attachment = has !== "link" &&
      html`<${Attachment} message=${message} chat=${session.chat} onView=${setViewed} />`;
    const mark = note && html`<small class="soft">${note}</small>`;
    if (has === "media") return html`<li key=${message.message_id}>${attachment}${mark}</li>`;
    const links = () =>
      targets(parse(textOf(message)), "link").map((url) =>
        html`<a href=${url} target="_blank" rel="noopener noreferrer nofollow" dir="ltr">${url}</a>`
      );
    return html`
      <li key=${message.message_id}>
        <span>${attachment || links()}<small>${`${
          isolate(plain(message.claimed ?? session.nameOrYou(message.sender_id)))
        } · ${whenText(message.timestamp)}`}</small>${mark}</span>
        ${!isImported &&
          html`<${IconButton} icon="unread" label=${t("Show in chat")} onClick=${() => onShow(message)} />`}
      </li>
    `;
  };
  return html`
    <${Dialog} title=${t("Media, files and links")} kind="sheet gallery" onClose=${onClose}>
      <div class="segments">${[["media", t("Media")], ["file,audio", t("Files")], ["link", t("Links")]].map(tab)}</div>
      ${has !== "link" && messages.length > 0 &&
        html`<button type="button" class="button quiet" onClick=${() => setSaving(true)}>${t("Save all")}</button>`}
      ${[...months].map(([month, all]) =>
        html`
          <section key=${has + month}>
            <h3 class="heading">${month}</h3>
            <ul class=${has === "media" ? "tiles" : "lines"}>${all.map(item)}</ul>
          </section>
        `
      )}
      ${!pages.isDone && html`<p class="empty late">${t("Loading…")}</p>`}
      ${pages.isEmpty && html`<p class="empty">${t("Nothing here yet")}</p>`}
      <${PagesEnd} pages=${pages} />
    <//>
    ${isSaving && html`<${SaveDialog} messages=${listAll} onClose=${() => setSaving(false)} />`}
    ${viewed &&
      html`<${Viewer} session=${session} messages=${messages} message=${viewed} onShow=${onShow} onClose=${() =>
        setViewed(undefined)} />`}
  `;
}
