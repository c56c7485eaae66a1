// The screens of end-to-end encryption: a chat's switch, safety numbers, the recovery code, and unlocking a device.

/** @import { Model, Talk } from "./types/page.d.ts" */

import { bind, copy, Pending, QR, submitting, Switch, useAction, useAnswer } from "./controls.js";
import { namesOf } from "./encryption.js";
import { unsupportedText } from "./errors.js";
import { t } from "./i18n.js";
import { confirm, toast } from "./overlays.js";
import { html, useEffect, useState } from "./preact.js";
import { rightsIn } from "./rights.js";
import { linkWith } from "./site.js";
import { Dialog, Icon, Name } from "./ui.js";

/** @param {{ text: string }} props */
const Groups = ({ text }) =>
  html`<p class="secret" dir="ltr">${text.split(/[ -]/).map((group) => html`<span>${group + " "}</span>`)}</p>`;

/** The switch and the safety numbers in a chat's info panel. @param {{ model: Model, talk: Talk }} props */
export function ChatEncryption({ model, talk }) {
  const { chat } = model;
  const [state, load] = useAnswer(() => chat.encryption.conversation(talk, { check: true }), [talk.encrypted]);
  const [run, isBusy, problem] = useAction();
  const [dialog, setDialog] = useState("");
  const { unable = [], partly_able = [], readers = [], hooks } = state ?? {};
  const people = namesOf(model, unable.length ? unable : partly_able);
  const obstacle = model.keys === "unsupported"
    ? unsupportedText()
    : model.keys === "locked"
    ? t("Unlock encrypted chats on this device to read and send messages.")
    : hooks
    ? t("Chats with webhooks can't be encrypted.")
    : unable.length
    ? t("No app that supports encryption: {people}", { people })
    : talk.kind === "group" && !rightsIn(model, talk).canEditInfo && t("Only admins can do this.");
  const turnOn = async () => {
    const text = t("This can't be undone. Bots, webhooks and apps without encryption won't work in this chat.") +
      (partly_able.length ? " " + t("This affects: {people}", { people }) : "");
    if (!await confirm({ title: t("Turn on end-to-end encryption?"), text, action: t("Turn on") })) {
      return model.changed();
    }
    await run(() =>
      chat.encrypt(talk.kind === "group" ? talk : { user_id: talk.peer_id }).then(() => talk.encrypted = true)
    );
    model.changed();
  };
  const others = readers.filter((/** @type {string} */ id) => id !== model.me);
  const note = talk.encrypted
    ? t("Only the people in this chat can read its messages.")
    : obstacle || t("This chat is not end-to-end encrypted.");
  /** @param {string} id */
  const row = (id) =>
    html`
      <li
        key=${id}><button type="button" class="person" onClick=${() => setDialog(id)}><b><${Name} text=${model.name(
          id,
        )} /></b></button></li>
    `;
  return html`
    <${Switch} icon="lock" label=${t("End-to-end encryption")} note=${note} isOn=${!!talk.encrypted || isBusy}
      isDisabled=${!!(talk.encrypted || obstacle || isBusy) || state === undefined} onPick=${turnOn} />
    ${problem}
    ${others.length > 0 && html`
      <button type="button" class="item" onClick=${() => setDialog(talk.kind === "group" ? " " : others[0])}>
        <${Icon} name="check" /><span>${t("Safety number")}</span>
      </button>
    `}
    ${dialog === " "
      ? html`
        <${Dialog} title=${t("Who can read this chat")} onClose=${() => setDialog("")}>
          <ul class="lines">${others.map(row)}</ul>
          <//>
      `
      : dialog && html`<${SafetyNumber} model=${model} user_id=${dialog} onClose=${() => (setDialog(""), load())} />`}
  `;
}

/** @param {{ model: Model, user_id: string, onClose: () => void }} props */
export function SafetyNumber({ model, user_id, onClose }) {
  const { encryption } = model.chat, name = model.name(user_id);
  const [safety, load] = useAnswer(() => encryption.safetyNumber(user_id));
  const [run, , problem] = useAction();
  /** @param {boolean} isVerified */
  const mark = (isVerified) => run(() => encryption.verify(user_id, safety?.number ?? "", isVerified).finally(load));
  return html`
    <${Dialog} title=${t("Safety number")} onClose=${onClose}>
      <${Pending} response=${safety} />
      ${safety && html`
        ${safety.changed &&
          html`<p class="error">${t("The encryption keys of {people} have changed.", { people: name })}</p>`}
        <${Groups} text=${safety.number} />
        <p class="soft">${t(
          "Compare this number with {name}, in person or on a call. If it's the same, nobody is in between.",
          { name },
        )}</p>
        <${Switch} label=${t("Verified")} isOn=${safety.verified} onPick=${mark} />
        ${safety.changed &&
          html`<button type="button" class="button quiet" onClick=${() => mark(false).then(onClose)}>${
            t("Accept without verifying")
          }</button>`}
      `}
      ${problem}
    <//>
  `;
}

