import { describeInvite } from "martlet";
import { html, useEffect, useState } from "preact";
import { rich, t } from "../../lib/i18n.js";
import { BASE } from "../../lib/site.js";
import { plain } from "../../lib/text.js";

/** @typedef {{ inviter_name?: string, group_name?: string, admin?: boolean }} Details */

/** @param {Details} details */
function sentence({ inviter_name, group_name, admin }) {
  const [name, group] = [inviter_name, group_name].map((text) => plain(text) && html`<b><bdi>${plain(text)}</bdi></b>`);
  if (admin) return t("You'll be an administrator of this server.");
  if (name && group) return rich("{name} invites you to the group {group}.", { name, group });
  return name && rich("{name} invites you.", { name });
}

/** What the server says about an invite. `problem` is why it cannot be used. @param {string | undefined} code */
export function useInvite(code) {
  const [details, setDetails] = useState(/** @type {Details & { problem?: string }} */ ({}));
  /** @param {{ code: string }} error */
  const refused = ({ code }) => setDetails({ problem: /** @type {Record<string, string>} */ (inviteErrors())[code] });
  useEffect(() => void (code && describeInvite(code, BASE.href).then(setDetails, refused)), [code]);
  return details;
}

export const inviteErrors = () => ({
  gone: t("This invite has expired. Ask for a new one."),
  not_found: t("This invite link isn't valid. Ask for a new one."),
  suspended: t("This invite link isn't valid. Ask for a new one."),
});

/** Who invites, and to which group. @param {{ details: Details }} props */
export function Invitation({ details }) {
  const text = sentence(details);
  return text ? html`<p class="invitation">${text}</p>` : null;
}
