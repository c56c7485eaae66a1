// T15: what a device has seen only moves forward.

import assert from "node:assert/strict";
import { DIRECTORY, haveSameSecret, linked, listingAgain, listingOf, refusal, secretOf } from "../shortcuts.js";

export async function offered_secret_rolled_back(world) {
  const [ann] = await world.users("ann"),
    tablet = await linked(world, ann, "tablet"),
    stolen = await linked(world, ann, "stolen");
  const listing = await listingOf(tablet, ann);
  stolen.close();
  await ann.chat.account.revoke(stolen.device_id);
  assert.ok(await world.until(() => tablet.chat.encryption.newSecret()));
  assert.equal(await tablet.chat.encryption.status(), "locked");
  tablet.line.liar.request = ({ site, method }) =>
    site === DIRECTORY ? Response.json({ users: [listing] }) : method === "PUT" && Response.json(listing);
  await tablet.open();
  assert.ok(
    tablet.status !== "ready" || String(secretOf(tablet)) !== String(secretOf(stolen)),
    "the tablet is ready with the stolen secret",
  );
}

export async function old_verification_rolls_pin_back(world) {
  const [ann, bob] = await world.users("ann", "bob"),
    direct = await world.directChat(ann, bob),
    laptop = await linked(world, ann, "laptop");
  await world.delivered(await laptop.say(direct), bob);
  await ann.verify(bob);
  const first = await ann.chat.encryption.safetyNumber(bob.user_id), listing = await listingOf(ann, bob);
  ann.close();
  let withholds = true, isOld = false;
  laptop.line.liar.alter = (site, statement) => {
    if (withholds && site.endsWith("/archive/lookup")) statement.records = [];
    if (isOld && site === DIRECTORY) {
      statement.users = statement.users.map((user) => user.user_id === bob.user_id ? listing : user);
    }
  };
  await bob.chat.encryption.replaceKeys();
  await world.delivered(await bob.say(direct), laptop);
  await laptop.chat.encryption.acknowledge(direct.place(laptop));
  isOld = true;
  await laptop.open();
  assert.equal((await world.attempt(() => laptop.say(direct))).error?.code, "keys_changed");
  withholds = false;
  await laptop.open();
  const shown = await laptop.chat.encryption.safetyNumber(bob.user_id),
    { notices, changed } = await laptop.chat.encryption.conversation(direct.place(laptop));
  assert.ok(
    !(shown.verified && shown.number === first.number),
    "the replaced key is current and verified: " + JSON.stringify({ changed, notices }),
  );
}

export async function own_deletion_undone(world) {
  const [ann, bob] = await world.users("ann", "bob"),
    direct = await world.directChat(ann, bob),
    writing = await ann.say(direct);
  const page = await ann.line.call("GET", `/v1/conversations/${direct.id}/messages`);
  ann.line.liar = {
    route: (frame, deliver) => frame.type === "update" || deliver(frame),
    request: ({ method, path }) => method === "GET" && path.includes(direct.id + "/messages") && Response.json(page),
  };
  await ann.chat.remove(writing.sent);
  await world.settle();
  assert.ok(
    !(await ann.history(direct)).some(({ content }) => content === writing.content),
    "the deleted message is back",
  );
}

export async function refused_reset_forgets_replaced_secret(world) {
  const [ann] = await world.users("ann"), stolen = await linked(world, ann, "stolen");
  const listing = await listingOf(ann, ann), oldCode = await ann.chat.encryption.recoveryCode();
  stolen.close();
  await ann.chat.account.revoke(stolen.device_id);
  await world.settle();
  ann.line.liar.request = (request) =>
    request.path.endsWith("/account-key") ? refusal("forbidden", 403) : listingAgain(listing)(request);
  await assert.rejects(ann.chat.encryption.replaceKeys());
  ann.line.liar.request = listingAgain(listing);
  await ann.open();
  // A passkey's old copy takes the same path.
  await world.attempt(() => ann.chat.encryption.restore(oldCode));
  const status = await ann.chat.encryption.status();
  assert.ok(String(secretOf(ann)) !== String(secretOf(stolen)), `Ann is ${status} with the stolen secret`);
}

export async function reset_rolled_back(world) {
  const [ann] = await world.users("ann"), tablet = await linked(world, ann, "tablet");
  const listing = await listingOf(tablet, ann), stolen = secretOf(ann);
  await ann.chat.encryption.replaceKeys();
  assert.ok(await world.until(async () => await tablet.chat.encryption.status() === "locked"));
  tablet.line.liar.request = listingAgain(listing);
  await tablet.open();
  assert.ok(tablet.status !== "ready" || String(secretOf(tablet)) !== String(stolen), "ready with the old secret");
}

