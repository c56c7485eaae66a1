// Saves the files of several messages, or hands messages to another app.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */

import { html, useLayoutEffect, useState } from "preact";
import { contentOf, isFile, textOf } from "../../lib/content.js";
import { Problem } from "../../lib/errors.js";
import { fileOf } from "../../lib/file-links.js";
import { dateStamp } from "../../lib/file-names.js";
import { plural, t } from "../../lib/i18n.js";
import { Zip } from "../../lib/zip.js";
import { download, useAction } from "../../ui/controls.js";
import { Dialog } from "../../ui/dialog.js";
import { collect } from "./collect.js";
import { sizeText } from "./media.js";

const BYTES_MAX = 2_000_000_000, FILES_MAX = 10_000;

/** @typedef {{ files: File[], text: string, missing: number }} Fetched */

/** Browsers block a series of downloads without telling the page, so several files become one. @param {File[]} files @param {AbortSignal} signal */
async function saveFiles(files, signal) {
  if (files.length === 1) return download(files[0], files[0].name);
  const zip = new Zip();
  for (const file of files) {
    await zip.add(file.name, file, new Date(file.lastModified));
    signal.throwIfAborted();
  }
  download(zip.finish(), `files_${dateStamp(Date.now())}.zip`);
}

/** @param {Message[]} messages @param {AbortSignal} signal @param {(share: number) => void} onProgress @returns {Promise<Fetched>} */
async function fetchAll(messages, signal, onProgress) {
  const wanted = messages.filter(isFile), limits = { number: FILES_MAX, size: sizeText(BYTES_MAX) };
  let bytes = 0;
  const files = await collect(wanted, async (message, onPart) => {
    const file = message.media?.length ? await fileOf(message.media[0], signal, onPart) : undefined;
    signal.throwIfAborted();
    if (wanted.length > FILES_MAX || (bytes += file?.size ?? 0) > BYTES_MAX) {
      throw new Problem(
        t("The limit is {number} files or {size} at a time. Select fewer messages in the chat.", limits),
      );
    }
    // Decrypted documents have no type, and browsers share only the types that they know.
    return /\.pdf$/i.test(contentOf(message).name) ? file?.slice(0, file.size, "application/pdf") : file;
  }, onProgress);
  return { files, text: messages.map(textOf).filter(Boolean).join("\n"), missing: wanted.length - files.length };
}

/** @param {Fetched} fetched */
const shareData = ({ files, text }) => ({ ...files.length && { files }, ...text && { text } });

/** With a text, a browser may agree and leave out the files. @param {Fetched} fetched */
const canShare = ({ files, text }) => files.length ? !!navigator.canShare?.({ files }) : !!text;

/** @param {{ messages: Message[] | ((signal: AbortSignal) => Promise<Message[]>), isSharing?: boolean, onClose: () => void }} props */
export function SaveDialog({ messages, isSharing, onClose }) {
  const [controller] = useState(() => new AbortController()), { signal } = controller;
  const [progress, setProgress] = useState(0);
  const [fetched, setFetched] = useState(/** @type {Fetched | undefined} */ (undefined));
  const [isRefused, setRefused] = useState(false);
  const [run, isBusy, problem] = useAction();
  const close = () => void (signal.aborted || onClose());
  const save = (/** @type {Fetched} */ { files }) => saveFiles(files, signal).then(close);
  /** A browser shares only just after a tap, so a long download needs another one. @param {Fetched} ready @param {boolean} isTapped */
  const share = (ready, isTapped) =>
    navigator.share(shareData(ready)).then(close, ({ name }) => name === "AbortError" ? close() : setRefused(isTapped));
  const start = () =>
    run(async () => {
      const ready = await fetchAll(Array.isArray(messages) ? messages : await messages(signal), signal, setProgress);
      if (!ready.files.length && !(isSharing && ready.text)) throw new Problem(t("This is no longer available."));
      setFetched(ready);
      if (isSharing && !canShare(ready)) setRefused(true);
      else if (!ready.missing) await (isSharing ? share(ready, false) : save(ready));
    });
  useLayoutEffect(() => {
    start();
    return () => controller.abort();
  }, []);
  const [label, action] = !fetched
    ? [t("Try again"), start]
    : isSharing && !(isRefused && fetched.files.length)
    ? [t("Share"), () => run(() => share(fetched, true))]
    : [t("Save"), () => run(() => save(fetched))];
  const warnings = [
    fetched?.missing &&
    plural(fetched.missing, "{count} file is no longer available.", "{count} files are no longer available."),
    isRefused && t("This browser can't share this with other apps."),
  ];
  const status = fetched ? t("Ready") : t("Loading…");
  return html`
    <${Dialog} title=${isSharing ? t("Share") : t("Save all")} onClose=${onClose}>
      ${problem || html`
        <p class="working">
          <span role="status">${status}</span><progress aria-label=${status} value=${progress}></progress>
        </p>
      `}
      ${warnings.filter(Boolean).map((text) => html`<p class="warning small" role="alert">${text}</p>`)}
      <div class="buttons" key="buttons">
        <button type="button" class="button quiet" onClick=${() => onClose()}>${t("Cancel")}</button>
        ${!isBusy && html`<button type="button" class="button" onClick=${action}>${label}</button>`}
      </div>
    <//>
  `;
}
