// Searches the index as it is stored. It needs no engine, which opens only once there is a connection.

import { Clock } from "../base/clock.js";
import { Vault } from "../base/vault.js";
import { SearchIndex } from "./search-index.js";
import { patternOf } from "./search-pattern.js";

/** @import { Host, Json } from "../types.d.ts" */

/** The newest hits among the encrypted messages that are indexed. @param {SearchIndex} index @param {Json} fields */
export async function searchIndex(index, fields) {
  const ids = fields.conversation_id ? [fields.conversation_id] : (await index.states()).map(({ id }) => id);
  for (const id of ids) await index.flush(id);
  const { messages } = await index.find(ids, patternOf(fields), fields.limit);
  return messages.filter((message) => message?.encrypted);
}

/** @param {Pick<Host, "storeName" | "user_id">} store @param {Json} fields */
export async function searchStore(store, fields) {
  const vault = await Vault.open(store), index = new SearchIndex(/** @type {Host} */ ({ clock: new Clock() }), vault);
  try {
    return await searchIndex(index, fields);
  } finally {
    await vault.close(false);
  }
}
