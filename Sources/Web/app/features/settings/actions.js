// Changing the user's profile.

/** @import { Account } from "../../../sdk/martlet-types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { profileChanged } from "../sync/index.js";

/** @param {Session} session @param {Parameters<Account["profile"]>[0]} changes */
export async function changeProfile(session, changes) {
  const { chat } = session;
  // The response omits the fields that were removed.
  Object.assign(chat.me, { avatar: undefined, about: undefined }, await chat.account.profile(changes));
  profileChanged(session);
}
