// What a changed safety number holds up in a call: the user reviews a contact's, or waits for others to accept their own.

/** @import { Call } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useEffect, useState } from "preact";
import { t } from "../../lib/i18n.js";
import { lazy } from "../../ui/lazy.js";
import { heldText, loadSecurity, useSecurity } from "../encryption/index.js";

export const SafetyNumber = lazy("SafetyNumber");

/**
 * @param {{ session: Session, talk: Talk, call?: Call, failure?: { user_ids?: string[] } }} props `failure` is an attempt to
 *   answer that a changed number has stopped. Each one opens the review.
 */
export function Holds({ session, talk, call, failure }) {
  const [reviewed, setReviewed] = useState("");
  useEffect(() => void (failure?.user_ids?.length && setReviewed(failure.user_ids[0])), [failure]);
  useSecurity(session, talk);
  const refused = call?.participants.filter(({ refusal }) => refusal === "keys_changed") ?? [];
  const changed = new Set([...talk.security?.changed ?? [], ...refused.map(({ user_id }) => user_id)]);
  const held = heldText(session, talk);
  const close = () => {
    setReviewed("");
    loadSecurity(session, talk);
  };
  /** @param {string} user_id */
  const question = (user_id) =>
    html`
      <p class="call-problem" key=${user_id}>
        ${t("Your safety number with {people} has changed.", { people: session.name(user_id) })}
        <button type="button" onClick=${() => setReviewed(user_id)}>${t("Review")}</button>
      </p>
    `;
  return html`
    <div class="call-problems" role="alert">
      ${[...changed].map(question)} ${held && html`<p class="call-problem">${held}</p>`}
    </div>
    ${reviewed && html`<${SafetyNumber} session=${session} user_id=${reviewed} onClose=${close} />`}
  `;
}
