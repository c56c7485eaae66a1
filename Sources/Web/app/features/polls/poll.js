// A poll in its bubble.

/** @import { Message, Poll } from "../../../sdk/martlet-types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html } from "preact";
import { formatNumber, t } from "../../lib/i18n.js";
import { withActions } from "../../state/actions.js";
import { talkOf, timelineOf } from "../../state/state.js";
import { findMessage } from "../../state/timeline.js";
import { Icon } from "../../ui/icons.js";
import { confirm } from "../../ui/overlays.js";
import { marked } from "../../ui/rich-text.js";
import { rightsIn } from "../../ui/rights.js";
import { useSlice } from "../../ui/use-slice.js";
import { actWithConsent } from "../encryption/index.js";
import { sharedText, totalText, unreadableText, Votes, votesText } from "./votes.js";

/** @param {Session} session @param {Message} message */
async function close(session, message) {
  const text = t("Nobody will be able to vote or change their vote.");
  if (!await confirm({ title: t("Close this poll?"), text, action: t("Close poll") })) return;
  await actWithConsent(session, "closePoll", message);
}

/** @param {Session} session @param {Message & { poll: Poll }} message @param {number} index The option to choose, or to give up. */
function toggle(session, message, index) {
  // The bubble may not show the previous tap yet.
  const { state } = session, id = message.conversation_id;
  const stored = findMessage(timelineOf(state, id), message.message_id) ?? message;
  const { own, multiple } = withActions([stored], talkOf(state, id).actions)[0]?.poll ?? message.poll;
  const others = multiple ? own.filter((each) => each !== index) : [];
  actWithConsent(session, "vote", message, own.includes(index) ? others : [...others, index]);
}

/** @param {{ session: Session, message: Message & { poll: Poll }, query?: string, actions: { card: (Card: unknown, props: object) => void } }} props */
export function Body({ session, message, query, actions }) {
  const { poll, message_id, conversation_id, mine } = message;
  const { isActive, isAdmin } = useSlice(session, (state) => {
    const { isActive = false, isAdmin = false } = message_id ? rightsIn(session, talkOf(state, conversation_id)) : {};
    return { isActive, isAdmin };
  });
  const chosen = poll.own, isOpen = isActive && !poll.closed;
  const most = Math.max(1, ...poll.counts);
  /** @param {string} text @param {number} index */
  const option = (text, index) =>
    html`
      <button type="button" class="poll-option" role=${poll.multiple ? "checkbox" : "radio"}
        aria-checked=${chosen.includes(index)} aria-label=${text} aria-description=${votesText(poll.counts[index])}
        disabled=${!isOpen} onClick=${() => toggle(session, message, index)}>
        <span class="poll-mark">${chosen.includes(index) && html`<${Icon} name="check" size="14" />`}</span>
        <span><bdi>${marked(text, query)}</bdi></span>
        <span class="poll-count">${formatNumber(poll.counts[index])}</span>
        <span class="poll-bar"><i style=${{ width: 100 * poll.counts[index] / most + "%" }}></i></span>
      </button>
    `;
  const hint = poll.closed ? t("Poll closed") : poll.multiple ? t("Select one or more") : t("Select one");
  const showVotes = () => actions.card(Votes, { message });
  return html`
    <div class="poll">
      <b><bdi>${marked(poll.question, query)}</bdi></b>
      <small>${hint}${poll.total > 0 && " · " + totalText(poll)}</small>
      <div role=${poll.multiple ? "group" : "radiogroup"} aria-label=${poll.question}>${poll.options.map(option)}</div>
      ${poll.unreadable > 0 && html`<small>${unreadableText(poll)}</small>`}
      ${poll.shared_by && html`<small>${sharedText(session, poll)}</small>`}
      <div class="poll-actions">
        <button type="button" disabled=${!poll.total} onClick=${showVotes}>${t("View votes")}</button>
        ${isOpen && (mine || isAdmin) &&
          html`<button type="button" onClick=${() => close(session, message)}>${t("Close poll")}</button>`}
      </div>
    </div>
  `;
}
