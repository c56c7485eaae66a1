// A group's members, adding people, and the people who wait for approval.

/** @import { Person } from "../sdk/martlet-types.d.ts" */
/** @import { Children, Group, Model, Talk } from "./types/page.d.ts" */

import { useAction } from "./controls.js";
import { adminsOnly, Problem } from "./errors.js";
import { t } from "./i18n.js";
import { confirm } from "./overlays.js";
import { SearchField, usePeople } from "./people.js";
import { html, useEffect, useState } from "preact";
import { rightsIn } from "./rights.js";
import { Avatar, IconButton, Menu, Name, Username } from "./ui.js";

const CANDIDATES_MAX = 8;
const RANKS = { owner: 0, admin: 1, member: 2 };

/** @typedef {Group["members"][number]} Member */

/** @param {{ model: Model, user_id: string, tag?: string, children: Children }} props */
const Line = ({ model, user_id, tag, children }) =>
  html`<li>
    <${Avatar} id=${user_id} name=${model.name(user_id)} size="medium" />
    <span>
      <b><${Name} text=${model.nameOrYou(user_id)} /></b>
      <small>${!model.isDeleted(user_id) && html`<${Username} person=${model.chat.person(user_id)} />`}${
    tag && html`<span class="tag">${tag}</span>`
  }</small>
    </span>
    ${children}
  </li>`;

/** @param {Model} model @param {Talk} talk */
function useGroupAction(model, talk) {
  const [run, isBusy, problem] = useAction({ ...adminsOnly(), invalid_request: t("This group is full.") });
  const act = (/** @type {() => Promise<unknown>} */ action) =>
    run(() => action().finally(() => model.loadGroup(talk)));
  return { act, isBusy, problem };
}

/** @param {{ model: Model, talk: Talk }} props */
export function JoinRequests({ model, talk }) {
  const { act, isBusy, problem } = useGroupAction(model, talk);
  /** @param {string} user_id @param {string} decision */
  const decide = (user_id, decision) => () =>
    act(() =>
      model.chat.request(
        "POST",
        `/v1/groups/${talk.conversation_id}/requests/${encodeURIComponent(user_id)}/${decision}`,
      )
    );
  const row = (/** @type {{ user_id: string }} */ { user_id }) =>
    html`
      <${Line} key=${user_id} model=${model} user_id=${user_id}>
        <button type="button" class="button bad" disabled=${isBusy} onClick=${decide(user_id, "reject")}>${t(
          "Reject",
        )}</button>
        <button type="button" class="button" disabled=${isBusy} onClick=${decide(user_id, "approve")}>${t(
          "Approve",
        )}</button>
        <//>
    `;
  return talk.requests?.length > 0 &&
    html`<section><h3 class="heading">${t("Join requests")}</h3><ul class="lines">${
      talk.requests.map(row)
    }</ul>${problem}</section>`;
}

/** @param {{ model: Model, talk: Talk, group: Group }} props */
export function AddPeople({ model, talk, group }) {
  const [text, setText] = useState("");
  const { people, isDone } = usePeople(model, text);
  const { act, isBusy, problem } = useGroupAction(model, talk);
  const isNew = (/** @type {Person} */ person) => !group.members.some(({ user_id }) => user_id === person.user_id);
  const found = text.trim() ? people.filter(isNew).slice(0, CANDIDATES_MAX) : [];
  const add = (/** @type {Person} */ { user_id }) =>
    act(async () => {
      const { members: [{ result }] } = await model.chat.groups.add(talk, [user_id]);
      if (result !== "added" && result !== "already") {
        throw new Problem(
          t("Couldn't add {people}. Send them an invite link instead.", { people: model.name(user_id) }),
        );
      }
      setText("");
    });
  const row = (/** @type {Person} */ person) =>
    html`
      <${Line} key=${person.user_id} model=${model} user_id=${person.user_id}>
        <button type="button" class="button quiet" disabled=${isBusy} onClick=${() => add(person)}>${t("Add")}</button>
        <//>
    `;
  return html`
    <div class="add-people">
      <${SearchField} label=${t("Add people")} value=${text} onText=${setText} onEnter=${() =>
        isDone && found.length === 1 && add(found[0])} />
      <ul class="lines">${found.map(row)}</ul>
      ${text.trim() && isDone && !found.length && html`<p class="soft small">${t("No results")}</p>`}
      ${problem}
    </div>
  `;
}

