// The screens for the account's keys: the recovery code, unlocking a device, and creating new keys.

/** @import { Model } from "./types/page.d.ts" */

import { bind, copy, Pending, QR, submitting, useAction, useAnswer } from "./controls.js";
import { RECOVERY_SEEN_KEY } from "./encryption.js";
import { Problem, unsupportedText } from "./errors.js";
import { t } from "./i18n.js";
import { confirm, toast } from "./overlays.js";
import { html, useEffect, useLayoutEffect, useState } from "preact";
import { linkWith } from "./site.js";
import { Dialog } from "./ui.js";

/** A long code, in groups of characters. @param {{ text: string }} props */
export const Groups = ({ text }) =>
  html`<p class="secret" dir="ltr">${text.split(/[ -]/).map((group) => html`<span>${group + " "}</span>`)}</p>`;

/** @param {{ text: string, label: string }} props */
function Copy({ text, label }) {
  const [isCopied, setCopied] = useState(false);
  const onClick = () => copy(text).then(() => setCopied(true));
  return html`<button type="button" class="button quiet" onClick=${onClick}>${isCopied ? t("Copied") : label}</button>`;
}

/** @param {Model} model @param {string} text Why. @returns {Promise<string | false>} The new recovery code. */
async function replaceKeys(model, text) {
  if (!await confirm({ title: t("Create new keys?"), text, action: t("Create new keys") })) return false;
  model.storage.removeItem(RECOVERY_SEEN_KEY);
  return model.chat.encryption.replaceKeys();
}

/** @param {{ model: Model, onDone: () => void }} props */
export function RecoveryForm({ model, onDone }) {
  const [code, setCode] = useState("");
  const wrong = t("This recovery code is incorrect.");
  const [run, isBusy, problem] = useAction({ invalid_recovery_code: wrong, wrong_recovery_code: wrong });
  const restore = async () => {
    // An unlocked device takes only earlier codes, which do not replace saving the current one.
    const isCurrent = model.keys === "locked";
    await model.chat.encryption.restore(code).catch((/** @type {{ was_replaced?: boolean }} */ error) => {
      if (!error.was_replaced) throw error;
      throw new Problem(
        t("This code has been replaced. The new one is in the settings of the device that created new keys."),
      );
    });
    if (isCurrent) model.storage.setItem(RECOVERY_SEEN_KEY, "yes");
    toast(t("Your encrypted chats are unlocked."));
    onDone();
  };
  return html`
    <form class="encryption" onSubmit=${submitting(() => run(restore))}>
      <input class="field" type="text" dir="ltr" autocomplete="off" autocapitalize="characters" spellcheck=${false}
        aria-label=${t("Recovery code")} placeholder=${t("Recovery code")} ...${bind(code, setCode)} />
      ${problem}
      <button type="submit" class="button" disabled=${isBusy || !code.trim()}>${t("Unlock")}</button>
    </form>
  `;
}

/** The three ways to get keys onto a device. @param {{ model: Model, onDone: () => void }} props */
function Unlocking({ model, onDone }) {
  const [[code, confirmation], setCodes] = useState(["", ""]);
  const [run, isBusy, problem] = useAction();
  useEffect(() => {
    const controller = new AbortController();
    const unlocked = () => {
      model.storage.setItem(RECOVERY_SEEN_KEY, "yes");
      onDone();
    };
    const show = (/** @type {string[]} */ ...codes) => setCodes(codes);
    model.chat.encryption.requestKeys(show, controller).then(unlocked, () => setCodes(["", ""]));
    return () => controller.abort();
  }, []);
  const loss = t(
    "You won't be able to read earlier encrypted messages. Your contacts will see that your keys have changed.",
  );
  return html`
    <div class="encryption">
      <p class="soft">${t("Scan this with a device that has your encrypted chats, or enter your recovery code.")}</p>
      ${code && html`
        <${QR} text=${linkWith("link", code)} />
        <p class="soft small">${t("Then type this code there:")}</p>
        <p class="code" dir="ltr">${confirmation}</p>
        <${Copy} text=${linkWith("link", code)} label=${t("Copy link")} />
      `}
      <${RecoveryForm} model=${model} onDone=${onDone} />
      ${problem}
      <button type="button" class="button bad" disabled=${isBusy}
        onClick=${() => run(async () => await replaceKeys(model, loss) && onDone())}>${t("I have neither")}</button>
    </div>
  `;
}

