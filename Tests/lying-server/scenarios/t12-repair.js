// T12: a request that names messages gets only what its sender's present key was meant to read.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { linked, listingAs, listingOf } from "../shortcuts.js";

const ALL = Array.from({ length: 30 }, (_, at) => at + 1);

/**
 * Names every message in a member's name, and resolves to those of the writings whose keys the giver seals into a share.
 * The server claims that the member has been there, and has acknowledged everything, from the start.
 */
async function given(world, giver, asker, room, writings) {
  const { encode, jsonBytes } = world.tools, { alter } = giver.line.liar, sealed = [];
  let hasArrived = false;
  giver.line.liar.alter = (site, statement) => {
    alter?.(site, statement);
    for (const note of statement.notes ?? []) {
      Object.assign(note, { user_id: asker.user_id, first_seq: 1, joined_seq: 0, delivered_seq: ALL.length });
      hasArrived = true;
    }
  };
  giver.subtle = { encrypt: (real, ...values) => (sealed.push(new TextDecoder().decode(values[2])), real(...values)) };
  await asker.line.call("POST", `/v1/conversations/${room.id}/encryption/notes`, {
    id: encode(crypto.getRandomValues(new Uint8Array(16))),
    user_ids: [giver.user_id],
    data: encode(jsonBytes({ type: "missed", seqs: ALL })),
  });
  assert.ok(await world.until(() => hasArrived), "setup");
  await world.clock.pass(3_000);
  const shares = sealed.filter((text) => text.startsWith('{"from"')).join();
  return Object.keys(writings).filter((name) => shares.includes(writings[name].hash));
}

/** Sends a message, and resolves to its stored form and its body's hash. */
async function said(world, device, room, options) {
  await device.say(room, options);
  return new Forger(world, room, device).newest();
}

export async function later_member_names_earlier_messages(world) {
  const [ann, bob, dan] = await world.users("ann", "bob", "dan"), group = await world.group(ann, bob);
  const before = await said(world, ann, group);
  await group.add(ann, dan);
  const after = await said(world, ann, group), others = await said(world, bob, group);
  assert.deepEqual(await given(world, ann, dan, group, { before, after, others }), ["after"]);
}

export async function removed_member_names_messages(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob, eve);
  const before = await said(world, ann, group);
  await group.remove(ann, eve);
  await group.listOnServer(ann, eve);
  const after = await said(world, ann, group);
  assert.deepEqual(await given(world, ann, eve, group, { before, after }), []);
}

export async function returned_member_names_the_time_away(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob, eve);
  await group.remove(ann, eve);
  const away = await said(world, ann, group);
  await group.add(ann, eve);
  const back = await said(world, ann, group);
  assert.deepEqual(await given(world, ann, eve, group, { away, back }), ["back"]);
}

/** The server lists the keys that the thief has again. */
export async function revoked_device_names_messages(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const stolen = await linked(world, bob, "stolen"), listing = await listingOf(ann, bob);
  const before = await said(world, ann, direct);
  stolen.close();
  await bob.chat.account.revoke(stolen.device_id);
  const after = await said(world, ann, direct);
  await ann.chat.encryption.acknowledge(direct.place(ann));
  ann.line.liar.alter = listingAs(bob.user_id, listing);
  await ann.open();
  assert.deepEqual(await given(world, ann, bob, direct, { before, after }), []);
}

/** The server keeps both ciphertexts, and its time stands still. */
export async function deleted_and_expired_messages_are_named(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const deleted = await said(world, ann, direct), kept = await said(world, ann, direct);
  const expired = await said(world, ann, direct, { expires_in_ms: 86_400_000 });
  await ann.chat.remove(deleted.message);
  ann.dateError = 2 * 86_400_000;
  ann.line.liar.alter = (_, page) =>
    void (page.messages &&= page.messages.map((each) => each.seq === deleted.message.seq ? deleted.message : each));
  await ann.open();
  assert.deepEqual(await given(world, ann, bob, direct, { deleted, kept, expired }), ["kept"]);
}
