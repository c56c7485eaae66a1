// The user's stickers are the sticker messages in their notes. So they are encrypted, and reach every device.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { contentOf, isSticker } from "../../lib/content.js";
import { Problem } from "../../lib/errors.js";
import { fileOf } from "../../lib/file-links.js";
import { t } from "../../lib/i18n.js";
import { confirm, toast } from "../../ui/overlays.js";
import { rightsIn } from "../../ui/rights.js";
import { mayWrite } from "../encryption/index.js";
import { chatWith } from "../sync/index.js";
import { stickerFrom } from "./picture.js";

export const STICKERS_MAX = 500;

/** @param {Session} session */
const notesOf = (session) => ({ user_id: session.me });

/** The options that send a file as a sticker. @param {Blob} file */
export const asSticker = (file) => ({ message_type: "image", files: [file], extras: { sticker: {} } });

/** Tells pictures apart without downloading them. @param {Pick<Message, "content">} message */
export function likenessOf(message) {
  const { width, height, size, preview } = contentOf(message);
  return [width, height, size, preview].join();
}

/** The newest first. A sticker that was sent to the notes again is there twice. @param {Session} session */
export async function stickerMessages(session) {
  /** @type {Message[]} */
  const found = [];
  let cursor, isPartial = false;
  do {
    /** @type {Awaited<ReturnType<Session["chat"]["attachments"]>> | undefined} */
    const page = await session.chat.attachments(notesOf(session), { has: "image", limit: 100, cursor })
      .catch((error) => error.code === "not_found" ? undefined : Promise.reject(error));
    found.push(...page?.filter((message) => isSticker(message) && message.media) ?? []);
    isPartial ||= !!page?.partial;
    cursor = page?.next_cursor ?? undefined;
  } while (cursor);
  return { messages: found, isPartial };
}

/** @param {Message} message */
export async function pictureOf(message) {
  const file = await fileOf(message.media?.[0] ?? "");
  if (!file) throw { code: "media_unknown" };
  return file;
}

/** Notes are plain if they began that way, or if the account has an app without encryption. @param {Session} session */
async function encryptNotes(session) {
  if (await session.chat.encryption.mode(notesOf(session)) === "encrypt") return true;
  const isAgreed = await confirm({
    title: t("Encrypt your notes?"),
    text: t("Stickers are kept in your notes. Apps without encryption won't be able to read new notes."),
    action: t("Turn on"),
  });
  if (isAgreed) await session.chat.encrypt(notesOf(session));
  return isAgreed;
}

/**
 * Resolves to false if the user declines to encrypt their notes.
 * @param {Session} session
 * @param {Blob} source
 * @param {boolean} [wasSticker]
 */
export async function addSticker(session, source, wasSticker) {
  const { content, file } = await stickerFrom(source, wasSticker);
  const known = new Set((await stickerMessages(session)).messages.map(likenessOf));
  if (known.has(likenessOf({ content: JSON.stringify(content) }))) return true;
  if (known.size >= STICKERS_MAX) {
    throw new Problem(t("You can keep up to {number} stickers. Remove one first.", { number: STICKERS_MAX }));
  }
  // A browser without encryption has only pictures that it could not hide from the server anyway.
  const require_encryption = await session.chat.encryption.status() !== "unsupported";
  if (!await (require_encryption ? encryptNotes(session) : mayWrite(session, chatWith(session, session.me)))) {
    return false;
  }
  await session.chat.send(notesOf(session), content, { ...asSticker(file), require_encryption });
  return true;
}

/** @param {Session} session @param {Message} message A picture or a sticker in any chat. */
export async function saveSticker(session, message) {
  if (await addSticker(session, await pictureOf(message), isSticker(message))) toast(t("Saved to your stickers."));
}

/** Deleting for everyone also frees the file, but works only for a time. @param {Session} session @param {Message[]} copies */
export async function removeSticker(session, copies) {
  const { canDeleteForAll } = rightsIn(session, chatWith(session, session.me));
  for (const message of copies) {
    if (canDeleteForAll(message)) await session.chat.remove(message, "everyone");
    await session.chat.remove(message, "me");
  }
}