/** @param {Model} model @param {string} text Why. @returns {Promise<string | false>} The new recovery code. */
const replaceKeys = async (model, text) =>
  await confirm({ title: t("Create new keys?"), text, action: t("Create new keys") }) &&
  model.chat.encryption.replaceKeys();

/** @param {{ model: Model, onDone: () => void }} props */
function RecoveryForm({ model, onDone }) {
  const [code, setCode] = useState("");
  const wrong = t("This recovery code is incorrect.");
  const [run, isBusy, problem] = useAction({ invalid_recovery_code: wrong, wrong_recovery_code: wrong });
  const restore = async () => {
    await model.chat.encryption.restore(code);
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
  const [code, setCode] = useState("");
  const [run, isBusy, problem] = useAction();
  useEffect(() => {
    const controller = new AbortController();
    model.chat.encryption.requestKeys(setCode, controller).then(onDone, () => setCode(""));
    return () => controller.abort();
  }, []);
  const loss = t(
    "You won't be able to read earlier encrypted messages. Your contacts will see that your keys have changed.",
  );
  return html`
    <div class="encryption">
      <p class="soft">${t("Scan this with a device that has your encrypted chats, or enter your recovery code.")}</p>
      ${code && html`<${QR} text=${linkWith("link", code)} />`}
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

/** @param {{ code: string }} props */
function RecoveryCode({ code }) {
  const [isCopied, setCopied] = useState(false);
  return html`
    <${Groups} text=${code} />
    <button type="button" class="button quiet" onClick=${() => copy(code).then(() => setCopied(true))}>${isCopied
      ? t("Copied")
      : t("Copy")}</button>
  `;
}

const codeHint = () =>
  t("Your recovery code unlocks your encrypted chats on a new device. Keep it somewhere safe: nobody can reset it for you.");

const whyReplace = () =>
  t("Do this if a device was lost or stolen. You'll get a new recovery code, and your other devices must be unlocked again.");

/** Shown after signing out a device that knew the account's secret. @param {{ model: Model }} props */
export function StolenDevice({ model }) {
  const [code, setCode] = useState("");
  const [run, isBusy, problem] = useAction();
  const replace = () => run(async () => setCode(await replaceKeys(model, whyReplace()) || ""));
  if (code) {
    return html`
      <div class="encryption">
        <p class="soft">${codeHint()}</p>
        <${RecoveryCode} code=${code} />
      </div>
    `;
  }
  return html`
    <div class="encryption" role="status">
      <p class="soft">${t("That device had your encryption keys. If it was lost or stolen, create new ones.")}</p>
      <button type="button" class="button bad" disabled=${isBusy} onClick=${replace}>${t("Create new keys")}</button>
      ${problem}
    </div>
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
        ? html`<${RecoveryCode} key=${code} code=${code} />`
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
export async function hasOnlyKeys({ chat, keys, talks, state }) {
  if (keys !== "ready" || ![...talks.values()].some(({ encrypted }) => encrypted)) return false;
  return state !== "online" || (await devicesWithKeys(chat)).length <= 1;
}

/** The IDs of the user's unlocked devices; none if the lookup fails. @param {Model["chat"]} chat @returns {Promise<string[]>} */
export async function devicesWithKeys(chat) {
  const response = await chat.request("POST", "/v1/encryption/devices", { user_ids: [chat.user_id] }).catch(() => {});
  /** @type {{ device_id: string, certificate?: string }[]} */
  const devices = response?.users[0]?.devices ?? [];
  return devices.filter(({ certificate }) => certificate).map(({ device_id }) => device_id);
}

/** @param {{ model: Model, onSignOut: () => void, onClose: () => void }} props */
export function KeepRecoveryCode({ model, onSignOut, onClose }) {
  const [code] = useAnswer(() => model.chat.encryption.recoveryCode());
  return html`
    <${Dialog} title=${t("Recovery code")} onClose=${onClose}>
      <p class="soft">${codeHint()}</p>
      ${code ? html`<${RecoveryCode} code=${code} />` : html`<${Pending} response=${code} />`}
      <button type="button" class="button bad" onClick=${() => onSignOut()}>${t("Sign out")}</button>
    <//>
  `;
}
