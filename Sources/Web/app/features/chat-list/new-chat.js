// The panel that starts a chat.

/** @import { Person } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useState } from "preact";
import { t } from "../../lib/i18n.js";
import { useAnswer } from "../../ui/controls.js";
import { Icon, IconButton } from "../../ui/icons.js";
import { isTouch } from "../../ui/input.js";
import { lazy, OnDemand, onDemand } from "../../ui/lazy.js";
import { SearchField, walk } from "../../ui/search-field.js";
import { openImport } from "../import/index.js";
import { PersonRow, usePeople } from "../people/index.js";
import { chatWith } from "../sync/index.js";
import { NotesRow } from "./notes-row.js";

const OpenLink = lazy("OpenLink");
const loadInvite = onDemand(() => import("./invite-friend.js"));

/** Finds a person to write to, or begins a group. @param {{ session: Session, server: { directory?: boolean, friend_invites?: boolean } | null, onOpen: (talk: Talk) => void, onPanel: (panel: string) => void, onClose: () => void }} props */
export function NewChat({ session, server, onOpen, onPanel, onClose }) {
  const [text, setText] = useState("");
  const [isScanning, setScanning] = useState(false);
  const [isInviting, setInviting] = useState(false);
  const { people, isComplete, notice, hasMore } = usePeople(session, text, server?.directory);
  // A backend's user has no account here, and cannot invite anybody.
  const [hasAccount] = useAnswer(() => session.chat.account.login().then(Boolean, ({ code }) => code !== "forbidden"));
  const pick = (/** @type {Person} */ person) => onOpen(chatWith(session, person.user_id));
  return html`
    <section class="side" onKeyDown=${walk}>
      <header class="bar">
        <${IconButton} icon="back" label=${t("Back")} onClick=${onClose} />
        <h1>${t("New chat")}</h1>
      </header>
      <${SearchField} value=${text} onText=${setText} focus=${!isTouch} onEnter=${() => people[0] && pick(people[0])} />
      <div class="rows">
        <button type="button" class="row action" onClick=${() => onPanel("group")}>
          <span class="name">${t(
            "New group",
          )}</span><span class="avatar plain" aria-hidden="true"><${Icon} name="group" /></span>
        </button>
        ${server?.friend_invites && hasAccount !== false && html`
          <button type="button" class="row action" onClick=${() => setInviting(true)}>
            <span class="name">${t("Invite a friend")}</span>
            <span class="avatar plain" aria-hidden="true"><${Icon} name="plus" /></span>
          </button>
        `}
        <button type="button" class="row action" onClick=${() => setScanning(true)}>
          <span class="name">${t("Scan or paste a link")}</span>
          <span class="avatar plain" aria-hidden="true"><${Icon} name="link" /></span>
        </button>
        <button type="button" class="row action" onClick=${() => openImport({ session, onOpen })}>
          <span class="name">${t("Import from WhatsApp")}</span>
          <span class="avatar plain" aria-hidden="true"><${Icon} name="export" /></span>
        </button>
        <${NotesRow} session=${session} text=${text} onOpen=${onOpen} />
        <ul role="list" aria-label=${t("Chats")}>
          ${people.map((person) =>
            html`<${PersonRow} key=${person.user_id} person=${person} among=${people} onPick=${pick} />`
          )}
        </ul>
        ${notice}
        ${!notice && (!people.length || hasMore) &&
          html`<p class="empty">${text.trim() && isComplete ? t("No results") : t("Search by name or username")}</p>`}
      </div>
      ${isInviting &&
        html`<${OnDemand} load=${loadInvite} view="InviteFriend" session=${session} onClose=${() =>
          setInviting(false)} />`}
      ${isScanning &&
        html`<${OpenLink} session=${session} server=${server} onOpen=${onOpen} onClose=${() => setScanning(false)} />`}
    </section>
  `;
}
