// Modal dialogs.

import { html, useLayoutEffect, useRef } from "preact";
import { t } from "../lib/i18n.js";
import { IconButton } from "./icons.js";
import { isComposing, isTouch } from "./input.js";
import { isAsking, useBack } from "./navigation.js";

/** Returns the ref for a `dialog`, which is modal while it is mounted. Escape and Back close it, and focus returns. @param {() => void} onClose */
export function useModal(onClose) {
  const element = useRef(), latest = useRef();
  latest.current = onClose;
  const closed = () => latest.current?.();
  useBack(closed);
  useLayoutEffect(() => {
    /** @type {HTMLDialogElement} */
    const dialog = element.current;
    dialog.addEventListener("close", closed);
    // Browsers close several dialogs at once if no click came between opening them.
    dialog.addEventListener("keydown", (event) => {
      if (event.key !== "Escape" || event.defaultPrevented || isComposing(event)) return;
      event.preventDefault();
      closed();
    });
    dialog.showModal();
    return () => {
      dialog.removeEventListener("close", closed);
      dialog.close();
    };
  }, []);
  return element;
}

/** A modal card. With `kind` "sheet", it fills the screen of a phone. @param {{ title: string, kind?: string, onClose: () => void, children: unknown }} props */
export function Dialog({ title, kind, onClose, children }) {
  const element = useModal(onClose);
  // A drag that selects text can end outside the card.
  const pressed = useRef();
  const down = (/** @type {Event} */ { target }) => pressed.current = target;
  const click = (/** @type {Event} */ { target }) =>
    target === element.current && target === pressed.current && onClose();
  useLayoutEffect(() => {
    // A phone's keyboard would cover half of the card.
    const first = !isTouch && element.current.querySelector("[data-first]");
    (first || element.current.querySelector(".card")).focus();
  }, []);
  // Android's Back closes the element, also if `onClose` then asks and the user stays.
  useLayoutEffect(() => void (element.current.open || isAsking || element.current.showModal()));
  return html`
    <dialog ref=${element} class=${kind} aria-label=${title} onPointerDown=${down} onClick=${click}>
      <header>
        <h2>${title}</h2>
        <${IconButton} icon="close" label=${t("Close")} onClick=${() => onClose()} />
      </header>
      <div class="card" tabindex="-1">${children}</div>
    </dialog>
  `;
}
