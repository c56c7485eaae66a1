// Letting another device in. Anybody can send a link to this page, so a link alone is never enough: the user must also
// type the code that the other device shows, or have scanned it in order to link it.

/** @import { Chat } from "../../../sdk/martlet-types.d.ts" */

import { html, useState } from "preact";
import { t } from "../../lib/i18n.js";
import { bind, submitting, useAction } from "../../ui/controls.js";
import { Field } from "../../ui/field.js";

/**
 * @param {object} props
 * @param {Chat} props.chat
 * @param {string} [props.link] A link's code with its key. The code is "keys" for a device that is signed in but locked.
 * @param {boolean} [props.isSeen] The page's camera has read it off the other device.
 * @param {() => void} [props.onDone]
 */
export function Approve({ chat, link, isSeen, onDone }) {
  const [typed, setTyped] = useState("");
  const [isDone, setDone] = useState(false);
  const wrong = t("This code is incorrect or has expired.");
  const [run, isBusy, problem] = useAction({ not_found: wrong, gone: wrong, wrong_confirmation: wrong });
  const [code, key] = link?.split("#") ?? [], isUnlocking = code === "keys";
  const approve = async () => {
    await (link
      ? chat.account.approve(link, isSeen ? {} : { confirmation: typed })
      : chat.account.approve(typed.split("#")[0].trim()));
    setDone(true);
    onDone?.();
  };
  if (isDone) {
    const text = isUnlocking
      ? t("The other device can now read your encrypted chats.")
      : t("The new device is signed in.");
    return html`<p class="good">${text}</p>`;
  }
  const access = isUnlocking
    ? t("This gives another device all your encrypted chats and your recovery code.")
    : key
    ? t("This gives another device your account, all your chats and your recovery code.")
    : t("This gives another device your account.");
  const how = isSeen
    ? t("Continue only if you have scanned the screen of your own device.")
    : link
    ? t("Type the code that it shows. Continue only if it's your own device and it's in front of you.")
    : t("Open this page on the new device and choose “I have an account”. Then scan its code or type it here.");
  const label = t("Code on the new device");
  return html`
    <form class="approve" onSubmit=${submitting(() => run(approve))}>
      ${!isSeen &&
        html`<label>${t("Link a device")}<${Field} type="text" dir="ltr" placeholder=${label} 
        aria-label=${t("Link a device")} limit=${{ characters: 256 }}
        autocomplete="off" autocapitalize="off" spellcheck=${false} ...${bind(typed, setTyped)} /></label>`}
      <p class="soft small">${how}</p>
      <p class="small"><b>${access}</b> ${!isSeen && t("Never type a code that somebody has sent you.")}</p>
      ${problem}
      <button type="submit" class="button" disabled=${isBusy || !isSeen && !typed.trim()}>
        ${isUnlocking ? t("Unlock the other device") : t("Link device")}
      </button>
    </form>
  `;
}
