// K10: a device asks for whatever it cannot open, and no receipt passes it meanwhile.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { isView, withoutStandby } from "../shortcuts.js";

const shows = async (device, room, { content }) =>
  (await device.history(room)).some((each) => each.content === content && !each.unverified);
const deliveredSeq = async ({ line }, { id }) =>
  (await line.call("GET", `/v1/conversations/${id}/encryption/range`)).delivered_seq;

/** Bob has acknowledged the message, and has lost its key before it reached the archive. */
async function lostKey(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const writing = await ann.say(direct);
  assert.ok(await world.until(async () => await deliveredSeq(bob, direct) === writing.sent.seq), "setup");
  bob.loseBodyKeys();
  return { ann, bob, direct, writing };
}

export async function lost_key_comes_from_the_standby(world) {
  const { ann, bob, direct, writing } = await lostKey(world);
  ann.close();
  await bob.open();
  assert.ok(await shows(bob, direct, writing));
}

export async function acknowledged_message_comes_from_its_sender(world) {
  const { ann, bob, direct, writing } = await lostKey(world);
  bob.line.liar.alter = withoutStandby;
  await bob.open();
  assert.ok(await world.until(() => shows(bob, direct, writing)));
  assert.deepEqual((await ann.chat.encryption.conversation(direct.place(ann))).share_requests, []);
}

/** T12: naming a message gets a changed key nothing. */
export async function named_message_stays_from_a_changed_key(world) {
  const { ann, bob, direct, writing } = await lostKey(world), phone = world.device("phone");
  const notes = [];
  ann.line.liar.alter = (_, statement) => notes.push(...statement.notes ?? []);
  await bob.open();
  await phone.open({ link: ({ code }) => void bob.line.call("POST", `/v1/links/${code}/approve`) });
  bob.close();
  await phone.chat.encryption.replaceKeys();
  await phone.history(direct);
  await world.clock.pass(5_000);
  assert.ok(notes.some(({ data }) => atob(data).includes(`"seqs"`)), "setup");
  assert.ok(!await shows(phone, direct, writing));
  assert.deepEqual((await ann.chat.encryption.conversation(direct.place(ann))).share_requests, []);
}

/** An earlier release has sent from a restored store, so the message's MLS key is used up for everybody. */
async function heldReceipt(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const restore = ann.backUp();
  await ann.open();
  await world.delivered(await ann.say(direct), bob);
  restore();
  bob.close();
  ann.line.liar.alter = (site, view) => void (isView(site) && (view.entries = []));
  await ann.open();
  const writing = await ann.say(direct), { seq } = writing.sent;
  ann.close();
  await bob.open();
  const [message] = await bob.history(direct);
  assert.deepEqual([message.unreadable, message.awaited], ["not_for_device", "sender"]);
  bob.chat.read(message);
  await world.clock.pass(5_000);
  assert.equal(await deliveredSeq(bob, direct), seq - 1);
  ann.line.liar = {};
  return { ann, bob, direct, writing };
}

export async function receipt_waits_for_the_sender(world) {
  const { ann, bob, direct, writing } = await heldReceipt(world);
  await ann.open();
  assert.ok(await world.until(() => shows(bob, direct, writing)));
  assert.ok(await world.until(async () => await deliveredSeq(bob, direct) === writing.sent.seq));
}

/** The sender's SDK stays closed, so it shares no key. */
export async function deletion_releases_the_receipt(world) {
  const { ann, bob, direct, writing: { sent } } = await heldReceipt(world);
  await ann.line.call("DELETE", `/v1/messages/${sent.message_id}?for=everyone`);
  assert.ok(await world.until(async () => await deliveredSeq(bob, direct) >= sent.seq));
}

export async function junk_holds_no_receipt(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob, eve);
  const forger = new Forger(world, group, eve);
  eve.close();
  const { seq } = await forger.post(await forger.envelope(new Uint8Array(60), new Uint8Array(40)));
  assert.ok(await world.until(async () => await deliveredSeq(bob, group) === seq));
  assert.equal((await bob.history(group))[0].unreadable, "invalid");
}

/** A member can make a message that looks like an accident. */
export async function standby_is_not_replayed_at_every_connection(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob, eve);
  const forger = new Forger(world, group, eve), welcomes = [];
  eve.close();
  const { message } = JSON.parse(await forger.seal(forger.ownGroup(), {}));
  bob.line.liar.request = ({ site }) => void (site.endsWith("/welcome") && welcomes.push(site));
  await forger.post(await forger.envelope(world.tools.decode(message), new Uint8Array(40)));
  await world.clock.pass(2_000);
  await bob.open();
  await bob.history(group);
  assert.equal(welcomes.length, 1);
}

/** A page of history arrives after one of its messages was deleted. */
export async function deleted_key_does_not_return(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const { message, hash } = await new Forger(world, direct, bob).newest();
  bob.line.liar.request = async ({ site, path }) => {
    if (!site.endsWith("/messages")) return;
    bob.line.liar = {};
    const page = await bob.line.call("GET", path);
    await ann.chat.remove(message);
    assert.ok(await world.until(() => !bob.bodyKeys().has(hash)), "setup");
    return Response.json(page);
  };
  assert.ok((await bob.history(direct))[0].deleted);
  await world.settle();
  assert.ok(!bob.bodyKeys().has(hash));
}
