// Messages and states for the tests.

import { rowArrived } from "../../Sources/Web/app/state/reducers.js";
import { initialState } from "../../Sources/Web/app/state/state.js";
import { EMPTY, pageLoaded, requested } from "../../Sources/Web/app/state/timeline.js";

export const ME = "ann", CHAT = "chat";

export function message(seq, fields = {}) {
  const { sender_id = "bob", content = "text " + seq } = fields;
  return {
    conversation_id: CHAT,
    message_id: "m" + seq,
    seq,
    timestamp: 1_000 * seq,
    message_type: "text",
    sender_id,
    mine: sender_id === ME,
    content,
    text: content,
    ...fields,
  };
}

export const update = (seq, fields) => ({ conversation_id: CHAT, message_id: "m" + seq, seq, ...fields });

export const range = (first, last) => Array.from({ length: last - first + 1 }, (_, at) => first + at);

export const page = (first, last, fields) => (
  { messages: range(first, last).map((seq) => message(seq)), hasOlder: first > 1, hasNewer: false, ...fields }
);

/** Requests a page and receives it. */
export function load(timeline, loaded, side) {
  const waiting = requested(timeline, side);
  return pageLoaded(waiting, waiting.request.id, loaded);
}

export const holding = (first, last, fields) => load(EMPTY, page(first, last, fields));

export const seqs = (timeline) => timeline.messages.map(({ seq }) => seq);

export const stateWith = (...rows) =>
  rows.map((row) => ({ conversation_id: CHAT, kind: "group", title: "Chat", ...row })).reduce(
    rowArrived,
    initialState(ME),
  );