/** @param {{ model: Model, talk: Talk, group: Group, onOpen: (talk: Talk) => void }} props */
export function Members({ model, talk, group, onOpen }) {
  const { groups } = model.chat, { isAdmin, isOwner } = rightsIn(model, talk);
  const { act, isBusy, problem } = useGroupAction(model, talk);
  const [menu, setMenu] = useState();
  // The pages after the first are fetched again whenever the group is.
  const [pageCount, setPageCount] = useState(0);
  const [rest, setRest] = useState(/** @type {Pick<Group, "members" | "next_cursor"> | undefined} */ (undefined));
  useEffect(() => {
    let isCurrent = true;
    const load = async () => {
      const all = { members: /** @type {Member[]} */ ([]), next_cursor: group.next_cursor };
      for (let number = 0; number < pageCount && all.next_cursor; number++) {
        const page = await groups.members(talk, { cursor: all.next_cursor, limit: 100 });
        all.members.push(...page.members);
        all.next_cursor = page.next_cursor;
      }
      if (isCurrent) setRest(all);
    };
    load().catch(() => {});
    return () => isCurrent = false;
  }, [group, pageCount]);
  const rank = (/** @type {Member} */ { user_id, role }) => user_id === model.me ? -1 : RANKS[role];
  const members = [...group.members, ...rest?.members ?? []].sort((a, b) => rank(a) - rank(b));

  /** @param {Member} member @returns {[string, string, () => unknown] | false} */
  const roleAction = ({ user_id, role }) =>
    isAdmin && user_id !== model.me && role !== "owner" && !model.isDeleted(user_id) && [
      role === "admin" ? t("Dismiss as admin") : t("Make admin"),
      "user",
      () => act(() => groups.role(talk, user_id, role === "admin" ? "member" : "admin")),
    ];
  /** @param {Member} member */
  const actions = (member) => {
    const { user_id, role } = member, name = model.name(user_id), exists = !model.isDeleted(user_id);
    const handOver = async () => {
      const text = t("You'll stay an admin. Only the owner can delete the group.");
      if (await confirm({ title: t("Make {name} the owner?", { name }), text, action: t("Make owner") })) {
        act(() => groups.role(talk, user_id, "owner"));
      }
    };
    const remove = async () => {
      const text = talk.encrypted
        ? t("Afterwards, share invite links again. People with an earlier link will have to wait to be let in.")
        : undefined;
      if (await confirm({ title: t("Remove {name} from the group?", { name }), text, action: t("Remove") })) {
        act(() => groups.remove(talk, user_id));
      }
    };
    return [
      exists && [t("Message {name}", { name }), "write", () => onOpen(model.withPerson(user_id))],
      roleAction(member),
      isOwner && exists && [t("Make owner"), "group", handOver],
      isAdmin && role !== "owner" && [t("Remove"), "trash", remove, "bad"],
    ].filter(Boolean);
  };
  /** @param {Member} member */
  const row = (member) => {
    const { user_id, role } = member, shortcut = roleAction(member);
    const open = (/** @type {Event} */ event) => setMenu({ member, anchor: event.currentTarget });
    return html`<${Line} key=${user_id} model=${model} user_id=${user_id} tag=${
      { owner: t("Owner"), admin: t("Admin"), member: "" }[role]
    }>
      ${
      shortcut &&
      html`<button type="button" class="button quiet shortcut" disabled=${isBusy} onClick=${shortcut[2]}>${
        shortcut[0]
      }</button>`
    }
      ${
      user_id !== model.me && actions(member).length > 0 &&
      html`<${IconButton} icon="more" label=${
        t("Options for {name}", { name: model.name(user_id) })
      } onClick=${open} />`
    }
    <//>`;
  };
  return html`
    ${problem}
    <ul class="lines" aria-label=${t("Members")}>${members.map(row)}</ul>
    ${(rest ?? group).next_cursor &&
      html`<button type="button" class="button quiet" onClick=${() => setPageCount(pageCount + 1)}>${
        t("Show more")
      }</button>`}
    ${menu &&
      html`<${Menu} label=${model.name(menu.member.user_id)} anchor=${menu.anchor} isAtEnd actions=${
        actions(menu.member)
      } onClose=${() => setMenu(undefined)} />`}
  `;
}
