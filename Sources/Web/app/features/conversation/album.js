// Pictures that one person sends together form an album. Each stays a message, with its own menu, ticks and reactions.

import { html } from "preact";
import { isFile, textOf } from "../../lib/content.js";
import { t } from "../../lib/i18n.js";
import { Icon } from "../../ui/icons.js";
import { kindFor } from "../../ui/kinds.js";
import { doubtMark } from "../../ui/wording.js";
import { Bubble } from "./bubble.js";
import { Sender } from "./sender.js";

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */
/** @typedef {{ type: unknown, key: string, props: import("./bubble.js").BubbleProps }} Line */

const TOGETHER_MS = 60_000;

/** @param {Message} message */
const isPicture = (message) =>
  isFile(message) && ["image", "video"].includes(message.message_type) && !kindFor(message);

/** @param {Message} one @param {Message} next */
const isTogether = (one, next) => !one.forwarded === !next.forwarded && next.timestamp - one.timestamp < TOGETHER_MS;

/** The pictures that were sent together with one, including those with captions. @param {Message[]} messages @param {Message} message */
export function albumOf(messages, { message_id, sender_id }) {
  /** @param {number} at */
  const continues = (at) =>
    [messages[at], messages[at + 1]].every((each) => each?.media && each.sender_id === sender_id && isPicture(each)) &&
    isTogether(messages[at], messages[at + 1]);
  let first = messages.findIndex((each) => each.message_id === message_id), last = first;
  while (continues(first - 1)) first--;
  while (continues(last)) last++;
  return messages.slice(first, last + 1);
}

/** A tile has no room for words or warnings. @param {Line | undefined} line */
function isTile(line) {
  if (line?.type !== Bubble) return false;
  const { message, isPlain } = line.props;
  const { reply_to, shared_by, refused, status } = message;
  return isPicture(message) &&
    ![
      textOf(message),
      reply_to,
      doubtMark(message),
      shared_by,
      refused?.length,
      isPlain,
      status === "failed",
    ].some(
      Boolean,
    );
}

/** @param {Line[]} tiles */
function album(tiles) {
  const [{ key, props: { session, message, sender, isJoined } }] = tiles;
  return html`
    <div class="album ${message.mine ? "mine" : "theirs"} ${tiles.length % 2 ? "odd" : ""}" key=${"album " + key}
      data-has-found=${tiles.some(({ props }) => props.found) || null}>
      ${sender && !isJoined && html`<${Sender} session=${session} message=${message} name=${sender} />`}
      ${message.forwarded && html`<span class="forwarded"><${Icon} name="forward" size="14" />${t("Forwarded")}</span>`}
      ${tiles.map(({ key, props }) => html`<${Bubble} key=${key} ...${props} isJoined />`)}
    </div>
  `;
}

/** @param {Line[]} lines Bubbles, and what stands between them. */
export function withAlbums(lines) {
  /** @type {Line[][]} */
  const runs = [];
  for (const [at, line] of lines.entries()) {
    const before = lines[at - 1];
    const continues = isTile(line) && line.props.isJoined && isTile(before) &&
      isTogether(before.props.message, line.props.message);
    if (continues) runs[runs.length - 1].push(line);
    else runs.push([line]);
  }
  return runs.map((run) => run.length > 1 ? album(run) : run[0]);
}
