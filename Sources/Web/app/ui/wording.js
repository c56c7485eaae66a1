// Messages in a few words: previews, and the sentences for what happened in a chat.

/** @import { Action, Message } from "../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../state/types.d.ts" */
/** @import { Session } from "./session.js" */

import { contentOf, eventOf, NAMED_PEOPLE_MAX, textOf } from "../lib/content.js";
import { adminsOnly, reason } from "../lib/errors.js";
import { unformatted } from "../lib/formatting.js";
import { formatList, formatNumber, plural, t } from "../lib/i18n.js";
import { plain } from "../lib/text.js";
import { lengthText } from "../lib/times.js";
import { kindFor } from "./kinds.js";

const PREVIEW_LENGTH = 200;
const HOUR = 3_600_000, DAY = 24 * HOUR;

/** @param {string} type @returns {string | undefined} */
const kindName = (type) =>
  new Map([
    ["image", t("Photo")],
    ["video", t("Video")],
    ["audio", t("Voice message")],
    ["file", t("File")],
    ["location", t("Location")],
    ["contact", t("Contact")],
    ["encrypted", t("Encrypted message")],
  ]).get(type);

/** The text for a message that has none of its own. @param {Message} message */
const kindText = (message) => kindName(message.message_type) ?? t("Message");

/** Why a message in an encrypted chat may not be from its sender. @param {Message["unverified"]} unverified */
export const doubtText = (unverified) =>
  unverified === "keys_changed"
    ? t("Sent with a safety number that you haven't accepted")
    : unverified === "not_admitted"
    ? t("From someone who hasn't been let in")
    : "";

/** One line in the chat stands for the marks of the messages from before a change of keys. @param {Pick<Message, "unverified" | "before_key_change">} message */
export function doubtMark({ unverified, before_key_change }) {
  if (!unverified || unverified === "retired_key" && before_key_change) return "";
  return unverified === "outdated" ? t("earlier version") : t("unconfirmed");
}

/** Why the sender may not have written a message, in a word or two; empty if there is no doubt. @param {Pick<Message, "unverified" | "before_encryption" | "before_key_change">} message */
export const markOf = (message) => message.before_encryption ? t("not encrypted") : doubtMark(message);

/** Keeps a message's mark wherever its words are shown. @param {Pick<Message, "unverified" | "before_encryption">} message @param {string} text */
export function marked({ unverified, before_encryption }, text) {
  const mark = before_encryption ? t("not encrypted") : doubtText(unverified) && t("unconfirmed");
  return mark ? `(${mark}) ${text}` : text;
}

/** @param {Message} message */
export const previewOf = (message) =>
  message.deleted
    ? t("This message was deleted.")
    : marked(message, kindFor(message)?.summary?.(message) || summaryOf(message));

/** @param {Message} message */
function summaryOf(message) {
  const text = unformatted(textOf(message).slice(0, PREVIEW_LENGTH));
  if (message.message_type === "text") return text;
  return [kindText(message), text || plain(contentOf(message).name)].filter(Boolean).join(": ");
}

/** The preview in a row of the server's list, which has only `[image]` for a picture. @param {string} text */
export const listedPreview = (text) => kindName(/^\[(\w+)\]$/.exec(text)?.[1] ?? "") ?? unformatted(text);

/** "24 hours", "7 days". @param {number} milliseconds */
export const durationText = (milliseconds) =>
  milliseconds > DAY
    ? formatNumber(Math.round(milliseconds / DAY), { style: "unit", unit: "day", unitDisplay: "long" })
    : formatNumber(Math.round(milliseconds / HOUR), { style: "unit", unit: "hour", unitDisplay: "long" });

/** What a group's setting is now. @param {string} key @param {Record<string, any>} settings */
function settingText(key, settings) {
  const value = settings[key], isAll = value === "all";
  switch (key) {
    case "send":
      return isAll ? t("All members can send messages.") : t("Only admins can send messages.");
    case "edit_info":
      return isAll ? t("All members can edit the group's info.") : t("Only admins can edit the group's info.");
    case "add_members":
      return isAll ? t("All members can add people.") : t("Only admins can add people.");
    case "approve_joins":
      return value ? t("New members need an admin's approval.") : t("New members no longer need approval.");
    case "history":
      return value === "none"
        ? t("New members can't see earlier messages.")
        : t("New members can see earlier messages.");
  }
}

/** @param {boolean} hasVideo */
export const callName = (hasVideo) => hasVideo ? t("Video call") : t("Voice call");

/** The length of a call, or why it has none. @param {{ reason?: string, duration_ms?: number }} call */
export function callEnding({ reason: why, duration_ms }) {
  if (why === "missed") return t("No answer");
  if (why === "declined") return t("Declined");
  return Number(duration_ms) > 0 ? lengthText(Number(duration_ms) / 1_000) : "";
}

