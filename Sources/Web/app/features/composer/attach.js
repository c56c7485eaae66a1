// Files before they are sent.

import { html, useEffect, useState } from "preact";
import { CAPTION_MAX } from "../../lib/content.js";
import { localURL } from "../../lib/file-links.js";
import { plural, t } from "../../lib/i18n.js";
import { plain } from "../../lib/text.js";
import { Switch } from "../../ui/controls.js";
import { Dialog } from "../../ui/dialog.js";
import { Icon, IconButton, SendButton } from "../../ui/icons.js";
import { isSendKey } from "../../ui/input.js";
import { useDiscard } from "../../ui/overlays.js";
import { asFile, kindOf, prepared, sizeText } from "../media/index.js";

/** @typedef {{ message_type: string, content: object, files: File[] }} Prepared */
/** @typedef {{ file: File, text: string, ready: Promise<Prepared> }} Item */

/** The pictures and videos that this browser cannot decode. @param {Item[]} items */
async function undecodable(items) {
  const messages = await Promise.all(items.map(({ ready }) => ready));
  return items.map(({ file }) => file).filter((file, at) => kindOf(file) !== messages[at].message_type);
}

/** @param {{ file: File, isShown: boolean }} props */
function Chosen({ file, isShown }) {
  const kind = isShown ? kindOf(file) : "file";
  if (kind === "image") return html`<img src=${localURL(file)} alt="" />`;
  if (kind === "video") return html`<video key=${localURL(file)} src=${localURL(file)} controls muted></video>`;
  return html`<p><${Icon} name="file" size="44" /><b dir="auto">${plain(file.name)}</b><small>${
    sizeText(file.size)
  }</small></p>`;
}

/**
 * Shows what was picked, pasted or dropped, with a caption for each file.
 * @param {{ files: File[], caption: string, limit: number, isOriginal?: boolean, onSend: (messages: Prepared[]) => void, onClose: () => void }} props
 */
export function Outbox({ files, caption, limit, isOriginal, onSend, onClose }) {
  const [items, setItems] = useState(() => {
    // One after the other: thirty photos at once are more than a phone has memory for.
    /** @type {Promise<any>} */
    let last = Promise.resolve();
    return files.map((file, at) => /** @type {Item} */ ({
      file,
      text: at ? "" : caption,
      ready: last = last.then(() => prepared(file)),
    }));
  });
  const [at, setAt] = useState(0);
  const [isBusy, setBusy] = useState(false);
  const [isRaw, setRaw] = useState(false);
  const [unreadable, setUnreadable] = useState(/** @type {File[]} */ ([]));
  useEffect(() => void undecodable(items).then(setUnreadable), []);
  const item = items[Math.min(at, items.length - 1)];
  // A photo that was just taken exists nowhere else.
  const close = useDiscard(!!isOriginal || items.some(({ text }) => text && text !== caption), onClose);
  const isShrunk = (/** @type {File} */ file) => !isRaw && kindOf(file) === "image" && !unreadable.includes(file);
  const large = items.find(({ file }) => file.size > limit && !isShrunk(file));
  const risky = isRaw ? undefined : items.find(({ file }) => unreadable.includes(file));
  const remove = () => items.length > 1 ? setItems(items.filter((other) => other !== item)) : onClose();
  /** @param {Event} event */
  const send = async (event) => {
    event.preventDefault();
    if (isBusy || large) return;
    setBusy(true);
    // A warning that appears only now has to be seen first.
    if (!isRaw && !risky && (await undecodable(items)).length) return setBusy(false);
    onSend(
      await Promise.all(items.map(async ({ file, text, ready }) => {
        const message = isRaw ? asFile(file) : await ready;
        return text.trim() ? { ...message, content: { ...message.content, text: text.trim() } } : message;
      })),
    );
  };
  /** @param {{ target: HTMLTextAreaElement }} event */
  const typed = ({ target }) =>
    setItems(items.map((other) => other === item ? { ...item, text: target.value } : other));
  /** @param {Item} other @param {number} index */
  const thumbnail = (other, index) =>
    html`
      <li key=${localURL(other.file)}>
        <button type="button" class=${other === item ? "on" : ""} aria-label=${plain(
          other.file.name,
        )} aria-pressed=${other === item} onClick=${() => setAt(index)}>
              ${kindOf(other.file) === "image" && !unreadable.includes(other.file)
                ? html`<img src=${localURL(other.file)} alt="" />`
                : html`<${Icon} name="file" />`}
            </button>
      </li>
    `;
  const warning = risky &&
    t("This browser can't open {name}. It will be sent as a file, and may reveal the location where it was taken.", {
      name: plain(risky.file.name),
    });
  const tooLarge = large &&
    t("{name} is too large. The limit is {size}.", { name: plain(large.file.name), size: sizeText(limit) });
  const note = isRaw && t("Sent unchanged, including any location data.");
  return html`
    <${Dialog} title=${plural(items.length, "Send {count} file", "Send {count} files")} onClose=${close}>
      <form class="outbox" onSubmit=${send}>
        <div class="chosen"><${Chosen} file=${item.file} isShown=${!unreadable.includes(item.file)} /></div>
        ${items.length > 1 &&
          html`<ul class="strip">${items.map(thumbnail)}<li><${IconButton} icon="trash" label=${
            t("Remove")
          } onClick=${remove} /></li></ul>`}
        ${items.some(({ file }) => kindOf(file) !== "file") &&
          html`<${Switch} label=${t("Send as file")} note=${note} isOn=${isRaw} onPick=${setRaw} />`}
        ${warning && html`<p class="warning small" role="alert">${warning}</p>`}
        ${tooLarge && html`<p class="error" role="alert">${tooLarge}</p>`}
        <div class="line">
          <textarea aria-label=${t("Caption")} data-first placeholder=${t(
            "Add a caption",
          )} maxlength=${CAPTION_MAX} dir="auto"
            rows=${Math.min(4, item.text.split("\n").length)} value=${item.text} onInput=${typed}
            onKeyDown=${(/** @type {KeyboardEvent} */ event) => isSendKey(event) && send(event)}></textarea>
          <${SendButton} disabled=${isBusy || !!large} />
        </div>
      </form>
      <//>
  `;
}
