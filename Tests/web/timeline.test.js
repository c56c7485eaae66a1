import assert from "node:assert/strict";
import * as timelines from "../../Sources/Web/app/state/timeline.js";
import { holding, load, ME, message, page, range, seqs, update } from "./support.js";

const { changed, EMPTY, PAGE, pageLoaded, requested, WINDOW } = timelines;
const arrive = (timeline, ...messages) => messages.reduce((each, message) => changed(each, { message }), timeline);

Deno.test("live messages take their places once, in any order", () => {
  assert.deepEqual(seqs(arrive(holding(1, 2), message(5), message(3), message(5), message(4))), range(1, 5));
});

Deno.test("a message outside the part that is held leaves no gap in it", () => {
  assert.deepEqual(seqs(arrive(holding(10, 12, { hasNewer: true }), message(2), message(40))), range(10, 12));
  assert.deepEqual(seqs(arrive(EMPTY, message(7))), []);
});

Deno.test("a page does not undo the changes that overtook it", () => {
  let timeline = requested(EMPTY);
  timeline = changed(timeline, { update: update(1, { change: "edited", content: "new", edited_at: 5 }) });
  timeline = changed(timeline, { update: update(2, { change: "deleted", for: "everyone" }) });
  timeline = changed(timeline, { update: update(3, { change: "deleted", for: "me" }) });
  timeline = pageLoaded(arrive(timeline, message(4)), timeline.request.id, page(1, 3));
  assert.deepEqual(timeline.messages.map(({ seq, text }) => [seq, text]), [[1, "new"], [2, ""], [4, "text 4"]]);
});

Deno.test("late events do not bring deleted text back", () => {
  let timeline = changed(holding(1, 1), { update: update(1, { change: "deleted" }) });
  timeline = changed(arrive(timeline, message(1)), { update: update(1, { change: "edited", content: "new" }) });
  assert.equal(timeline.messages[0].text, "");
});

Deno.test("a message that was read stays read when its event comes late and without a key", () => {
  const opened = message(2, { encrypted: true }), locked = message(2, { unreadable: "locked", content: "" });
  assert.equal(arrive(holding(1, 1), opened, locked).messages[1].text, "text 2");
  assert.equal(arrive(holding(1, 1), locked, opened).messages[1].text, "text 2");
});

Deno.test("only its sender's encrypted edit changes an encrypted message", () => {
  const timeline = arrive(holding(1, 1), message(2, { encrypted: true }));
  const textAfter = (fields) =>
    changed(timeline, { update: update(2, { change: "edited", content: "new", ...fields }) }).messages[1].text;
  assert.equal(textAfter({ user_id: "bob" }), "text 2");
  assert.equal(textAfter({ user_id: "eve", encrypted: true }), "text 2");
  assert.equal(textAfter({ user_id: "bob", encrypted: true }), "new");
});

Deno.test("a page that was requested before a reset or another request is ignored", () => {
  const waiting = requested(holding(1, 3)), { id } = waiting.request;
  assert.deepEqual(seqs(pageLoaded(requested(timelines.reset(waiting)), id, page(1, 9))), []);
  assert.deepEqual(seqs(pageLoaded(requested(waiting), id, page(1, 9))), range(1, 3));
});

Deno.test("the window is bounded, and keeps the side that is being read", () => {
  const many = range(2, 2 + WINDOW + PAGE).map((seq) => message(seq));
  const following = arrive(holding(1, 1), ...many), reading = arrive({ ...holding(1, 1), isReadingUp: true }, ...many);
  assert.deepEqual([following.hasOlder, following.hasNewer, seqs(following).at(-1)], [true, false, many.at(-1).seq]);
  assert.deepEqual([reading.hasOlder, reading.hasNewer, seqs(reading)], [false, true, range(1, WINDOW)]);
  assert.deepEqual(seqs(load(holding(101, 100 + WINDOW), page(41, 100, { hasNewer: true }), "older")), range(41, 260));
});

Deno.test("an older page does not push out the end that the reader has gone to meanwhile", () => {
  const waiting = requested(holding(101, 100 + WINDOW), "older"), older = page(41, 100, { hasNewer: true });
  assert.equal(pageLoaded(timelines.withoutOlderRequest(waiting), waiting.request.id, older).hasNewer, false);
});

Deno.test("a server that promises more but repeats itself is not asked again", () => {
  assert.equal(load(holding(5, 9), page(5, 9), "older").hasOlder, false);
  assert.equal(load(holding(5, 9, { hasNewer: true }), page(5, 9, { hasNewer: true }), "newer").hasNewer, false);
});

Deno.test("ticks never go back, and reach messages that arrive after their receipt", () => {
  const own = (seq) => message(seq, { sender_id: ME, status: "sent" });
  let timeline = arrive(timelines.ticked(arrive(holding(1, 1), own(2)), "read", 3), own(3), own(4));
  timeline = load(
    timelines.ticked(timeline, "delivered", 4),
    page(1, 0, { messages: [own(2), own(3), own(4), own(5)] }),
  );
  assert.deepEqual(timeline.messages.map(({ status }) => status), ["read", "read", "delivered", "sent"]);
});

Deno.test("the divider skips system messages and the user's own", () => {
  const messages = [message(1), message(2), message(3, { message_type: "system" }), message(4, { sender_id: ME })];
  const timeline = load(timelines.opened(EMPTY, 2, 5), page(1, 0, { messages: [...messages, message(5)] }));
  assert.deepEqual([timeline.divider, timeline.opening], [2, undefined]);
  assert.equal(load(timelines.opened(EMPTY, 0, 5), page(1, 5)).divider, undefined);
});

Deno.test("messages that arrive while a chat opens do not move the divider", () => {
  assert.equal(load(timelines.opened(EMPTY, 3, 5), page(1, 7)).divider, 3);
});

Deno.test("quotes follow updates and retention, and their number is bounded", () => {
  const quote = (timeline, seq) => timelines.quoteLoaded(timeline, "m" + seq, message(seq));
  const timeline = changed(quote(holding(9, 9), 1), { update: update(1, { change: "deleted" }) });
  assert.equal(timelines.findMessage(timeline, "m1").deleted, true);
  assert.equal(timelines.findMessage(changed(timeline, { cut: 1 }), "m1"), undefined);
  assert.ok(range(1, 1_000).reduce(quote, EMPTY).quotes.size < 500);
});

Deno.test("unreadable messages at the end are not reported as read", () => {
  const timeline = arrive(holding(1, 2), message(3, { unreadable: "locked" }), message(4, { unreadable: "locked" }));
  assert.equal(timelines.lastReadable(timeline, { last_seq: 4, encrypted: true }), 2);
  assert.equal(timelines.lastReadable(EMPTY, { last_seq: 4, encrypted: true }), 0);
  const messages = [{ seq: 2, unreadable: "not_for_device", awaited: "sender" }, { seq: 3 }];
  assert.equal(timelines.lastReadable({ ...timeline, messages }, { last_seq: 3, encrypted: true }), 1);
  const beforeDeleted = [{ seq: 2, unreadable: "locked" }, { seq: 3, deleted: true }];
  assert.equal(timelines.lastReadable({ ...timeline, messages: beforeDeleted }, { last_seq: 3, encrypted: true }), 1);
  const deleted = [{ ...messages[0], deleted: true }, { seq: 3, unreadable: "locked", deleted: true }];
  assert.equal(timelines.lastReadable({ ...timeline, messages: deleted }, { last_seq: 3, encrypted: true }), 3);
});
