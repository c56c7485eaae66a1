// T8: neither another device's block nor a late share keeps a deleted key.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { linked } from "../shortcuts.js";

const leave = ({ tools: { encode, jsonBytes } }, from, to, room, content) =>
  from.line.call("POST", `/v1/conversations/${room.id}/encryption/notes`, {
    id: encode(crypto.getRandomValues(new Uint8Array(16))),
    user_ids: [to.user_id],
    data: encode(jsonBytes(content)),
  });

/** Honest. Ann's laptop has archived her phone's message, and is switched off before she deletes it. */
export async function own_deletion_reaches_another_devices_block(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const laptop = await linked(world, ann, "laptop"), writing = await ann.say(direct);
  await world.delivered(writing, laptop);
  const forger = new Forger(world, direct, ann), { hash } = await forger.newest();
  assert.ok(await new Forger(world, direct, laptop).archived(hash), "setup");
  laptop.close();
  await ann.chat.remove(writing.sent);
  await world.clock.pass(5_000);
  assert.ok(!await forger.archived(hash), "the archive keeps the deleted key");
}

/** The server holds a share back until its message is deleted, and then shows the old page. */
export async function late_share_brings_a_deleted_key_back(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const writing = await ann.say(direct),
    forger = new Forger(world, direct, bob),
    { hash, message } = await forger.newest();
  await world.delivered(writing, bob);
  ann.line.liar.alter = (_, { notes = [] }) => notes.forEach((note) => note.delivered_seq = 0);
  bob.line.liar.alter = (_, statement) => void (statement.notes &&= []);
  await leave(world, bob, ann, direct, { type: "missed" });
  await world.clock.pass(2_000);
  await ann.chat.remove(writing.sent);
  assert.ok(await world.until(() => !bob.bodyKeys().has(hash)), "setup");
  bob.line.liar.alter = (_, page) =>
    void (page.messages &&= page.messages.map((each) => each.seq === message.seq ? message : each));
  await bob.open();
  await world.clock.pass(2_000);
  assert.ok(!bob.bodyKeys().has(hash), `the key is back; archived: ${!!await forger.archived(hash)}`);
}
