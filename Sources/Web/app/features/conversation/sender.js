// Who wrote a message in a group, and the mark of a verified contact.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html } from "preact";
import { t } from "../../lib/i18n.js";
import { Avatar, hue, Name } from "../../ui/avatar.js";
import { Icon } from "../../ui/icons.js";
import { useSlice } from "../../ui/use-slice.js";

export const VerifiedMark = () => {
  const label = t("Verified"), icon = html`<${Icon} name="check" size="16" />`;
  return html`<span class="verified" role="img" aria-label=${label} title=${label}>${icon}</span>`;
};

/** Whether encryption proves that a message is from its sender's current account key. @param {Message} message */
const isProven = ({ encrypted, unverified, shared_by, before_key_change }) =>
  !!encrypted && !unverified && !shared_by && !before_key_change;

/** The name above a block of messages, and the picture beside it. @param {{ session: Session, message: Message, name: string }} props */
export function Sender({ session, message, name }) {
  const { sender_id: id, conversation_id, bot } = message;
  const { isVerified } = useSlice(session, ({ conversations }) => ({
    isVerified: isProven(message) && conversations.get(conversation_id)?.security?.verified?.includes(id),
    avatar: session.chat.person(id).avatar,
  }));
  const marks = [bot && html`<span class="tag">${t("Bot")}</span>`, isVerified && html`<${VerifiedMark} />`];
  return [
    html`<b class="sender ${hue(id)}"><${Name} text=${name} />${marks}</b>`,
    html`<${Avatar} id=${id} name=${name} size="small" />`,
  ];
}
