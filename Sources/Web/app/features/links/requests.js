// The groups that this user has asked to join. The server lists a request only for the group's admins.

/** @import { Session } from "../../ui/session.js" */

import { html, useEffect, useState } from "preact";
import { t } from "../../lib/i18n.js";
import { whenText } from "../../lib/times.js";
import { Avatar, Name } from "../../ui/avatar.js";
import { confirm } from "../../ui/overlays.js";

const KEY = "martlet join requests", REQUESTS_MAX = 20;
/** Nothing tells the asker that a request was declined. */
const WAIT_MS = 30 * 86_400_000;

/** @typedef {{ group_id: string, name: string, at: number }} JoinAttempt */

/** @param {Session} session @returns {JoinAttempt[]} */
function requestsOf({ storage }) {
  try {
    return [...JSON.parse(storage.getItem(KEY) ?? "[]")].filter(({ at }) => Date.now() - at < WAIT_MS);
  } catch {
    return [];
  }
}

/** Without `name`, the request is forgotten. @param {Session} session @param {string} group_id @param {string} [name] */
export function noteRequest(session, group_id, name) {
  const others = requestsOf(session).filter((each) => each.group_id !== group_id);
  const all = name === undefined ? others : [{ group_id, name, at: Date.now() }, ...others];
  try {
    session.storage.setItem(KEY, JSON.stringify(all.slice(0, REQUESTS_MAX)));
  } catch { /* Without space, the list does not show it. */ }
  dispatchEvent(new Event(KEY));
}

/** @param {{ session: Session }} props */
export function OwnJoinRequests({ session }) {
  const [requests, setRequests] = useState(() => requestsOf(session));
  useEffect(() => {
    const ended = new AbortController();
    addEventListener(KEY, () => setRequests(requestsOf(session)), { signal: ended.signal });
    return () => ended.abort();
  }, []);
  // The group enters the list with the line that says that this user has joined.
  const isIn = (/** @type {JoinAttempt} */ { group_id, at }) =>
    Number(session.state.conversations.get(group_id)?.last_message_at) > at - 60_000;
  useEffect(() => requests.filter(isIn).forEach(({ group_id }) => noteRequest(session, group_id)));
  const text = t("Request sent. You'll join the group once an admin approves it.");
  /** @param {JoinAttempt} request */
  const row = ({ group_id, name, at }) => {
    const hide = async () =>
      await confirm({ title: name || t("Group"), text, action: t("Dismiss") }) && noteRequest(session, group_id);
    return html`
      <li key=${group_id}>
        <button type="button" class="row" onClick=${hide}>
          <span class="name"><${Name} text=${name || t("Group")} /></span>
          <time class="when">${whenText(at)}</time>
          <span class="preview"><em>${t("Waiting for an admin's approval")}</em></span>
          <${Avatar} id=${group_id} name=${name} group />
        </button>
      </li>
    `;
  };
  const waiting = requests.filter((request) => !isIn(request));
  return waiting.length > 0 && html`<ul role="list" aria-label=${t("Join requests")}>${waiting.map(row)}</ul>`;
}
