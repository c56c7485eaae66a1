// The dialog that finds this device's position, and sends it once the user has seen it.

/** @import { SendOptions } from "../../../sdk/martlet-types.d.ts" */

import { html, useEffect, useState } from "preact";
import { t } from "../../lib/i18n.js";
import { bind, submitting } from "../../ui/controls.js";
import { Dialog } from "../../ui/dialog.js";
import { Field } from "../../ui/field.js";
import { Place } from "./place.js";
import { contentFor, NAME_MAX } from "./position.js";

const TIMEOUT_MS = 30_000;
const PERMISSION_DENIED = 1;

/** @param {number} code That of a `GeolocationPositionError`. */
function explanation(code) {
  if (!isSecureContext) return t("Sending your location needs an HTTPS connection.");
  return code === PERMISSION_DENIED
    ? t(
      "This site isn't allowed to use your location. Allow it in your browser's settings for this site, and check that your device lets the browser use it.",
    )
    : t("Your location couldn't be found. Check that location services are on, or move near a window.");
}

/** Follows the position while the dialog is open, because the first one is often coarse. @param {number} attempt */
function usePosition(attempt) {
  const [state, setState] = useState(/** @type {{ coords?: GeolocationCoordinates, error?: number }} */ ({}));
  useEffect(() => {
    const { geolocation } = navigator;
    setState(geolocation ? {} : { error: PERMISSION_DENIED });
    const watch = geolocation?.watchPosition(
      ({ coords }) => setState({ coords }),
      ({ code }) => setState((/** @type {typeof state} */ before) => before.coords ? before : { error: code }),
      { enableHighAccuracy: true, timeout: TIMEOUT_MS },
    );
    return () => geolocation?.clearWatch(watch);
  }, [attempt]);
  return state;
}

/** @param {{ onSend: (content: object, options: SendOptions) => void, onClose: () => void }} props */
export function SendLocation({ onSend, onClose }) {
  const [attempt, setAttempt] = useState(0);
  const [name, setName] = useState("");
  const { coords, error } = usePosition(attempt);
  const content = coords && contentFor(coords, name);
  const send = () => content && onSend(content, { message_type: "location" });
  const failure = error && html`
    <p class="error" role="alert">${explanation(error)}</p>
    ${isSecureContext &&
      html`<button type="button" class="button" onClick=${() => setAttempt(attempt + 1)}>${t("Try again")}</button>`}
  `;
  return html`
    <${Dialog} title=${t("Send your location")} onClose=${onClose}>
      ${failure || html`
        <form class="send-location" onSubmit=${submitting(send)}>
          <div class="found-place" role="status">
            ${content
              ? html`<${Place} position=${content} />`
              : html`<p class="soft">${t("Finding your location…")}</p>`}
          </div>
          <${Field} type="text" dir="auto" data-first autocomplete="off" limit=${{ characters: NAME_MAX }}
            aria-label=${t("Name of the place (optional)")} placeholder=${t("Name of the place (optional)")}
            ...${bind(name, setName)} />
          <p class="soft small">${t("This position is sent once. Nobody can follow where you go next.")}</p>
          <button type="submit" class="button" disabled=${!content}>${t("Send")}</button>
        </form>
      `}
    <//>
  `;
}
