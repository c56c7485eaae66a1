// What the page says about encryption between the messages.

/** @import { Message, SecurityNotice } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk, Timeline } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html } from "preact";
import { unsupportedText } from "../../lib/errors.js";
import { formatList, plural, t } from "../../lib/i18n.js";
import { explainedIn } from "../../state/arrivals.js";
import { Icon } from "../../ui/icons.js";

const NAMED_MAX = 4;

/** @param {Session} session @param {string[]} ids */
export const namesOf = (session, ids) =>
  ids.length > NAMED_MAX ? plural(ids.length, "{count} person", "{count} people") : formatList(ids.map(session.name));

/** @param {Session} session @param {SecurityNotice} notice */
export function noticeText(session, { kind, user_ids }) {
  const others = user_ids.filter((id) => id !== session.me), people = namesOf(session, others);
  if (kind === "readers_added") {
    return t("Now in this end-to-end encrypted chat: {people}", { people });
  }
  if (kind === "readers_refused") {
    return t("Joined without being let in, and can't read your messages: {people}", { people });
  }
  if (kind === "history_shared") return t("You shared the earlier messages with: {people}", { people });
  if (kind === "rollback") return t("The server tried to turn off encryption. Nothing was sent.");
  if (kind === "commit_rejected") return t("An invalid change to this chat's encryption was rejected.");
  return [
    others.length && t("Your safety number with {people} has changed.", { people }),
    others.length < user_ids.length && t("Your safety numbers have changed."),
  ].filter(Boolean).join("\n");
}

/** @param {string} text @param {string} key */
const Line = (text, key, icon = "lock") =>
  html`<div class="notice security" key=${key}><span><${Icon} name=${icon} size="14" />${text}</span></div>`;

/** Returns a function that gives the notices after each message. @param {Session} session @param {Talk} talk @param {Timeline} timeline */
export function noticesOf(session, talk, timeline) {
  const notices = talk.security?.notices ?? [], isKnown = explainedIn(talk, timeline, Date.now());
  return (/** @type {Message} */ { seq }) => {
    const isLast = !timeline.hasNewer && seq === timeline.messages.at(-1)?.seq;
    const here = notices.filter((notice) => (notice.seq === seq || notice.seq > seq && isLast) && !isKnown(notice));
    // One line says all that stands in one place, and names each person once for each kind.
    const texts = [...new Set(here.map(({ kind }) => kind))].map((kind) => {
      const all = here.filter((notice) => notice.kind === kind);
      return noticeText(session, { ...all[0], user_ids: [...new Set(all.flatMap(({ user_ids }) => user_ids))] });
    });
    return texts.length ? [Line(texts.join("\n"), "security " + seq)] : [];
  };
}

/** Says that a chat is not encrypted, and why if that is known. @param {Session} session @param {{ hooks?: boolean, partly_able?: string[] }} state */
export function whyPlain(session, { hooks, partly_able = [] }) {
  const reason = hooks
    ? t("Chats with webhooks can't be encrypted.")
    : partly_able.length && t("Uses an app without encryption: {people}", { people: namesOf(session, partly_able) });
  return [t("This chat is not end-to-end encrypted."), reason].filter(Boolean).join("\n");
}

/** The first line of a chat, where chats are encrypted by default. @param {Session} session @param {Talk} talk @param {Timeline} timeline */
export function firstLine(session, talk, timeline) {
  const isExpected = session.account.encryptsByDefault || talk.peer_id === session.me || talk.security?.by_default;
  if (talk.encrypted || !isExpected || timeline.hasOlder && timeline.messages.length) return undefined;
  if (session.account.keys === "unsupported") {
    return Line(t("This chat is not end-to-end encrypted.") + "\n" + unsupportedText(), "plain", "unlocked");
  }
  if (!talk.security) return undefined;
  return talk.security.by_default
    ? Line(t("Messages in this chat will be end-to-end encrypted."), "plain")
    : Line(whyPlain(session, talk.security), "plain", "unlocked");
}

/** Follows the last message that has `before_key_change`. */
export const keyChangeLine = () =>
  Line(
    t("The messages above are from before a safety number changed. This device can't check who wrote them."),
    "key change",
  );
