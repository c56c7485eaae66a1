// What counts as seen, and what is kept of the user's place.

import assert from "node:assert/strict";
import { loadIfMissing, loadTail } from "../../Sources/Web/app/features/sync/timeline-actions.js";
import { unreadIn } from "../../Sources/Web/app/state/conversations.js";
import { NO_DRAFT, withCut, withEdit, withUpdate } from "../../Sources/Web/app/state/drafts.js";
import { DWELL_MS, firstUnseen, startAfter, startAt, viewed } from "../../Sources/Web/app/state/reading.js";
import {
  conversationOpened,
  messageArrived,
  outgoingChanged,
  readUpTo,
  rowArrived,
} from "../../Sources/Web/app/state/reducers.js";
import { changeTimeline, talkOf, timelineOf } from "../../Sources/Web/app/state/state.js";
import { EMPTY, opened } from "../../Sources/Web/app/state/timeline.js";
import { Session } from "../../Sources/Web/app/ui/session.js";
import { CHAT, holding, load, ME, message, page, range, stateWith, update } from "./support.js";
import { test } from "./virtual-time.js";

const { messages } = page(1, 40);

Deno.test("a message may leave the screen only after its time on it", () => {
  const start = startAt(5), progress = viewed(viewed(start, 1, 8, 0), 2, 12, 100);
  assert.equal(firstUnseen(start, messages, Infinity).seq, 6);
  const times = [100, DWELL_MS, Infinity];
  assert.deepEqual(times.map((now) => firstUnseen(progress, messages, now).seq), [6, 9, 13]);
  assert.equal(firstUnseen(viewed(progress, 20, 30, 200), messages, 200).seq, 20, "the user has scrolled");
});

Deno.test("an own message that overtakes a catch-up does not pass it", () => {
  const progress = viewed(startAfter([message(1), message(41, { sender_id: ME })]), 41, 1, 0);
  assert.equal(firstUnseen(progress, messages, Infinity).seq, 2);
});

Deno.test("the open chat keeps its first unread message, however many follow", () => {
  let state = changeTimeline(conversationOpened(stateWith({ last_seq: 5 }), CHAT), CHAT, () => holding(1, 5));
  for (const seq of range(6, 600)) state = messageArrived(state, CHAT, message(seq), 0);
  assert.ok(timelineOf(state, CHAT).messages.some(({ seq }) => seq === 6));
});

Deno.test("system messages among the unread ones do not move the divider", () => {
  const around = page(80, 140, { hasNewer: true });
  assert.equal(load(opened(EMPTY, 90, 200, 100), around).divider, 101);
  for (const each of around.messages.slice(-10)) each.message_type = "system";
  assert.equal(load(opened(EMPTY, 90, 200), around).divider, 101);
});

test("a chat that was opened offline loads from its first unread message", async (pass) => {
  const session = new Session({
    conversation: () => ({ conversation_id: CHAT, last_seq: 300, unread_count: 200 }),
    history: (_, { around = 270 }) =>
      Object.assign(page(around - 30, around + 30).messages, { newest_seq: 300, prev_cursor: around < 270 }),
  });
  session.dispatch(() => ({ ...stateWith({ last_seq: 100 }), openID: CHAT }));
  await loadIfMissing(session, CHAT);
  await pass(1_000);
  assert.equal(timelineOf(session.state, CHAT).divider, 101);
});

test("a first page that has failed is requested again without a reconnect", async (pass) => {
  const session = new Session({
    state: "online",
    conversation: () => ({ conversation_id: CHAT, last_seq: 20, unread_count: 20 }),
    history: () => Object.assign(page(1, 20).messages, { newest_seq: 20 }),
  });
  await loadTail(session, CHAT);
  await pass(1_000);
  assert.ok(timelineOf(session.state, CHAT).isFresh);
});

Deno.test("a queued message leaves a burst unread, in whatever order the page learns of both", () => {
  const own = message(31, { sender_id: ME, client_message_id: "own" });
  const steps = {
    burst: (state) => page(11, 30).messages.reduce((next, each) => messageArrived(next, CHAT, each, 0), state),
    ack: (state) => outgoingChanged(state, CHAT, { ...own, status: "sent" }),
    echo: (state) => messageArrived(state, CHAT, own, 0),
    row: (state) => rowArrived(state, { conversation_id: CHAT, last_seq: 31, unread_count: 0 }),
  };
  const queued = (last_seq) =>
    outgoingChanged(stateWith({ last_seq }), CHAT, { client_message_id: "own", status: "waiting" });
  const unread = (state) => unreadIn(talkOf(state, CHAT));
  for (const order of ["burst ack row", "ack burst echo", "row burst ack", "burst echo ack"]) {
    let state = queued(10);
    for (const step of order.split(" ")) {
      state = steps[step](state);
      const { divider } = load(timelineOf(conversationOpened(state, CHAT), CHAT), page(1, 30));
      assert.deepEqual([unread(state), divider], [20, 11], `${step} in ${order}`);
    }
    assert.equal(unread(readUpTo(state, CHAT, 25)), 5);
    assert.equal(talkOf(readUpTo(state, CHAT, 30), CHAT).backlog, undefined);
    assert.equal(unread(messageArrived(state, CHAT, message(32, { sender_id: ME }), 0)), 0, "from another device");
  }
  for (const step of [steps.ack, steps.echo, steps.row]) assert.equal(unread(step(queued(30))), 0);
});

Deno.test("an unfinished edit ends with its message", () => {
  const draft = withEdit(NO_DRAFT, { message: message(5), text: "new", labels: [] });
  const after = (seq) => [withCut(draft, seq).edit, withUpdate(draft, update(seq, { change: "deleted" })).edit];
  assert.deepEqual([after(4), after(5)], [[draft.edit, draft.edit], [undefined, undefined]]);
});
