// The banners and prompts about the account's devices, archive and recovery code.

/** @import { Session } from "../../ui/session.js" */

import { html, useState } from "preact";
import { formatDate, t } from "../../lib/i18n.js";
import { hasEncryptedChats } from "../../state/conversations.js";
import { IconButton } from "../../ui/icons.js";
import { lazy } from "../../ui/lazy.js";
import { toastError } from "../../ui/overlays.js";
import { closeReplacedCode, dismissFullArchive, loadNewDevices } from "./actions.js";

const Unlock = lazy("Unlock"), UnlockRequest = lazy("UnlockRequest"), ReplacedCode = lazy("ReplacedCode");

/** Above the list of chats, until it is dismissed. @param {{ session: Session }} props */
export function NewDevicesBanner({ session }) {
  const devices = session.account.newDevices;
  if (!devices.length) return null;
  const time = formatDate(Math.max(...devices.map(({ timestamp }) => timestamp)), {
    dateStyle: "medium",
    timeStyle: "short",
  });
  const text = devices.some(({ has_keys }) => has_keys)
    ? t("A new device can read your chats ({time}). If it isn't yours, sign it out in Settings.", { time })
    : t("A new device has signed in ({time}). If it isn't yours, sign it out in Settings.", { time });
  const dismiss = () =>
    session.chat.encryption.acknowledgeDevices(devices.map(({ device_id }) => device_id))
      .then(() => loadNewDevices(session), toastError);
  return html`
    <div class="account-banner warns" role="alert">
      <p>${text}</p>
      <${IconButton} icon="close" label=${t("Dismiss")} onClick=${dismiss} />
    </div>
  `;
}

/** Above the list of chats, until it is dismissed or the page is loaded again. @param {{ session: Session }} props */
export const FullArchiveBanner = ({ session }) =>
  session.account.archive === "full" && html`
    <div class="account-banner warns" role="alert">
      <p>${t(
        "The server has no room to back up more of your encrypted messages. A new device may not show the latest ones. Tell your administrator.",
      )}</p>
      <${IconButton} icon="close" label=${t("Dismiss")} onClick=${() => dismissFullArchive(session)} />
    </div>
  `;

/** Above the list of chats: asks to unlock this device. @param {{ session: Session }} props */
export function KeysBanner({ session }) {
  const [isOpen, setOpen] = useState(false);
  const { keys, offeredCode, encryptsByDefault } = session.account;
  const isUsed = offeredCode || encryptsByDefault || hasEncryptedChats(session.state.conversations);
  const hint = offeredCode
    ? t("Your recovery code was changed on another device.")
    : t("Use another device, a passkey or your recovery code.");
  return html`
    ${isUsed && keys === "locked" && html`
      <div class="account-banner">
        <p>
          <button type="button" onClick=${() => setOpen(true)}>${t("Unlock encrypted chats")}</button>
          <small>${hint}</small>
        </p>
      </div>
    `} ${isOpen && html`<${Unlock} session=${session} onClose=${() => setOpen(false)} />`}
  `;
}

/** Above every screen, while another device asks to be unlocked. @param {{ session: Session }} props */
export function UnlockPrompt({ session }) {
  const [closed, setClosed] = useState(/** @type {string[]} */ ([]));
  const request = session.account.keyRequests.find((each) => !closed.includes(JSON.stringify(each)));
  const key = JSON.stringify(request);
  return request &&
    html`<${UnlockRequest} key=${key} session=${session} request=${request} onClose=${() =>
      setClosed([...closed, key])} />`;
}

/** Above every screen, when this device has replaced the recovery code. @param {{ session: Session }} props */
export const ReplacedCodePrompt = ({ session }) =>
  session.account.replacedCode &&
  html`<${ReplacedCode} session=${session} onClose=${() => closeReplacedCode(session)} />`;
