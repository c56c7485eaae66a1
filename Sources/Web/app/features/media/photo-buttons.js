// Choosing a profile photo or a group photo.

/** @import { Session } from "../../ui/session.js" */

import { html, useRef } from "preact";
import { t } from "../../lib/i18n.js";
import { useAction } from "../../ui/controls.js";
import { portrait } from "./files.js";

/**
 * The buttons under the photo of a person or a group.
 * @param {{ session: Session, hasPhoto: boolean, onChange: (media_id: string | null) => Promise<unknown> }} props
 */
export function PhotoButtons({ session, hasPhoto, onChange }) {
  const input = useRef();
  const [run, isBusy, problem] = useAction();
  /** @param {any} event */
  const choose = ({ target }) => {
    const [file] = target.files;
    target.value = "";
    if (file) run(async () => onChange((await session.chat.upload(await portrait(file))).media_id));
  };
  return !!session.account.limits.media_bytes_max && html`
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