export async function later_device_goes_back_to_a_replaced_secret(world) {
  const [ann] = await world.users("ann"), stolen = await linked(world, ann, "stolen");
  const listing = await listingOf(ann, ann), oldCode = await ann.chat.encryption.recoveryCode();
  stolen.close();
  await ann.chat.account.revoke(stolen.device_id);
  const laptop = await linked(world, ann, "laptop");
  assert.equal(laptop.vault().get("identity").earlier.length, 1, "the laptop has no proof of the replacement");
  laptop.line.liar.request = listingAgain(listing);
  await laptop.open();
  // A passkey's old copy takes the same path.
  await world.attempt(() => laptop.chat.encryption.restore(oldCode));
  assert.ok(!haveSameSecret(laptop, stolen), "the laptop has taken the stolen secret");
}

/** Bob changes his vote and his reaction, and then gets new keys. Ann's next device is shown both versions. */
export async function earlier_vote_under_retired_key(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(ann, bob);
  const poll = await ann.poll(group), { message_id } = poll.sent, isIt = (each) => each.message_id === message_id;
  await world.delivered(poll, bob);
  await world.settle();
  const recovery_code = await ann.chat.encryption.recoveryCode();
  ann.close();
  await bob.vote(group, bob.received(poll), [0]);
  await bob.react(group, bob.received(poll));
  const earlier = (await bob.line.call("GET", `/v1/conversations/${group.id}/messages`)).messages.find(isIt);
  world.clock.skipped += 60_000;
  await bob.vote(group, bob.received(poll), [1]);
  await bob.react(group, bob.received(poll));
  await bob.chat.encryption.replaceKeys();
  await bob.say(group);
  const laptop = world.device("laptop");
  await laptop.open({ recovery_code });
  await world.settle();
  const look = async () => {
    const { poll, reactions, unverified } = (await laptop.chat.history(group.id)).find(isIt);
    return { counts: poll.counts, reactions: reactions.map(({ emoji }) => emoji), unverified };
  };
  const before = await look();
  assert.deepEqual(before.counts, [0, 1, 0], "setup");
  laptop.line.liar.alter = (_, page) => void (page.messages &&= page.messages.map((m) => isIt(m) ? earlier : m));
  const after = await look();
  assert.ok(
    !after.counts[0] && after.reactions.every((each) => before.reactions.includes(each)),
    `the laptop saw ${JSON.stringify(before)}, and now shows ${JSON.stringify(after)}`,
  );
}

/** Ann's phone archived Bob's first vote. Her laptop gets his second from the standby, after he has new keys. */
export async function archived_vote_replaces_later_one(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(ann, bob);
  const poll = await ann.poll(group), { message_id } = poll.sent, isIt = (each) => each.message_id === message_id;
  await world.delivered(poll, bob);
  const recovery_code = await ann.chat.encryption.recoveryCode();
  await bob.vote(group, bob.received(poll), [0]);
  await bob.react(group, bob.received(poll));
  await world.settle();
  await ann.history(group);
  await world.clock.pass(30_000);
  ann.close();
  const earlier = (await bob.line.call("GET", `/v1/conversations/${group.id}/messages`)).messages.find(isIt);
  world.clock.skipped += 60_000;
  await bob.vote(group, bob.received(poll), [1]);
  await bob.react(group, bob.received(poll));
  await bob.chat.encryption.replaceKeys();
  await bob.say(group);
  const laptop = world.device("laptop");
  await laptop.open({ recovery_code });
  await world.settle();
  const look = async () => {
    const { poll, reactions, unverified, before_key_change } = (await laptop.chat.history(group.id)).find(isIt);
    return { counts: poll.counts, reactions: reactions.map(({ emoji }) => emoji), unverified, before_key_change };
  };
  const before = await look();
  assert.deepEqual(before.counts, [0, 1, 0], "setup");
  laptop.line.liar.alter = (_, page) => void (page.messages &&= page.messages.map((m) => isIt(m) ? earlier : m));
  const after = await look();
  assert.ok(
    !after.counts[0] && after.reactions.every((each) => before.reactions.includes(each)),
    `the laptop saw ${JSON.stringify(before)}, and now shows ${JSON.stringify(after)}`,
  );
}
