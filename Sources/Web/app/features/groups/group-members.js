// A group's members, adding people, and the people who wait for approval.

/** @import { Person } from "../../../sdk/martlet-types.d.ts" */
/** @import { Group, Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useEffect, useState } from "preact";
import { adminsOnly, Problem } from "../../lib/errors.js";
import { t } from "../../lib/i18n.js";
import { Avatar, BotTag, Name, Username } from "../../ui/avatar.js";
import { useAction } from "../../ui/controls.js";
import { IconButton } from "../../ui/icons.js";
import { Menu } from "../../ui/menu.js";
import { confirm } from "../../ui/overlays.js";
import { rightsIn } from "../../ui/rights.js";
import { SearchField } from "../../ui/search-field.js";
import { usePeople } from "../people/index.js";
import { chatWith } from "../sync/index.js";
import { loadGroup } from "./actions.js";

const CANDIDATES_MAX = 8;
const PAGE = 100;
/** The server lists members by ID. Groups up to this size are loaded whole, so that they can be sorted by name. */
const SORTED_MAX = 1_000;
const RANKS = { owner: 0, admin: 1, member: 2 };

/** @typedef {Group["members"][number]} Member */

/** @param {{ session: Session, user_id: string, among: { user_id: string }[], tag?: string, children: unknown }} props */
const Line = ({ session, user_id, among, tag, children }) =>
  html`<li>
    <${Avatar} id=${user_id} name=${session.name(user_id)} size="medium" />
    <span>
      <b><${Name} text=${session.nameOrYou(user_id)} /><${BotTag} id=${user_id} /></b>
      <small>${
    !session.isDeleted(user_id) &&
    html`<${Username} person=${session.chat.person(user_id)} among=${
      among.map((each) => session.chat.person(each.user_id))
    } />`
  }${tag && html`<span class="tag">${tag}</span>`}</small>
    </span>
    ${children}
  </li>`;

/** @param {Session} session @param {Talk} talk */
function useGroupAction(session, talk) {
  const [run, isBusy, problem] = useAction({ ...adminsOnly(), invalid_request: t("This group is full.") });
  const act = (/** @type {() => Promise<unknown>} */ action) =>
    run(() => action().finally(() => loadGroup(session, talk)));
  return { act, isBusy, problem };
}

/** @param {{ session: Session, talk: Talk }} props */
export function JoinRequests({ session, talk }) {
  const { act, isBusy, problem } = useGroupAction(session, talk);
  /** @param {string} user_id @param {"approve" | "reject"} decision */
  const decide = (user_id, decision) => () => act(() => session.chat.groups[decision](talk, user_id));
  const byName = session.byName(), requests = talk.requests.toSorted((a, b) => byName(a.user_id, b.user_id));
  const row = (/** @type {{ user_id: string }} */ { user_id }) =>
    html`
      <${Line} key=${user_id} session=${session} user_id=${user_id} among=${[
        ...requests,
        ...talk.group?.members ?? [],
      ]}>
        <button type="button" class="button bad" disabled=${isBusy} onClick=${decide(user_id, "reject")}>${t(
          "Reject",
        )}</button>
        <button type="button" class="button" disabled=${isBusy} onClick=${decide(user_id, "approve")}>${t(
          "Approve",
        )}</button>
        <//>
    `;
  return talk.requests.length > 0 &&
    html`<section><h3 class="heading">${t("Join requests")}</h3><ul class="lines">${
      requests.map(row)
    }</ul>${problem}</section>`;
}

/** @param {{ session: Session, talk: Talk, group: Group }} props */
export function AddPeople({ session, talk, group }) {
  const [text, setText] = useState("");
  const { people, isComplete, notice } = usePeople(session, text);
  const { act, isBusy, problem } = useGroupAction(session, talk);
  const isNew = (/** @type {Person} */ person) => !group.members.some(({ user_id }) => user_id === person.user_id);
  const found = text.trim() ? people.filter(isNew).slice(0, CANDIDATES_MAX) : [];
  const add = (/** @type {Person} */ { user_id }) =>
    act(async () => {
      const { members: [{ result }] } = await session.chat.groups.add(talk, [user_id]);
      if (result !== "added" && result !== "already") {
        throw new Problem(
          t("Couldn't add {people}. Send them an invite link instead.", { people: session.name(user_id) }),
        );
      }
      setText("");
    });
  const row = (/** @type {Person} */ person) =>
    html`
      <${Line} key=${person.user_id} session=${session} user_id=${person.user_id} among=${people}>
        <button type="button" class="button quiet" disabled=${isBusy} onClick=${() => add(person)}>${t("Add")}</button>
        <//>
    `;
  return html`
    <div class="add-people">
      <${SearchField} label=${t("Add people")} value=${text} onText=${setText} onEnter=${() =>
        isComplete && found.length === 1 && add(found[0])} />
      <ul class="lines">${found.map(row)}</ul>
      ${notice}
      ${text.trim() && isComplete && !found.length && html`<p class="soft small">${t("No results")}</p>`}
      ${problem}
    </div>
  `;
}

