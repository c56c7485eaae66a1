/** @import { Json } from "./api.js" */

import { get, path, request } from "./api.js";
import { confirmButton } from "./dialogs.js";
import {
  actions,
  el,
  facts,
  filledTable,
  groupLink,
  isolated,
  note,
  partialWarning,
  personLink,
  section,
  tag,
} from "./dom.js";
import { date } from "./format.js";
import {
  addPeopleButton,
  announcementButton,
  autoJoinButton,
  newGroupButton,
  policyFacts,
  renameButton,
  retentionButton,
} from "./group-setup.js";
import { pagedList, tableView } from "./list.js";

/** @type {Record<string, string>} */
const ROLES = { owner: "Owner", admin: "Admin", member: "Member" };

/** @param {Json} group */
const status = (group) => group.closed ? tag("Closed", "bad") : tag("Open");

export async function groupsPage() {
  const view = tableView(["Name", "Status", "Members", "Last activity"], (group) => [
    groupLink(group.group_id, group.name),
    status(group),
    group.member_count,
    date(group.last_activity),
  ]);
  const list = {
    path: "/groups",
    field: "groups",
    ifEmpty: "No groups yet.",
    search: "Search by name or ID",
    view,
    isByName: true,
  };
  const heading = el("div", { className: "heading" }, el("h2", {}, "Groups"), newGroupButton());
  return [el("section", {}, heading, await pagedList(list))];
}

/** @param {string} id */
export async function groupPage(id) {
  const target = path`/groups/${id}`;
  const group = await get(target);
  const view = tableView(["Name", "Role", ""], (member) => [
    el("div", {}, personLink(member.user_id, member.name), note(member.user_id)),
    ROLES[member.role],
    !group.closed && actions(member.role !== "owner" && ownerButton(target, member), removeButton(target, member)),
  ]);
  const hooks = group.hooks.map((/** @type {Json} */ hook) => [
    isolated(hook.name),
    personLink(hook.created_by, hook.created_by),
    date(hook.created_at),
    actions(confirmButton({
      label: "Revoke",
      title: `Revoke the webhook ${hook.name}?`,
      text: "Its URL stops working for good. Its messages stay.",
      isDestructive: true,
      run: () => request("DELETE", target + path`/hooks/${hook.hook_id}`),
    })),
  ]);
  const close = confirmButton({
    label: "Close group",
    title: `Close ${group.name}?`,
    text: "Members can still read the group, but nobody can write or join. It cannot be reopened.",
    isDestructive: true,
    run: () => request("DELETE", target),
  });
  return [
    el(
      "section",
      {},
      el("h2", { className: "name" }, isolated(group.name), status(group)),
      group.partial && partialWarning(),
      group.description && el("p", { className: "text", dir: "auto" }, group.description),
      facts([
        ["ID", group.group_id],
        ["Members", group.member_count],
        ["Created", date(group.created_at)],
        ["Last activity", date(group.last_activity)],
        ...policyFacts(group),
      ]),
      actions(
        !group.closed && addPeopleButton(group),
        !group.closed && renameButton(group),
        !group.closed && announcementButton(group),
        autoJoinButton(group),
        retentionButton(group),
        !group.closed && close,
      ),
    ),
    section("Webhooks", filledTable(["Name", "Created by", "Created", ""], hooks, "No webhooks.")),
    section(
      "Members",
      await pagedList({ path: target, field: "members", ifEmpty: "No members.", view, isByName: true, first: group }),
    ),
  ];
}

/** @param {string} group The group's path. @param {Json} member */
const ownerButton = (group, member) =>
  confirmButton({
    label: "Make owner",
    title: `Make ${member.name} the owner?`,
    text: "The current owner becomes an admin.",
    run: () => request("POST", group + "/owner", { user_id: member.user_id }),
  });

/** @param {string} group The group's path. @param {Json} member */
const removeButton = (group, member) =>
  confirmButton({
    label: "Remove",
    title: `Remove ${member.name} from the group?`,
    text: "Only a group admin can add them again." +
      (member.role === "owner" ? " The longest-standing admin or member who is active becomes the owner." : ""),
    isDestructive: true,
    run: () => request("DELETE", group + path`/members/${member.user_id}`),
  });
