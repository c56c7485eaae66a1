// T15: a message that is gone stays gone.

import assert from "node:assert/strict";
import { Forger, movedTo } from "../forgery.js";

const DAY = 86_400_000;

/** The server stores Ann's message, and tells her to encrypt it again. Resolves to the second envelope too. */
async function sentTwice(world, ann, room, options, meanwhile = () => {}) {
  let release;
  ann.line.liar.route = (frame, deliver) => {
    if (frame.type === "message" && !release) return;
    if (frame.type !== "sent" || release) return deliver(frame);
    const { client_message_id } = frame;
    release = () => deliver({ type: "error", code: "stale_epoch", status: 409, message: "no", client_message_id });
  };
  const sending = ann.say(room, options);
  assert.ok(await world.until(() => release), "setup");
  await meanwhile();
  release();
  const writing = await sending;
  ann.line.liar = {};
  return { writing, content: JSON.stringify(world.wire.envelopes.at(-1)) };
}

const frameOf = (device, { sent }) =>
  device.line.frames.find(({ type, message_id }) => type === "message" && message_id === sent.message_id);

export async function deleted_message_returns_as_sent_again(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const forger = new Forger(world, direct, ann);
  const { writing, content } = await sentTwice(world, ann, direct, {}, () => forger.commitGarbage());
  await world.delivered(writing, bob);
  await ann.chat.remove(writing.sent);
  assert.ok(await world.until(() => bob.events.update.some(({ change }) => change === "deleted")), "setup");
  const copy = { ...movedTo((await forger.view()).last_seq + 1, frameOf(bob, writing)), content };
  // The last bits of an ID count the restores.
  copy.message_id = copy.message_id.slice(0, -1) + "1";
  bob.line.inject(copy);
  await world.settle();
  const shown = bob.events.message.filter((each) => each.content === writing.content);
  assert.equal(shown.length, 1, `Bob shows the deleted message again; unverified: ${shown.at(-1).unverified}`);
}

export async function disappeared_message_is_repeated(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const { writing, content } = await sentTwice(world, ann, direct, { expires_in_ms: 60_000 });
  await world.delivered(writing, bob);
  await world.settle();
  world.clock.skipped += DAY;
  await bob.open();
  await world.settle();
  const { last_seq } = await new Forger(world, direct, ann).view();
  bob.line.inject({ ...movedTo(last_seq + 1, frameOf(bob, writing)), content, timestamp: Date.now() + DAY });
  await world.settle();
  const shown = bob.events.message.filter((each) => each.content === writing.content);
  assert.equal(
    shown.length,
    1,
    `Bob shows a message of 60 s again after a day; unverified: ${shown.at(-1).unverified}`,
  );
}

export async function edit_after_deletion(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const writing = await ann.say(direct);
  await world.delivered(writing, bob);
  let kept;
  ann.line.liar.request = ({ path, body }) =>
    path.endsWith("/encrypted") && (kept = JSON.parse(body), Response.json({}));
  await ann.edit(direct, writing);
  await ann.chat.remove(writing.sent);
  assert.ok(await world.until(() => bob.events.update.some(({ change }) => change === "deleted")), "setup");
  const { conversation_id, message_id, seq } = writing.sent, { user_id } = ann, { content } = kept;
  bob.line.inject({
    type: "update",
    change: "edited",
    conversation_id,
    message_id,
    seq,
    user_id,
    content,
    timestamp: Date.now(),
  });
  await world.settle();
  const last = bob.events.update.at(-1);
  assert.equal(last.change, "deleted", `after the deletion, Bob's client reports the text "${last.content}"`);
}

