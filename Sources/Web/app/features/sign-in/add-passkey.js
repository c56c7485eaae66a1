// The button that adds a passkey.

/** @import { Chat, Passkey } from "../../../sdk/martlet-types.d.ts" */

import { html } from "preact";
import { t } from "../../lib/i18n.js";
import { useAction } from "../../ui/controls.js";
import { toast } from "../../ui/overlays.js";
import { deviceName } from "./device-name.js";

/** @param {{ chat: Chat, onAdded: (passkey: Passkey) => unknown }} props */
export function AddPasskey({ chat, onAdded }) {
  const [run, isBusy, problem] = useAction({ gone: t("That took too long. Please try again.") });
  const add = async () => {
    const passkey = await chat.passkeys.add({ name: deviceName(), user_name: chat.me.username ?? chat.me.name });
    await onAdded(passkey);
    if (passkey.unlocks) toast(t("Your passkey is ready."));
    else {toast(t("This passkey signs you in, but can't unlock your encrypted chats. Keep your recovery code."), {
        stays: true,
      });}
  };
  return html`
    <button type="button" class="button" disabled=${isBusy} onClick=${() => run(add)}>${t("Add a passkey")}</button>
    ${problem}
  `;
}
