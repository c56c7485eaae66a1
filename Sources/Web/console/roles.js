/** @import { Json } from "./api.js" */

import { isAdministrator } from "./administrator.js";
import { path, request } from "./api.js";
import { confirmButton, reload, showLink } from "./dialogs.js";
import { tag } from "./dom.js";

/** What a person may do, besides their status. @param {Json} user */
export const roleTags = (user) => [
  user.admin && tag("Administrator"),
  user.single_sign_on === "lapsed" && tag("Sign-on lapsed", "wait"),
];

/** Only the operator names administrators. @param {Json} user */
export function roleButton(user) {
  if (isAdministrator || user.kind !== "account") return undefined;
  return user.admin
    ? confirmButton({
      label: "Remove administrator",
      title: `Remove ${user.name} as an administrator?`,
      text: "This takes effect at once. Invites and reset links that they created stay valid.",
      isDestructive: true,
      run: () => request("DELETE", path`/users/${user.user_id}/admin`),
    })
    : confirmButton({
      label: "Make administrator",
      title: `Make ${user.name} an administrator?`,
      text: "They can manage people, groups, invites and reports at /admin on the chat’s address, once their account " +
        "has a password, a passkey or single sign-on. Check that all devices on this page are theirs.",
      run: () => request("POST", path`/users/${user.user_id}/admin`),
      done({ url }) {
        reload();
        if (url) showLink("Welcome link", "They have not signed in yet. This link replaces their earlier one.", url);
      },
    });
}