/** @param {Record<string, any>} event A `call_ended` event. @param {boolean} byMe The user was the caller. */
function callOutcome(event, byMe) {
  if (event.reason === "missed" && !byMe) return t("Missed call");
  return [callName(event.video), callEnding(event)].filter(Boolean).join(" · ");
}

/** A system message as a sentence. Sentences about the user are separate texts, because verbs differ. @param {Session} session @param {Message} message */
export function happened(session, message) {
  const event = eventOf(message), actorID = event.actor ?? message.sender_id;
  const byMe = !event.by_operator && actorID === session.me;
  const actor = event.by_operator ? t("An administrator") : session.name(actorID);
  /** @type {string[]} */
  const ids = event.user_ids ?? [];
  const subject = ids[0] ?? actorID, isMe = subject === session.me && ids.length < 2;
  const people = ids.length && ids.length <= NAMED_PEOPLE_MAX
    ? formatList(ids.map(session.name))
    : plural(event.user_count ?? ids.length, "{count} person", "{count} people");
  const values = { actor, people, name: session.name(subject), group: plain(event.name) };
  /** @param {string} id */
  const owner = (id) =>
    id === session.me ? t("You're now the owner") : t("{name} is now the owner", { name: session.name(id) });
  switch (event.event) {
    case "created":
      return byMe ? t("You created the group “{group}”", values) : t("{actor} created the group “{group}”", values);
    case "added":
      if (byMe) return t("You added {people}", values);
      return isMe ? t("{actor} added you", values) : t("{actor} added {people}", values);
    case "removed":
      if (byMe) return t("You removed {people}", values);
      return isMe ? t("{actor} removed you", values) : t("{actor} removed {people}", values);
    case "joined":
      return isMe ? t("You joined") : t("{name} joined", values);
    case "left":
      return (isMe ? t("You left") : t("{name} left", values)) + (event.promoted ? "\n" + owner(event.promoted) : "");
    case "role":
      if (event.role === "admin") return isMe ? t("You're now an admin") : t("{name} is now an admin", values);
      return isMe ? t("You're no longer an admin") : t("{name} is no longer an admin", values);
    case "owner":
      return owner(subject);
    case "renamed":
      return byMe
        ? t("You renamed the group to “{group}”", values)
        : t("{actor} renamed the group to “{group}”", values);
    case "described":
      return byMe ? t("You changed the group description") : t("{actor} changed the group description", values);
    case "picture":
      if (event.avatar) return byMe ? t("You changed the group photo") : t("{actor} changed the group photo", values);
      return byMe ? t("You removed the group photo") : t("{actor} removed the group photo", values);
    case "deleted":
      return byMe ? t("You deleted the group") : t("{actor} deleted the group", values);
    case "encrypted":
      return t("Messages in this chat are now end-to-end encrypted.");
    case "pinned":
      return byMe ? t("You pinned a message") : t("{actor} pinned a message", values);
    case "unpinned":
      return byMe ? t("You unpinned a message") : t("{actor} unpinned a message", values);
    case "call_started":
      return byMe ? t("You started a call") : t("{actor} started a call", values);
    case "call_ended":
      return callOutcome(event, byMe);
    case "disappearing": {
      if (!event.disappearing_ms) {
        return byMe ? t("You turned off disappearing messages") : t("{actor} turned off disappearing messages", values);
      }
      const time = durationText(event.disappearing_ms);
      return byMe
        ? t("You turned on disappearing messages: {time}", { time })
        : t("{actor} turned on disappearing messages: {time}", { actor, time });
    }
  }
  const details = (event.changed ?? []).map((/** @type {string} */ key) => settingText(key, event.settings ?? {}));
  const summary = byMe ? t("You changed the group settings") : t("{actor} changed the group settings", values);
  return [summary, ...details].filter(Boolean).join("\n");
}

/** @param {Session} session @param {Talk} talk @param {readonly string[]} typists */
export function typingText(session, talk, typists) {
  if (!typists.length) return "";
  if (talk.kind !== "group") return t("typing…");
  return typists.length > 1
    ? t("Several people are typing…")
    : t("{name} is typing…", { name: session.name(typists[0]) });
}

/** What did not happen, and why. @param {Action} action */
export function refusalText({ method, error }) {
  const edit = t("Your edit wasn't saved."), other = t("Your change wasn't saved.");
  /** @type {Record<string, [string, Record<string, string>?]>} */
  const texts = {
    edit: [edit, { forbidden: t("This message can no longer be edited.") }],
    remove: [t("The message wasn't deleted.")],
    react: [t("Your reaction wasn't sent.")],
    vote: [t("Your vote wasn't counted."), {
      annotation_closed: t("This poll is closed."),
      annotations_full: t("This poll can't take any more votes."),
    }],
    pin: [other, adminsOnly()],
  };
  const [what = other, reasons] = texts[{ editCaption: "edit", unpin: "pin" }[String(method)] ?? method] ?? [];
  return `${what} ${reason(error, reasons)}`;
}
