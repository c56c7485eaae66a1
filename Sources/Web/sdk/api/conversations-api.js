// The methods of `chat` that list, read, search and change conversations.

/** @import { Chat, Message, Place } from "../martlet-types.d.ts" */
/** @import { Json, Parts } from "../types.d.ts" */

import { checkPage, checkRow } from "../receiving/claims.js";
import { sleep } from "../basics/clock.js";
import { query } from "../basics/encoding.js";
import { unlessWithoutMLS } from "../sending/encryption.js";
import { looksLikeUUID } from "../basics/ids.js";
import { findMessages } from "./search.js";

const OFFLINE_HITS = 50;

/**
 * @param {Parts} parts
 * @returns {Pick<Chat, "conversations" | "conversation" | "history" | "search" | "attachments" | "encrypt" | "allowPlaintext" | "set" | "clear">}
 */
export function conversationsAPI(parts) {
  const { self, request, people, places, receipts, encryption, incoming } = parts;
  /** @param {Place} place @param {Json} raw */
  const rowOf = (place, raw) => incoming.row(places.row(places.conversationID(place), raw));
  return {
    conversations: incoming.urgent(async (options = {}) => {
      const page = await request("GET", "/v1/conversations" + query(options));
      const checked = [page.conversations].flat().map((raw) => checkRow(raw, self.user_id)).filter(Boolean);
      const rows = await Promise.all(checked.map((row) => incoming.row(places.remember(row))));
      return Object.assign(rows, checkPage(page));
    }),

    conversation: incoming.urgent(async (place) => rowOf(place, await request("GET", places.path(place)))),

    history: incoming.urgent(async (place, options = {}) => {
      const id = places.conversationID(place);
      const page = await request("GET", `${places.path(place)}/messages${query(options)}`).catch((error) => {
        // A direct conversation does not exist until its first message.
        if (error.code !== "not_found" || looksLikeUUID(place)) throw error;
        return { messages: [], next_cursor: null, has_more: false };
      });
      const messages = await incoming.history(id, page.messages);
      for (const message of messages) people.annotate(message);
      // Receipts and profiles that take longer arrive as events.
      const senders = messages.map((/** @type {Message} */ message) => message.sender_id);
      await Promise.race([sleep(500), receipts.discover(id, messages).then(() => people.ready(senders))]);
      for (const message of messages) if (message.mine) message.status = receipts.status(id, message.seq);
      return Object.assign(messages, checkPage(page));
    }),

    async search(text, { conversation, offline, ...options } = {}) {
      const conversation_id = conversation && places.conversationID(conversation);
      const fields = { query: text, conversation_id, ...options };
      if (offline) {
        const found = await encryption.searchStored({ ...fields, limit: fields.limit ?? OFFLINE_HITS });
        return Object.assign(found.map((message) => people.annotate(message)), { next_cursor: null, partial: true });
      }
      return findMessages(parts, "/v1/search", fields, { conversation_id: fields.conversation_id });
    },

    attachments(place, options = {}) {
      const scope = { conversation_id: places.conversationID(place), has: "attachment" };
      return findMessages(parts, places.path(place) + "/attachments", options, scope);
    },

    async encrypt(place) {
      const engine = await encryption.engine();
      await engine.activation.encrypt(await places.resolve(place), (await encryption.policy()).needsConsent);
    },

    allowPlaintext: async (place) => encryption.allowPlaintext(await places.resolve(place)),

    async set(place, settings) {
      const change = () => request("PATCH", places.path(place) + "/settings", settings);
      const { disappearing_ms } = settings, target = places.target(places.recipient(place));
      const engine = disappearing_ms !== undefined &&
        await encryption.engineFor(target).catch(unlessWithoutMLS);
      return rowOf(place, await (engine ? engine.settings.setTimer(target, disappearing_ms ?? 0, change) : change()));
    },

    clear: (place) => request("DELETE", places.path(place)),
  };
}