export async function copy_outlasts_deletion(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const forger = new Forger(world, direct, ann);
  const { writing, content } = await sentTwice(world, ann, direct, {}, () => forger.commitGarbage());
  await world.delivered(writing, bob);
  const copy = { ...movedTo((await forger.view()).last_seq + 1, frameOf(bob, writing)), content };
  copy.message_id = copy.message_id.slice(0, -1) + "1";
  bob.line.inject(copy);
  await world.settle();
  // The threat model allows this second announcement.
  world.failures = world.failures.filter(({ text }) => !text.includes("under another ID"));
  await ann.chat.remove(writing.sent);
  assert.ok(await world.until(() => bob.events.update.some(({ change }) => change === "deleted")), "setup");
  bob.line.liar.alter = (_, page) => void (page.messages &&= [copy]);
  const [shown] = await bob.chat.history(direct.place(bob));
  assert.notEqual(
    shown.content,
    writing.content,
    `Bob saw the deletion, and his history has the text; mark: ${shown.unverified}`,
  );
}

export async function deleted_copy_stays_in_search(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  await bob.search(direct);
  const forger = new Forger(world, direct, ann);
  const { writing, content } = await sentTwice(world, ann, direct, {}, () => forger.commitGarbage());
  await world.delivered(writing, bob);
  const copy = { ...movedTo((await forger.view()).last_seq + 1, frameOf(bob, writing)), content };
  copy.message_id = copy.message_id.slice(0, -1) + "1";
  bob.line.inject(copy);
  await world.settle();
  world.failures = world.failures.filter(({ text }) => !text.includes("under another ID"));
  await ann.chat.remove(writing.sent);
  assert.ok(await world.until(() => bob.events.update.some(({ change }) => change === "deleted")), "setup");
  await world.settle();
  bob.line.liar.alter = (_, page) =>
    void (page.messages && Object.assign(page, { messages: [], newest_seq: copy.seq }));
  const found = await bob.chat.search("note", { conversation: direct.place(bob) });
  assert.ok(
    !found.some(({ content }) => content === writing.content),
    "Bob saw the deletion, and his search has the text",
  );
}

export async function own_deletion_stays_in_search(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const writing = await ann.say(direct);
  await world.delivered(await bob.say(direct), ann);
  assert.ok((await ann.search(direct)).some(({ content }) => content === writing.content), "setup");
  ann.line.liar.request = ({ method, path }) => method === "DELETE" && path.includes("/messages/") && Response.json({});
  await ann.chat.remove(writing.sent);
  await world.settle();
  const found = await ann.chat.search("note", { conversation: direct.place(ann) });
  assert.ok(!found.some(({ content }) => content === writing.content), "Ann deleted it, and her search has the text");
}

export async function deletion_with_a_wrong_seq_is_undone(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const writing = await ann.say(direct);
  await world.delivered(writing, bob);
  const { message } = await new Forger(world, direct, bob).newest();
  bob.line.liar.alter = (_, frame) => void (frame.change === "deleted" && frame.seq++);
  await ann.chat.remove(writing.sent);
  const isIt = ({ change, message_id }) => change === "deleted" && message_id === message.message_id;
  if (!await world.until(() => bob.events.update.some(isIt))) return;
  await world.settle();
  bob.line.liar.alter = (_, page) => void (page.messages &&= [message]);
  const [shown] = await bob.chat.history(direct.place(bob));
  assert.notEqual(
    shown.content,
    writing.content,
    `Bob saw the deletion, and his history has the text; mark: ${shown.unverified}`,
  );
}

/** The server calls Ann's send a duplicate, and then announces her message to her under another ID. */
export async function own_message_repeated(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(ann, bob);
  let inject;
  ann.line.liar = {
    route: (frame, deliver) => (inject = deliver)(frame.type === "sent" ? { ...frame, duplicate: true } : frame),
  };
  const writing = await ann.say(group), { message } = await new Forger(world, group, bob).newest();
  inject({ ...movedTo(message.seq + 1, message), type: "message" });
  await world.settle();
  const again = ann.received(writing);
  assert.ok(!again || again.message_id === writing.sent.message_id, "Ann's message is announced under a second ID");
}
