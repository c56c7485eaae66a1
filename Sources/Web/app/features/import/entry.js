// One imported message. It must never pass for a member's: it has no tick, and it says that it is imported. That holds
// for WhatsApp's own lines too, which could imitate the page's notices.

/** @import { Session } from "../../ui/session.js" */
/** @import { Entry } from "./stored.js" */

import { html } from "preact";
import { formatList, formatNumber, plural, t } from "../../lib/i18n.js";
import { plain } from "../../lib/text.js";
import { timeText } from "../../lib/times.js";
import { hue, Name } from "../../ui/avatar.js";
import { RichText } from "../../ui/rich-text.js";
import { markOf } from "../../ui/wording.js";
import { Attachment } from "../media/index.js";

/**
 * @typedef {object} EntryProps
 * @property {Session} session
 * @property {Entry} entry
 * @property {number} [index]
 * @property {{ message_type: string }} [attachment] From `attachmentMessage`.
 * @property {string} [fileName] Shown in the place of an attachment that is not at hand.
 * @property {boolean} [isJoined]
 * @property {boolean} [isMine] It has the name that this user goes by in the import.
 * @property {boolean} [isPlain] The chat is encrypted and the import is not, so the server could have written it.
 * @property {{ query?: string }} [found]
 * @property {(attachment: any) => void} [onView]
 */

/** @param {EntryProps} props */
export function ImportedBubble(
  { session, entry, index, attachment, fileName, isJoined, isMine, isPlain, found, onView },
) {
  const { name, text, time, note, edited } = entry, query = found?.query;
  const classes = [
    "bubble imported",
    isMine ? "mine" : "theirs",
    isJoined && "joined",
    found && "found",
    query && "hit",
  ].filter(Boolean).join(" ");
  const notes = [t("imported"), isPlain && t("not encrypted"), edited && t("edited")].filter(Boolean).join(" · ");
  return html`
    <article class=${classes} tabindex="-1" data-entry=${index} aria-current=${query ? "true" : null}>
      <div class="body ${attachment?.message_type ?? ""}">
        ${name &&
          (isJoined || isMine
            ? html`<span class="spoken" data-name=${plain(name)}></span>`
            : html`<b class="sender ${hue(name)}"><${Name} text=${name} /></b>`)}
        ${attachment &&
          html`<${Attachment} message=${attachment} chat=${session.chat} query=${query} onView=${onView} />`}
        ${!attachment && fileName && html`<p class="soft small">${t("File")}: <bdi>${plain(fileName)}</bdi></p>`}
        <div class="text ${note ? "deleted" : ""}" dir="auto">
          <${RichText} session=${session} message=${{}} text=${text} query=${query} />
          <span class="foot noted">${notes + " "}<time dir=${document.dir}>${timeText(time)}</time></span>
        </div>
      </div>
    </article>
  `;
}

/** Who stands behind an import, and how far. @param {Session} session @param {import("../../../sdk/martlet-types.d.ts").Message} carrier @param {number} count */
export function originText(session, carrier, count) {
  const name = session.name(carrier.sender_id), { shared_by } = carrier;
  const origin = carrier.sender_id === session.me
    ? plural(
      count,
      "You imported {count} earlier message from WhatsApp.",
      "You imported {count} earlier messages from WhatsApp.",
    )
    : plural(
      count,
      "{name} imported {count} earlier message from WhatsApp.",
      "{name} imported {count} earlier messages from WhatsApp.",
      { name },
    );
  const mark = shared_by ? t("shared by {name}", { name: session.name(shared_by) }) : markOf(carrier);
  return `${origin}${mark && ` (${mark})`}\n${
    t("Their names, dates and texts come from a file, and can't be checked.")
  }`;
}

const NAMES_SHOWN = 5;

/** "Ann, Bob, and +3". @param {string[]} names */
export const namesText = (names) =>
  formatList([
    ...names.slice(0, NAMES_SHOWN).map(plain),
    ...names.length > NAMES_SHOWN ? ["+" + formatNumber(names.length - NAMES_SHOWN)] : [],
  ]);
