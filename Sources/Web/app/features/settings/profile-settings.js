// The settings for the user's profile and data.

/** @import { Session } from "../../ui/session.js" */

import { html, useState } from "preact";
import { formatList, rich, t } from "../../lib/i18n.js";
import { NAME_LIMIT } from "../../lib/limits.js";
import { talkOf } from "../../state/state.js";
import { Avatar, needsUsername, Username } from "../../ui/avatar.js";
import { bind, submitting, useAction } from "../../ui/controls.js";
import { Field } from "../../ui/field.js";
import { choose } from "../../ui/overlays.js";
import { ExportButton } from "../export/screens.js";
import { PhotoButtons } from "../media/screens.js";
import { changeProfile } from "./actions.js";

/** @param {{ session: Session, mayRename: boolean }} props */
export function Profile({ session, mayRename }) {
  const { chat } = session, { me } = chat;
  // A field follows the profile until it is edited, because the profile can load or change while the form is open.
  const [editedName, setName] = useState(/** @type {string | null} */ (null));
  const [editedAbout, setAbout] = useState(/** @type {string | null} */ (null));
  const name = editedName ?? me.name, about = editedAbout ?? me.about ?? "";
  const [run, isBusy, problem] = useAction();
  const isChanged = name.trim() !== me.name || about.trim() !== (me.about ?? "");
  /** @param {Parameters<typeof changeProfile>[1]} changes */
  const change = (changes) => changeProfile(session, changes);
  const save = async () => {
    await change({ name: editedName?.trim(), about: editedAbout?.trim() });
    setName((now) => now === editedName ? null : now);
    setAbout((now) => now === editedAbout ? null : now);
  };
  const username = html`<b><${Username} person=${me} /></b>`;
  return html`
    <form class="profile" onSubmit=${submitting(() => run(save))}>
      <${Avatar} id=${chat.user_id} name=${name || chat.user_id} size="large" />
      <${PhotoButtons} session=${session} hasPhoto=${!!me.avatar} onChange=${(/** @type {string} */ avatar) =>
        change({ avatar })} />
      <label>${t("Name")}<${Field} type="text" dir="auto" aria-label=${t(
        "Name",
      )} limit=${NAME_LIMIT} readonly=${!mayRename}
        ...${bind(name, setName)} /></label>
      ${!mayRename && html`<p class="soft small">${t("Only an administrator can change your name.")}</p>`}
      <label>${t("About")}<${Field} type="text" aria-label=${t("About")} limit=${{ characters: 140 }} placeholder=${t(
        "A few words about you",
      )} ...${bind(about, setAbout)} /></label>
      ${needsUsername(me, []) &&
        html`<p class="soft small">${rich("People can find you as {username}", { username })}</p>`}
      ${problem}
      ${isChanged &&
        html`<button type="submit" class="button" disabled=${isBusy || !name.trim()}>${t("Save")}</button>`}
    </form>
  `;
}

/** Whether groups keep the history that this user has imported; undefined if the user cancels. @param {Session} session */
async function askAboutImports(session) {
  const { groups } = await session.chat.account.imports();
  if (!groups.length) return false;
  const names = groups.map(({ group_id }) => session.title({ ...talkOf(session.state, group_id), kind: "group" }));
  const chosen = await choose({
    title: t("Delete your account?"),
    text: t(
      "You imported a WhatsApp history into: {groups}. The members can keep it, including what you wrote in it.",
      {
        groups: formatList(names),
      },
    ),
    actions: [t("Delete the history too"), t("Leave the history to the group")],
  });
  return chosen < 0 ? undefined : chosen === 1;
}

/** @param {{ session: Session, mayErase: boolean, onSignOut: (notice: string) => Promise<void> }} props */
export function Data({ session, mayErase, onSignOut }) {
  const { chat } = session, { me } = chat;
  const username = needsUsername(me, []) ? me.username ?? chat.user_id : session.name(chat.user_id) || chat.user_id;
  const [run, isBusy, problem] = useAction();
  const [typed, setTyped] = useState("");
  const erase = async () => {
    const keep_imports = await askAboutImports(session);
    if (keep_imports === undefined) return;
    await chat.account.delete({ keep_imports });
    await onSignOut(t("Your account has been deleted."));
  };
  if (!mayErase) {
    return html`
      <${ExportButton} session=${session} />
      <p class="soft small">${t("Only an administrator can delete your account.")}</p>
    `;
  }
  return html`
    <${ExportButton} session=${session} />
    <p class="soft small">${rich(
      "Deleting your account removes your messages for everyone and can't be undone. Type {username} to confirm.",
      { username: html`<b><bdi>${username}</bdi></b>` },
    )}</p>
    <input class="field" type="text" aria-label=${t("Username")} autocomplete="off" autocapitalize="off" ...${bind(
      typed,
      setTyped,
    )} />
    <button type="button" class="button bad" disabled=${isBusy || typed.trim() !== username} onClick=${() =>
      run(erase)}>${t("Delete my account")}</button>
    ${problem}
  `;
}
