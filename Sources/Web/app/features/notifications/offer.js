// The banner that offers notifications.

/** @import { Notifier } from "./notifications.js" */

import { html, useState } from "preact";
import { t } from "../../lib/i18n.js";
import { IconButton } from "../../ui/icons.js";
import { toastError } from "../../ui/overlays.js";

/** Above the list of chats, until the user has decided. @param {{ notifier: Notifier }} props */
export function NotificationsOffer({ notifier }) {
  const [, redraw] = useState({});
  /** @param {boolean} isOn */
  const turn = (isOn) => notifier.turn(isOn).catch((error) => isOn && toastError(error)).finally(() => redraw({}));
  return notifier.isUndecided && html`
    <div class="account-banner can-wait">
      <p>
        <button type="button" onClick=${() => turn(true)}>${t("Turn on notifications")}</button>
        <small>${t("So that you don't miss new messages.")}</small>
      </p>
      <${IconButton} icon="close" label=${t("Dismiss")} onClick=${() => turn(false)} />
    </div>
  `;
}
