// On iOS, an app on the Home Screen shares no storage with the browser, and links always open in the browser. So that
// nobody ends up with a second account, the browser prepares a way to sign in, and the app offers it first.

/** @import { Session } from "../../ui/session.js" */

import { html, useState } from "preact";
import { t } from "../../lib/i18n.js";
import { passkeyEvents } from "../../lib/passkey-events.js";
import { linkWith, withKey } from "../../lib/site.js";
import { Copy, useAnswer } from "../../ui/controls.js";
import { Dialog } from "../../ui/dialog.js";
import { IconButton } from "../../ui/icons.js";
import { canAddPasskey, passkeysOf } from "./account.js";
import { AddPasskey } from "./add-passkey.js";

const OFFERED_KEY = "martlet home screen";

/** Only Apple's browsers have this property, and a Mac has no touch screen. */
const standalone = navigator.maxTouchPoints ? Reflect.get(navigator, "standalone") : undefined;
export const isIOSApp = standalone === true, isIOSBrowser = standalone === false;

/** The steps of the move. @param {{ session: Session }} props */
export function HomeScreenSteps({ session }) {
  const { chat, account } = session;
  const [passkeys, reload] = useAnswer(() => passkeysOf(chat));
  // Safari copies only during the tap itself, so the code must be there before.
  const [code] = useAnswer(() => chat.encryption.recoveryCode(), [account.keys]);
  const onAdded = () => {
    passkeyEvents.dispatchEvent(new Event("change"));
    return reload();
  };
  const prepare = passkeys?.some(({ unlocks }) => unlocks)
    ? t("Your passkey is ready.")
    : code === null
    ? t("Set a username and password in Settings.")
    : t("Add a passkey, or copy your recovery code.");
  return html`
    <p class="soft">${t("The app on your Home Screen starts signed out. These steps keep your account and chats.")}</p>
    <ol class="steps">
      <li>
        <p>${prepare}</p>
        ${code && passkeys?.length === 0 && canAddPasskey(session) &&
          html`<${AddPasskey} chat=${chat} onAdded=${onAdded} />`}
        ${code && html`<${Copy} text=${code} label=${t("Copy recovery code")} />`}
      </li>
      <li>${t("In the browser's Share menu, choose “Add to Home Screen”.")}</li>
      <li>${t("Open the new app and sign in. Don't create a new account.")}</li>
    </ol>
  `;
}

/** Above the list of chats, until it is dismissed. @param {{ session: Session }} props */
export function HomeScreenOffer({ session }) {
  const { chat, storage } = session;
  const [isOpen, setOpen] = useState(false);
  const [isDismissed, setDismissed] = useState(!!storage.getItem(OFFERED_KEY));
  // A backend's user has no login, and signs in through its own application.
  const [login] = useAnswer(() => chat.account.login(), [session.account.connection]);
  const dismiss = () => {
    storage.setItem(OFFERED_KEY, "dismissed");
    setDismissed(true);
  };
  const title = t("Add to Home Screen");
  return html`
    ${login && !isDismissed && html`
      <div class="account-banner can-wait">
        <p>
          <button type="button" onClick=${() => setOpen(true)}>${title}</button>
          <small>${t("Get notifications, and keep your account.")}</small>
        </p>
        <${IconButton} icon="close" label=${t("Dismiss")} onClick=${dismiss} />
      </div>
    `}
    ${isOpen && html`
      <${Dialog} title=${title} onClose=${() => setOpen(false)}>
        <${HomeScreenSteps} session=${session} />
        <//>
    `}
  `;
}

/** Shown with an invite in the browser, whose user may be signed in only in the app. @param {{ invite: string }} props */
export const InviteForApp = ({ invite }) =>
  html`
    <p class="soft small">${t(
      "Already have the app on your Home Screen? Copy the link, and paste it there under New chat.",
    )}</p>
    <${Copy} text=${linkWith("invite", withKey(invite))} label=${t("Copy link")} />
  `;
