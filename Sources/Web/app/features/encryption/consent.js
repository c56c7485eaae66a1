// Asks before anything is sent without encryption. The SDK refuses such a send until the user has agreed.

/** @import { Action, ActionMethod, ConversationEncryption } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html } from "preact";
import { unsupportedText } from "../../lib/errors.js";
import { t } from "../../lib/i18n.js";
import { placeOf } from "../../state/conversations.js";
import { talkOf } from "../../state/state.js";
import { useAction, useAnswer } from "../../ui/controls.js";
import { confirm, toastError } from "../../ui/overlays.js";
import { rightsIn } from "../../ui/rights.js";
import { act } from "../sync/index.js";
import { allowPlaintext, turnOnEncryption } from "./actions.js";
import { namesOf } from "./encryption.js";

/** Why this user cannot turn encryption on; empty if they can. @param {Session} session @param {Talk} talk @param {Partial<ConversationEncryption>} state */
export function obstacleText(session, talk, { hooks, unable = [] }) {
  const { keys } = session.account;
  if (keys === "unsupported") return unsupportedText();
  if (keys === "locked") return t("Unlock encrypted chats on this device to read and send messages.");
  if (hooks) return t("Chats with webhooks can't be encrypted.");
  if (unable.length) return t("No app that supports encryption: {people}", { people: namesOf(session, unable) });
  return talk.kind === "group" && !rightsIn(session, talk).canEditInfo ? t("Only admins can do this.") : "";
}

export const confirmEncryption = () =>
  confirm({
    title: t("Turn on end-to-end encryption?"),
    text: t("This can't be undone. Bots, webhooks and apps without encryption won't work in this chat."),
    action: t("Turn on"),
  });

/** Stands in for the composer until the user has chosen. @param {{ session: Session, talk: Talk }} props */
export function PlaintextQuestion({ session, talk }) {
  const check = () => session.chat.encryption.conversation(placeOf(talk), { check: true });
  const [state] = useAnswer(check, [talk.securityChanges, talk.groupChanges, session.account.keys]);
  const [run, isBusy, problem] = useAction();
  const turnOn = async () => {
    if (!state?.partly_able?.length || await confirmEncryption()) await turnOnEncryption(session, talk);
  };
  /** @param {string} label @param {() => Promise<void>} action @param {string} kind */
  const button = (label, action, kind) =>
    html`<button type="button" class="button ${kind}" disabled=${isBusy} onClick=${() =>
      run(action)}>${label}</button>`;
  return html`
    <div class="read-only consent" aria-busy=${state === undefined}>
      <p>${t("Messages in this chat are not end-to-end encrypted")}</p>
      ${state !== undefined && [
        button(t("Send without encryption"), () => allowPlaintext(session, talk), "quiet"),
        state && !obstacleText(session, talk, state) && button(t("Turn on encryption"), turnOn, ""),
      ]} ${problem}
    </div>
  `;
}

/** Resolves to whether the user has agreed. @param {Session} session @param {Talk} talk @param {{ title?: string, action?: string }} [texts] */
export async function confirmPlaintext(session, talk, texts) {
  const isAgreed = await confirm({
    title: t("Messages in this chat are not end-to-end encrypted"),
    text: t("Whoever runs the server can read what you send in this chat. You won't be asked again."),
    action: t("Send without encryption"),
    ...texts,
  });
  if (isAgreed) await allowPlaintext(session, talk);
  return isAgreed;
}

/** Undefined if it cannot be known now. A refused message then asks at its bubble. @param {Session} session @param {Talk} talk */
export const modeIfOnline = async ({ chat }, talk) =>
  chat.state === "online" ? await chat.encryption.mode(placeOf(talk)).catch(() => undefined) : undefined;

/** For a message that does not come from the composer. Asks first, if necessary. @param {Session} session @param {Talk} talk */
export const mayWrite = async (session, talk) =>
  await modeIfOnline(session, talk) !== "ask" || confirmPlaintext(session, talk);

/**
 * For a change that has content. Asks first if the chat is known to need consent; otherwise a refusal asks at the message.
 * @param {Session} session
 * @param {ActionMethod} method
 * @param {{ conversation_id: string }} message
 * @param {unknown[]} values
 */
export async function actWithConsent(session, method, message, ...values) {
  const talk = talkOf(session.state, message.conversation_id);
  const isAgreed = !rightsIn(session, talk).needsConsent ||
    await confirmPlaintext(session, talk).catch(toastError) === true;
  if (isAgreed) act(session, method, message, ...values);
}

/** Repeats an action that was refused for want of consent. @param {Session} session @param {Action} action */
export async function actPlain(session, { conversation_id, action_id }) {
  await allowPlaintext(session, talkOf(session.state, conversation_id));
  session.chat.retryAction(action_id);
}

/** Sends one refused message. The others stay, because the user may have written them for an encrypted chat. @param {Session} session @param {string} client_message_id */
export async function sendPlain(session, client_message_id) {
  const talk = [...session.state.conversations.values()]
    .find(({ waiting }) => waiting.some((item) => item.client_message_id === client_message_id));
  if (talk) await allowPlaintext(session, talk);
  // The bubble shows a failure.
  await session.chat.retry(client_message_id).catch(() => {});
}
