// A poll in its bubble.

/** @import { Message, Poll } from "../../../sdk/martlet-types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useRef, useState } from "preact";
import { formatNumber, t } from "../../lib/i18n.js";
import { talkOf } from "../../state/state.js";
import { Icon } from "../../ui/icons.js";
import { confirm, toastError } from "../../ui/overlays.js";
import { marked } from "../../ui/rich-text.js";
import { rightsIn } from "../../ui/rights.js";
import { useSlice } from "../../ui/use-slice.js";
import { withConsent } from "../encryption/index.js";
import { applyAnnotations } from "../sync/index.js";
import { sharedText, totalText, unreadableText, Votes, votesText } from "./votes.js";

/** @param {unknown} error */
const showRefusal = (error) =>
  toastError(error, {
    annotation_closed: t("This poll is closed."),
    annotations_full: t("This poll can't take any more votes."),
  });

/** @param {Session} session @param {Message} message @param {() => ReturnType<Session["chat"]["vote"]>} request */
const annotate = (session, message, request) =>
  withConsent(session, message, request).then((change) => change && applyAnnotations(session, change), showRefusal);

/** @param {Session} session @param {Message} message */
async function close(session, message) {
  const text = t("Nobody will be able to vote or change their vote.");
  if (!await confirm({ title: t("Close this poll?"), text, action: t("Close poll") })) return;
  await annotate(session, message, () => session.chat.closePoll(message));
}

/**
 * The user's choice, which shows at once, and a function that changes it.
 * @param {Session} session
 * @param {Message & { poll: Poll }} message
 * @returns {[number[], (index: number) => void]}
 */
function useVote(session, message) {
  const [, redraw] = useState({});
  /** @type {{ current: number[] | undefined }} */
  const pending = useRef();
  const { own, multiple } = message.poll;
  /** @param {number} index */
  const toggle = async (index) => {
    const before = pending.current ?? own, others = multiple ? before.filter((each) => each !== index) : [];
    const choice = before.includes(index) ? others : [...others, index];
    pending.current = /** @type {number[] | undefined} */ (choice);
    redraw({});
    await annotate(session, message, () => session.chat.vote(message, choice));
    // The bubble gets the new message in the next task.
    await new Promise((resolve) => setTimeout(resolve));
    if (pending.current === choice) pending.current = undefined;
    redraw({});
  };
  return [pending.current ?? own, toggle];
}

/** @param {{ session: Session, message: Message & { poll: Poll }, query?: string, actions: { card: (Card: unknown, props: object) => void } }} props */
export function Body({ session, message, query, actions }) {
  const { poll, message_id, conversation_id, mine } = message;
  const { isActive, isAdmin } = useSlice(session, (state) => {
    const { isActive = false, isAdmin = false } = message_id ? rightsIn(session, talkOf(state, conversation_id)) : {};
    return { isActive, isAdmin };
  });
  const [chosen, toggle] = useVote(session, message), isOpen = isActive && !poll.closed;
  const most = Math.max(1, ...poll.counts);
  /** @param {string} text @param {number} index */
  const option = (text, index) =>
    html`
      <button type="button" class="poll-option" role=${poll.multiple ? "checkbox" : "radio"}
        aria-checked=${chosen.includes(index)} aria-label=${text} aria-description=${votesText(poll.counts[index])}
        disabled=${!isOpen} onClick=${() => toggle(index)}>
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