/** @param {{ model: Model, onClose: () => void }} props */
export const Unlock = ({ model, onClose }) =>
  html`
    <${Dialog} title=${t("Unlock encrypted chats")} onClose=${onClose}>
      <${Unlocking} model=${model} onDone=${onClose} />
      <//>
  `;

/** @param {{ model: Model, code: string }} props */
function RecoveryCode({ model, code }) {
  useLayoutEffect(() => model.storage.setItem(RECOVERY_SEEN_KEY, "yes"), []);
  return html`
    <${Groups} text=${code} />
    <${Copy} text=${code} label=${t("Copy")} />
  `;
}

const codeHint = () =>
  t("Your recovery code unlocks your encrypted chats on a new device. Keep it somewhere safe: nobody can reset it for you.");

const whyReplace = () =>
  t("Do this if a device was lost or stolen. You'll get a new recovery code, and your other devices must be unlocked again.");

/** Shown after signing out a device that knew the account's secret. @param {{ model: Model, code: string, onClose: () => void }} props */
export function ReplacedCode({ model, code, onClose }) {
  const text = t(
    "That device had your encryption keys, so they were replaced. Save this new recovery code instead of the old one.",
  );
  return html`
    <${Dialog} title=${t("Recovery code")} onClose=${onClose}>
      <p>${text}</p>
      <${RecoveryCode} model=${model} code=${code} />
      <//>
  `;
}

/** @param {{ model: Model }} props */
export function EncryptionSettings({ model }) {
  const [code, setCode] = useState("");
  const [isEntering, setEntering] = useState(false);
  const [run, isBusy, problem] = useAction();
  if (model.keys === "unsupported") return html`<p class="soft">${unsupportedText()}</p>`;
  if (model.keys === "locked") return html`<${Unlocking} model=${model} onDone=${() => model.changed()} />`;
  /** @param {string} label @param {() => unknown} action */
  const button = (label, action, kind = "quiet") =>
    html`<button type="button" class="button ${kind}" disabled=${isBusy} onClick=${() =>
      run(action)}>${label}</button>`;
  return html`
    <div class="encryption">
      <p class="soft">${codeHint()}</p>
      ${code
        ? html`<${RecoveryCode} model=${model} key=${code} code=${code} />`
        : button(t("Show recovery code"), () => model.chat.encryption.recoveryCode().then(setCode), "")}
      ${isEntering
        ? html`<${RecoveryForm} model=${model} onDone=${() => setEntering(false)} />`
        : button(t("Enter an earlier recovery code"), () => setEntering(true))}
      ${button(t("Create new keys"), async () => setCode(await replaceKeys(model, whyReplace()) || code), "bad")}
      ${problem}
    </div>
  `;
}

/** Whether signing out would delete the only copy of the keys. @param {Model} model */
export async function hasOnlyKeys({ chat, keys, hasEncryptedChats, state }) {
  if (keys !== "ready" || !hasEncryptedChats) return false;
  return state !== "online" || (await devicesWithKeys(chat)).length <= 1;
}

/** The IDs of the user's unlocked devices; none if the lookup fails. @param {Model["chat"]} chat @returns {Promise<string[]>} */
export async function devicesWithKeys(chat) {
  const response = await chat.request("POST", "/v1/encryption/devices", { user_ids: [chat.user_id] }).catch(() => {});
  /** @type {{ device_id: string, certificate?: string }[]} */
  const devices = response?.users[0]?.devices ?? [];
  return devices.filter(({ certificate }) => certificate).map(({ device_id }) => device_id);
}

/** @param {{ model: Model, onSignOut?: () => void, onClose: () => void }} props */
export function KeepRecoveryCode({ model, onSignOut, onClose }) {
  const [code] = useAnswer(() => model.chat.encryption.recoveryCode());
  return html`
    <${Dialog} title=${t("Recovery code")} onClose=${onClose}>
      <p class="soft">${codeHint()}</p>
      ${code ? html`<${RecoveryCode} model=${model} code=${code} />` : html`<${Pending} response=${code} />`}
      ${onSignOut &&
        html`<button type="button" class="button bad" onClick=${() => onSignOut()}>${t("Sign out")}</button>`}
    <//>
  `;
}
