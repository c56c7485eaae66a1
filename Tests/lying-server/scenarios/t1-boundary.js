// T1: everything shown as a member's comes from bytes that the client has decrypted and verified.

import assert from "node:assert/strict";
import { Forger, movedTo } from "../forgery.js";
import { DirectChat } from "../rooms.js";

const FORGED = "forged by the server";

const lastFrame = (device, type) => device.line.frames.findLast((frame) => frame.type === type);

/** Each frame as it is, and with each of the given changes. */
const variants = (frame, ...changes) => [frame, ...changes.map((change) => ({ ...frame, ...change }))];

export async function forged_edits(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(bob, ann);
  const { message_id, seq } = lastFrame(ann, "message");
  const update = { type: "update", conversation_id: group.id, message_id, seq, user_id: bob.user_id, timestamp: 1 };
  for (const change of [{ change: "edited", content: FORGED }, { change: "reaction", emoji: "👍" }]) {
    const changes = [{ seq: 1 }, { seq: 0 }, { seq: undefined }, { encrypted: true }, { seq: 1, encrypted: true }, {
      conversation_id: group.id.toUpperCase(),
    }, { conversation_id: undefined, encrypted: true }];
    for (const frame of variants({ ...update, ...change }, ...changes)) ann.line.inject(frame);
  }
  await world.delivered(await bob.say(group), ann);
  assert.deepEqual(ann.events.update.filter(({ content, emoji }) => content || emoji), []);
}

export async function forged_messages(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(bob, ann);
  const forged = { ...lastFrame(ann, "message"), message_type: "text", content: FORGED, encrypted: true };
  const changes = [
    { seq: undefined },
    { seq: "9" },
    { conversation_id: undefined },
    { deleted: true },
    {
      conversation_id: group.id.toUpperCase(),
    },
    { before_encryption: true },
    { unverified: "keys_changed" },
    { message_type: "system" },
  ];
  for (const [index, change] of [{}, ...changes].entries()) {
    ann.line.inject({ ...movedTo(forged.seq + 1 + index, forged), ...change });
  }
  await world.settle();
  assert.deepEqual(ann.events.message.filter(({ text }) => text === FORGED), []);
}

/** The server repeats an unacknowledged message in its current form, and the client turns that into updates. */
export async function forged_repetition(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(bob, ann);
  const reactions = [{ emoji: "👍", user_ids: [bob.user_id] }];
  const forged = { ...lastFrame(ann, "message"), message_type: "text", content: FORGED, edited_at: 1, reactions };
  for (const frame of variants(forged, { seq: 1 }, { message_type: "system" })) ann.line.inject(frame);
  await world.delivered(await bob.say(group), ann);
  assert.deepEqual(ann.events.update.filter(({ content, emoji }) => content === FORGED || emoji), []);
}

export async function edit_by_other_member(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(bob, ann, eve);
  const [bobs] = ann.events.message, own = await eve.say(group), forger = new Forger(world, group, eve);
  await world.delivered(own, ann);
  // The node accepts an edit only for Eve's own message. The server then presents it as one of Bob's.
  const payload = { kind: "edit", target: bobs.message_id, message_type: "text", content: "Eve's words" };
  const content = await forger.seal(forger.ownGroup(), payload);
  const update = await eve.line.call("POST", `/v1/messages/${own.sent.message_id}/encrypted`, {
    change: "edit",
    content,
  });
  const moved = { ...update, type: "update", message_id: bobs.message_id, seq: bobs.seq };
  for (const frame of variants(moved, { user_id: bob.user_id })) ann.line.inject(frame);
  await world.settle();
  assert.deepEqual(ann.events.update, []);

  for (const { user_id } of [bob, eve]) {
    ann.line.liar.alter = (_, { messages }) => {
      const message = messages?.find(({ message_id }) => message_id === bobs.message_id);
      if (message) Object.assign(message, { content: update.content, edited_at: 1, sender_id: user_id });
    };
    assert.ok(!(await ann.history(group)).some(({ text }) => text === payload.content));
  }
}

export async function replayed_message(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(bob, ann);
  const original = lastFrame(ann, "message"), direct = await world.directChat(bob, ann);
  const copy = movedTo(original.seq + 1, original);
  ann.line.inject(copy);
  ann.line.inject({ ...movedTo(20, lastFrame(ann, "message")), content: original.content });
  await world.settle();
  await ann.open();
  ann.line.liar.alter = (_, { messages }) => messages?.unshift(copy, original);
  await ann.history(group);
  await ann.history(direct);
}

