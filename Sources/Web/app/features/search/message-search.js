// Searching messages: in all chats from the list's search box, or in one chat from its header.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useEffect, useRef, useState } from "preact";
import { contentOf, textOf } from "../../lib/content.js";
import { unformatted } from "../../lib/formatting.js";
import { isolate, t } from "../../lib/i18n.js";
import { findWords, loadMatching } from "../../lib/matching.js";
import { plain } from "../../lib/text.js";
import { whenText } from "../../lib/times.js";
import { talkOf } from "../../state/state.js";
import { Avatar, ChatAvatar, Name } from "../../ui/avatar.js";
import { IconButton } from "../../ui/icons.js";
import { marked } from "../../ui/rich-text.js";
import { SearchField, walk } from "../../ui/search-field.js";
import { markOf, previewOf } from "../../ui/wording.js";
import { loadImport } from "../import/index.js";
import { loadOffline } from "../offline/index.js";

const PAGE = 30;
const DEBOUNCE_MS = 200;
/** The characters that a snippet shows before the first match, and in all. */
const LEAD = 24, SNIPPET = 160;

/** The browser's history would keep them after a sign-out. @type {WeakMap<Session, string>} */
const lastWords = new WeakMap();

/** @typedef {{ messages: Message[], cursor?: string | null, isPartial?: boolean, isIndexing?: boolean, hasFailed?: boolean }} Results */
/** @typedef {Results & { isDone: boolean, isEmpty: boolean, more: () => void, restart: () => void }} Pages */

/**
 * Loads pages of messages. A response to an earlier key is dropped, and so is a message that is deleted meanwhile.
 * @param {Session} session
 * @param {string} key Identifies the request; nothing is loaded while it is empty.
 * @param {(cursor?: string | null) => Promise<any>} request
 * @param {number} [delay]
 * @returns {Pages}
 */
export function usePages(session, key, request, delay = 0) {
  const [results, setResults] = useState(/** @type {Results & { key?: string }} */ ({ messages: [] }));
  const latest = useRef();
  /** @param {Results} before */
  const load = async (before) => {
    const loading = latest.current = request(before.cursor).then(
      (page) => ({
        messages: [...before.messages, ...page],
        cursor: page.next_cursor,
        isPartial: before.isPartial || page.partial,
        isIndexing: before.isIndexing || page.indexing,
      }),
      (error) => ({ ...before, hasFailed: error.code !== "invalid_request" }),
    );
    const next = await loading;
    if (latest.current !== loading) return;
    latest.current = undefined;
    setResults({ ...next, key });
  };
  useEffect(() => {
    if (!key) return setResults({ messages: [] });
    const timer = setTimeout(() => load({ messages: [] }), delay);
    const stop = session.chat.on("update", (/** @type {any} */ { change, message_id }) => {
      if (change !== "deleted") return;
      setResults((old) => ({ ...old, messages: old.messages.filter((each) => each.message_id !== message_id) }));
    });
    return () => {
      latest.current = undefined;
      clearTimeout(timer);
      stop();
    };
  }, [key]);
  const isDone = !key || results.key === key;
  const more = () => void (isDone && !latest.current && (results.cursor || results.hasFailed) && load(results));
  const restart = () => void (latest.current || load({ messages: [] }));
  const isEmpty = !key ||
    isDone && !(results.messages.length || results.cursor || results.hasFailed || results.isPartial);
  return { ...(key ? results : { messages: [] }), isDone, isEmpty, more, restart };
}

/** Imported messages come after all others. Among them, the cursor is a number. @param {Session} session @param {string} query @param {Talk | undefined} talk @param {any} cursor */
async function hitsPage(session, query, talk, cursor) {
  if (session.account.isCutOff) return (await loadOffline()).searchOffline(session, query, talk);
  const offset = typeof cursor === "number" ? cursor : 0;
  const imported = loadImport().then((module) => module.searchImports(session, query, { talk, offset, limit: PAGE }))
    .catch(() => ({ hits: [], isPartial: true }));
  /** @type {any} */
  const page = offset ? [] : await session.chat.search(query, { conversation: talk, cursor, limit: PAGE });
  if (page.next_cursor) return page;
  const { hits, hasMore, isPartial } = await imported;
  page.push(...hits);
  return Object.assign(page, { next_cursor: hasMore ? offset + PAGE : null, partial: page.partial || isPartial });
}

/** @param {Session} session @param {string} query @param {Talk} [talk] */
export const useHits = (session, query, talk) =>
  usePages(
    session,
    query && `${session.account.isCutOff} ${query}`,
    (cursor) => loadMatching().then(() => hitsPage(session, query, talk, cursor)),
    DEBOUNCE_MS,
  );

