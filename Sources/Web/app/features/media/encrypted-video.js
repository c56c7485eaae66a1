// Plays an encrypted video while it is downloaded. Where that is not possible, it shows the download's progress.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */

import { html, useEffect, useRef, useState } from "preact";
import { reason } from "../../lib/errors.js";
import { addressOf, streamOf } from "../../lib/file-links.js";
import { t } from "../../lib/i18n.js";

/** @param {{ message: Message, poster?: string, style: object }} props */
export function EncryptedVideo({ message, poster, style }) {
  const id = message.media?.[0] ?? "", position = useRef(0);
  const [mayStream, setMayStream] = useState(true);
  const [{ url, isStream, progress, error }, setSource] = useState(
    /** @type {{ url?: string, isStream?: boolean, progress?: number, error?: unknown }} */ ({}),
  );
  useEffect(() => {
    const ending = new AbortController();
    /** @type {typeof setSource} */
    const show = (source) => void (ending.signal.aborted || setSource(source));
    const find = async () => {
      const url = mayStream && await streamOf(id, ending.signal).catch(() => {});
      return url
        ? { url, isStream: true }
        : { url: await addressOf(id, (progress) => show({ progress }), ending.signal) };
    };
    show({});
    find().then(show, (error) => show({ error }));
    return () => ending.abort();
  }, [id, mayStream]);
  /** @param {{ target: HTMLVideoElement }} event */
  const downloadInstead = ({ target }) => {
    position.current = target.currentTime;
    setMayStream(false);
  };
  /** @param {{ target: HTMLVideoElement }} event */
  const resume = ({ target }) => position.current && (target.currentTime = position.current);
  return html`
    <video src=${url} poster=${poster} style=${style} controls=${!!url} autoplay playsinline
      onError=${isStream ? downloadInstead : undefined} onLoadedMetadata=${resume}></video>
    ${error
      ? html`<p role="alert">${reason(error)}</p>`
      : !url && html`<progress key=${progress === undefined} aria-label=${t("Loading…")} value=${progress}></progress>`}
  `;
}
