// A searchable list of the chats that the user can write in, and of people with whom there is no chat yet.

/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useEffect, useState } from "preact";
import { t } from "../../lib/i18n.js";
import { matchesName } from "../../lib/matching.js";
import { listed } from "../../state/conversations.js";
import { ChatAvatar, Name, Username } from "../../ui/avatar.js";
import { rightsIn } from "../../ui/rights.js";
import { Check, SearchField, walk } from "../../ui/search-field.js";
import { useSlice } from "../../ui/use-slice.js";
import { loadGroup } from "../groups/index.js";
import { usePeople } from "../people/index.js";
import { chatWith } from "../sync/index.js";

const ROWS_MAX = 60;

/** With `chosen`, the rows have check marks. @param {{ session: Session, chosen?: Talk[], onPick: (talk: Talk) => void }} props */
export function ChatChoices({ session, chosen, onPick }) {
  const [text, setText] = useState("");
  const { people, isComplete, notice } = usePeople(session, text);
  const { conversations } = useSlice(session, ({ conversations }) => ({ conversations }));
  const chats = [...listed(conversations), ...listed(conversations, true), chatWith(session, session.me)]
    .filter((talk) => matchesName(session.title(talk), text));
  const all = [...chats, ...people.map(({ user_id }) => chatWith(session, user_id)), ...(text ? [] : chosen ?? [])];
  const talks = [...new Map(all.map((talk) => [talk.conversation_id, talk])).values()]
    .filter((talk) => !rightsIn(session, talk).readOnly).slice(0, ROWS_MAX);
  // Only a loaded group tells whether the user can write in it. They load one after another.
  const unloaded = talks.find(({ kind, group }) => kind === "group" && group === undefined);
  useEffect(() => void (unloaded && loadGroup(session, unloaded)), [unloaded?.conversation_id, unloaded?.groupChanges]);
  const peers = talks.flatMap(({ peer_id }) => peer_id ? session.chat.person(peer_id) : []);
  /** @param {Talk} talk */
  const isChosen = (talk) => chosen?.some(({ conversation_id }) => conversation_id === talk.conversation_id);
  /** @param {Talk} talk */
  const row = (talk) =>
    html`
      <li key=${talk.conversation_id} aria-label=${session.title(talk)}>
        <button type="button" class="row" aria-pressed=${isChosen(talk)} onClick=${() => onPick(talk)}>
          <span class="name"><${Name} text=${session.title(talk)} /></span>
          <span class="preview">${talk.peer_id
            ? html`<${Username} person=${session.chat.person(talk.peer_id)} among=${peers} />`
            : t("Group")}</span>
          <${Check} isOn=${isChosen(talk)} />
          <${ChatAvatar} session=${session} talk=${talk} />
        </button>
      </li>
    `;
  return html`
    <div class="choices" onKeyDown=${walk}>
      <${SearchField} value=${text} onText=${setText} onEnter=${() => talks[0] && onPick(talks[0])} />
      <div class="rows">
        <ul role="list" aria-label=${t("Chats")}>${talks.map(row)}</ul>
        ${notice}
        ${!talks.length && isComplete && html`<p class="empty">${t("No results")}</p>`}
      </div>
    </div>
  `;
}
