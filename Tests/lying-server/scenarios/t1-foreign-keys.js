// T1: a key counts only in the conversation that it came in, and a shared one has an archive record of its own.

import assert from "node:assert/strict";
import { Forger, textPayload } from "../forgery.js";
import { refusal } from "../shortcuts.js";

const rest = async (world) => (await world.settle(), await world.clock.pass(10_000), await world.settle());

const shown = async (device, group, { seq }) =>
  (await device.chat.history(group.id, { limit: 100 })).find((each) => each.seq === seq);

async function name(world, forger, { body, hash }, more) {
  const { mls, jsonBytes, encode } = world.tools;
  const { message } = await mls.encrypt(
    forger.ownGroup(),
    jsonBytes({ key: encode(new Uint8Array(32)), hash, ...more }),
  );
  return forger.post(await forger.envelope(message, body));
}

/** The server is honest. Cat names Ann's body before Ann shares its key with Dan, so the standby never had it. */
async function shared(world, isNamed) {
  const [ann, bob, cat, dan] = await world.users("ann", "bob", "cat", "dan"), group = await world.group(ann, bob, cat);
  await ann.chat.groups.change(group.id, { settings: { history: "all" } });
  const writing = await ann.say(group), forger = new Forger(world, group, cat);
  await world.delivered(writing, bob, cat);
  const target = await forger.newest(), code = await dan.chat.encryption.recoveryCode();
  const held = [];
  let isHeld = true;
  for (const each of [ann, bob, cat]) {
    each.line.liar.request = ({ site }) =>
      isHeld && /^POST .*notes/.test(site) && (held.push(site), refusal("unavailable", 503));
  }
  await group.add(ann, dan);
  for (const each of world.ledger.writings.values()) each.readers?.push(dan.user_id);
  await world.delivered(await ann.say(group), cat, dan);
  await rest(world);
  assert.ok(!dan.bodyKeys().has(target.hash), "setup: not shared yet " + held);
  if (isNamed) await name(world, forger, target);
  await rest(world);
  isHeld = false;
  await ann.open();
  await dan.open();
  for (let i = 0; i < 8 && !(await shown(dan, group, writing.sent))?.content; i++) await rest(world);
  assert.equal((await shown(dan, group, writing.sent))?.content, writing.content, "setup: shared");
  await rest(world);
  for (const each of [ann, bob, cat, dan]) each.close();
  const laptop = world.device("laptop");
  await laptop.open({ recovery_code: code });
  await rest(world);
  await shown(laptop, group, writing.sent);
  await rest(world);
  const message = await shown(laptop, group, writing.sent);
  assert.equal(message.content, writing.content, message.unreadable);
}

export const shared_named = (world) => shared(world, true);

/** Eve was never in the group. She sends the key in a direct chat, and the server shows the body in the group. */
async function elsewhere(world, more) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob);
  const other = await world.group(eve, bob), { mls, jsonBytes, sealBody } = world.tools;
  await world.delivered(await ann.say(group), bob);
  await world.delivered(await eve.say(other), bob);
  await rest(world);
  const payload = textPayload("from outside"), forger = new Forger(world, other, eve);
  const { key, id, body } = await sealBody(payload, [group.id, eve.user_id]);
  const { message } = await mls.encrypt(forger.ownGroup(), jsonBytes({ key, hash: id, ...more }));
  await forger.post(await forger.envelope(message, body));
  await rest(world);
  const inGroup = new Forger(world, group, ann);
  const disguise = (each) =>
    each.seq === carrier?.seq && each.conversation_id === group.id &&
    Object.assign(each, { sender_id: eve.user_id, client_message_id: payload.client_message_id });
  bob.close();
  const carrier = await inGroup.post(await inGroup.envelope(message, body), payload.client_message_id);
  bob.line.liar.alter = (_, page) => void page.messages?.forEach(disguise);
  bob.line.liar.route = (frame, deliver) => void (frame.type === "message" && disguise(frame), deliver(frame));
  await bob.open();
  await rest(world);
  const result = await shown(bob, group, carrier), { notices } = await bob.chat.encryption.conversation(group.id);
  assert.equal(result.sender_id, eve.user_id, "setup");
  assert.ok(result.content === undefined || result.unverified, JSON.stringify({ result, notices }));
}

export const outsider_expiring = (world) => elsewhere(world, { expires_in_ms: 86_400_000 });

export const outsider_archived = (world) => elsewhere(world, {});

/** Deleting Ann's message deletes her key from Bob's store and archive, also after Cat has named it. */
export async function named_body_is_deleted(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  const writing = await ann.say(group), forger = new Forger(world, group, cat);
  await world.delivered(writing, bob, cat);
  const target = await forger.newest();
  await rest(world);
  const key = bob.bodyKeys().get(target.hash);
  assert.ok(key && await new Forger(world, group, bob).archived(target.hash), "setup");
  await name(world, forger, target);
  await rest(world);
  await ann.line.call("DELETE", `/v1/messages/${writing.sent.message_id}?for=everyone`);
  await rest(world);
  for (const device of [ann, bob]) {
    const text = JSON.stringify([...device.vault()], (_, value) => value instanceof Map ? [...value] : value);
    assert.ok(!text.includes(key), device.name + " stores it");
    assert.ok(!await new Forger(world, group, device).archived(target.hash, ann), device.name + " archives it");
  }
}
