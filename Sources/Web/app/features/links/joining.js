// Joining a group with an invite.

/** @import { Session } from "../../ui/session.js" */

import { describeInvite } from "martlet";
import { Problem, reason } from "../../lib/errors.js";
import { t } from "../../lib/i18n.js";
import { BASE } from "../../lib/site.js";
import { toast } from "../../ui/overlays.js";
import { meet } from "../sync/index.js";
import { noteRequest } from "./requests.js";

export const incompleteInvite = () => t("This invite link is incomplete or invalid. Ask for a new one.");

/** Returns the group, unless an admin must approve first. @param {Session} session @param {string} code With its key. */
export async function joinByInvite(session, code) {
  const described = describeInvite(code.split("#")[0], BASE.href).catch(() => undefined);
  try {
    const group = await session.chat.groups.join(code);
    if (group.status !== "pending") return await meet(session, group.conversation_id ?? group.group_id);
    noteRequest(session, group.group_id, (await described)?.group_name ?? "");
    const close = toast(t("Request sent. You'll join the group once an admin approves it."), { stays: true });
    session.chat.on("group", ({ group_id }) => group_id === group.group_id && close());
  } catch (error) {
    const invalid = t("This invite link is no longer valid. Ask for a new one.");
    const forbidden = t("You can't join with this link. Ask a group admin to add you.");
    // A valid invite without a group is only for signing up.
    const not_found = await described ? t("You're already signed in.") : invalid;
    throw new Problem(reason(error, { forbidden, gone: invalid, not_found, suspended: invalid }));
  }
}
