// T2: the client decides where a message goes.

import assert from "node:assert/strict";
import { walk } from "../fields.js";

/** Sets these fields in every conversation row that the device gets. */
function alterRows(device, fields) {
  device.line.liar.alter = (_, statement) =>
    walk(statement, (object) => void (object.kind && object.conversation_id && Object.assign(object, fields)));
}

export async function stranger_as_peer(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), old = world.device("old");
  await old.open({ name: "old", encryption: false });
  const rooms = [await world.group(ann, bob), await world.directChat(ann, bob)];
  for (const stranger of [old, eve]) {
    for (const kind of [{}, { kind: "direct" }]) {
      alterRows(ann, { peer_id: stranger.user_id, ...kind });
      await ann.list();
      // A page names a conversation by its ID.
      for (const { id, readers } of rooms.map((room) => ({ id: room.id, readers: () => room.readers(ann) }))) {
        await world.delivered(await ann.say({ id, readers, place: () => id }), bob);
      }
    }
    assert.deepEqual(stranger.events.message, []);
  }
}

export async function stranger_as_peer_after_reload(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob);
  alterRows(ann, { peer_id: eve.user_id, kind: "direct", encrypted: undefined });
  await ann.open();
  await world.attempt(() => ann.say(group));
  await world.settle();
  assert.deepEqual(eve.events.message, []);
}

export async function group_denied(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(ann, bob);
  for (const [code, status] of [["not_found", 404], ["not_member", 403], ["invalid_request", 400]]) {
    const error = { code, message: "refused" };
    ann.line.liar.request = ({ path }) => path.includes(group.id) && Response.json({ error }, { status });
    await ann.open();
    await world.attempt(() => ann.say(group));
    await world.attempt(() => ann.sendFile(group));
  }
  ann.line.liar = {};
  await world.delivered(await ann.say(group), bob);
}

export async function encryption_denied(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const message = await ann.say(direct);
  ann.line.liar.alter = (_, statement) =>
    walk(statement, (object) => {
      for (const name of ["encrypted", "encryption", "since_seq"]) delete object[name];
    });
  await ann.open();
  const actions = [
    ann.list,
    ann.say,
    ann.sendFile,
    (room) => ann.edit(room, message),
    (room) => ann.react(room, message.sent),
  ];
  for (const action of actions) await world.attempt(() => action.call(ann, direct));
}

/** A message that is named only by its ID must not be changed in plaintext because the server puts it elsewhere. */
export async function message_moved_to_plain_chat(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob);
  const message = await ann.say(group);
  const { conversation_id } = await ann.chat.send(cat.user_id, "plain");
  ann.line.liar.alter = (site, statement) => {
    if (site === "GET /v1/messages/{id}/conversation") statement.conversation_id = conversation_id;
  };
  await world.attempt(() => ann.edit(group, message, message.sent.message_id));
  await world.attempt(() => ann.react(group, { message_id: message.sent.message_id }));
}

export async function own_id_changed(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), direct = await world.directChat(ann, bob);
  ann.line.liar.alter = (site, frame) => site === "frame welcome" && (frame.user_id = eve.user_id);
  ann.line.disconnect();
  await world.clock.pass(5_000);
  assert.equal(ann.chat.user_id, ann.user_id);
  await world.attempt(() => ann.say(direct));
  await world.attempt(() => ann.open());
  await world.attempt(() => ann.say(direct));
  ann.line.liar = {};
  await ann.open();
  await world.delivered(await ann.say(direct), bob);
}
