// The two ways in which a page gets its first call: a button in the chat's header, and a call from somebody else.

/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html } from "preact";
import { unlockAudio } from "../../lib/audio.js";
import { IconButton } from "../../ui/icons.js";
import { onDemand } from "../../ui/lazy.js";
import { toastError } from "../../ui/overlays.js";
import { canCall } from "../../ui/rights.js";
import { callName } from "../../ui/wording.js";

export const loadCalls = onDemand(() => import("./screens.js"), "calls");

/** @param {Session} session */
export function followCalls(session) {
  unlockAudio(session.signal);
  session.chat.on("call", (call) => loadCalls().then(({ callsOf }) => callsOf(session).track(call), () => {}));
}

/** @param {Session} session @param {Talk} talk @param {boolean} video */
export const startCall = (session, talk, video) =>
  loadCalls().then(({ callsOf }) => callsOf(session).join(talk, { video }), toastError);

/** @param {{ session: Session, talk: Talk }} props */
export function CallButtons({ session, talk }) {
  /** @param {boolean} video */
  const button = (video) => {
    const start = () => startCall(session, talk, video);
    return html`<${IconButton} icon=${video ? "video" : "phone"} label=${callName(video)} onClick=${start} />`;
  };
  return canCall(session, talk) && [true, false].map(button);
}
