// Forwards messages to chats, and to people with whom there is no chat yet.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useState } from "preact";
import { formatList, t } from "../../lib/i18n.js";
import { placeOf } from "../../state/conversations.js";
import { Dialog } from "../../ui/dialog.js";
import { SendButton } from "../../ui/icons.js";
import { confirm, toast, toastError } from "../../ui/overlays.js";
import { allowPlaintext, modeIfOnline } from "../encryption/index.js";
import { ChatChoices } from "./chat-choices.js";

const SERVER_MS = 3_000;

/** A dead line must not keep the messages out of the outbox. @param {Promise<unknown>} request */
const briefly = (request) => Promise.race([request, new Promise((resolve) => setTimeout(resolve, SERVER_MS))]);

/** @param {Session} session @param {Message[]} messages @param {Talk} talk @param {boolean} require_encryption */
function forwardAll(session, messages, talk, require_encryption) {
  for (const message of messages) {
    session.chat.forward(message, placeOf(talk), { require_encryption })
      .catch((error) => error.code === "discarded" || session.chat.error || toastError(error));
  }
}

/** Without a response, a new chat counts as encrypted: if it is not, the message asks at its bubble. @param {Session} session @param {Talk} talk */
async function modeOf(session, talk) {
  if (talk.encrypted) return "encrypt";
  const mode = await briefly(modeIfOnline(session, talk));
  return mode ?? talk.mode ?? (talk.last_seq ? undefined : "wait");
}

/**
 * The chats to ask about: those that need consent and, for encrypted messages, all that may get them in plaintext.
 * @param {Session} session
 * @param {Talk[]} talks
 * @param {boolean} isSecret
 */
async function plainAmong(session, talks, isSecret) {
  const modes = await Promise.all(talks.map((talk) => modeOf(session, talk)));
  const undecided = talks.filter((_, index) => modes[index] === "ask");
  const plain = talks.filter((_, index) => modes[index] !== "encrypt" && modes[index] !== "wait");
  return { plain: isSecret ? plain : undecided, undecided };
}

/** @param {Session} session @param {Talk[]} talks */
const confirmPlain = (session, talks) =>
  confirm({
    title: t("Forward without encryption?"),
    text: t("Not end-to-end encrypted: {names}", { names: formatList(talks.map((talk) => session.title(talk))) }),
    action: t("Forward"),
  });

/** @param {{ session: Session, messages: Message[], onSent: () => void, onOpen: (talk: Talk) => void, onClose: () => void }} props */
export function Forward({ session, messages, onSent, onOpen, onClose }) {
  const [chosen, setChosen] = useState(/** @type {Talk[]} */ ([]));
  const [isBusy, setBusy] = useState(false);
  /** @param {Talk} talk */
  const toggle = (talk) => {
    const others = chosen.filter((each) => each.conversation_id !== talk.conversation_id);
    setChosen(others.length < chosen.length ? others : [...chosen, talk]);
  };
  const names = formatList(chosen.map((talk) => session.title(talk)));
  const isSecret = messages.some(({ encrypted }) => encrypted);
  const send = async () => {
    const { plain, undecided } = await plainAmong(session, chosen, isSecret);
    if (plain.length && !await confirmPlain(session, plain)) return;
    // The consent is stored on this device first. Telling the other devices can take as long as the outage.
    await briefly(Promise.all(undecided.map((talk) => allowPlaintext(session, talk))).catch(toastError));
    for (const talk of chosen) forwardAll(session, messages, talk, isSecret && !plain.includes(talk));
    onClose();
    onSent();
    if (chosen.length === 1) onOpen(chosen[0]);
    else toast(t("Forwarding to {names}", { names }));
  };
  const sendOnce = () => {
    setBusy(true);
    send().finally(() => setBusy(false));
  };
  const isDisabled = isBusy || !chosen.length;
  return html`
    <${Dialog} title=${t("Forward to")} kind="sheet chooser" onClose=${onClose}>
      <${ChatChoices} session=${session} chosen=${chosen} onPick=${toggle} />
      <footer><span>${names}</span><${SendButton} type="button" disabled=${isDisabled} onClick=${sendOnce} /></footer>
      <//>
  `;
}
