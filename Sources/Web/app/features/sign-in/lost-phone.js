// After a recovery, the offer to sign out the device that was lost.

/** @import { Session } from "../../ui/session.js" */

import { html, useState } from "preact";
import { t } from "../../lib/i18n.js";
import { useAnswer } from "../../ui/controls.js";
import { IconButton } from "../../ui/icons.js";
import { lazy } from "../../ui/lazy.js";
import { setRecovered } from "../encryption/index.js";

const LostDevice = lazy("LostDevice");

/** A device whose session has ended may still have the keys. @param {Session} session */
async function hasOtherDevices({ chat }) {
  const { devices, signed_out_devices = [] } = await chat.account.devices();
  return devices.some(({ current }) => !current) || signed_out_devices.length > 0;
}

/** Above the list of chats, until a device is signed out or the offer is dismissed. @param {{ session: Session }} props */
export function LostPhoneOffer({ session }) {
  const { hasRecovered, keys, connection } = session.account, [isOpen, setOpen] = useState(false);
  const check = async () => {
    if (!hasRecovered) return false;
    if (await hasOtherDevices(session)) return true;
    // A device that is added later is not the lost one.
    setRecovered(session, false);
    return false;
  };
  const [isNeeded] = useAnswer(check, [hasRecovered, connection]);
  return html`
    ${hasRecovered && isNeeded && keys !== "locked" && html`
      <div class="account-banner">
        <p>
          <button type="button" onClick=${() => setOpen(true)}>${t("Sign out a lost phone")}</button>
          <small>${t("If you have lost one, whoever finds it can read your chats.")}</small>
        </p>
        <${IconButton} icon="close" label=${t("Dismiss")} onClick=${() => setRecovered(session, false)} />
      </div>
    `} ${isOpen && html`<${LostDevice} session=${session} onClose=${() => setOpen(false)} />`}
  `;
}
