// Actions on one or several messages, and the bar that offers them while messages are selected.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useLayoutEffect, useState } from "preact";
import { isFile, textOf } from "../../lib/content.js";
import { formatDate, plural, t } from "../../lib/i18n.js";
import { copy } from "../../ui/controls.js";
import { IconButton } from "../../ui/icons.js";
import { useBack } from "../../ui/navigation.js";
import { choose, toast } from "../../ui/overlays.js";
import { rightsIn } from "../../ui/rights.js";
import { previewOf } from "../../ui/wording.js";
import { canShare, SaveDialog } from "../media/index.js";
import { act } from "../sync/index.js";
import { albumOf } from "./album.js";

/** @param {Message} message */
const isShareable = (message) => canShare() && (isFile(message) ? !!message.media : !!textOf(message));

/** The items of a message's menu that take it out of the app. @param {Message} message @param {Message[]} messages The chat's. @param {(card: unknown, props: object) => void} openCard */
export function exportActions(message, messages, openCard) {
  const album = albumOf(messages, message);
  return [
    album.length > 1 && [t("Save all"), "export", () => openCard(SaveDialog, { messages: album })],
    isShareable(message) && [t("Share"), "share", () => openCard(SaveDialog, { messages: [message], isSharing: true })],
  ];
}

/** @param {Session} session @param {Message[]} messages Several are copied with their times and senders. */
export async function copyMessages(session, messages) {
  const lines = messages.map((message) => {
    const text = textOf(message) || previewOf(message);
    const time = formatDate(message.timestamp, { dateStyle: "short", timeStyle: "short" });
    return messages.length > 1 ? `[${time}] ${session.name(message.sender_id)}: ${text}` : text;
  });
  await copy(lines.join("\n"));
  toast(t("Copied"));
}

/**
 * Asks, then deletes. Returns whether the user agreed.
 * @param {Session} session
 * @param {Message[]} messages
 * @param {("me" | "everyone")[]} scopes The choices to offer.
 */
export async function deleteMessages(session, messages, scopes) {
  const labels = { me: t("Delete for me"), everyone: t("Delete for everyone") };
  const title = messages.length > 1
    ? plural(messages.length, "Delete {count} message?", "Delete {count} messages?")
    : t("Delete this message?");
  const scope =
    scopes[await choose({ title, text: t("This can't be undone."), actions: scopes.map((each) => labels[each]) })];
  if (!scope) return false;
  for (const message of messages) act(session, "remove", message, scope);
  return true;
}

/** @param {{ session: Session, talk: Talk, messages: Message[], onForward: () => void, onClose: () => void }} props */
export function SelectionBar({ session, talk, messages, onForward, onClose }) {
  const [saving, setSaving] = useState();
  useBack(onClose);
  useLayoutEffect(() => {
    /** @param {KeyboardEvent} event */
    const pressed = (event) => {
      if (event.key !== "Escape" || document.querySelector("dialog[open]")) return;
      event.preventDefault();
      onClose();
    };
    addEventListener("keydown", pressed, true);
    return () => removeEventListener("keydown", pressed, true);
  }, []);
  const hasDeleted = messages.some(({ deleted }) => deleted);
  const remove = async () => {
    const isForAll = messages.every(rightsIn(session, talk).canDeleteForAll);
    if (await deleteMessages(session, messages, isForAll ? ["me", "everyone"] : ["me"])) onClose();
  };
  return html`
    <header class="bar selection">
      <${IconButton} icon="close" label=${t("Cancel")} onClick=${onClose} />
      <h2 aria-live="polite">${plural(messages.length, "{count} selected", "{count} selected")}</h2>
      <${IconButton} icon="copy" label=${t("Copy")} disabled=${hasDeleted} onClick=${() =>
        copyMessages(session, messages).then(onClose)} />
      <${IconButton} icon="forward" label=${t("Forward")} disabled=${hasDeleted} onClick=${onForward} />
      ${messages.some(isFile) &&
        html`<${IconButton} icon="export" label=${t("Save all")} onClick=${() => setSaving({})} />`}
      ${messages.every(isShareable) &&
        html`<${IconButton} icon="share" label=${t("Share")} onClick=${() => setSaving({ isSharing: true })} />`}
      <${IconButton} icon="trash" label=${t("Delete")} onClick=${remove} />
    </header>
    ${saving && html`<${SaveDialog} messages=${messages} ...${saving} onClose=${() => setSaving(undefined)} />`}
  `;
}
