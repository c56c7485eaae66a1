// Encrypted messages that this device cannot read.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */

import { html } from "preact";
import { t } from "../../lib/i18n.js";
import { Icon } from "../../ui/icons.js";
import { lazy } from "../../ui/lazy.js";

const MissingMessages = lazy("MissingMessages");

/** @param {Message} message */
export function unreadableText({ unreadable, awaited, expires_in_ms }) {
  if (unreadable === "not_for_device" && awaited) {
    return awaited === "history"
      ? t("Earlier messages will appear once a member has shared them.")
      : t("Waiting for messages. They will appear when their senders are online.");
  }
  if (unreadable === "not_for_device" && expires_in_ms) {
    return t("Disappearing messages can be read only on the devices that received them.");
  }
  if (unreadable === "not_for_device") {
    return t("Some messages can't be shown on this device.");
  }
  if (unreadable === "locked" || unreadable === "unsupported") {
    return t("Encrypted messages can't be shown on this device yet.");
  }
  return t("A message that failed its security check is not shown.");
}

/**
 * One line for a run of unreadable messages that starts with `message`. The conversation owns the dialog, because lines
 * are replaced whenever keys arrive.
 * @param {{ message: Message, onCard: (Card: unknown, props: object) => void }} props
 */
export function Unreadable({ message, onCard }) {
  const help = () => onCard(MissingMessages, { message });
  const { unreadable, expires_in_ms, awaited } = message;
  const canHelp = unreadable === "not_for_device"
    ? !expires_in_ms && awaited !== "history"
    : unreadable !== "locked" && unreadable !== "unsupported";
  return html`
    <div class="notice security">
      <span><${Icon} name="lock" size="14" />${unreadableText(message)}${canHelp &&
        html`<button type="button" onClick=${help}>${t("What can I do?")}</button>`}</span>
    </div>
  `;
}
