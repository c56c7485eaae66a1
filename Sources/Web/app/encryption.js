// What the page shows of encryption: notices between the messages, and banners if the user has to act.

/** @import { Message, SecurityNotice } from "../sdk/martlet-types.d.ts" */
/** @import { Model, Talk } from "./types/page.d.ts" */

import { explainedIn, noteArrivals } from "./arrivals.js";
import { unsupportedText } from "./errors.js";
import { formatDate, formatList, plural, t } from "./i18n.js";
import { lazy } from "./lazy.js";
import { toastError } from "./overlays.js";
import { html, useEffect, useState } from "preact";
import { Icon, IconButton } from "./ui.js";

const NAMED_MAX = 4;
const WAITING_POLL_MS = 4_000;
const Unlock = lazy("Unlock"), SafetyNumber = lazy("SafetyNumber"), KeepRecoveryCode = lazy("KeepRecoveryCode");
const WaitingMembers = lazy("WaitingMembers");
/** Set once the user has seen or entered the recovery code, or has dismissed the reminder. */
export const RECOVERY_SEEN_KEY = "martlet recovery seen";

/** @param {Model} model @param {string[]} ids */
export const namesOf = (model, ids) =>
  ids.length > NAMED_MAX ? plural(ids.length, "{count} person", "{count} people") : formatList(ids.map(model.name));

/** @param {Model} model @param {SecurityNotice} notice */
function noticeText(model, { kind, user_ids }) {
  const others = user_ids.filter((id) => id !== model.me), people = namesOf(model, others);
  if (kind === "readers_added") {
    return t("End-to-end encrypted. New messages can also be read by: {people}", { people });
  }
  if (kind === "readers_refused") {
    return t("Joined without being let in, and can't read your messages: {people}", { people });
  }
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

/** Returns a function that gives the notices after each message. @param {Model} model @param {Talk} talk */
export function noticesOf(model, talk) {
  /** @type {SecurityNotice[]} */
  const notices = talk.security?.notices ?? [], isKnown = explainedIn(talk);
  return (/** @type {Message} */ { seq }) =>
    notices.flatMap((notice, index) => {
      const isHere = notice.seq === seq || notice.seq > seq && !talk.hasNewer && seq === talk.messages.at(-1)?.seq;
      return isHere && !isKnown(notice) ? [Line(noticeText(model, notice), "security " + index)] : [];
    });
}

/** Says that a chat is not encrypted, and why if that is known. @param {Model} model @param {{ hooks?: boolean, partly_able?: string[] }} state */
export function whyPlain(model, { hooks, partly_able = [] }) {
  const reason = hooks
    ? t("Chats with webhooks can't be encrypted.")
    : partly_able.length && t("Uses an app without encryption: {people}", { people: namesOf(model, partly_able) });
  return [t("This chat is not end-to-end encrypted."), reason].filter(Boolean).join("\n");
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
    : Line(whyPlain(model, talk.security), "plain", "unlocked");
}

/** @param {{ model: Model, talk: Talk }} props */
export function EncryptionBanner({ model, talk }) {
  const [dialog, setDialog] = useState(/** @type {{ Screen: unknown, user_id?: string } | null} */ (null));
  const isOnline = model.state === "online";
  useEffect(() => void (isOnline && model.loadSecurity(talk)), [
    isOnline,
    talk.securityChanges,
    talk.encrypted,
    model.keys,
    // Any message or event can end a promise of encryption.
    talk.security?.by_default && talk.last_seq,
  ]);
  const { waiting = [], unable = [], changed = [], by_default } = talk.security ?? {};
  // A commit causes no frame, so nothing announces that a member has let somebody in.
  const isAwaited = isOnline && waiting.length > unable.length;
  useEffect(() => {
    const timer = isAwaited
      ? setInterval(() => document.hidden || model.loadSecurity(talk), WAITING_POLL_MS)
      : undefined;
    return () => clearInterval(timer);
  }, [isAwaited, talk]);
  // The server chooses a notice's place among the messages, so a banner shows it until it is acknowledged.
  /** @type {SecurityNotice[]} */
  const pending = talk.security?.notices.filter((/** @type {SecurityNotice} */ notice) => notice.pending) ?? [];
  noteArrivals(talk);
  const explained = pending.filter(explainedIn(talk));
  const unseen = pending.find((notice) =>
    !explained.includes(notice) && (talk.isFresh || notice.kind !== "readers_added")
  );
  useEffect(() => void (explained.length && model.acknowledge(talk, explained).catch(() => {})), [
    explained.length,
    talk,
  ]);
  const close = () => {
    setDialog(null);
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
        () => setDialog({ Screen: Unlock }),
      );
    }
    if (changed.length) {
      const text = t("The encryption keys of {people} have changed.", { people: model.name(changed[0]) });
      return banner(text, t("Review"), () => setDialog({ Screen: SafetyNumber, user_id: changed[0] }));
    }
    const action = unseen?.kind === "keys_changed" && unseen.user_ids.some((id) => id !== model.me)
      ? t("Accept")
      : t("OK");
    const acknowledge = () => model.acknowledge(talk, [unseen]).catch(toastError);
    return [unseen && banner(noticeText(model, unseen), action, acknowledge), admission()];
  };
  const admission = () => {
    if (waiting.includes(model.me)) {
      return banner(t("A member has to let you in before you can read or send messages."));
    }
    const people = namesOf(model, waiting);
    if (!waiting.length) return undefined;
    if (unable.length === waiting.length) return banner(t("No app that supports encryption: {people}", { people }));
    const text = t("Waiting to read this encrypted chat: {people}", { people });
    return waiting.length === 1
      ? banner(text, t("Let in"), admit)
      : banner(text, t("Review"), () => setDialog({ Screen: WaitingMembers }));
  };
  return html`${current()}${
    dialog && html`<${dialog.Screen} model=${model} talk=${talk} user_id=${dialog.user_id} onClose=${close} />`
  }`;
}

/** Above the list of chats, until it is dismissed. @param {{ model: Model }} props */
export function NewDevicesBanner({ model }) {
  const devices = model.newDevices;
  if (!devices.length) return null;
  const time = formatDate(Math.max(...devices.map(({ timestamp }) => timestamp)), {
    dateStyle: "medium",
    timeStyle: "short",
  });
  const text = devices.some(({ has_keys }) => has_keys)
    ? t("A new device can read your chats ({time}). If it isn't yours, sign it out in Settings.", { time })
    : t("A new device has signed in ({time}). If it isn't yours, sign it out in Settings.", { time });
  const dismiss = () =>
    model.chat.encryption.acknowledgeDevices(devices.map(({ device_id }) => device_id))
      .then(() => model.loadNewDevices(), toastError);
  return html`
    <div class="account-banner warns" role="alert">
      <p>${text}</p>
      <${IconButton} icon="close" label=${t("Dismiss")} onClick=${dismiss} />
    </div>
  `;
}

/** Above the list of chats: asks to unlock this device, or to save the recovery code. @param {{ model: Model }} props */
export function KeysBanner({ model }) {
  const [dialog, setDialog] = useState("");
  const isUsed = model.hasEncryptedChats;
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
