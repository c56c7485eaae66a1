// Decrypted views of what the server returns: frames, history, previews, search results and exports.

import { query, segment } from "../sdk/encoding.js";
import { parse } from "./encoding.js";
import { failure } from "./errors.js";
import { Opener } from "./opener.js";
import { Search } from "./search.js";

/** @import { Activation } from "./activation.js" */
/** @import { Conversations } from "./conversations.js" */
/** @import { Files } from "./files.js" */
/** @import { Parts } from "./session.js" */
/** @import { Json, Target } from "./types.d.ts" */

/** Characters that always fit into a report. */
const DISCLOSED_MAX = 4_000;

export class Reading {
  #parts;
  #conversations;
  #activation;
  #opener;
  #search = new Search((id, options) => this.#history(id, options));

  /** @param {Parts} parts @param {Conversations} conversations @param {Activation} activation @param {Files} files */
  constructor(parts, conversations, activation, files) {
    this.#parts = parts;
    this.#conversations = conversations;
    this.#activation = activation;
    this.#opener = new Opener(parts, files);
  }

  /** Opens a frame of an encrypted conversation in place. Returns false if it must be dropped. @param {Json} frame */
  async receive(frame) {
    const session = this.#conversations.session(frame.conversation_id);
    if (frame.type === "message") {
      await this.openMessages(frame.conversation_id, [frame], true);
      return true;
    }
    if (frame.type === "group") {
      session.checked = undefined;
      const isNews = frame.event === "encrypted" || ["added", "joined"].includes(frame.event) &&
          (frame.user_ids ?? [this.#parts.host.user_id]).includes(this.#parts.host.user_id);
      if (isNews) {
        this.#conversations.maintain(this.#conversations.target({ conversation_id: session.id, peer_id: frame.actor }))
          .catch(() => {});
      }
      return true;
    }
    this.#search.forget(session.id);
    // This device may have missed commits that are gone now.
    if (frame.type === "gone") this.#conversations.maintain({ id: session.id }, true).catch(() => {});
    if (frame.type !== "update") return true;
    await this.#conversations.readyIfLocked();
    return this.#opener.openUpdate(session, frame);
  }

  /** @param {string} id @param {Json[]} messages */
  async openMessages(id, messages, isLive = false) {
    await this.#conversations.readyIfLocked();
    const session = this.#conversations.session(id);
    if (messages.length) session.peer ??= this.#conversations.target({ ...messages[0], conversation_id: id }).peer;
    await this.#opener.openMessages(session, messages, isLive);
  }

  /** @param {string} id @param {Json} options */
  async #history(id, options) {
    const page = await this.#parts.host.request("GET", `/v1/conversations/${segment(id)}/messages${query(options)}`);
    await this.openMessages(id, page.messages);
    return page;
  }

  /** The server cannot make previews. @param {Json} row */
  async preview(row) {
    const [last] = (await this.#history(row.conversation_id, { limit: 1 })).messages;
    if (!last || last.deleted || last.message_type === "system") return "";
    return last.message_type === "text"
      ? [...last.content.slice(0, 200)].slice(0, 100).join("")
      : `[${last.message_type}]`;
  }

  /**
   * Undefined if no encrypted conversation is searched. The query goes to the server only for plain conversations.
   * @param {Json} fields
   * @param {(fields: Json) => Promise<Json>} onServer
   */
  async search(fields, onServer) {
    const { conversation_id: id } = fields;
    if (id) {
      return await this.#activation.decide({ id }, false) ? this.#search.find([id], fields, undefined) : undefined;
    }
    const rows = await this.#conversations.rows(),
      ids = rows.filter(({ encrypted }) => encrypted).map((row) => row.conversation_id);
    if (!ids.length) return undefined;
    /** The operator may have turned the server's search off. @param {Json} asked */
    const tolerant = (asked) =>
      onServer(asked).catch((error) =>
        error.code === "forbidden" ? { messages: [], partial: true } : Promise.reject(error)
      );
    return this.#search.find(ids, fields, ids.length < rows.length ? tolerant : undefined);
  }

  /** Decrypts the messages in an account's export. @param {string} text JSON lines. */
  async openExport(text) {
    const lines = text.split("\n");
    for (const [index, line] of lines.entries()) {
      const message = line.includes('"encrypted"') && parse(line);
      if (message?.message_type !== "encrypted") continue;
      await this.openMessages(message.conversation_id, [message]);
      lines[index] = JSON.stringify(message);
    }
    return lines.join("\n");
  }

  /** @param {string} id @param {string} message_id */
  async message(id, message_id) {
    const { messages } = await this.#history(id, { around: message_id, limit: 1 });
    const message = messages.find((/** @type {Json} */ each) => each.message_id === message_id);
    if (!message) throw failure("not_found", "there is no such message");
    if (message.deleted) throw failure("gone", "the message was deleted");
    return message;
  }

  /** A message's content for a report. @param {Target} target @param {string} message_id */
  async disclose({ id }, message_id) {
    const { encrypted, content } = await this.message(id, message_id);
    return encrypted && content ? [...content].slice(0, DISCLOSED_MAX).join("") : undefined;
  }

  /** Call this when earlier messages have changed. @param {string} [id] All conversations if undefined. */
  forget(id) {
    this.#search.forget(id);
  }

  close() {
    this.#opener.close();
  }
}
