// T15: what the server has refused or delayed does not replace what came after it.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { COMMIT, hideTimer, isView, linked, pendingOf, refusal, stateOf } from "../shortcuts.js";

const DAY = 86_400_000;

const votesAt = (device) => device.line.frames.filter(({ type }) => type === "annotation");

export async function direct_departure_ends_timer(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  await world.delivered(await bob.say(direct), ann);
  const { last_seq } = await new Forger(world, direct, ann).view();
  ann.line.liar.alter = (_, { messages }) => {
    const line = messages?.find(({ message_type }) => message_type === "system");
    const content = JSON.stringify({ event: "left", actor: bob.user_id, user_ids: [bob.user_id] });
    if (line) Object.assign(line, { content, seq: last_seq });
  };
  await ann.chat.history(direct.place(ann));
  ann.line.liar = { alter: hideTimer };
  await bob.setTimer(direct, DAY);
  await world.delivered(await bob.say(direct), ann);
  const writing = await ann.say(direct);
  await world.delivered(writing, bob);
  assert.equal(
    writing.sent.expires_in_ms,
    DAY,
    `Ann's signed timer is ${stateOf(ann, direct).timer}; notices [${pendingOf(ann)}]`,
  );
}

async function checkVote(ann, group, poll, earlier, counts) {
  const isIt = ({ message_id }) => message_id === poll.sent.message_id;
  assert.deepEqual((await ann.history(group)).find(isIt).poll.counts, counts, "setup");
  ann.line.liar.alter = (_, { messages }) =>
    Object.assign(messages?.find(isIt) ?? {}, { annotations: [{ ...earlier, order: 9 }] });
  const shown = (await ann.history(group)).find(isIt).poll.counts;
  assert.equal(shown[0], 0, `Ann saw ${counts}, and now counts the earlier vote again: ${shown}`);
}

export async function vote_of_another_device_returns(world) {
  const [ann, bob] = await world.users("ann", "bob"), laptop = await linked(world, bob, "laptop");
  const group = await world.group(ann, bob), poll = await ann.poll(group);
  await world.delivered(poll, bob, laptop);
  laptop.line.liar = {
    route: (frame, deliver) => frame.type === "annotation" || deliver(frame),
    alter: (_, { messages }) => messages?.forEach((message) => delete message.annotations),
  };
  await bob.vote(group, bob.received(poll), [0]);
  await world.until(() => ann.events.annotations.length === 1);
  await world.clock.pass(5_000);
  await laptop.vote(group, laptop.received(poll), [1]);
  await world.until(() => ann.events.annotations.length === 2);
  await checkVote(ann, group, poll, votesAt(ann)[0], [0, 1, 0]);
}

export async function refused_vote_replaces_a_later_one(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(ann, bob), poll = await ann.poll(group);
  await world.delivered(poll, bob);
  let kept;
  bob.line.liar.request = ({ path, body }) =>
    path.includes("/annotations/") && (kept = JSON.parse(body), refusal("forbidden", 403));
  await assert.rejects(bob.vote(group, bob.received(poll), [0]));
  bob.line.liar = {};
  await bob.vote(group, bob.received(poll), [1]);
  await world.until(() => ann.events.annotations.length === 1);
  await checkVote(ann, group, poll, { ...votesAt(ann)[0], value: kept.value }, [0, 1, 0]);
}

/** Keeps Ann's commit for a far generation undecided while `meanwhile` runs, and then shows it as accepted. */
async function heldCommit(world, ann, group, action, meanwhile) {
  let kept, entry = null;
  ann.line.liar = {
    request({ site, body }) {
      if (site !== COMMIT || entry) return;
      kept ??= JSON.parse(body);
      return refusal("stale_epoch", 409);
    },
    alter(site, view) {
      hideTimer(site, view);
      if (!isView(site)) return;
      Object.assign(view, { generation: 50, epoch: 0 });
      if (entry) Object.assign(view, { generation: 51, epoch: 1, position: entry.position, entries: [entry] });
    },
  };
  await world.attempt(action);
  await meanwhile();
  const { position, last_seq: after_seq } = await new Forger(world, group, ann).view();
  const { generation, epoch, commit: message, proofs } = kept;
  entry = {
    position: position + 1,
    kind: "commit",
    generation,
    epoch,
    after_seq,
    timestamp: Date.now(),
    message,
    proofs,
  };
  await ann.chat.encryption.conversation(group.id);
}

export async function held_own_commit_ends_timer(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(ann, bob);
  await ann.chat.groups.role(group.id, bob.user_id, "admin");
  await ann.setTimer(group, 7 * DAY);
  await heldCommit(world, ann, group, () => ann.setTimer(group, 0), async () => {
    await world.clock.pass(5_000);
    await bob.setTimer(group, DAY);
    await world.delivered(await bob.say(group), ann);
    assert.equal(stateOf(ann, group).timer, DAY, "setup");
  });
  ann.line.liar.request = ({ site }) => site === COMMIT && refusal("forbidden", 403);
  await world.attempt(() => ann.say(group), 3_000);
  const sent = world.wire.envelopes.at(-1);
  assert.equal(
    stateOf(ann, group).timer,
    DAY,
    `Ann's timer is ${stateOf(ann, group).timer} again; last envelope in generation ${sent.generation}`,
  );
}

export async function held_own_commit_undoes_removal(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob);
  await ann.chat.groups.role(group.id, bob.user_id, "admin");
  await heldCommit(world, ann, group, () => group.add(ann, cat), async () => {
    await bob.chat.encryption.admit(group.id, cat.user_id);
    await world.delivered(await bob.say(group), ann, cat);
    await world.clock.pass(5_000);
    await group.remove(bob, cat);
    await world.delivered(await bob.say(group), ann);
    assert.ok(stateOf(ann, group).former.get(cat.user_id)?.wasRemoved, "setup");
    await group.listOnServer(bob, cat);
  });
  const { readers } = await ann.chat.encryption.conversation(group.id);
  await world.attempt(() => ann.say(group), 3_000);
  assert.ok(
    !readers.includes(cat.user_id),
    `Cat is a reader for Ann, who saw her removal; last envelope in generation ${
      world.wire.envelopes.at(-1).generation
    }; notices [${pendingOf(ann)}]`,
  );
}

export async function edit_outlasts_timer(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const writing = await ann.say(direct, { expires_in_ms: 60_000 });
  await world.delivered(writing, bob);
  world.clock.skipped += 50_000;
  await ann.edit(direct, writing);
  await world.settle();
  world.clock.skipped += 40_000;
  const message = (await bob.chat.history(direct.place(bob))).find(({ seq }) => seq === writing.sent.seq);
  assert.ok(!message?.content, "a message with a timer of 60 s is shown 90 s after Bob received it");
}

export async function deletion_without_record_undone(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  bob.close();
  const writing = await ann.say(direct), page = await bob.line.call("GET", `/v1/conversations/${direct.id}/messages`);
  await ann.chat.remove(writing.sent);
  bob.line.liar.alter = (site, view) => void (isView(site) && (view.entries = []));
  await bob.open();
  await world.settle();
  const find = async () => (await bob.chat.history(direct.place(bob))).find(({ seq }) => seq === writing.sent.seq);
  assert.ok((await find()).deleted, "setup");
  bob.line.liar = {
    request: ({ method, path }) => method === "GET" && path.includes(direct.id + "/messages") && Response.json(page),
  };
  assert.notEqual((await find()).content, writing.content, "Bob saw the deletion, and now shows the message");
}