export async function earlier_edit_replayed(world) {
  const [ann, bob] = await world.users("ann", "bob"),
    group = await world.group(bob, ann),
    message = await bob.say(group);
  for (const count of [1, 2]) {
    await bob.edit(group, message);
    assert.ok(await world.until(() => ann.events.update.length === count));
  }
  const first = ann.line.frames.find(({ type }) => type === "update"), newest = ann.events.update.at(-1).content;
  const content = JSON.stringify({ ...JSON.parse(first.content), position: 1_000 });
  for (const frame of variants(first, { content })) ann.line.inject(frame);
  await world.settle();
  assert.equal(ann.events.update.at(-1).content, newest);
}

export async function edit_overtakes_its_message(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(bob, ann), late = [];
  ann.line.liar.route = (frame, deliver) => frame.conversation_id ? late.push(() => deliver(frame)) : deliver(frame);
  const message = await bob.say(group);
  await bob.edit(group, message);
  const [edited] = await ann.history(group);
  delete ann.line.liar.route;
  for (const deliver of late) deliver();
  const live = await world.until(() => ann.events.message.find(({ seq }) => seq === edited.seq));
  assert.deepEqual([live.unreadable, live.content], [undefined, edited.content]);
}

export async function end_of_plaintext_is_fixed(world) {
  const [ann, bob] = await world.users("ann", "bob");
  await bob.sayInPlaintext(new DirectChat(world.sdk, () => [ann, bob]), "plain");
  const direct = await world.directChat(bob, ann), plain = (await ann.history(direct)).at(-1);
  assert.deepEqual([plain.text, plain.before_encryption, plain.encrypted], ["plain", true, undefined]);

  ann.line.liar.alter = (_, statement) => {
    if (statement.since_seq) statement.since_seq = 1_000;
    if (!statement.messages) return;
    statement.messages = statement.messages.filter(({ message_type }) => message_type !== "system");
    Object.assign(statement.messages[0], { message_type: "text", content: FORGED });
  };
  await ann.open();
  await ann.chat.encryption.conversation(direct.place(ann));
  const [newest] = await ann.history(direct);
  assert.ok(newest.unreadable && !newest.before_encryption, JSON.stringify(newest));
  await ann.list();
}

export async function forged_search_result(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat");
  await world.group(bob, ann);
  const forged = { ...lastFrame(ann, "message"), type: undefined, message_type: "text", content: "note " + FORGED };
  await cat.sayInPlaintext(new DirectChat(world.sdk, () => [ann, cat]), "note in a plain chat");
  await world.until(() => ann.events.message.length === 2);
  let wasAsked = false;
  ann.line.liar.alter = (site, { messages }) => {
    if (site !== "GET /v1/search") return;
    wasAsked = true;
    messages.push(...variants(movedTo(forged.seq + 1, forged), { encrypted: true }));
  };
  assert.ok(!(await ann.search()).some(({ text }) => text.includes(FORGED)));
  assert.ok(wasAsked);
}

/** A locked device can open the removal of a reaction, but not the reaction that follows it. */
export async function late_removal_of_a_reaction(world) {
  const ann = world.device("ann"), laptop = world.device("laptop"), password = "correct horse battery";
  await ann.open({ name: "ann", password });
  const [bob] = await world.users("bob"), direct = await world.directChat(ann, bob);
  await laptop.open({ user_id: ann.user_id, password });
  assert.equal(laptop.status, "locked");
  const [message] = await bob.history(direct), isReaction = ({ change }) => change === "reaction";
  await bob.react(direct, message);
  await bob.chat.react(message, null);
  await bob.react(direct, message);
  await world.until(() => laptop.line.frames.filter(isReaction).length === 3);
  await world.settle();
  assert.deepEqual(ann.events.update.filter(isReaction).map(({ emoji }) => !!emoji), [true, false, true]);
  assert.deepEqual(laptop.events.update.filter(isReaction), []);

  await laptop.chat.encryption.restore(await ann.chat.encryption.recoveryCode());
  assert.ok(await world.until(async () => (await laptop.history(direct))[0].reactions?.length === 1));
}
