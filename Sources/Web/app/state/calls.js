// The recent calls. The server has no such list, so it is made from the lines that calls leave in their chats.

/** @import { Message } from "../../sdk/martlet-types.d.ts" */
/** @import { PastCall, State } from "./types.d.ts" */

const CALLS_MAX = 100;

/** @param {Message} message @param {State} state @returns {PastCall[]} */
function callIn({ message_type, content = "", conversation_id, seq, timestamp }, { account, conversations }) {
  if (message_type !== "system" || !content.includes('"call_ended"')) return [];
  try {
    const { event, actor, video, reason, duration_ms } = JSON.parse(content), isOutgoing = actor === account.me;
    const isMissed = reason === "missed" && !isOutgoing;
    // A call from before this device's first is history, and no news.
    const isNew = isMissed && timestamp > account.callsSince &&
      seq > (conversations.get(conversation_id)?.readSeq ?? 0);
    const call = { conversation_id, seq, timestamp, video: !!video, isOutgoing, isMissed, isNew, reason, duration_ms };
    return event === "call_ended" ? [call] : [];
  } catch {
    return [];
  }
}

/** @param {State} state @param {readonly Message[]} messages @returns {State} */
export function callsSeen(state, messages) {
  const oldest = state.calls[CALLS_MAX - 1]?.timestamp ?? 0;
  const added = messages.flatMap((message) => callIn(message, state)).filter(({ conversation_id, seq, timestamp }) =>
    timestamp > oldest && !state.calls.some((call) => call.seq === seq && call.conversation_id === conversation_id)
  );
  if (!added.length) return state;
  return { ...state, calls: [...state.calls, ...added].sort((a, b) => b.timestamp - a.timestamp).slice(0, CALLS_MAX) };
}

/** The user has seen the missed calls of one chat, or of all. @param {State} state @param {string} [id] @returns {State} */
export function callsNoticed(state, id) {
  const isNoticed = (/** @type {PastCall} */ call) =>
    call.isNew && call.conversation_id === (id ?? call.conversation_id);
  if (!state.calls.some(isNoticed)) return state;
  return { ...state, calls: state.calls.map((call) => isNoticed(call) ? { ...call, isNew: false } : call) };
}

/** @param {State} state @param {string} id @param {number} cut The last seq that is gone. @returns {State} */
export function callsCut(state, id, cut) {
  const calls = state.calls.filter(({ conversation_id, seq }) => conversation_id !== id || seq > cut);
  return calls.length < state.calls.length ? { ...state, calls } : state;
}

/** @param {State} state @param {string} [id] Counts all chats if undefined. */
export const missedCalls = ({ calls }, id) =>
  calls.filter(({ isNew, conversation_id }) => isNew && conversation_id === (id ?? conversation_id)).length;
