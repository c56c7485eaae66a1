// Reads new messages out to a screen reader. The list itself is no live region, because it also grows when one scrolls.

/** @import { Talk, Timeline } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useEffect, useRef, useState } from "preact";
import { isolate } from "../../lib/i18n.js";
import { countsAsUnread } from "../../state/message.js";
import { previewOf } from "../../ui/wording.js";

/** Of a burst, only the last ones are read. */
const SPOKEN_MAX = 3;
/** The text goes again, so that one does not meet it twice when moving through the page. */
const SPOKEN_MS = 3_000;

/** @param {{ session: Session, talk: Talk, timeline: Timeline }} props */
export function Announcer({ session, talk, timeline: { messages, opening } }) {
  const spokenSeq = useRef(talk.last_seq), [, redraw] = useState({});
  if (opening) spokenSeq.current = talk.last_seq;
  const news = messages.slice(-SPOKEN_MAX).filter((each) => each.seq > spokenSeq.current && countsAsUnread(each));
  const last = news.at(-1)?.seq;
  useEffect(() => {
    const timer = last && setTimeout(() => redraw({ seq: spokenSeq.current = last }), SPOKEN_MS);
    return () => clearTimeout(timer);
  }, [last]);
  return html`
    <div class="spoken" role="log" aria-live="polite" aria-relevant="additions">
      ${news.map((message) =>
        html`<p key=${message.seq}>${isolate(session.name(message.sender_id))}: ${previewOf(message)}</p>`
      )}
    </div>
  `;
}
