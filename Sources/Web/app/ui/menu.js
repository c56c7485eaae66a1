// Context menus.

import { html, useLayoutEffect, useRef } from "preact";
import { isMirrored } from "../lib/i18n.js";
import { useModal } from "./dialog.js";
import { Icon } from "./icons.js";
import { isNarrow, sideways } from "./input.js";

/** @typedef {[text: string, icon: string, action: () => unknown, kind?: string]} Item */

/**
 * Shows a picture of an element above a menu and its backdrop, and returns a function that removes it.
 * @param {Element} element
 * @param {HTMLElement} menu
 */
function lift(element, menu) {
  const { left, top, width, height } = element.getBoundingClientRect(), floor = innerHeight - menu.offsetHeight - 20;
  // Its parent's classes give it its colours.
  const copy = Object.assign(document.createElement("div"), {
    className: element.parentElement?.className,
    inert: true,
  });
  copy.classList.add("lifted");
  copy.append(element.cloneNode(true));
  const place = { left, width, top: Math.max(8, Math.min(top, floor - height)), maxHeight: floor - 8 };
  Object.assign(copy.style, Object.fromEntries(Object.entries(place).map(([name, value]) => [name, value + "px"])));
  menu.append(copy);
  element.classList.add("behind");
  return () => {
    element.classList.remove("behind");
    copy.remove();
  };
}

/**
 * A menu beside its anchor; on a phone at the bottom of the screen, where `showsAnchor` lifts the anchor above it.
 * Falsy items are skipped.
 * @param {{ label: string, anchor: Element, isAtEnd?: boolean, showsAnchor?: boolean, actions: Item[], onClose: () => void, children?: unknown }} props
 */
export function Menu({ label, anchor, isAtEnd, showsAnchor, actions, onClose, children }) {
  const element = useModal(onClose);
  // The finger that opened the menu is still down. Lifting it must neither choose an item nor close the menu.
  const isTouched = useRef(false);
  /** @param {MouseEvent} event */
  const guard = (event) => {
    if (isTouched.current || !event.detail) return;
    event.preventDefault();
    event.stopPropagation();
  };
  useLayoutEffect(() => {
    const menu = element.current;
    const { left, right, top, bottom } = anchor.getBoundingClientRect();
    if (!isNarrow()) {
      const { offsetWidth: width, offsetHeight: height } = menu;
      const x = !!isAtEnd !== isMirrored() ? right - width : left;
      const y = bottom + height + 8 < innerHeight ? bottom + 4 : top - height - 4;
      menu.style.left = Math.max(8, Math.min(x, innerWidth - width - 8)) + "px";
      menu.style.top = Math.max(8, Math.min(y, innerHeight - height - 8)) + "px";
    }
    menu.querySelector("[role=menuitem]").focus({ focusVisible: false });
    return isNarrow() && showsAnchor ? lift(anchor, menu) : undefined;
  }, []);
  /** @param {KeyboardEvent} event */
  const move = (event) => {
    const items = [...element.current.querySelectorAll("button")];
    const at = items.indexOf(document.activeElement),
      first = items.findIndex((item) => item.matches("[role=menuitem]"));
    const step = { ArrowDown: at < first ? first - at : 1, ArrowUp: -1, ...sideways() }[event.key];
    if (!step) return;
    event.preventDefault();
    event.stopPropagation();
    items[(at + step + items.length) % items.length].focus();
  };
  /** @param {Item} item */
  const button = ([text, icon, action, kind = ""]) => {
    const choose = () => {
      // The page is inert until the menu has closed.
      element.current.close();
      onClose();
      action();
    };
    return html`
      <button type="button" role="menuitem" key=${text} class=${kind}
        onClick=${choose}><${Icon} name=${icon} size="20" />${text}</button>
    `;
  };
  const prevent = (/** @type {Event} */ event) => event.preventDefault();
  const click = (/** @type {Event} */ event) => event.target === element.current && onClose();
  return html`
    <dialog class="menu" ref=${element} aria-label=${label} onKeyDown=${move} onClickCapture=${guard}
      onContextMenu=${prevent} onPointerDown=${() => isTouched.current = true} onClick=${click}>
      ${children}
      <div role="menu" aria-label=${label}>${actions.filter(Boolean).map(button)}</div>
    </dialog>
  `;
}
