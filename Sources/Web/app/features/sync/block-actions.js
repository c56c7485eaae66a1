// The people whom the user has blocked.

/** @import { Session } from "../../ui/session.js" */

import { directConversation } from "martlet";
import { changeAccount, changeTalk } from "../../state/state.js";

/** @param {Session} session */
export async function loadBlocks(session) {
  /** @type {Set<string>} */
  const blocks = new Set();
  /** @type {string | null | undefined} */
  let cursor;
  do {
    const page = await session.chat.account.blocks({ limit: 100, cursor });
    for (const { user_id } of page.blocks) blocks.add(user_id);
    cursor = page.next_cursor;
  } while (cursor);
  const known = session.account.blocks;
  if (blocks.size !== known.size || [...blocks].some((id) => !known.has(id))) {
    session.dispatch(changeAccount, { blocks });
  }
}

/** @param {Session} session @param {string} user_id @param {boolean} isBlocked */
export async function setBlocked(session, user_id, isBlocked) {
  await session.chat.account[isBlocked ? "block" : "unblock"](user_id);
  const blocks = new Set(session.account.blocks);
  blocks[isBlocked ? "add" : "delete"](user_id);
  session.dispatch(changeAccount, { blocks });
  // The other person may still block this user, which the next refresh or send reveals.
  session.dispatch(changeTalk, directConversation(session.me, user_id), (talk) => ({ ...talk, blocked: false }));
}
