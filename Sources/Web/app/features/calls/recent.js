// The list of recent calls. A tap on one calls back.

/** @import { PastCall, Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useEffect } from "preact";
import { t } from "../../lib/i18n.js";
import { whenText } from "../../lib/times.js";
import { ChatAvatar, Name } from "../../ui/avatar.js";
import { Icon, IconButton } from "../../ui/icons.js";
import { canCall } from "../../ui/rights.js";
import { walk } from "../../ui/search-field.js";
import { useSlice } from "../../ui/use-slice.js";
import { callEnding } from "../../ui/wording.js";
import { noticeCalls } from "../sync/index.js";
import { callsOf } from "./actions.js";

/** @param {PastCall} call */
function outcomeOf(call) {
  if (call.isMissed) return t("Missed call");
  return [call.isOutgoing ? t("Outgoing") : t("Incoming"), callEnding(call)].filter(Boolean).join(" · ");
}

/** @param {{ session: Session, onOpen: (talk: Talk) => void, onClose: () => void }} props */
export function RecentCalls({ session, onOpen, onClose }) {
  const { calls, conversations } = useSlice(session, ({ calls, conversations }) => ({ calls, conversations }));
  useEffect(() => noticeCalls(session), [calls]);
  /** @param {PastCall} call */
  const row = (call) => {
    const talk = conversations.get(call.conversation_id);
    if (!talk) return undefined;
    const pick = () => canCall(session, talk) ? callsOf(session).join(talk, { video: call.video }) : onOpen(talk);
    return html`
      <li key=${call.conversation_id + call.seq}>
        <button type="button" class="row" onClick=${pick}>
          <span class="name"><${Name} text=${session.title(talk)} /></span>
          <time class="when">${whenText(call.timestamp)}</time>
          <span class="preview">${call.isMissed
            ? html`<em class="error">${outcomeOf(call)}</em>`
            : outcomeOf(call)}</span>
          <span class="marks"><${Icon} name=${call.video ? "video" : "phone"} size="18" /></span>
          <${ChatAvatar} session=${session} talk=${talk} />
        </button>
      </li>
    `;
  };
  return html`
    <section class="side" onKeyDown=${walk}>
      <header class="bar">
        <${IconButton} icon="back" label=${t("Back")} onClick=${onClose} />
        <h1>${t("Calls")}</h1>
      </header>
      <div class="rows">
        <ul role="list" aria-label=${t("Calls")}>${calls.map(row)}</ul>
        ${!calls.length && html`<p class="empty">${t("No calls yet. Start one from the top of a chat.")}</p>`}
      </div>
    </section>
  `;
}
