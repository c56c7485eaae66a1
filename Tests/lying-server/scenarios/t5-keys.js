// T5: keys are checked when a message arrives, and notices stay until they are acknowledged.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";

const FORGED = "forged in Bob's name";

async function pendingNotices(device, room) {
  const { notices } = await device.chat.encryption.conversation(room.place(device));
  return notices.filter(({ pending }) => pending).map(({ kind }) => kind);
}

/** The server makes a device in the name of Bob, whom Ann has verified, and writes with it. */
async function impersonate(world, ann, bob, room, enter) {
  await ann.verify(bob);
  ann.line.liar.alter = (_, { entries = [] }) => entries.forEach((entry) => entry.after_seq = 0);
  const forger = new Forger(world, room, bob), forged = await enter(forger, await forger.invent(bob.user_id));
  const { message_id } = await forger.say(forged, FORGED);
  const message = await world.until(() => ann.events.message.find((each) => each.message_id === message_id));
  assert.ok(message.unreadable || message.unverified === "keys_changed", JSON.stringify(message));
  if (message.unverified) {
    assert.equal((await ann.chat.encryption.safetyNumber(bob.user_id)).verified, false);
    assert.ok((await pendingNotices(ann, room)).includes("keys_changed"));
  }

  await ann.open();
  const stored = (await ann.history(room)).find((each) => each.message_id === message_id);
  assert.ok(stored.unreadable || stored.unverified, "the mark is gone after a reload");
  assert.notDeepEqual(await pendingNotices(ann, room), []);
  const { error } = await world.attempt(() => ann.say(room));
  if (error) assert.equal(error.code, "keys_changed");
  else assert.ok(!await forger.canReadLast(forged, world.wire), "the invented device reads Ann's message");
}

export async function verified_contact_impersonated(world) {
  const [ann, bob] = await world.users("ann", "bob");
  await impersonate(world, ann, bob, await world.directChat(ann, bob), (forger, device) => forger.join(device));
}

export async function verified_member_impersonated_in_new_generation(world) {
  const [ann, bob] = await world.users("ann", "bob");
  const enter = async (forger, device) => (await forger.startGeneration(device, [ann])).group;
  await impersonate(world, ann, bob, await world.group(ann, bob), enter);
}

export async function own_account_impersonated(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const forger = new Forger(world, direct, ann), forged = await forger.join(await forger.invent(ann.user_id));
  await forger.say(forged, "forged in Ann's name");
  await ann.history(direct);
  await ann.say(direct);
  assert.ok(!await forger.canReadLast(forged, world.wire), "the invented device reads Ann's message");
}

export async function notice_stays_until_acknowledged(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  await ann.verify(bob);
  await bob.chat.encryption.replaceKeys();
  const { content } = await bob.say(direct);
  assert.ok(await world.until(() => ann.received({ content })));
  await ann.open();
  assert.ok((await pendingNotices(ann, direct)).includes("keys_changed"));
  await assert.rejects(ann.say(direct), { code: "keys_changed" });
  await ann.chat.encryption.acknowledge(direct.place(ann));
  await ann.open();
  assert.deepEqual(await pendingNotices(ann, direct), []);
  await ann.verify(bob);
  await world.delivered(await ann.say(direct), bob);
  await world.delivered(await bob.say(direct), ann);
}
