// The screen of a call that is ringing.

/** @import { Call } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */
/** @import { Calls } from "./actions.js" */

import { html, useLayoutEffect } from "preact";
import { t } from "../../lib/i18n.js";
import { ChatAvatar, Name } from "../../ui/avatar.js";
import { useModal } from "../../ui/dialog.js";
import { IconButton } from "../../ui/icons.js";
import { RoundButton } from "./buttons.js";
import { Holds } from "./holds.js";
import { HideAddress } from "./settings.js";
import { problemText } from "./texts.js";

/** @param {{ session: Session, calls: Calls, call: Call, talk: Talk }} props */
export function Incoming({ session, calls, call, talk }) {
  const ignore = () => calls.ignore(call), element = useModal(ignore);
  // Not a button: somebody who is typing must not answer with their next key.
  useLayoutEffect(() => element.current.querySelector(".caller").focus(), []);
  const kind = call.video ? t("Incoming video call") : t("Incoming voice call");
  const error =
    /** @type {{ code?: string } | undefined} */ (calls.problem?.call === call ? calls.problem.error : undefined);
  const isHeld = error?.code === "keys_changed";
  const accept = (/** @type {boolean} */ video) => () => calls.join(talk, { video });
  return html`
    <dialog ref=${element} class="call-surface incoming" role="alertdialog" aria-label=${kind}
      aria-describedby="caller">
      <header><${IconButton} icon="close" label=${t("Ignore")} onClick=${ignore} /></header>
      <div class="caller" id="caller" tabindex="-1">
        <${ChatAvatar} session=${session} talk=${talk} size="large" />
        <h2><${Name} text=${session.title(talk)} /></h2>
        <p>${kind}</p>
        ${talk.kind === "group" &&
          html`<p>${t("{actor} started a call", { actor: session.name(call.started_by) })}</p>`}
        ${calls.own && html`<p>${t("Answering ends your current call.")}</p>`}
      </div>
      ${error && !isHeld && html`<p class="call-problem" role="alert">${problemText(session, error)}</p>`}
      ${talk.encrypted &&
        html`<${Holds} session=${session} talk=${talk} call=${call} failure=${isHeld ? error : undefined} />`}
      <${HideAddress} session=${session} />
      <footer>
        <${RoundButton} icon="hang-up" kind="stop" label=${t("Decline")} hasCaption onClick=${() => call.decline()} />
        ${call.video &&
          html`<${RoundButton} icon="video-off" label=${t("Without video")} hasCaption onClick=${accept(false)} />`}
        <${RoundButton} icon=${call.video ? "video" : "phone"} kind="go" label=${t("Answer")} hasCaption
          onClick=${accept(call.video)} />
      </footer>
    </dialog>
  `;
}
