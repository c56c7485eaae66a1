// The panel about a chat: its person or its group, and everything that can be set for it.

/** @import { Message } from "../sdk/martlet-types.d.ts" */
/** @import { Group, Model, Talk } from "./types/page.d.ts" */

import { bind, Choice, Pending, Section, submitting, Switch, useAction } from "./controls.js";
import { ChatEncryption } from "./encryption-screens.js";
import { adminsOnly } from "./errors.js";
import { ExportButton } from "./export.js";
import { Gallery } from "./gallery.js";
import { Invites } from "./group-invites.js";
import { AddPeople, JoinRequests, Members } from "./group-members.js";
import { GroupHooks } from "./hooks.js";
import { plural, t } from "./i18n.js";
import { confirm } from "./overlays.js";
import { html, useEffect, useState } from "preact";
import { PhotoButtons } from "./profile-settings.js";
import { RichText } from "./rich-text.js";
import { rightsIn } from "./rights.js";
import { ChatAvatar, Dialog, Icon, Name, plain, Username } from "./ui.js";
import { durationText } from "./wording.js";

const HOUR = 3_600_000, DAY = 24 * HOUR;
const LIFETIMES = [DAY, 7 * DAY, 90 * DAY];
const ALWAYS_HOURS = 100_000;

/** @typedef {{ model: Model, talk: Talk }} Props */

/** @param {{ icon: string, label: string, kind?: string, onClick: () => void }} props */
const Item = ({ icon, label, kind = "", onClick }) =>
  html`
    <button type="button" class="item ${kind}"
      onClick=${onClick}><${Icon} name=${icon} /><span>${label}</span></button>
  `;

/** @param {Props & { onShow: (message_id: string) => void, onOpen: (talk: Talk) => void, onLeave: () => void, onClose: () => void }} props */
export function ChatInfo({ model, talk, onShow, onOpen, onLeave, onClose }) {
  const isGroup = talk.kind === "group", { group } = talk, rights = rightsIn(model, talk);
  const [screen, setScreen] = useState("");
  useEffect(() => void (isGroup && model.loadGroup(talk)), []);
  const back = () => setScreen("");
  const show = (/** @type {Message} */ { message_id }) => {
    onClose();
    onShow(message_id);
  };
  return html`
    <${Dialog} title=${isGroup ? t("Group info") : t("Contact info")} kind="sheet" onClose=${onClose}>
      <${Head} model=${model} talk=${talk} />
      ${isGroup && group === undefined && html`<${Pending} />`}
      ${rights.isAdmin && html`<${JoinRequests} model=${model} talk=${talk} />`}
      <section class="block">
        <${Item} icon="image" label=${t("Media, files and links")} onClick=${() => setScreen("gallery")} />
        ${rights.canAdd &&
          html`<${Item} icon="link" label=${t("Invite link")} onClick=${() => setScreen("invites")} />`}
        <${ChatSettings} model=${model} talk=${talk} />
        <${ChatEncryption} model=${model} talk=${talk} />
      </section>
      ${group && html`
        <section class="block members">
          <h3 class="heading">${plural(group.member_count, "{count} member", "{count} members")}</h3>
          ${rights.canAdd && html`<${AddPeople} model=${model} talk=${talk} group=${group} />`}
          <${Members} model=${model} talk=${talk} group=${group} onOpen=${onOpen} />
        </section>
      `}
      ${rights.isAdmin && html`
        <div>
          <${Section} title=${t("Group settings")} icon="settings">
            <${GroupSettings} model=${model} talk=${talk} group=${group} />
            <//>
            <${Section} title=${t("Webhooks")} icon="link">
              ${talk.encrypted
                ? html`<p class="soft">${t("Encrypted groups can't have webhooks.")}</p>`
                : html`<${GroupHooks} chat=${model.chat} talk=${talk} />`}
              <//>
              </div>
      `}
      <${Exits} model=${model} talk=${talk} onLeave=${onLeave} onClose=${onClose} />
    <//>
    ${screen === "gallery" && html`<${Gallery} model=${model} talk=${talk} onShow=${show} onClose=${back} />`}
    ${screen === "invites" && html`<${Invites} model=${model} talk=${talk} onClose=${back} />`}
  `;
}

