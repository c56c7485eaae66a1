import assert from "node:assert/strict";
import { explainedIn, noteArrivals } from "../../Sources/Web/app/state/arrivals.js";
import { conversationOpened, groupEventArrived } from "../../Sources/Web/app/state/reducers.js";
import { changeTimeline, talkOf, timelineOf } from "../../Sources/Web/app/state/state.js";
import { CHAT, holding, message, stateWith } from "./support.js";

const NOW = 1_000_000;
const loaded = changeTimeline(
  stateWith({ encrypted: true }),
  CHAT,
  () => holding(1, 0, { messages: [message(1), message(5)] }),
);
const open = noteArrivals(conversationOpened(loaded, CHAT), NOW);
const line = (state, seq, event, user_ids = ["eve"]) =>
  noteArrivals(groupEventArrived(state, CHAT, { seq, event, actor: "bob", user_ids }), NOW);
const isExplained = (state, now = NOW) =>
  explainedIn(talkOf(state, CHAT), timelineOf(state, CHAT), now)(
    { kind: "readers_added", user_ids: ["eve"], pending: true },
  );

Deno.test("a new line that names the reader explains the notice", () => {
  assert.equal(isExplained(line(open, 6, "added")), true);
});

Deno.test("a line that the user would miss explains nothing", () => {
  assert.equal(isExplained(line(open, 3, "added")), false, "above what was shown");
  assert.equal(isExplained(line(loaded, 6, "added")), false, "in a closed chat");
  assert.equal(isExplained(line(open, 6, "added", ["a", "b", "c", "d", "eve"])), false, "only counted");
  assert.equal(isExplained(line(line(open, 6, "added"), 7, "removed")), false, "taken back");
  assert.equal(isExplained(line(open, 6, "added"), NOW + 600_000), false, "long ago");
});
