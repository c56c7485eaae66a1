/** @import { Json } from "./api.js" */

import { NAME_LIMIT, REASON_LIMIT, USERNAME_LIMIT } from "../app/lib/limits.js";
import { get, path, request } from "./api.js";
import { botProblems } from "./bots.js";
import { confirmButton, reload, showLink } from "./dialogs.js";
import { actions, button, el, facts, filledTable, groupLink, isolated, note, personLink, section, tag } from "./dom.js";
import { date, size } from "./format.js";
import { byName, pagedList, tableView } from "./list.js";
import { eraseButton, exportButton } from "./records.js";
import { roleButton, roleTags } from "./roles.js";

/** @type {Record<string, string>} */
const SIGN_ON = { active: "Yes", lapsed: "Lapsed: must sign in at the provider" };

/** @param {Json} user */
const status = (user) =>
  user.suspended ? tag("Suspended", "bad") : user.online ? tag("Online", "good") : tag("Offline");

/** Kept while the operator looks at a person. */
let sort = "";

/** What the identity provider calls the person. @param {Json} user */
const providerNames = (user) => [...new Set([user.provider_login, user.provider_email])].filter(Boolean).join(" · ");

export async function peoplePage() {
  const view = tableView(["Name", "Status", "Last seen", "Files"], (user) => [
    el(
      "div",
      {},
      personLink(user.user_id, user.name),
      note([user.username, user.user_id].filter(Boolean).join(" · ")),
      providerNames(user) && note(isolated(providerNames(user))),
    ),
    el("div", { className: "tags" }, status(user), ...roleTags(user)),
    date(user.last_seen),
    size(user.media_bytes),
  ]);
  const search = "Search by name, username or ID";
  const order = button(sort ? "Sort by name" : "Sort by storage", () => {
    sort = sort ? "" : "storage";
    reload();
  });
  const people = { path: "/users", field: "users", ifEmpty: "Nobody yet.", search, view, sort, isByName: !sort };
  const list = await pagedList(people).catch((error) => {
    sort = "";
    throw error;
  });
  const tools = actions(order, el("a", { href: "#/import", className: "button quiet" }, "Import"));
  return [botProblems(), el("section", {}, el("div", { className: "heading" }, el("h2", {}, "People"), tools), list)];
}

/** @param {string} id */
export async function personPage(id) {
  const user = await get(path`/users/${id}`);
  const devices = user.devices.map((/** @type {Json} */ device) => [
    el("div", {}, isolated(device.name || "Unnamed device"), note(device.device_id)),
    device.connected ? tag("Connected", "good") : date(device.last_seen),
    actions(signOutButton(user, device)),
  ]);
  const groups = user.groups.toSorted(byName)
    .map((/** @type {Json} */ group) => [groupLink(group.group_id, group.name)]);
  return [
    el(
      "section",
      {},
      el("h2", { className: "name" }, isolated(user.name), status(user), ...roleTags(user)),
      user.suspended &&
        el(
          "p",
          { className: "notice" },
          `Suspended on ${date(user.suspended_at)}. `,
          user.suspended_reason && "Reason: ",
          isolated(user.suspended_reason),
        ),
      facts([
        ["ID", user.user_id],
        user.kind === "account" ? ["Username", user.username ?? "None"] : ["Signs in with", "A backend’s token"],
        ["Single sign-on", SIGN_ON[user.single_sign_on] ?? "No"],
        ...providerFacts(user),
        ["Created", date(user.created_at)],
        ["Last seen", date(user.last_seen)],
        ["Files", size(user.media_bytes)],
      ]),
      actions(
        renameButton(user),
        user.kind === "account" && resetButton(user),
        roleButton(user),
        suspensionButton(user),
        exportButton(user),
        eraseButton(user),
      ),
    ),
    botProblems(user.user_id),
    section("Devices", filledTable(["Device", "Last seen", ""], devices, "No device is signed in.")),
    section(
      "Groups",
      filledTable(["Name"], groups, "Not a member of any group."),
      user.has_more_groups && note("This person has too many conversations to list every group."),
    ),
  ];
}

/** @param {Json} user @returns {[string, HTMLElement][]} */
function providerFacts(user) {
  const doubt = user.provider_email_verified === false && note("The provider has not verified the address.");
  return providerNames(user) ? [["At the provider", el("div", {}, isolated(providerNames(user)), doubt)]] : [];
}

/** @param {Json} user */
function renameButton(user) {
  /** @type {[string, Partial<HTMLInputElement>, import("../app/lib/limits.js").Limit][]} */
  const fields = [["Name", { value: user.name, required: true, dir: "auto" }, NAME_LIMIT]];
  if (user.kind === "account") {
    fields.push(["Username", { value: user.username ?? "", dir: "auto", autocapitalize: "off" }, USERNAME_LIMIT]);
  }
  return confirmButton({
    label: "Rename",
    title: `Rename ${user.name}`,
    text: "Everybody sees the new name, also on earlier messages." +
      (user.kind === "account" ? " If you change the username, tell them: they sign in with it." : ""),
    fields,
    run: (name, username) =>
      request("PATCH", path`/users/${user.user_id}`, {
        name,
        username: username === (user.username ?? "") ? undefined : username,
      }),
  });
}

/** @param {Json} user */
const resetButton = (user) =>
  confirmButton({
    label: "Reset password",
    title: `Create a reset link for ${user.name}?`,
    text: (user.single_sign_on === "lapsed"
      ? "The identity provider no longer confirms this person, who may have left. A reset link bypasses it. "
      : "") +
      "Anyone with the link can sign in as this person. It replaces any earlier link. " +
      "It does not open encrypted chats: without a passkey, the recovery code or another device, the person must " +
      "start with new keys, and earlier messages stay unreadable. A passkey or the code also signs in without a link.",
    run: () => request("POST", path`/users/${user.user_id}/reset`, { force: user.single_sign_on === "lapsed" }),
    done: ({ url }) => showLink("Reset link", "It signs in one device within a day, and asks for a new password.", url),
  });

/** @param {Json} user */
const suspensionButton = (user) =>
  user.suspended
    ? confirmButton({
      label: "Unsuspend",
      title: `Unsuspend ${user.name}?`,
      text: "Their devices and invites will work again.",
      run: () => request("POST", path`/users/${user.user_id}/unsuspend`),
    })
    : confirmButton({
      label: "Suspend",
      title: `Suspend ${user.name}?`,
      text: "Their devices are disconnected, they cannot sign in, and their invites stop working. Messages stay.",
      isDestructive: true,
      fields: [["Reason", {}, REASON_LIMIT]],
      run: (reason) => request("POST", path`/users/${user.user_id}/suspend`, { reason }),
    });

/** @param {Json} user @param {Json} device */
const signOutButton = (user, device) =>
  confirmButton({
    label: "Sign out",
    title: `Sign out ${device.name || device.device_id}?`,
    text: "The device is disconnected and must sign in again. Without a password or another device, that needs a " +
      "reset link.",
    isDestructive: true,
    run: () => request("DELETE", path`/users/${user.user_id}/devices/${device.device_id}`),
  });
