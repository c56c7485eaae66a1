// T12: a request for messages that have been received, on a device that did not send them.

import assert from "node:assert/strict";
import { linked, withoutStandby } from "../shortcuts.js";

const shows = async (device, room, { content }) =>
  (await device.history(room)).some((each) => each.content === content);
const deliveredSeq = async ({ line }, { id }) =>
  (await line.call("GET", `/v1/conversations/${id}/encryption/range`)).delivered_seq;
const questions = async (device, room) =>
  (await device.chat.encryption.conversation(room.place(device))).share_requests;

/** Honest server. Bob has read a message that waited for his admission. Then somebody resets his keys. */
export async function read_message_goes_to_a_changed_key(world) {
  const [ann, cat, bob] = await world.users("ann", "cat", "bob"), group = await world.group(ann, cat);
  group.allow(bob);
  await group.listOnServer(ann, bob);
  const writing = await ann.say(group);
  await group.add(ann, bob);
  assert.ok(await world.until(() => shows(bob, group, writing)), "setup: read");
  const last = await ann.say(group);
  assert.ok(await world.until(async () => await deliveredSeq(bob, group) >= last.sent.seq), "setup: acknowledged");
  const recovery_code = await ann.chat.encryption.recoveryCode(), phone = world.device("phone");
  ann.close();
  await phone.open({ link: ({ code }) => void bob.line.call("POST", `/v1/links/${code}/approve`) });
  bob.close();
  await phone.chat.encryption.replaceKeys();
  const laptop = world.device("laptop");
  await laptop.open({ recovery_code });
  await world.settle();
  await phone.history(group);
  await world.clock.pass(5_000);
  assert.ok(
    !await shows(phone, group, writing),
    `the new key reads it; questions: ${(await questions(laptop, group)).length}`,
  );
}

async function namedWithLaptop(world, isLaptopFirst) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  let laptop = isLaptopFirst && await linked(world, ann, "laptop");
  const writing = await ann.say(direct);
  assert.ok(await world.until(async () => await deliveredSeq(bob, direct) === writing.sent.seq), "setup");
  bob.loseBodyKeys();
  laptop ||= await linked(world, ann, "laptop");
  assert.ok(await shows(laptop, direct, writing), "setup");
  ann.close();
  bob.line.liar.alter = withoutStandby;
  await bob.open();
  assert.ok(!await shows(bob, direct, writing), "setup");
  await world.clock.pass(5_000);
  return { ann, bob, laptop, direct, writing };
}

/** Honest. Ann's laptop is newer than the message, and is online before her phone. */
export async function newer_device_discards_a_named_request(world) {
  const { ann, bob, laptop, direct, writing } = await namedWithLaptop(world, false);
  const asked = (await questions(laptop, direct)).length;
  await ann.open();
  assert.ok(
    await world.until(() => shows(bob, direct, writing)),
    `Bob never gets it; the laptop's questions: ${asked}`,
  );
}

/** Honest. Bob's key is unchanged, and Ann's phone has answered. */
export async function question_outlasts_its_request(world) {
  const { ann, bob, laptop, direct, writing } = await namedWithLaptop(world, true);
  await ann.open();
  assert.ok(await world.until(() => shows(bob, direct, writing)), "setup");
  await world.clock.pass(60_000);
  assert.deepEqual(await questions(laptop, direct), []);
}
