import assert from "node:assert/strict";
import { messageArrived } from "../../Sources/Web/app/state/reducers.js";
import { savedView, withSavedView } from "../../Sources/Web/app/state/saved-view.js";
import { draftOf, initialState, talkOf, timelineOf } from "../../Sources/Web/app/state/state.js";
import { CHAT, ME, message, seqs, stateWith } from "./support.js";

const stateOf = (...all) => all.reduce((state, each) => messageArrived(state, CHAT, each, 0), stateWith({}));

Deno.test("a reload shows the row and the last messages, until a page replaces them", () => {
  const state = withSavedView(initialState(ME), savedView(stateOf(message(1), message(2))));
  assert.deepEqual([talkOf(state, CHAT).title, talkOf(state, CHAT).unread_count], ["Chat", 2]);
  assert.deepEqual([seqs(timelineOf(state, CHAT)), timelineOf(state, CHAT).isFresh], [[1, 2], false]);
});

Deno.test("the view of an earlier release also has the message that a draft answers", () => {
  const json = JSON.stringify({ me: ME, talks: [{ conversation_id: CHAT, messages: [], replyTo: message(1) }] });
  assert.equal(draftOf(withSavedView(initialState(ME), json), CHAT).replyTo.seq, 1);
});

Deno.test("the text of a disappearing encrypted message is not saved anywhere", () => {
  const secret = message(2, { content: "secret", encrypted: true, expires_in_ms: 5 });
  assert.doesNotMatch(savedView(stateOf(message(1), secret)), /secret/);
  const state = withSavedView(initialState(ME), savedView(stateOf(message(1), secret, message(3))));
  assert.deepEqual(seqs(timelineOf(state, CHAT)), [3]);
});

Deno.test("another user's view and a damaged one are ignored", () => {
  const state = initialState("cleo");
  const views = [savedView(stateOf(message(1))), null, "{", "null", '{"me":"cleo"}', '{"me":"cleo","talks":[{}]}'];
  for (const json of views) assert.equal(withSavedView(state, json), state);
});

Deno.test("a row's last message is saved, unless it disappears", () => {
  const saved = (fields) =>
    savedView(stateWith({ last_seq: 1, last_message_at: 1, last_message: message(1, { encrypted: true, ...fields }) }));
  assert.match(saved({}), /text 1/);
  assert.doesNotMatch(saved({ expires_in_ms: 5 }), /text 1/);
});
