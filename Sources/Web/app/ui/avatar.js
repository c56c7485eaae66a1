// The names and pictures of people and chats.

/** @import { Person } from "../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../state/types.d.ts" */
/** @import { Session } from "./session.js" */

import { html, useEffect, useState } from "preact";
import { keepPicture, personOf, pictureOf } from "../lib/file-links.js";
import { t } from "../lib/i18n.js";
import { plain } from "../lib/text.js";
import { Icon } from "./icons.js";

/** Somebody's name. It is isolated, so that right-to-left text does not move what stands around it. @param {{ text: string }} props */
export const Name = ({ text }) => html`<bdi>${plain(text)}</bdi>`;

/** Whether the user is a bot account. @param {string | undefined} id */
export const isBot = (id) => !!id?.endsWith("@bot.martlet");

/** Follows the name of a bot account. @param {{ id?: string }} props */
export const BotTag = ({ id }) => isBot(id) && html`<span class="tag bot">${t("Bot")}</span>`;

/** The form of the IDs that the server makes up. */
const RANDOM_ID = /^[0-9a-z]{12}$/;
/** @param {string} name */
const folded = (name) => plain(name).normalize("NFKC").toLowerCase();

/** Whether a person's username or ID says something. A random ID does only beside a namesake. @param {Person} person @param {Iterable<Person>} among */
export const needsUsername = ({ user_id, username, name }, among) =>
  !!username || !RANDOM_ID.test(user_id) && !isBot(user_id) ||
  [...among].some((other) => other.user_id !== user_id && folded(other.name) === folded(name));

/** What tells apart two people with the same name. Without `among`, it always shows. @param {{ person: Person, among?: Iterable<Person> }} props */
export const Username = ({ person, among }) =>
  (!among || needsUsername(person, among)) && html`<bdi dir="ltr">@${person.username ?? person.user_id}</bdi>`;

/** @param {string} name */
function initials(name) {
  const words = plain(name).split(" ").filter((word) => /[\p{L}\p{N}]/u.test(word));
  const first = (word = "") => word.match(/[\p{L}\p{N}]/u)?.[0] ?? "";
  if (words.length === 0) return [...plain(name)][0] ?? "?";
  // Two Arabic letters would join into a word.
  return (words.length > 1 && !/\p{sc=Arabic}/u.test(name) ? first(words[0]) + first(words.at(-1)) : first(words[0]))
    .toUpperCase();
}

/** One of eight colours, always the same for the same id. @param {string} id */
export function hue(id) {
  let hash = 0x811c9dc5;
  for (const letter of String(id)) hash = Math.imul(hash ^ Number(letter.codePointAt(0)), 0x01000193);
  return `hue${hash >>> 13 & 7}`;
}

/**
 * A person's picture is looked up; a group's is passed as `avatar`.
 * @param {{ id: string, name: string, group?: boolean, avatar?: string, online?: boolean, size?: string }} props
 */
export function Avatar({ id, name, group, avatar, online, size = "" }) {
  const person = group ? undefined : personOf(id), media_id = group ? avatar : person?.avatar;
  const icon = group ? "group" : person?.deleted && "user";
  const [found, setFound] = useState(/** @type {{ media_id?: string, url?: string }} */ ({}));
  useEffect(() => void (media_id && pictureOf(media_id).then((url) => setFound({ media_id, url }), () => {})), [
    media_id,
  ]);
  const picture = media_id && found.media_id === media_id && found.url;
  return html`
    <span class="avatar ${hue(id)} ${size}" aria-hidden="true" data-letters=${icon || picture ? null : initials(name)}>
      ${picture
        ? html`<img src=${picture} alt="" onLoad=${() => keepPicture(media_id)} onError=${() => setFound({})} />`
        : icon && html`<${Icon} name=${icon} size=${{ small: 16, large: 44 }[size] ?? 24} />`}
      ${online && html`<i class="online"></i>`}
    </span>
  `;
}

/** @param {{ size?: string }} props */
const NotesAvatar = ({ size = "" }) =>
  html`
    <span class="avatar plain ${size}" aria-hidden="true"><${Icon} name="notes" size=${size === "large"
      ? 44
      : 24} /></span>
  `;

/** Other props go to `Avatar`. @param {{ session: Session, talk: Talk }} props */
export const ChatAvatar = ({ session, talk, ...more }) =>
  talk.peer_id === session.me ? html`<${NotesAvatar} ...${more} />` : html`
    <${Avatar} id=${talk.peer_id ?? talk.conversation_id} name=${session.title(
      talk,
    )} group=${talk.kind === "group"} avatar=${talk.avatar} ...${more} />
  `;
