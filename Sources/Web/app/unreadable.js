// Encrypted messages that this device cannot read.

/** @import { Message } from "../sdk/martlet-types.d.ts" */
/** @import { Model, Talk } from "./types/page.d.ts" */

import { t } from "./i18n.js";
import { lazy } from "./lazy.js";
import { html, useState } from "preact";
import { Icon } from "./ui.js";

const MissingMessages = lazy("MissingMessages");

/** @param {Message} message */
export function unreadableText({ unreadable, expires_in_ms }) {
  if (unreadable === "not_for_device" && expires_in_ms) {
    return t("Disappearing messages can be read only on the devices that received them.");
  }
  if (unreadable === "not_for_device") {
    return t("Some messages can't be shown, because this device doesn't have their keys.");
  }
  if (unreadable === "locked" || unreadable === "unsupported") {
    return t("Encrypted messages can't be shown on this device yet.");
  }
  return t("A message that failed its security check is not shown.");
}

/** One line for a run of unreadable messages that starts with `message`. @param {{ model: Model, talk: Talk, message: Message }} props */
export function Unreadable({ model, talk, message }) {
  const [isOpen, setOpen] = useState(false);
  const canHelp = message.unreadable === "not_for_device" && !message.expires_in_ms;
  return html`
    <div class="notice security">
      <span><${Icon} name="lock" size="14" />${unreadableText(message)}${canHelp &&
        html`<button type="button" onClick=${() => setOpen(true)}>${t("What can I do?")}</button>`}</span>
    </div>
    ${isOpen &&
      html`<${MissingMessages} model=${model} talk=${talk} message=${message} onClose=${() => setOpen(false)} />`}
  `;
}

/** The seq to report as read at the end of a chat. Senders must not see unreadable messages as read. @param {Talk} talk */
export function lastReadable({ messages, last_seq, encrypted, isFresh }) {
  if (encrypted && !isFresh) return 0;
  const readable = messages.findLastIndex(({ unreadable, message_type }) => !unreadable && message_type !== "system");
  const missed = messages.slice(readable + 1).find(({ unreadable, mine }) => unreadable && !mine);
  return missed ? missed.seq - 1 : last_seq;
}
