// Everything of calls that lies above the chats, and what must keep running while the call screen is minimised.

/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */
/** @import { Notifier } from "../notifications/index.js" */

import { html, useLayoutEffect } from "preact";
import { SUFFIX } from "../../lib/site.js";
import { talkOf } from "../../state/state.js";
import { useSlice } from "../../ui/use-slice.js";
import { useCalls } from "./actions.js";
import { CallBar, CallScreen } from "./call-screen.js";
import { toneFor } from "./decisions.js";
import { SafetyNumber } from "./holds.js";
import { Incoming } from "./incoming.js";
import { followRinging } from "./notices.js";
import { Sound } from "./players.js";
import { preferencesOf } from "./preferences.js";
import { playTone } from "./tones.js";

/** Layout effects run at once, also in a hidden tab. @param {{ session: Session, notifier: Notifier, onOpen: (talk: Talk) => void }} props */
export function CallLayer({ session, notifier, onOpen }) {
  const calls = useCalls(session), { own, incoming, isMinimised } = calls, call = own?.call;
  const { talk, caller } = useSlice(session, ({ conversations }) => ({
    talk: conversations.get(calls.own?.id ?? ""),
    caller: conversations.get(calls.incoming?.conversation_id ?? ""),
  }));
  const tone = toneFor(incoming, own), others = own?.hasSeat && call ? call.participants : [];
  const lock = tone === "ringback" ? undefined : `martlet ring ${session.me}${SUFFIX}`;
  useLayoutEffect(() => tone && playTone(tone, lock), [tone]);
  useLayoutEffect(() => followRinging(session, calls, notifier), [calls]);
  useLayoutEffect(() => {
    for (const { session_id } of others) call?.setVisible(session_id, { camera: !isMinimised, screen: !isMinimised });
  }, [call, isMinimised, others.map(({ session_id }) => session_id).join()]);
  const { speaker_id } = preferencesOf(session);
  const shared = own && { session, calls, call, talk: talk ?? talkOf(session.state, own.id) };
  return html`
    ${own && html`<${isMinimised ? CallBar : CallScreen} key=${own.id} ...${shared} onOpen=${onOpen} />`}
    ${incoming && caller &&
      html`<${Incoming} key=${incoming.call_id} session=${session} calls=${calls} call=${incoming} talk=${caller} />`}
    ${calls.review &&
      html`<${SafetyNumber} session=${session} user_id=${calls.review.user_id} onClose=${calls.reviewed} />`}
    ${others.map(({ session_id, microphone }) =>
      microphone && html`<${Sound} key=${session_id} stream=${microphone} speaker_id=${speaker_id} />`
    )}
  `;
}
