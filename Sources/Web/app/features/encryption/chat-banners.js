// The banners above a chat's messages, when encryption holds something up or the user has to act.

/** @import { Message, ShareRequest } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk, Timeline } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useEffect, useState } from "preact";
import { eventOf } from "../../lib/content.js";
import { unsupportedText } from "../../lib/errors.js";
import { plural, t } from "../../lib/i18n.js";
import { explainedIn } from "../../state/arrivals.js";
import { Icon } from "../../ui/icons.js";
import { lazy } from "../../ui/lazy.js";
import { toastError } from "../../ui/overlays.js";
import { acknowledgeNotices, answerShareRequest, loadSecurity } from "./actions.js";
import { namesOf, noticeText } from "./encryption.js";

const WAITING_POLL_MS = 4_000;
const Unlock = lazy("Unlock"), SafetyNumber = lazy("SafetyNumber"), WaitingMembers = lazy("WaitingMembers");

/** Keeps a chat's `security` and `mode` current. @param {Session} session @param {Talk} talk */
export function useSecurity(session, talk) {
  const { connection, keys, holdChanges } = session.account, isOnline = connection === "online";
  useEffect(() => void (isOnline && loadSecurity(session, talk)), [
    isOnline,
    talk.securityChanges,
    talk.encrypted,
    keys,
    holdChanges,
    // Any message or event can end a promise of encryption, or follow consent on another device.
    (talk.security?.by_default || talk.mode === "ask") && talk.last_seq,
  ]);
}

/** Why nothing arrives from those who had verified the user; empty if nobody waits. @param {Session} session @param {Talk} talk */
export function heldText(session, talk) {
  const people = namesOf(session, talk.security?.held_by ?? []);
  return people &&
    t("Waiting for {people} to accept your new safety number. Until then, they can't write to you or talk to you.", {
      people,
    });
}

/** @param {Session} session @param {ShareRequest} request */
function shareText(session, { user_id, kind, count, again }) {
  const name = session.name(user_id);
  if (again) {
    return plural(
      count,
      "{name} cannot read one of your messages. Send it again?",
      "{name} cannot read {count} of your messages. Send them again?",
      { name },
    );
  }
  return kind === "missed"
    ? plural(
      count,
      "{name} has a new phone. Send the message that {name} missed?",
      "{name} has a new phone. Send the {count} messages that {name} missed?",
      { name },
    )
    : plural(
      count,
      "{name} asks for an earlier message of this group. Send it?",
      "{name} asks for {count} earlier messages of this group. Send them?",
      { name },
    );
}

/** @param {string} label @param {() => unknown} onClick */
const button = (label, onClick) =>
  html`<button type="button" class="button quiet" onClick=${onClick}>${label}</button>`;

/** @param {string} text @param {unknown} [buttons] */
const banner = (text, buttons) =>
  html`
    <div class="security-banner"
      role="status"><${Icon} name="lock" size="18" /><span>${text}</span>${buttons}</div>
  `;

/** @param {{ session: Session, talk: Talk, request: ShareRequest }} props */
function ShareQuestion({ session, talk, request }) {
  /** @param {boolean} isAgreed */
  const answer = (isAgreed) => () =>
    answerShareRequest(session, talk, request, isAgreed).catch((error) =>
      toastError(error, { gone: t("This request has changed.") })
    );
  const buttons = [button(t("Don't send"), answer(false)), button(t("Yes, send"), answer(true))];
  return banner(shareText(session, request), html`<div class="buttons">${buttons}</div>`);
}

/** @param {Message} message @param {string} user_id */
function isJoinOf(message, user_id) {
  const { event, actor } = message.message_type === "system" ? eventOf(message) : {};
  return event === "joined" && actor === user_id;
}

/** @param {{ session: Session, talk: Talk, timeline: Timeline }} props */
export function EncryptionBanner({ session, talk, timeline }) {
  const [dialog, setDialog] = useState(/** @type {{ Screen: unknown, user_id?: string } | null} */ (null));
  const isOnline = session.account.connection === "online";
  useSecurity(session, talk);
  const { waiting = [], unable = [], changed = [], share_requests = [], by_default } = talk.security ?? {};
  const canAdmit = waiting.some((id) => !unable.includes(id));
  // A commit causes no frame, so nothing announces that a member has let somebody in.
  const isAwaited = isOnline && canAdmit;
  useEffect(() => {
    const timer = isAwaited
      ? setInterval(() => document.hidden || loadSecurity(session, talk), WAITING_POLL_MS)
      : undefined;
    return () => clearInterval(timer);
  }, [isAwaited]);
  // The server chooses a notice's place among the messages, so a banner shows it until it is acknowledged.
  const pending = talk.security?.notices.filter((notice) => notice.pending) ?? [];
  const explained = pending.filter(explainedIn(talk, timeline, Date.now()));
  const unseen = pending.find((notice) =>
    !explained.includes(notice) && (timeline.isFresh || notice.kind !== "readers_added")
  );
  useEffect(() => void (explained.length && acknowledgeNotices(session, talk, explained).catch(() => {})), [
    explained.length,
  ]);
  const close = () => {
    setDialog(null);
    loadSecurity(session, talk);
  };
  const admit = () => session.chat.encryption.admit(talk, waiting).then(close, toastError);
  const current = () => {
    if (talk.encrypted && session.account.keys === "unsupported") return banner(unsupportedText());
    if ((talk.encrypted || by_default) && session.account.keys === "locked") {
      return banner(
        t("Unlock encrypted chats on this device to read and send messages."),
        button(t("Unlock"), () => setDialog({ Screen: Unlock })),
      );
    }
    if (changed.length) {
      const text = t("Your safety number with {people} has changed.", { people: session.name(changed[0]) });
      return banner(text, button(t("Review"), () => setDialog({ Screen: SafetyNumber, user_id: changed[0] })));
    }
    const acknowledge = () => unseen && acknowledgeNotices(session, talk, [unseen]).catch(toastError);
    const held = heldText(session, talk), [request] = share_requests;
    const keyless = talk.security?.encrypted ? unable.filter((id) => !waiting.includes(id)) : [];
    return [
      unseen && banner(noticeText(session, unseen), button(t("OK"), acknowledge)),
      request && html`<${ShareQuestion} session=${session} talk=${talk} request=${request} />`,
      held && banner(held),
      admission() ?? (keyless.length > 0 &&
        banner(
          t("Messages wait for those who can't read encrypted chats yet: {people}", {
            people: namesOf(session, keyless),
          }),
        )),
    ];
  };
  const admission = () => {
    if (waiting.includes(session.me)) {
      if (timeline.messages.some((message) => isJoinOf(message, session.me))) {
        return banner(t("You've asked to join. You can read and send messages once you're let in."));
      }
      return banner(t("A member has to let you in before you can read or send messages."));
    }
    const people = namesOf(session, waiting);
    if (!waiting.length) return undefined;
    if (!canAdmit) return banner(t("No app that supports encryption: {people}", { people }));
    const text = t("Waiting to read this encrypted chat: {people}", { people });
    return waiting.length === 1
      ? banner(text, button(t("Let in"), admit))
      : banner(text, button(t("Review"), () => setDialog({ Screen: WaitingMembers })));
  };
  return html`${current()}${
    dialog && html`<${dialog.Screen} session=${session} talk=${talk} user_id=${dialog.user_id} onClose=${close} />`
  }`;
}
