// Confirmations and short notices, which any part of the page can show without keeping state for them.

import { html, useLayoutEffect, useState } from "preact";
import { reason } from "../lib/errors.js";
import { t } from "../lib/i18n.js";
import { Dialog } from "./dialog.js";
import { IconButton } from "./icons.js";
import { whileAsking } from "./navigation.js";

const TOAST_MS = 6_000;

/** @type {{ title: string, text?: string, actions: string[], resolve: (index: number) => void } | undefined} */
let question;
/** @typedef {{ label: string, run: () => unknown }} Action */
/** @typedef {{ text: string, isError: boolean, stays: boolean, action?: Action }} Notice */
/** @type {Notice[]} The first is shown. A passing notice only covers one that stays. */
let notices = [];
let redraw = () => {};

/**
 * Asks before actions that are hard to undo.
 * @param {{ title: string, text?: string, actions: string[] }} asked
 * @returns {Promise<number>} The index of the chosen action, or -1.
 */
export const choose = (asked) =>
  new Promise((resolve) => {
    question?.resolve(-1);
    question = { ...asked, resolve };
    redraw();
  });

/** Like `choose`, for one action. @param {{ title: string, text?: string, action: string }} asked */
export const confirm = async ({ action, ...asked }) => await choose({ ...asked, actions: [action] }) === 0;

/** Returns an `onClose` that asks first if something would be lost. @param {boolean} hasInput @param {() => void} onClose */
export function useDiscard(hasInput, onClose) {
  const [, redraw] = useState({});
  return async () => !hasInput || await confirmDiscard() ? onClose() : redraw({});
}

export const confirmDiscard = () => whileAsking(confirm({ title: t("Discard your changes?"), action: t("Discard") }));

/**
 * Shows a notice for a few seconds, or with `stays` until the user or the returned function closes it.
 * @param {string} text
 * @param {{ isError?: boolean, stays?: boolean, action?: Action }} [options]
 */
export function toast(text, { isError = false, stays = false, action } = {}) {
  const notice = { text, isError, stays, action };
  notices = [notice, ...notices.filter((earlier) => earlier.stays && !stays)];
  const close = () => dismiss(notice);
  if (!stays) setTimeout(close, TOAST_MS);
  redraw();
  return close;
}

/** @param {unknown} error @param {Record<string, string>} [texts] As for `reason`. */
export const toastError = (error, texts) => toast(reason(error, texts), { isError: true });

/** @param {Notice} notice */
function dismiss(notice) {
  notices = notices.filter((other) => other !== notice);
  redraw();
}

/** @param {number} index */
function answer(index) {
  question?.resolve(index);
  question = undefined;
  redraw();
}

/** The page renders this once. */
export function Overlays() {
  const [, setState] = useState({});
  useLayoutEffect(() => {
    (redraw = () => setState({}))();
  }, []);
  const [notice] = notices;
  return html`
    ${notice && html`
      <div class="toast ${notice.isError ? "bad" : ""}" role="alert">
        <p>${notice.text}</p>
        ${notice.action &&
          html`<button type="button" class="button quiet" onClick=${notice.action.run}>${notice.action.label}</button>`}
        <${IconButton} icon="close" label=${t("Dismiss")} onClick=${() => dismiss(notice)} />
      </div>
    `}
    ${question && html`
      <${Dialog} title=${question.title} onClose=${() => answer(-1)}>
        ${question.text && html`<p class="soft">${question.text}</p>`}
        <div class="buttons">
          <button type="button" class="button quiet" data-first onClick=${() => answer(-1)}>${t("Cancel")}</button>
          ${question.actions.map((action, index) =>
            html`<button type="button" class="button danger" onClick=${() => answer(index)}>${action}</button>`
          )}
        </div>
      <//>
    `}
  `;
}
