// What the page shows of encryption: notices between the messages, and banners if the user has to act.

/** @import { Message, SecurityNotice } from "./martlet-types.d.ts" */
/** @import { Model, Talk } from "./types/page.d.ts" */

import { unsupportedText } from "./errors.js";
import { formatList, plural, t } from "./i18n.js";
import { lazy } from "./lazy.js";
import { toastError } from "./overlays.js";
import { html, useEffect, useState } from "./preact.js";
import { Icon, IconButton } from "./ui.js";
import { eventOf } from "./wording.js";

const NAMED_MAX = 4;
const Unlock = lazy("Unlock"), SafetyNumber = lazy("SafetyNumber"), KeepRecoveryCode = lazy("KeepRecoveryCode");
/** Set once the user has seen or entered the recovery code, or has dismissed the reminder. */
export const RECOVERY_SEEN_KEY = "martlet recovery seen";

/** @param {Model} model @param {string[]} ids */
export const namesOf = (model, ids) =>
  ids.length > NAMED_MAX ? plural(ids.length, "{count} person", "{count} people") : formatList(ids.map(model.name));

/** @param {Model} model @param {SecurityNotice} notice */
function noticeText(model, { kind, user_ids }) {
  const others = user_ids.filter((id) => id !== model.me), people = namesOf(model, others);
  if (kind === "readers_added") return t("Can read new messages: {people}", { people });
  if (kind === "rollback") return t("The server tried to turn off encryption. Nothing was sent.");
  if (kind === "commit_rejected") return t("An invalid change to this chat's encryption was rejected.");
  return [
    others.length && t("The encryption keys of {people} have changed.", { people }),
    others.length < user_ids.length && t("Your encryption keys have changed."),
  ].filter(Boolean).join("\n");
}

/** @param {string} text @param {string} key */
const Line = (text, key, icon = "lock") =>
  html`<div class="notice security" key=${key}><span><${Icon} name=${icon} size="14" />${text}</span></div>`;

/**
 * Returns a function that gives the notices after each message. New readers are left out if the chat shows them joining.
 * @param {Model} model
 * @param {Talk} talk
 */
export function noticesOf(model, talk) {
  /** @type {SecurityNotice[]} */
  const notices = talk.security?.notices ?? [];
  const events = notices.length
    ? talk.messages.filter(({ message_type }) => message_type === "system").map(eventOf)
    : [];
  const shown = new Set(
    events.filter(({ event }) => ["created", "added", "joined"].includes(event))
      .flatMap(({ actor, user_ids = [] }) => [actor, ...user_ids]),
  );
  return (/** @type {Message} */ { seq }) =>
    notices.flatMap((notice, index) => {
      const isHere = notice.seq === seq || notice.seq > seq && !talk.hasNewer && seq === talk.messages.at(-1)?.seq;
      const isKnown = notice.kind === "readers_added" && notice.user_ids.every((id) => shown.has(id));
      return isHere && !isKnown ? [Line(noticeText(model, notice), "security " + index)] : [];
    });
}

/** The first line of a chat, where chats are encrypted by default. @param {Model} model @param {Talk} talk */
export function firstLine(model, talk) {
  if (talk.encrypted || !model.encryptsByDefault || talk.hasOlder && talk.messages.length) return undefined;
  if (model.keys === "unsupported") {
    return Line(t("This chat is not end-to-end encrypted.") + "\n" + unsupportedText(), "plain", "unlocked");
  }
  if (!talk.security) return undefined;
  return talk.security.by_default
    ? Line(t("Messages in this chat will be end-to-end encrypted."), "plain")
    : Line(t("This chat is not end-to-end encrypted."), "plain", "unlocked");
}

/** @param {{ model: Model, talk: Talk }} props */
export function EncryptionBanner({ model, talk }) {
  const [dialog, setDialog] = useState("");
  const isOnline = model.state === "online";
  useEffect(() => void (isOnline && model.loadSecurity(talk)), [
    isOnline,
    talk.securityChanges,
    talk.encrypted,
    model.keys,
  ]);
  const { waiting = [], changed = [], by_default } = talk.security ?? {};
  const close = () => {
    setDialog("");
    model.loadSecurity(talk);
  };
  /** @param {string} text @param {string} [action] @param {() => unknown} [onClick] */
  const banner = (text, action, onClick) =>
    html`<div class="security-banner" role="status"><${Icon} name="lock" size="18" /><span>${text}</span>
      ${action && html`<button type="button" class="button quiet" onClick=${onClick}>${action}</button>`}</div>`;
  const admit = () => model.chat.encryption.admit(talk, waiting).then(close, toastError);
  const current = () => {
    if (talk.encrypted && model.keys === "unsupported") return banner(unsupportedText());
    if ((talk.encrypted || by_default) && model.keys === "locked") {
      return banner(
        t("Unlock encrypted chats on this device to read and send messages."),
        t("Unlock"),
        () => setDialog("unlock"),
      );
    }
    if (changed.length) {
      const text = t("The encryption keys of {people} have changed.", { people: model.name(changed[0]) });
      return banner(text, t("Review"), () => setDialog(changed[0]));
    }
    if (waiting.includes(model.me)) {
      return banner(t("A member has to let you in before you can read or send messages."));
    }
    const people = namesOf(model, waiting);
    return waiting.length > 0 &&
      banner(t("Waiting to read this encrypted chat: {people}", { people }), t("Let in"), admit);
  };
  return html`${current()}${
    dialog === "unlock"
      ? html`<${Unlock} model=${model} onClose=${close} />`
      : dialog && html`<${SafetyNumber} model=${model} user_id=${dialog} onClose=${close} />`
  }`;
}

/** Above the list of chats: asks to unlock this device, or to save the recovery code. @param {{ model: Model }} props */
export function KeysBanner({ model }) {
  const [dialog, setDialog] = useState("");
  const isUsed = [...model.talks.values()].some(({ encrypted }) => encrypted);
  const close = () => setDialog("");
  const dismiss = () => {
    model.storage.setItem(RECOVERY_SEEN_KEY, "yes");
    model.changed();
  };
  return html`
    ${isUsed && model.keys === "locked" && html`
      <div class="account-banner">
        <p>
          <button type="button" onClick=${() => setDialog("unlock")}>${t("Unlock encrypted chats")}</button>
          <small>${t("Scan this device's QR code, or enter your recovery code.")}</small>
        </p>
      </div>
    `} ${isUsed && model.keys === "ready" && !model.storage.getItem(RECOVERY_SEEN_KEY) && html`
      <div class="account-banner can-wait">
        <p>
          <button type="button" onClick=${() => setDialog("code")}>${t("Save your recovery code")}</button>
          <small>${t("It restores your encrypted chats if you lose this device.")}</small>
        </p>
        <${IconButton} icon="close" label=${t("Dismiss")} onClick=${dismiss} />
      </div>
    `} ${dialog === "unlock" && html`<${Unlock} model=${model} onClose=${close} />`} ${dialog === "code" &&
      html`<${KeepRecoveryCode} model=${model} onClose=${close} />`}
  `;
}
