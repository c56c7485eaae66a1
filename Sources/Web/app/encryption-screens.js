// The encryption screens of one chat: its switch, safety numbers, and what to do about unreadable messages.

/** @import { Message } from "../sdk/martlet-types.d.ts" */
/** @import { Model, Talk } from "./types/page.d.ts" */

import { Pending, Switch, useAction, useAnswer } from "./controls.js";
import { namesOf, whyPlain } from "./encryption.js";
import { unsupportedText } from "./errors.js";
import { t } from "./i18n.js";
import { confirm } from "./overlays.js";
import { html, useState } from "preact";
import { Groups, RecoveryForm } from "./recovery-screens.js";
import { rightsIn } from "./rights.js";
import { Dialog, Icon, Name } from "./ui.js";

/** The switch and the safety numbers in a chat's info panel. @param {{ model: Model, talk: Talk }} props */
export function ChatEncryption({ model, talk }) {
  const { chat } = model;
  const [state, load] = useAnswer(() => chat.encryption.conversation(talk, { check: true }), [talk.encrypted]);
  const [run, isBusy, problem] = useAction();
  const [dialog, setDialog] = useState("");
  const { unable = [], readers = [], hooks } = state ?? {};
  const obstacle = model.keys === "unsupported"
    ? unsupportedText()
    : model.keys === "locked"
    ? t("Unlock encrypted chats on this device to read and send messages.")
    : hooks
    ? t("Chats with webhooks can't be encrypted.")
    : unable.length
    ? t("No app that supports encryption: {people}", { people: namesOf(model, unable) })
    : talk.kind === "group" && !rightsIn(model, talk).canEditInfo && t("Only admins can do this.");
  const turnOn = async () => {
    const text = t("This can't be undone. Bots, webhooks and apps without encryption won't work in this chat.");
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
    : obstacle || whyPlain(model, state ?? {});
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
  const mark = (isVerified) =>
    run(() => encryption.verify(user_id, safety?.number ?? "", isVerified).then(model.recheckSenders).finally(load));
  return html`
    <${Dialog} title=${t("Safety number")} onClose=${onClose}>
      <${Pending} response=${safety} />
      ${safety && html`
        ${safety.changed &&
          html`
            <p class="error">${t("The encryption keys of {people} have changed.", { people: name })}</p>
            <p class="soft">${t(
              "This also happens when somebody signs out one of their devices or loses their keys.",
            )}</p>
          `}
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

/** @param {{ model: Model, talk: Talk, message: Message, onClose: () => void }} props `message` is the first unreadable one. */
export function MissingMessages({ model, talk, message, onClose }) {
  const ask = () => {
    model.send(talk, t("I couldn't read the messages from here on. Could you send them again?"), { reply_to: message });
    onClose();
  };
  return html`
    <${Dialog} title=${t("Unreadable messages")} onClose=${onClose}>
      <p class="soft">${t("If your keys were replaced, your earlier recovery code opens the messages from before.")}</p>
      <${RecoveryForm} model=${model} onDone=${onClose} />
      ${!rightsIn(model, talk).readOnly && html`
        <p class="soft">${t("Messages that never reached one of your unlocked devices can only be sent again.")}</p>
        <button type="button" class="button quiet" onClick=${ask}>${t("Ask to send them again")}</button>
      `}
    <//>
  `;
}

/** Lets members in one by one, since the server may have listed a stranger among them. @param {{ model: Model, talk: Talk, onClose: () => void }} props */
export function WaitingMembers({ model, talk, onClose }) {
  const { waiting = [], unable = [] } = talk.security ?? {};
  const [run, isBusy, problem] = useAction();
  /** @param {string} id */
  const admit = async (id) => {
    await model.chat.encryption.admit(talk, id);
    await model.loadSecurity(talk);
    if (!talk.security.waiting.length) onClose();
  };
  /** @param {string} id */
  const row = (id) =>
    html`
      <li key=${id}>
        <span><b><${Name} text=${model.name(id)} /></b>${unable.includes(id) &&
          html`<small>${t("No app that supports encryption")}</small>`}</span>
        ${!unable.includes(id) &&
          html`<button type="button" class="button quiet" disabled=${isBusy} onClick=${() => run(() => admit(id))}>${
            t("Let in")
          }</button>`}
      </li>
    `;
  return html`
    <${Dialog} title=${t("Waiting to be let in")} onClose=${onClose}>
      <ul class="lines">${waiting.map(row)}</ul>
      ${problem}
    <//>
  `;
}