/** What follows a list of pages: a note about missing results, and the button for the next page. @param {{ pages: Pages }} props */
export const PagesEnd = ({ pages }) =>
  pages.isDone && html`
    <div class="pages-end">
      ${pages.hasFailed &&
        html`<p class="soft small" role="status">${t("Couldn't load this. Try again in a moment.")}</p>`}
      ${pages.isPartial &&
        html`<p class="soft small" role="status">${
          pages.isIndexing
            ? t("Older messages are still loading on this device, so results may be missing.")
            : t("Some chats couldn't be searched, so results may be missing.")
        }</p>`}
      ${pages.isPartial && !pages.hasFailed &&
        html`<button type="button" class="button quiet" onClick=${pages.restart}>${t("Retry")}</button>`}
      ${(pages.cursor || pages.hasFailed) &&
        html`<button type="button" class="button quiet" onClick=${pages.more}>${
          pages.hasFailed ? t("Retry") : t("Show more")
        }</button>`}
    </div>
  `;

/** The part of a message around the first match. @param {Message} message @param {string} query */
function snippet(message, query) {
  const name = message.message_type === "file" ? contentOf(message).name : "";
  const text = plain([name, unformatted(textOf(message))].filter(Boolean).join(" · "));
  const [first = 0] = findWords(text, query)[0] ?? [];
  if (first <= LEAD) return text.slice(0, SNIPPET);
  const lead = [...text.slice(0, first)].slice(-LEAD).join("");
  return "…" + lead.slice(lead.indexOf(" ") + 1) + text.slice(first, first + SNIPPET);
}

/**
 * @param {{ session: Session, hits: Pages, query: string, isOneChat?: boolean, onPick: (message: Message, query: string) => void }} props
 */
export function Hits({ session, hits, query, isOneChat, onPick }) {
  const [picked, setPicked] = useState("");
  /** An imported message shows its group, never a member, and `claimed` as its author. @param {Message & { entry?: number, claimed?: string }} message */
  const row = (message) => {
    const { sender_id, entry, claimed } = message,
      isImported = entry !== undefined,
      key = `${message.message_id} ${entry}`;
    const mark = [isImported && t("imported"), markOf(message)].filter(Boolean).join(", ");
    const talk = isOneChat && !isImported ? undefined : session.state.conversations.get(message.conversation_id);
    const writer = !isImported && talk && (talk.kind === "group" || message.mine)
      ? isolate(message.mine ? t("You") : session.firstName(sender_id)) + ": "
      : "";
    const text = query ? marked(snippet(message, query), query) : previewOf(message);
    const pick = () => {
      setPicked(key);
      onPick(message, query);
    };
    return html`
      <li key=${key}>
        <button type="button" class="row hit" aria-current=${picked === key ? "true" : null} onClick=${pick}>
              <span class="name"><${Name} text=${talk ? session.title(talk) : session.nameOrYou(sender_id)} /></span>
              <time class="when">${whenText(message.timestamp)}</time>
              <span class="preview">${writer}${query && mark && `(${mark}) `}${claimed &&
                isolate(plain(claimed)) + ": "}<bdi>${text}</bdi></span>
              ${talk
                ? html`<${ChatAvatar} session=${session} talk=${talk} />`
                : html`<${Avatar} id=${sender_id} name=${session.name(sender_id)} />`}
            </button>
      </li>
    `;
  };
  return html`
    ${hits.messages.length > 0 && html`
      ${!isOneChat && query && html`<h2 class="heading">${t("Messages")}</h2>`}
      <ul role="list" aria-label=${t("Messages")} aria-busy=${!hits.isDone}>${hits.messages.map(row)}</ul>
    `}
    <${PagesEnd} pages=${hits} />
  `;
}

/** @param {{ session: Session, id: string, onHit: (message: Message, query: string) => void, onClose: () => void }} props */
export function ChatSearch({ session, id, onHit, onClose }) {
  const open = talkOf(session.state, id);
  // Back from a result leads to the same results.
  const [text, setText] = useState(history.state?.hasWords && lastWords.get(session) || "");
  const query = text.trim(), hits = useHits(session, query, open);
  /** @param {Message} message */
  const pick = (message) => {
    lastWords.set(session, text);
    history.replaceState({ ...history.state, hasWords: true }, "");
    onHit(message, query);
  };
  return html`
    <section class="side" onKeyDown=${walk}>
      <header class="bar">
        <${IconButton} icon="back" label=${t("Back")} onClick=${onClose} />
        <h1>${t("Search in chat")}</h1>
      </header>
      <${SearchField} value=${text} onText=${setText} focus onEnter=${() =>
        hits.isDone && hits.messages[0] && pick(hits.messages[0])} />
      <div class="rows">
        <${Hits} session=${session} hits=${hits} query=${query} isOneChat onPick=${pick} />
        ${hits.isEmpty &&
          html`<p class="empty">${
            query ? t("No results") : t("Search for messages in {name}", { name: session.title(open) })
          }</p>`}
      </div>
    </section>
  `;
}