/** @param {{ session: Session, talk: Talk, group: Group, onOpen: (talk: Talk) => void }} props */
export function Members({ session, talk, group, onOpen }) {
  const { groups } = session.chat, { isAdmin, isOwner } = rightsIn(session, talk);
  const { act, isBusy, problem } = useGroupAction(session, talk);
  const [menu, setMenu] = useState();
  // The pages after the first are fetched again whenever the group is.
  const [pageCount, setPageCount] = useState(0);
  const [rest, setRest] = useState(/** @type {Pick<Group, "members" | "next_cursor"> | undefined} */ (undefined));
  const isSorted = group.member_count <= SORTED_MAX, pagesWanted = isSorted ? SORTED_MAX / PAGE : pageCount;
  useEffect(() => {
    let isCurrent = true;
    const load = async () => {
      const all = { members: /** @type {Member[]} */ ([]), next_cursor: group.next_cursor };
      for (let number = 0; number < pagesWanted && all.next_cursor; number++) {
        const page = await groups.members(talk, { cursor: all.next_cursor, limit: PAGE });
        all.members.push(...page.members);
        all.next_cursor = page.next_cursor;
      }
      if (isSorted) {
        await session.chat.people([...group.members, ...all.members].map(({ user_id }) => user_id)).catch(() => {});
      }
      if (isCurrent) setRest(all);
    };
    load().catch(() => {});
    return () => isCurrent = false;
  }, [group, pagesWanted]);
  const rank = (/** @type {Member} */ { user_id, role }) => user_id === session.me ? -1 : RANKS[role];
  const byName = session.byName();
  const loaded = [...group.members, ...rest?.members ?? []]
    .sort((a, b) => rank(a) - rank(b) || (isSorted ? byName(a.user_id, b.user_id) : 0));
  const members = isSorted ? loaded.slice(0, PAGE * (pageCount + 1)) : loaded;
  const hasMore = isSorted ? members.length < loaded.length : (rest ?? group).next_cursor;

  /** @param {Member} member @returns {[string, string, () => unknown] | false} */
  const roleAction = ({ user_id, role }) =>
    isAdmin && user_id !== session.me && role !== "owner" && !session.isDeleted(user_id) && [
      role === "admin" ? t("Dismiss as admin") : t("Make admin"),
      "user",
      () => act(() => groups.role(talk, user_id, role === "admin" ? "member" : "admin")),
    ];
  /** @param {Member} member */
  const actions = (member) => {
    const { user_id, role } = member, name = session.name(user_id), exists = !session.isDeleted(user_id);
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
      exists && [t("Message {name}", { name }), "write", () => onOpen(chatWith(session, user_id))],
      roleAction(member),
      isOwner && exists && [t("Make owner"), "group", handOver],
      isAdmin && role !== "owner" && [t("Remove"), "trash", remove, "bad"],
    ].filter(Boolean);
  };
  /** @param {Member} member */
  const row = (member) => {
    const { user_id, role } = member, shortcut = roleAction(member);
    const open = (/** @type {Event} */ event) => setMenu({ member, anchor: event.currentTarget });
    return html`<${Line} key=${user_id} session=${session} user_id=${user_id} among=${members} tag=${
      { owner: t("Owner"), admin: t("Admin"), member: "" }[role]
    }>
      ${
      shortcut &&
      html`<button type="button" class="button quiet shortcut" disabled=${isBusy} onClick=${shortcut[2]}>${
        shortcut[0]
      }</button>`
    }
      ${
      user_id !== session.me && actions(member).length > 0 &&
      html`<${IconButton} icon="more" label=${
        t("Options for {name}", { name: session.name(user_id) })
      } onClick=${open} />`
    }
    <//>`;
  };
  return html`
    ${problem}
    <ul class="lines" aria-label=${t("Members")}>${members.map(row)}</ul>
    ${hasMore &&
      html`<button type="button" class="button quiet" onClick=${() => setPageCount(pageCount + 1)}>${
        t("Show more")
      }</button>`}
    ${menu &&
      html`<${Menu} label=${session.name(menu.member.user_id)} anchor=${menu.anchor} isAtEnd actions=${
        actions(menu.member)
      } onClose=${() => setMenu(undefined)} />`}
  `;
}
