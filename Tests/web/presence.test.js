import assert from "node:assert/strict";
import * as presence from "../../Sources/Web/app/state/presence.js";
import { messageArrived, typingChanged } from "../../Sources/Web/app/state/reducers.js";
import { CHAT, message, stateWith } from "./support.js";

Deno.test("people type per conversation, until they stop or send", () => {
  const state = typingChanged(typingChanged(stateWith({}), CHAT, "bob", true), CHAT, "cleo", true);
  assert.deepEqual(presence.typistsIn(state.presence, "other"), []);
  assert.deepEqual(presence.typistsIn(typingChanged(state, CHAT, "cleo", false).presence, CHAT), ["bob"]);
  assert.deepEqual(presence.typistsIn(messageArrived(state, CHAT, message(1), 0).presence, CHAT), ["cleo"]);
  assert.equal(typingChanged(state, CHAT, "bob", true), state);
});

Deno.test("presence that becomes hidden or visible suggests a block", () => {
  const online = { user_id: "bob", status: "online" }, hidden = { user_id: "bob", status: "offline" };
  const after = (each) => presence.withPresence(presence.NOBODY, each);
  assert.equal(presence.suggestsBlockChange(after(online), hidden), true);
  assert.equal(presence.suggestsBlockChange(after(hidden), online), true);
  assert.equal(presence.suggestsBlockChange(after(online), { ...hidden, last_seen: 5 }), false);
  assert.equal(presence.suggestsBlockChange(presence.NOBODY, hidden), false);
});
