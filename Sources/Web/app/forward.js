// Forwards messages to chats, and to people with whom there is no chat yet.

/** @import { Message } from "../sdk/martlet-types.d.ts" */
/** @import { Model, Talk } from "./types/page.d.ts" */

import { formatList, t } from "./i18n.js";
import { placeOf } from "./model.js";
import { matchesName } from "./names.js";
import { confirm, toast, toastError } from "./overlays.js";
import { Check, SearchField, usePeople, walk } from "./people.js";
import { html, useState } from "preact";
import { rightsIn } from "./rights.js";
import { ChatAvatar, Dialog, Name, SendButton, Username } from "./ui.js";

const ROWS_MAX = 60;

/** @param {Model} model @param {Message[]} messages @param {Talk} talk @param {boolean} require_encryption */
async function forwardAll(model, messages, talk, require_encryption) {
  for (const message of messages) {
    const sent = model.chat.forward(message, placeOf(talk), { require_encryption }).catch(
      toastError,
    );
    // The outbox keeps texts in order, but a message joins it only once its files are copied.
    if (message.media?.length) await sent;
  }
}

/** The chats that are not encrypted, and would not become so with a message. @param {Model} model @param {Talk[]} talks */
async function plainAmong(model, talks) {
  /** @param {Talk} talk */
  const isPlain = async (talk) => {
    if (talk.encrypted) return false;
    const state = await model.chat.encryption.conversation(placeOf(talk)).catch(() => undefined);
    return !state?.encrypted && !state?.by_default;
  };
  const arePlain = await Promise.all(talks.map(isPlain));
  return talks.filter((_, index) => arePlain[index]);
}

/** @param {Model} model @param {Talk[]} talks */
const confirmPlain = (model, talks) =>
  confirm({
    title: t("Forward without encryption?"),
    text: t("Not end-to-end encrypted: {names}", { names: formatList(talks.map((talk) => model.title(talk))) }),
    action: t("Forward"),
  });

/** @param {{ model: Model, messages: Message[], onSent: () => void, onOpen: (talk: Talk) => void, onClose: () => void }} props */
export function Forward({ model, messages, onSent, onOpen, onClose }) {
  const [text, setText] = useState("");
  const [chosen, setChosen] = useState(/** @type {Talk[]} */ ([]));
  const { people, isDone } = usePeople(model, text);
  const chats = [...model.listed(), ...model.listed(true)].filter((talk) => matchesName(model.title(talk), text));
  const talks = [
    ...new Set([...chats, ...people.map(({ user_id }) => model.withPerson(user_id)), ...(text ? [] : chosen)]),
  ]
    .filter((talk) => !rightsIn(model, talk).readOnly).slice(0, ROWS_MAX);
  /** @param {Talk} talk */
  const toggle = (talk) =>
    setChosen(chosen.includes(talk) ? chosen.filter((other) => other !== talk) : [...chosen, talk]);
  const names = formatList(chosen.map((talk) => model.title(talk)));
  const isSecret = messages.some(({ encrypted }) => encrypted);
  const send = async () => {
    const plain = isSecret ? await plainAmong(model, chosen) : [];
    if (plain.length && !await confirmPlain(model, plain)) return;
    for (const talk of chosen) forwardAll(model, messages, talk, isSecret && !plain.includes(talk));
    onClose();
    onSent();
    if (chosen.length === 1) onOpen(chosen[0]);
    else toast(t("Forwarding to {names}", { names }));
  };
  /** @param {Talk} talk */
  const row = (talk) =>
    html`
      <li key=${talk.conversation_id} aria-label=${model.title(talk)}>
        <button type="button" class="row" aria-pressed=${chosen.includes(talk)} onClick=${() => toggle(talk)}>
          <span class="name"><${Name} text=${model.title(talk)} /></span>
          <span class="preview">${talk.peer_id
            ? html`<${Username} person=${model.chat.person(talk.peer_id)} />`
            : t("Group")}</span>
          <${Check} isOn=${chosen.includes(talk)} />
          <${ChatAvatar} model=${model} talk=${talk} />
        </button>
      </li>
    `;
  return html`
    <${Dialog} title=${t("Forward to")} kind="sheet chooser" onClose=${onClose}>
      <div class="choices" onKeyDown=${walk}>
        <${SearchField} value=${text} onText=${setText} onEnter=${() => talks[0] && toggle(talks[0])} />
        <div class="rows">
          <ul role="list" aria-label=${t("Chats")}>${talks.map(row)}</ul>
          ${!talks.length && isDone && html`<p class="empty">${t("No results")}</p>`}
        </div>
      </div>
      <footer><span>${names}</span><${SendButton} type="button" disabled=${!chosen.length} onClick=${send} /></footer>
      <//>
  `;
}
