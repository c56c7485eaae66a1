// The settings for the user's profile and data.

/** @import { Model } from "./types/page.d.ts" */

import { bind, submitting, useAction } from "./controls.js";
import { ExportButton } from "./export.js";
import { portrait } from "./files.js";
import { rich, t } from "./i18n.js";
import { html, useEffect, useRef, useState } from "preact";
import { Avatar, Username } from "./ui.js";

/**
 * The buttons under the photo of a person or a group.
 * @param {{ model: Model, hasPhoto: boolean, onChange: (media_id: string | null) => Promise<unknown> }} props
 */
export function PhotoButtons({ model, hasPhoto, onChange }) {
  const input = useRef();
  const [run, isBusy, problem] = useAction();
  /** @param {any} event */
  const choose = ({ target }) => {
    const [file] = target.files;
    target.value = "";
    if (file) run(async () => onChange((await model.chat.upload(await portrait(file))).media_id));
  };
  return !!model.limits.media_bytes_max && html`
    <div class="actions bare">
      <input type="file" accept="image/*" hidden ref=${input} onChange=${choose} />
      <button type="button" class="button quiet" disabled=${isBusy} onClick=${() => input.current.click()}>${hasPhoto
        ? t("Change photo")
        : t("Add photo")}</button>
      ${hasPhoto &&
        html`<button type="button" class="button bad" disabled=${isBusy} onClick=${() => run(() => onChange(null))}>${
          t("Remove photo")
        }</button>`}
    </div>
    ${problem}
  `;
}

/** @param {{ model: Model }} props */
export function Profile({ model }) {
  const { chat } = model, { me } = chat;
  const [name, setName] = useState(me.name);
  const [about, setAbout] = useState(me.about ?? "");
  const [run, isBusy, problem] = useAction();
  useEffect(() => {
    setName(me.name);
    setAbout(me.about ?? "");
  }, [me.name, me.about]);
  const isChanged = name.trim() !== me.name || about.trim() !== (me.about ?? "");
  /** @param {object} changes */
  const change = async (changes) => {
    Object.assign(me, { avatar: undefined, about: undefined }, await chat.account.profile(changes));
    model.changed();
  };
  return html`
    <form class="profile" onSubmit=${submitting(() => run(() => change({ name: name.trim(), about: about.trim() })))}>
      <${Avatar} id=${chat.user_id} name=${name || chat.user_id} size="large" />
      <${PhotoButtons} model=${model} hasPhoto=${!!me.avatar} onChange=${(/** @type {string} */ avatar) =>
        change({ avatar })} />
      <label>${t("Name")}<input class="field" type="text" dir="auto" maxlength="64" ...${bind(name, setName)} /></label>
      <label>${t("About")}<input class="field" type="text" maxlength="140" placeholder=${t(
        "A few words about you",
      )} ...${bind(about, setAbout)} /></label>
      <p class="soft small">${rich("People can find you as {username}", {
        username: html`<b><${Username} person=${me} /></b>`,
      })}</p>
      ${problem}
      ${isChanged &&
        html`<button type="submit" class="button" disabled=${isBusy || !name.trim()}>${t("Save")}</button>`}
    </form>
  `;
}

/** @param {{ model: Model, onSignOut: (notice: string) => Promise<void> }} props */
export function Data({ model, onSignOut }) {
  const { chat } = model, username = chat.me.username ?? chat.user_id;
  const [run, isBusy, problem] = useAction();
  const [typed, setTyped] = useState("");
  const erase = async () => {
    await chat.account.delete();
    await onSignOut(t("Your account has been deleted."));
  };
  return html`
    <${ExportButton} model=${model} />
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
