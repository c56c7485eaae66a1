// Notifies the user of messages, and takes back what is deleted, edited or no longer unread.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */
/** @import { State, Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */
/** @import { Notifier } from "./notifications.js" */

import { t } from "../../lib/i18n.js";
import { isMuted, settledSeq } from "../../state/conversations.js";
import { updated } from "../../state/message.js";
import { talkOf } from "../../state/state.js";
import { previewOf } from "../../ui/wording.js";

/** Returns the function that announces a new message. @param {Session} session @param {Notifier} notifier */
export function followMessages(session, notifier) {
  /** The message of each conversation's notification. @type {Map<string, Message>} */
  const announced = new Map();
  /** @param {Talk} talk @param {Message} message */
  const bodyOf = (talk, message) =>
    (talk.kind === "group" ? session.name(message.sender_id) + ": " : "") +
    (!message.expires_in_ms && previewOf(message) || t("New message"));

  session.chat.on("update", (update) => {
    const { conversation_id, seq, change, user_id, emoji } = update, known = announced.get(conversation_id);
    if (!["edited", "deleted", "reaction"].includes(change) || emoji) return;
    const message = known?.seq === seq && updated(known, update);
    if (message) announced.set(conversation_id, message);
    const body = message && change === "edited" ? bodyOf(talkOf(session.state, conversation_id), message) : undefined;
    notifier.withdraw({ conversation_id, changed_seq: seq, change, user_id, body });
  });

  // A reply from another device, clearing a chat and retention all come without a receipt.
  /** @type {State["conversations"] | undefined} */
  let before;
  session.subscribe(() => {
    const { conversations } = session.state;
    if (conversations === before || !notifier.isOn) return;
    const changed = [...conversations].filter(([id, talk]) => settledSeq(talk) > settledSeq(before?.get(id)));
    before = conversations;
    if (changed.length) {
      notifier.withdraw({ settled: Object.fromEntries(changed.map(([id, talk]) => [id, settledSeq(talk)])) });
    }
  });
  session.signal.addEventListener("abort", () => notifier.withdraw({ all: true }));

  return (/** @type {Talk} */ talk, /** @type {Message} */ message) => {
    const { conversation_id, message_id, seq, deleted, mentions } = message;
    const isSeen = talk.conversation_id === session.state.openID && !document.hidden || seq <= talk.readSeq;
    if (isSeen || deleted || isMuted(talk, Date.now()) && !mentions?.includes(session.me)) return;
    announced.set(conversation_id, message);
    notifier.show({ title: session.title(talk), body: bodyOf(talk, message), conversation_id, message_id, seq });
  };
}
