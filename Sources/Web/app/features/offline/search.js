// Searches what this device has: its index of encrypted chats, and the stored copies of the others.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { termsOf } from "../../../sdk/text/search-line.js";
import { patternsOf } from "../../../sdk/text/search-query.js";
import { contentOf, textOf } from "../../lib/content.js";
import { keptChats, storedMessages } from "./actions.js";

const HITS_MAX = 100;

/** Newest first. @param {Session} session @param {string} query @param {Talk} [talk] */
export async function searchOffline(session, query, talk) {
  const patterns = patternsOf(query), talks = talk ? [talk] : keptChats(session);
  const [indexed, ...copies] = await Promise.all([
    session.chat.search(query, { conversation: talk, offline: true, limit: HITS_MAX }).catch(() => []),
    ...talks.map(({ conversation_id }) => storedMessages(session, conversation_id)),
  ]);
  /** @param {Message} message */
  const matches = (message) => {
    if (message.deleted || message.message_type === "system") return false;
    const terms = termsOf(`${textOf(message)}\n${contentOf(message).name}`);
    return patterns.length > 0 && patterns.every((pattern) => pattern.test(terms));
  };
  const hits = new Map([...copies.flat().filter(matches), ...indexed].map((hit) => [hit.message_id, hit]));
  return [...hits.values()].sort((a, b) => b.timestamp - a.timestamp).slice(0, HITS_MAX);
}
