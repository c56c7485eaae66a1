// Starring a message, and the list of the starred ones.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useEffect, useState } from "preact";
import { t } from "../../lib/i18n.js";
import { IconButton } from "../../ui/icons.js";
import { walk } from "../../ui/search-field.js";
import { Hits, usePages } from "../search/index.js";
import { act } from "../sync/index.js";

const PAGE = 30;

/** @param {Session} session @param {Message} message */
export const toggleStar = (session, message) => act(session, "star", message, !message.starred);

/** Counts the events that can change the list. @param {Session} session */
function useChanges({ chat }) {
  const [count, setCount] = useState(0);
  useEffect(() => {
    const changed = () => setCount((old) => old + 1);
    const stops = [
      chat.on("annotations", ({ annotations }) => annotations.some(({ kind }) => kind === "private.star") && changed()),
      chat.on("conversation", ({ cleared_seq, deleted }) => (cleared_seq || deleted) && changed()),
      chat.on("encryption", ({ kind }) => (kind === "readable" || kind === "status") && changed()),
      chat.on("gone", changed),
      chat.on("restored", changed),
    ];
    return () => stops.forEach((stop) => stop());
  }, []);
  return count;
}

/** @param {{ session: Session, onHit: (message: Message, query: string) => void, onClose: () => void }} props */
export function Starred({ session, onHit, onClose }) {
  const key = "starred " + useChanges(session);
  const pages = usePages(session, key, (cursor) => session.chat.starred({ cursor, limit: PAGE }));
  return html`
    <section class="side" onKeyDown=${walk}>
      <header class="bar">
        <${IconButton} icon="back" label=${t("Back")} onClick=${onClose} />
        <h1>${t("Starred messages")}</h1>
      </header>
      <div class="rows">
        <${Hits} session=${session} hits=${pages} query="" onPick=${onHit} />
        ${!pages.isDone && !pages.messages.length && html`<p class="empty late">${t("Loading…")}</p>`}
        ${pages.isEmpty &&
          html`<p class="empty">${
            t("Choose “Star” in a message's menu to find it here. Others don't see your stars.")
          }</p>`}
      </div>
    </section>
  `;
}
