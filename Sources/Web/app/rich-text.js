// Draws a message's text, with its formatting and the words of a search, as DOM nodes.

/** @import { Part } from "./formatting.js" */
/** @import { Message } from "../sdk/martlet-types.d.ts" */
/** @import { Children, Model } from "./types/page.d.ts" */

import { parse } from "./formatting.js";
import { findWords } from "./names.js";
import { html } from "preact";

/** @param {string} text @param {string} [query] @returns {Children} The text, with the query's words marked. */
export function marked(text, query) {
  if (!query) return text;
  let done = 0;
  const pieces = findWords(text, query).flatMap(([start, end]) => [
    text.slice(done, start),
    html`<mark>${text.slice(start, done = end)}</mark>`,
  ]);
  return [...pieces, text.slice(done)];
}

/** Other programs may mention people by username or ID. @param {Model} model @param {string} user_id */
function labelsOf(model, user_id) {
  const labels = [model.name(user_id), model.chat.person(user_id).username, user_id];
  return labels.filter(Boolean).map((label) => /** @type {[string, string]} */ ([label, user_id]));
}

/** @param {{ model: Model, message: Message, text: string, query?: string }} props */
export function RichText({ model, message, text, query }) {
  /** @param {Part} part @returns {Children} */
  const draw = (part) => {
    if (typeof part === "string") return marked(part, query);
    const { kind, parts, target = "" } = part;
    if (kind === "link") {
      return html`<a href=${target} target="_blank" rel="noopener noreferrer nofollow" dir="ltr">${
        parts.map(draw)
      }</a>`;
    }
    if (kind !== "mention") return html`<${kind}>${parts.map(draw)}<//>`;
    const name = "@" + model.name(target);
    if (target === model.me) return html`<bdi class="mention me">${name}</bdi>`;
    return html`<a class="mention" href="#@${encodeURIComponent(target)}" dir="auto">${name}</a>`;
  };
  return parse(text, (message.mentions ?? []).flatMap((user_id) => labelsOf(model, user_id))).map(draw);
}
