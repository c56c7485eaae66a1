// What the user may do in a chat, by the server's rules, so that the page offers nothing that would be refused.

/** @import { Message } from "../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../state/types.d.ts" */
/** @import { Session } from "./session.js" */

import { t } from "../lib/i18n.js";
import { isBot } from "./avatar.js";
import { kindFor } from "./kinds.js";

const EDIT_WINDOW_MS = 15 * 60_000, DELETE_WINDOW_MS = 60 * 3_600_000;

/** Why nobody or not this user can act in a chat any more, if that is so. @param {Session} session @param {Talk} talk */
function whyClosed(session, talk) {
  if (talk.kind === "group") {
    if (talk.group === null) return t("You can't send messages because you're no longer a member of this group.");
    return talk.group?.deleted ? t("This group was deleted.") : "";
  }
  const { peer_id = "" } = talk;
  if (session.isDeleted(peer_id)) return t("This account no longer exists.");
  if (session.account.blocks.has(peer_id)) return t("You blocked this person.");
  return talk.blocked ? t("You can't send messages in this chat.") : "";
}

/** Until a group has loaded, the user can write in it, and nothing else. @param {Session} session @param {Talk} talk */
export function rightsIn(session, talk) {
  const closed = whyClosed(session, talk), { group } = talk;
  const isActive = !closed, isAdmin = isActive && !!group && group.role !== "member";
  /** @param {"send" | "edit_info" | "add_members"} setting */
  const allows = (setting) => isAdmin || isActive && group?.settings[setting] === "all";
  const readOnly = closed || (group && !allows("send") ? t("Only admins can send messages.") : "");
  const needsConsent = talk.mode === "ask" && !talk.encrypted;
  return {
    /** The user has yet to choose between plaintext and encryption, and has no composer until then. */
    needsConsent,
    /** What to show in place of the composer; empty if the user can write. */
    readOnly,
    isActive,
    isAdmin,
    isOwner: isAdmin && group.role === "owner",
    /** The name, description and picture, pinned messages and the disappearing time. */
    canEditInfo: talk.kind === "group" ? allows("edit_info") : isActive,
    canAdd: allows("add_members"),
    /** @param {Message} message */
    canEdit(message) {
      const { mine, deleted, forwarded, message_type, timestamp } = message, kind = kindFor(message);
      return !readOnly && !needsConsent && mine && !deleted && !forwarded &&
        ["text", "image", "video", "file"].includes(message_type) &&
        (!kind || !!kind.keepsText) &&
        Date.now() - timestamp < (session.account.limits.edit_window_ms ?? EDIT_WINDOW_MS);
    },
    /** @param {Message} message */
    canDeleteForAll: ({ mine, deleted, timestamp }) =>
      !deleted && (isAdmin ||
        mine && group !== null &&
          Date.now() - timestamp < (session.account.limits.delete_window_ms ?? DELETE_WINDOW_MS)),
  };
}

/** @param {Session} session @param {Talk} talk */
export const canCall = (session, talk) =>
  !!session.account.calls && "RTCPeerConnection" in globalThis && talk.peer_id !== session.me &&
  !isBot(talk.peer_id) && !rightsIn(session, talk).readOnly;