/** @param {Props} props */
function Head({ model, talk }) {
  const [isEditing, setEditing] = useState(false);
  const { group, peer_id } = talk, person = peer_id && !model.isDeleted(peer_id) && model.chat.person(peer_id);
  const canEdit = group && rightsIn(model, talk).canEditInfo, about = person ? person.about : group?.description;
  const setPhoto = (/** @type {string | null} */ avatar) =>
    model.chat.groups.change(talk, { avatar: avatar ?? "" }).then(() => model.loadGroup(talk));
  return html`
    <div class="head">
      <${ChatAvatar} model=${model} talk=${talk} size="large" />
      <h3><${Name} text=${model.title(talk)} /></h3>
      ${person && html`
        <p class="soft">
          <${Username} person=${person} />
        </p>
      `}
      ${about && html`
        <p class="description">
          <${RichText} model=${model} message=${{}} text=${about} />
        </p>
      `}
      ${canEdit && html`
        <${PhotoButtons} model=${model} hasPhoto=${!!talk.avatar} onChange=${setPhoto} />
        ${!isEditing &&
          html`<button type="button" class="button quiet" onClick=${() => setEditing(true)}>${
            t("Edit name and description")
          }</button>`}
      `}
    </div>
    ${canEdit && isEditing &&
      html`<${GroupName} model=${model} talk=${talk} group=${group} onDone=${() => setEditing(false)} />`}
  `;
}

/** @param {Props & { group: Group, onDone: () => void }} props */
function GroupName({ model, talk, group, onDone }) {
  const [name, setName] = useState(plain(group.name));
  const [description, setDescription] = useState(group.description);
  const [run, isBusy, problem] = useAction({
    ...adminsOnly(),
    invalid_request: t("The name or the description is too long."),
  });
  // Only what is new, because the members are told what has changed.
  const changes = {
    ...(name.trim() !== group.name && { name: name.trim() }),
    ...(description.trim() !== group.description && { description: description.trim() }),
  };
  const save = async () => {
    if (Object.keys(changes).length) await model.chat.groups.change(talk, changes);
    await model.loadGroup(talk);
    onDone();
  };
  return html`
    <form class="outbox" onSubmit=${submitting(() => run(save))}>
      <input class="field" type="text" dir="auto" aria-label=${t("Group name")} maxlength="80" ...${bind(
        name,
        setName,
      )} />
      <textarea class="field" rows="3" aria-label=${t("Description")} placeholder=${t(
        "Description",
      )} maxlength="600" ...${bind(description, setDescription)}></textarea>
      ${problem}
      <div class="buttons">
        <button type="button" class="button quiet" onClick=${onDone}>${t("Cancel")}</button>
        <button type="submit" class="button" disabled=${isBusy || !name.trim()}>${t("Save")}</button>
      </div>
    </form>
  `;
}

/** @param {Props} props */
function ChatSettings({ model, talk }) {
  const [run, , problem] = useAction(adminsOnly());
  // A control shows its new value while the request runs.
  const [pending, setPending] = useState({});
  const { muted_until, disappearing_ms = 0, pinned, archived } = { ...talk, ...pending };
  /** @param {object} settings */
  const set = async (settings) => {
    setPending(settings);
    await run(async () => model.apply(await model.chat.set(talk, settings)));
    setPending({});
  };
  const left = (muted_until ?? 0) - Date.now();
  const muted = left <= 0 ? 0 : left > 8 * DAY ? ALWAYS_HOURS : left > 9 * HOUR ? 168 : 8;
  const mutes = { 0: t("Off"), 8: durationText(8 * HOUR), 168: durationText(7 * DAY), [ALWAYS_HOURS]: t("Always") };
  const mute = (/** @type {string} */ hours) =>
    set({ muted_until: Number(hours) ? Date.now() + Number(hours) * HOUR : null });
  /** @type {Record<number, string>} */
  const lifetimes = { 0: t("Off"), ...Object.fromEntries(LIFETIMES.map((time) => [time, durationText(time)])) };
  const setLifetime = (/** @type {string} */ time) => set({ disappearing_ms: Number(time) });
  return html`
    <${Choice} icon="bell" label=${t("Mute")} value=${String(muted)} options=${mutes} onPick=${mute} />
    ${rightsIn(model, talk).canEditInfo
      ? html`<${Choice} icon="timer" label=${t("Disappearing messages")} value=${
        String(disappearing_ms)
      } options=${lifetimes} onPick=${setLifetime} />`
      : html`<p class="choice"><${Icon} name="timer" /><span>${t("Disappearing messages")}</span><i class="soft">${
        lifetimes[disappearing_ms]
      }</i></p>`}
    <${Switch} icon="pin" label=${t("Pin chat")} isOn=${!!pinned} onPick=${() => set({ pinned: !pinned })} />
    <${Item} icon="archive" label=${archived ? t("Unarchive") : t("Archive")} onClick=${() =>
      set({ archived: !archived })} />
    ${problem}
  `;
}

