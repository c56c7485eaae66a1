// Exporting and erasing what the cluster stores about a person.

/** @import { Json } from "./api.js" */

import { get, path, request } from "./api.js";
import { confirmButton } from "./dialogs.js";
import { download, el, isolated, note, partialWarning, problem } from "./dom.js";

/** @param {Json} user */
export const exportButton = (user) =>
  confirmButton({
    label: "Export",
    title: `Export the data of ${user.name}?`,
    text: "The file has their profile, their devices and all messages that they can see. Encrypted messages stay " +
      "encrypted. The audit log records this.",
    async run() {
      const parts = [];
      let cursor = null;
      do {
        /** @type {Json} */
        const page = await request("POST", path`/users/${user.user_id}/export`, { cursor });
        parts.push(page.lines);
        cursor = page.next_cursor;
      } while (cursor);
      return new Blob(parts, { type: "application/x-ndjson" });
    },
    done: (file) => download(file, user.user_id + ".ndjson"),
  });

/** The other members of a group, starting with the one who would inherit it. @param {Json} group @param {Json} owner */
async function heirSelect(group, owner) {
  const options = [];
  let cursor = "";
  do {
    const page = await get(path`/groups/${group.group_id}?cursor=${cursor}`);
    for (const { user_id, name } of page.members) {
      if (user_id !== owner.user_id) options.push(el("option", { value: user_id }, `${name} (${user_id})`));
    }
    cursor = page.next_cursor;
  } while (cursor);
  options.sort((a, b) => a.text.localeCompare(b.text));
  const select = el("select", { className: "field" }, ...options);
  select.value = group.heir_id;
  return select;
}

/** @param {Json} user */
export function eraseButton(user) {
  /** Who gets each group, by its ID. @type {Map<string, HTMLSelectElement>} */
  const heirs = new Map();
  /** Whether groups keep what the person has imported. @type {HTMLSelectElement | undefined} */
  let imports;

  /** @param {Json} group */
  async function question(group) {
    if (!group.heir_id) return el("p", {}, "They own ", isolated(group.name), ", which has no other member.");
    const select = await heirSelect(group, user);
    heirs.set(group.group_id, select);
    return el("label", {}, el("span", {}, "Who gets ", isolated(group.name), "?"), select);
  }

  async function questionAboutImports() {
    const { groups } = await get(path`/users/${user.user_id}/imports`);
    if (!groups.length) return false;
    imports = el(
      "select",
      { className: "field", required: true },
      el("option", { value: "" }, "Choose…"),
      el("option", { value: "1" }, "Leave it to the members"),
      el("option", { value: "0" }, "Delete it for everyone"),
    );
    const names = groups.flatMap((/** @type {Json} */ { name }) => [", ", isolated(name)]).slice(1);
    return el("label", {}, el("span", {}, "They imported a WhatsApp history into ", ...names, "."), imports);
  }

  return confirmButton({
    label: "Erase",
    title: `Erase ${user.name}?`,
    text: "This deletes the account with all its messages and files. It cannot be undone.",
    isDestructive: true,
    async content() {
      heirs.clear();
      imports = undefined;
      const { groups, has_more_groups, partial } = await get(path`/users/${user.user_id}/owned-groups`);
      const importsQuestion = await questionAboutImports().catch(problem);
      return [
        ...await Promise.all(groups.map(question)),
        partial && partialWarning(),
        has_more_groups && note("This person has too many conversations to find every group that they own."),
        importsQuestion,
      ];
    },
    async run() {
      for (const { value } of heirs.values()) {
        const { name, suspended } = await get(path`/users/${value}`);
        if (suspended) throw new Error(`${name} is suspended, and could not manage a group. Choose somebody else.`);
      }
      for (const [group, { value }] of heirs) await request("POST", path`/groups/${group}/owner`, { user_id: value });
      await request("DELETE", path`/users/${user.user_id}?keep_imports=${imports?.value ?? "0"}`);
    },
    done: () => location.hash = "#/people",
  });
}
