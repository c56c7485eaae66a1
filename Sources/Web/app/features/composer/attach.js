// Files before they are sent.

import { html, useEffect, useState } from "preact";
import { localURL } from "../../lib/file-links.js";
import { plural, t } from "../../lib/i18n.js";
import { CAPTION_LIMIT } from "../../lib/limits.js";
import { plain, tidy } from "../../lib/text.js";
import { Switch } from "../../ui/controls.js";
import { Dialog } from "../../ui/dialog.js";
import { FieldProblem, tooLong } from "../../ui/field.js";
import { Icon, IconButton, SendButton } from "../../ui/icons.js";
import { isSendKey } from "../../ui/input.js";
import { useDiscard } from "../../ui/overlays.js";
import { asFile, kindOf, sizeText } from "../media/index.js";
import { prepared } from "../media/screens.js";

/** @typedef {Awaited<ReturnType<typeof prepared>>} Prepared */
/** @typedef {{ file: File, text: string, ready: Promise<Prepared> }} Item */

/** @param {Item[]} items */
const resultsOf = async (items) =>
  new Map(await Promise.all(items.map(async ({ file, ready }) => /** @type {const} */ ([file, await ready]))));

/** @param {Item} item */
const captionProblem = ({ text }) => tooLong(tidy(text), CAPTION_LIMIT);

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
 * @param {{ files: File[], caption: string, limit: number, isOriginal?: boolean, onSend: (messages: Prepared["message"][]) => void, onClose: () => void }} props
 */
export function Outbox({ files, caption, limit, isOriginal, onSend, onClose }) {
  const [items, setItems] = useState(() => {
    // One after the other: thirty photos at once are more than a phone has memory for.
    /** @type {Promise<any>} */
    let last = Promise.resolve();
    return files.map((file, at) => /** @type {Item} */ ({
      file,
      text: at ? "" : caption,
      ready: last = last.then(() => prepared(file, limit)),
    }));
  });
  const [at, setAt] = useState(0);
  const [isBusy, setBusy] = useState(false);
  const [isRaw, setRaw] = useState(false);
  const [results, setResults] = useState(/** @type {Map<File, Prepared>} */ (new Map()));
  useEffect(() => void resultsOf(items).then(setResults), []);
  /** The pictures and videos that this browser cannot decode. */
  const unreadable = [...results].filter(([file, { message }]) => kindOf(file) !== message.message_type).map(([file]) =>
    file
  );
  const item = items[Math.min(at, items.length - 1)];
  // A photo that was just taken exists nowhere else.
  const close = useDiscard(!!isOriginal || items.some(({ text }) => text && text !== caption), onClose);
  /** How far a picture shrinks is known only once it is prepared. @param {File} file */
  const sentBytes = (file, known = results) =>
    isRaw || kindOf(file) !== "image" ? file.size : known.get(file)?.message.files[0].size ?? 0;
  const large = items.find(({ file }) => sentBytes(file) > limit);
  const risky = isRaw || large
    ? []
    : items.map(({ file }) => file).filter((file) => results.get(file)?.mayHaveLocation);
  const remove = () => items.length > 1 ? setItems(items.filter((other) => other !== item)) : onClose();
  /** @param {Event} event */
  const send = async (event) => {
    event.preventDefault();
    if (isBusy || large) return;
    if (items.some(captionProblem)) return setAt(items.findIndex(captionProblem));
    setBusy(true);
    const known = isRaw ? new Map() : await resultsOf(items);
    // A warning that appears only now has to be seen first.
    const isNews = (/** @type {Item} */ { file }) =>
      !results.has(file) && (known.get(file)?.mayHaveLocation || sentBytes(file, known) > limit);
    if (items.some(isNews)) {
      setResults(known);
      return setBusy(false);
    }
    onSend(items.map(({ file, text }) => {
      const message = known.get(file)?.message ?? asFile(file);
      return tidy(text) ? { ...message, content: { ...message.content, text: tidy(text) } } : message;
    }));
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
  /** @param {File} file */
  const warning = (file) => {
    const name = plain(file.name);
    return unreadable.includes(file)
      ? t(
        "This browser can't open {name}. It will be sent as a file, and may reveal the location where it was taken.",
        {
          name,
        },
      )
      : t("{name} may reveal the location where it was taken. Not all of its hidden data could be removed.", { name });
  };
  const problem = captionProblem(item);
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
        ${risky.map((file) => html`<p class="warning small" role="alert">${warning(file)}</p>`)}
        ${tooLarge && html`<p class="error" role="alert">${tooLarge}</p>`}
        <${FieldProblem} problem=${problem} />
        <div class="line">
          <textarea aria-label=${t("Caption")} data-first placeholder=${t(
            "Add a caption",
          )} aria-invalid=${problem ? "true" : null} dir="auto"
            rows=${Math.min(4, item.text.split("\n").length)} value=${item.text} onInput=${typed}
            onKeyDown=${(/** @type {KeyboardEvent} */ event) => isSendKey(event) && send(event)}></textarea>
          <${SendButton} disabled=${isBusy || !!large || !!problem} />
        </div>
      </form>
      <//>
  `;
}