/** @param {Props & { group: Group }} props */
function GroupSettings({ model, talk, group }) {
  const [run, , problem] = useAction(adminsOnly());
  const [pending, setPending] = useState({});
  /** @type {Group["settings"]} */
  const settings = { ...group.settings, ...pending };
  /** @param {object} changes */
  const set = async (changes) => {
    setPending(changes);
    await run(() => model.chat.groups.change(talk, { settings: changes }).then(() => model.loadGroup(talk)));
    setPending({});
  };
  /** @param {string} key */
  const restricted = (key) => ({
    isOn: settings[key] === "admins",
    onPick: (/** @type {boolean} */ isOn) => set({ [key]: isOn ? "admins" : "all" }),
  });
  const history_last = settings.history === "last" && settings.history_last || 100;
  const histories = {
    none: t("Hidden"),
    last: plural(history_last, "Last {count} message", "Last {count} messages"),
    all: t("All messages"),
  };
  const setHistory = (/** @type {string} */ history) => set({ history, ...(history === "last" && { history_last }) });
  return html`
    <${Switch} label=${t("Only admins can send messages")} ...${restricted("send")} />
    <${Switch} label=${t("Only admins can edit group info")} note=${t(
      "Includes pinned and disappearing messages.",
    )} ...${restricted("edit_info")} />
    <${Switch} label=${t("Only admins can add people")} ...${restricted("add_members")} />
    <${Switch} label=${t("Approve new members")} note=${t(
      "An admin must approve people who use an invite link.",
    )} isOn=${!!settings.approve_joins}
      onPick=${() => set({ approve_joins: !settings.approve_joins })} />
    ${talk.encrypted
      ? html`<p class="soft small">${t("New members of an encrypted group can't read earlier messages.")}</p>`
      : html`<${Choice} label=${
        t("Chat history for new members")
      } value=${settings.history} options=${histories} onPick=${setHistory} />`}
    ${problem}
  `;
}

/** Exporting, blocking, leaving and deleting. @param {Props & { onLeave: () => void, onClose: () => void }} props */
function Exits({ model, talk, onLeave, onClose }) {
  const { chat } = model, { peer_id, group } = talk, { isOwner } = rightsIn(model, talk);
  const [run, , problem] = useAction();
  /** @param {string} icon @param {string} label @param {{ title: string, text: string, action: string }} question @param {() => Promise<unknown>} action */
  const asking = (icon, label, question, action) =>
    html`<${Item} icon=${icon} label=${label} kind="bad" onClick=${async () =>
      await confirm(question) && run(action)} />`;
  const blocking = () =>
    model.blocks.has(peer_id)
      ? html`<${Item} icon="block" label=${t("Unblock")} onClick=${() => run(() => model.block(peer_id, false))} />`
      : asking("block", t("Block"), {
        title: t("Block {name}?", { name: model.title(talk) }),
        text: t("You won't be able to message each other."),
        action: t("Block"),
      }, () => model.block(peer_id, true));
  const leaving = () =>
    asking("leave", t("Leave group"), {
      title: t("Leave this group?"),
      text: isOwner && Number(group?.member_count) > 1
        ? t("Another member will become the owner.")
        : t("You can still read its earlier messages."),
      action: t("Leave"),
    }, () => chat.groups.leave(talk).then(() => model.loadGroup(talk)).then(onClose));
  const deletingGroup = () =>
    asking("trash", t("Delete group"), {
      title: t("Delete this group for everyone?"),
      text: t("Nobody will be able to send messages in it again. This can't be undone."),
      action: t("Delete group"),
    }, () => chat.groups.delete(talk).then(() => model.loadGroup(talk)).then(onClose));
  const deletingChat = asking("trash", t("Delete chat"), {
    title: t("Delete this chat?"),
    text: t("Its messages will be removed from all your devices. Other people keep their copies."),
    action: t("Delete chat"),
  }, () => chat.clear(talk).then(onLeave));
  return html`
    <section class="block">
      <${ExportButton} model=${model} talk=${talk} />
      ${peer_id && peer_id !== model.me && !model.isDeleted(peer_id) && blocking()}
      ${group && !group.deleted && leaving()}
      ${deletingChat}
      ${isOwner && deletingGroup()}
      ${problem}
    </section>
  `;
}
