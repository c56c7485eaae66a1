// Creating groups, adding people, and the settings that members cannot change.

/** @import { Json } from "./api.js" */

import { groupNameLimit } from "../app/lib/limits.js";
import { path, request } from "./api.js";
import { confirmButton } from "./dialogs.js";
import { el } from "./dom.js";
import { personPicker } from "./person-picker.js";

const DAY_MS = 86_400_000;
const MUST_BE_LET_IN = " The group is end-to-end encrypted, so they can read it only after a member lets them in.";

/** @param {Json} group @param {Json} changes */
const change = (group, changes) => request("PATCH", path`/groups/${group.group_id}`, changes);

export function newGroupButton() {
  const owner = personPicker("Owner", "radio");
  const autoJoin = el("input", { type: "checkbox" }), force = el("input", { type: "checkbox" });
  const forceField = el("label", { className: "choice" }, force, "Create a second group with this name");
  return confirmButton({
    label: "New group",
    title: "Create a group",
    text: "It is not end-to-end encrypted, because the server cannot admit readers. If a member turns encryption on, " +
      "people whom you add later wait until a member lets them in.",
    fields: [["Name", { required: true }, groupNameLimit()]],
    content() {
      force.checked = false;
      forceField.hidden = true;
      return [...owner.open(), el("label", { className: "choice" }, autoJoin, "Add every new person"), forceField];
    },
    run(name) {
      const group = { name, owner_id: owner.ids()[0], auto_join: autoJoin.checked, force: force.checked };
      return request("POST", "/groups", group).catch((error) => {
        if (error.status !== 409) throw error;
        forceField.hidden = false;
        throw new Error("A group with this name exists. Choose another name, or confirm that you want a second one.");
      });
    },
    done: ({ group_id }) => location.hash = "#/groups/" + group_id,
  });
}

/** @param {Json} group */
export function addPeopleButton(group) {
  const people = personPicker("People", "checkbox");
  return confirmButton({
    label: "Add people",
    title: `Add people to ${group.name}`,
    text: "Members see that an administrator added them." + (group.encrypted ? MUST_BE_LET_IN : ""),
    content: people.open,
    run: () => request("POST", path`/groups/${group.group_id}/members`, { user_ids: people.ids() }),
  });
}

/** @param {Json} group */
export const renameButton = (group) =>
  confirmButton({
    label: "Rename",
    title: `Rename ${group.name}`,
    text: "Members see that an administrator renamed it.",
    fields: [["Name", { value: group.name, required: true, dir: "auto" }, groupNameLimit()]],
    run: (name) => change(group, { name }),
  });

/** @param {Json} group */
export const announcementButton = (group) =>
  group.announcement_only
    ? confirmButton({
      label: "Let everybody write",
      title: `Let all members write in ${group.name}?`,
      text: "The group’s owner and admins can change this again.",
      run: () => change(group, { announcement_only: false }),
    })
    : confirmButton({
      label: "Announcements only",
      title: `Make ${group.name} announcement-only?`,
      text: "Only the group’s owner and admins can write in it. They can also change this again.",
      run: () => change(group, { announcement_only: true }),
    });

/** @param {Json} group */
export const autoJoinButton = (group) =>
  group.auto_join
    ? confirmButton({
      label: "Stop auto-join",
      title: `Stop adding new people to ${group.name}?`,
      text: "Its members stay.",
      run: () => change(group, { auto_join: false }),
    })
    : !group.closed && confirmButton({
      label: "Auto-join",
      title: `Add every new person to ${group.name}?`,
      text: "Everybody who signs up or is imported from now on joins it." + (group.encrypted ? MUST_BE_LET_IN : ""),
      run: () => change(group, { auto_join: true }),
    });

/** @param {Json} group */
export function retentionButton(group) {
  const kind = el(
    "select",
    { className: "field" },
    el("option", { value: "default" }, "As long as other chats"),
    el("option", { value: "days" }, "For a number of days"),
    el("option", { value: "forever" }, "Forever"),
  );
  const days = el("input", { className: "field", type: "number", min: "1", max: "36500", required: true });
  const daysField = el("label", {}, "Days", days);
  const update = () => days.disabled = daysField.hidden = kind.value !== "days";
  kind.onchange = update;
  return confirmButton({
    label: "Set retention",
    title: `How long does ${group.name} keep messages?`,
    text: "Older messages and their files are deleted at once. That cannot be undone.",
    content() {
      kind.value = group.retention_ms ? "days" : group.retention_ms === 0 ? "forever" : "default";
      days.value = group.retention_ms ? String(Math.ceil(group.retention_ms / DAY_MS)) : "";
      update();
      return [el("label", {}, "Keep messages", kind), daysField];
    },
    run: () =>
      change(group, {
        retention_ms: kind.value === "days" ? Number(days.value) * DAY_MS : kind.value === "forever" ? 0 : null,
      }),
  });
}

/** @param {number | null} milliseconds */
function retentionText(milliseconds) {
  if (!milliseconds) return milliseconds === 0 ? "Forever" : "As long as other chats";
  const [unit, size] = milliseconds >= DAY_MS
    ? ["day", DAY_MS]
    : milliseconds >= 3_600_000
    ? ["hour", 3_600_000]
    : ["second", 1_000];
  return new Intl.NumberFormat("en", { style: "unit", unit, unitDisplay: "long" }).format(milliseconds / size);
}

/** Empty while the node cannot read them. @param {Json} group @returns {[string, string][]} */
export const policyFacts = (group) =>
  group.encrypted === undefined || group.auto_join === undefined ? [] : [
    ["End-to-end encrypted", group.encrypted ? "Yes" : "No"],
    ["Who can write", group.announcement_only ? "Owner and admins" : "All members"],
    ["New people join", group.auto_join ? "Automatically" : "When added"],
    ["Messages are kept", retentionText(group.retention_ms)],
  ];
