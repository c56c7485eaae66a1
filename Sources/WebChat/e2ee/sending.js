// Checks and encrypts outgoing messages, edits and reactions. The server cannot check their content.

import { segment } from "../sdk/encoding.js";
import { parse } from "./encoding.js";
import { failure } from "./errors.js";
import { MESSAGE_TYPES } from "./opener.js";
import { seal } from "./sealer.js";

/** @import { Conversations } from "./conversations.js" */
/** @import { Files } from "./files.js" */
/** @import { Reading } from "./reading.js" */
/** @import { Parts } from "./session.js" */
/** @import { Json, Target } from "./types.d.ts" */

const CHANGE_ATTEMPTS_MAX = 10;

export class Sending {
  #parts;
  #conversations;
  #files;
  #reading;

  /** @param {Parts} parts @param {Conversations} conversations @param {Files} files @param {Reading} reading */
  constructor(parts, conversations, files, reading) {
    this.#parts = parts;
    this.#conversations = conversations;
    this.#files = files;
    this.#reading = reading;
  }

  /** @param {string} type @param {string} content */
  #checkContent(type, content) {
    const { text_scalars_max, metadata_bytes_max } = this.#parts.host.limits;
    if (!MESSAGE_TYPES.includes(type)) {
      throw failure("invalid_request", "message_type is not one that clients may send");
    }
    if (typeof content !== "string" || !content) {
      throw failure("invalid_request", "content must be a string and not empty", { field: "content" });
    }
    const [size, max] = type === "text"
      ? [[...content].length, text_scalars_max]
      : [new Blob([content]).size, metadata_bytes_max];
    if (size > max) throw failure("message_too_long", "the content is too long", { field: "content", max });
  }

  /** The fields that replace an outbox item's content on the wire. @param {Target} target @param {Json} item */
  async sealMessage({ id, peer }, item) {
    const { client_message_id, timestamp, message_type, content, reply_to, mentions, forwarded, expires_in_ms } = item;
    this.#checkContent(message_type, content);
    if (expires_in_ms != null && !(Number.isSafeInteger(expires_in_ms) && expires_in_ms > 0)) {
      throw failure("invalid_request", "expires_in_ms must be a positive integer", { field: "expires_in_ms" });
    }
    await this.#conversations.readyIfLocked();
    const files = await this.#files.attach(item.media ?? []);
    if (files.length) item.media = files.map(({ media_id }) => media_id);
    const payload = {
      kind: "message",
      client_message_id,
      timestamp,
      message_type,
      content,
      reply_to,
      mentions,
      forwarded,
      expires_in_ms,
    };
    const sealed = await seal(
      this.#conversations.session(id),
      { ...payload, files: files.length ? files : undefined },
      {
        peer,
        usesTimer: true,
      },
    );
    if (sealed.expires_in_ms) await this.#files.expire(files, Date.now() + sealed.expires_in_ms);
    const { recipient_id, recipient_type, media } = item;
    return {
      client_message_id,
      timestamp,
      recipient_id,
      recipient_type,
      reply_to,
      mentions,
      media,
      message_type: "encrypted",
      ...sealed,
    };
  }

  /** @param {Json} sent The server's response. */
  sent({ conversation_id, seq, duplicate }) {
    if (!duplicate) this.#conversations.session(conversation_id).ownSeqs.add(seq);
  }

  /** The server has refused a send because the epoch, the members or their devices have changed. @param {string} id */
  outdated(id) {
    this.#conversations.session(id).checked = undefined;
  }

  /** An edit repeats the whole message. @param {Target} target @param {string} message_id @param {{ content?: string, caption?: string }} change */
  async edit(target, message_id, { content, caption }) {
    const { message_type, reply_to, mentions, forwarded, expires_in_ms, media = [], ...original } = await this.#reading
      .message(
        target.id,
        message_id,
      );
    if (original.unreadable) throw failure("forbidden", "this device cannot read the message");
    if (caption === undefined ? message_type !== "text" : !["image", "video", "file"].includes(message_type)) {
      throw failure(
        "invalid_request",
        caption === undefined ? "only text can be edited" : "only an image, video or file has a caption",
      );
    }
    content ??= JSON.stringify({ ...parse(original.content), text: caption || undefined });
    this.#checkContent(message_type, content);
    const files = await this.#files.keys(media);
    return this.#change(target, {
      kind: "edit",
      target: message_id,
      message_type,
      content,
      reply_to,
      mentions,
      forwarded,
      expires_in_ms,
      files,
    });
  }

  /** @param {Target} target @param {string} message_id @param {string} emoji */
  react(target, message_id, emoji) {
    const max = this.#parts.host.limits.reaction_bytes_max;
    if (typeof emoji !== "string" || /[\s\p{Cc}]/u.test(emoji) || new Blob([emoji]).size > max) {
      throw failure("invalid_request", `emoji must be one emoji of at most ${max} bytes`, { field: "emoji", max });
    }
    return this.#change(target, { kind: "reaction", target: message_id, emoji });
  }

  /** @param {Target} target @param {Json} payload */
  async #change({ id, peer }, payload) {
    await this.#conversations.readyIfLocked();
    for (let attempts = 1;; attempts++) {
      const { content } = await seal(this.#conversations.session(id), payload, { peer });
      try {
        const path = `/v1/messages/${segment(payload.target)}/encrypted`;
        const update = await this.#parts.host.request("POST", path, { change: payload.kind, content });
        this.#reading.forget(id);
        return {
          ...update,
          encrypted: true,
          ...(payload.emoji ? { emoji: payload.emoji } : { content: payload.content }),
        };
      } catch (error) {
        if (!/** @type {Json} */ (error).code?.startsWith("stale_") || attempts === CHANGE_ATTEMPTS_MAX) throw error;
        this.outdated(id);
      }
    }
  }
}
