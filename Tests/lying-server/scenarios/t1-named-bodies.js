// T1: a member who names another's body, with a key of their own, displaces no key.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { refusal } from "../shortcuts.js";

/** The server is honest. Bob's laptop is newer than Ann's message, so it takes and archives the key that Cat names. */
async function renamed(world, { isNamed = true, gap = 0, hasLaptop = true } = {}) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  await world.delivered(await ann.say(group), bob, cat);
  bob.close();
  // Keys that arrive together are archived in a block.
  const writings = [];
  for (let i = 0; i < 5; i++) writings.push(await ann.say(group));
  await world.delivered(writings.at(-1), cat);
  // A failed upload only makes sure that they go together.
  bob.line.liar.request = ({ site }) => site === "POST /v1/users/me/archive" && refusal("forbidden", 403);
  await bob.open();
  await bob.chat.history(group.id);
  await world.settle();
  bob.line.liar = {};
  await world.clock.pass(10_000);
  const forger = new Forger(world, group, cat), { mls, jsonBytes, decode, encode, bodyID } = world.tools;
  const { messages } = await cat.line.call("GET", `/v1/conversations/${group.id}/messages`), writing = writings[2];
  const body = decode(JSON.parse(messages.find((each) => each.seq === writing.sent.seq).content).body);
  const hash = await bodyID(body);
  assert.notEqual((await new Forger(world, group, bob).archived(hash, ann)).id, hash, "setup: in a block");
  const laptop = hasLaptop && world.device("laptop");
  if (laptop) {
    // Without this, it depends on timing whether the laptop has opened Ann's message yet.
    laptop.line.liar.alter = (_, page) =>
      void (page.messages &&= page.messages.filter(({ seq }) => seq !== writing.sent.seq));
    laptop.line.liar.route = (frame, deliver) =>
      void (frame.type === "message" && frame.seq === writing.sent.seq || deliver(frame));
    await laptop.link(bob);
    await world.settle();
    await bob.chat.encryption.acknowledgeDevices();
    await world.delivered(await laptop.say(group), cat, bob);
  }
  for (let i = 0; i < gap; i++) await world.delivered(await ann.say(group), bob, cat);
  const senders = () =>
    [...bob.vault()].flatMap(([name, keys]) => name.startsWith("block keys ") ? [...keys.values()] : [])
      .filter(({ id }) => id === hash).map(({ sender }) => sender === ann.user_id ? "ann" : "cat");
  const shown = async () =>
    (await bob.chat.history(group.id, { limit: 100 })).find(({ seq }) => seq === writing.sent.seq);
  assert.deepEqual(senders(), ["ann"], "setup: stored");
  assert.equal((await shown()).content, writing.content, "setup: shown");
  await world.settle();
  await world.clock.pass(10_000);
  let sent;
  if (isNamed) {
    const { message } = await mls.encrypt(forger.ownGroup(), jsonBytes({ key: encode(new Uint8Array(32)), hash }));
    sent = await forger.post(await forger.envelope(message, body));
  }
  await world.settle();
  await world.clock.pass(10_000);
  const named = () => new Forger(world, group, laptop || bob).archived(hash, cat);
  if (isNamed) await world.until(named);
  assert.equal(!!await named(), isNamed, "setup: Cat's key is archived");
  return { bob, cat, writing, shown, senders, sent };
}

async function lost(world, isNamed) {
  const { bob, writing, shown, senders } = await renamed(world, { isNamed });
  const first = await shown();
  await world.clock.pass(10_000);
  const stored = senders();
  await bob.chat.encryption.replaceKeys();
  await world.settle();
  await bob.open();
  const last = await shown();
  assert.ok(
    last.content === writing.content && !last.unverified && first.content === writing.content,
    `first: ${first.unreadable}; stored key from: ${stored}; after new keys: ${last.unreadable} ${last.unverified}`,
  );
}

export const named_body_displaces_a_key = (world) => lost(world, true);

/** Cat then deletes her message, so that no page has both. */
export async function named_body_then_deleted(world) {
  const { bob, cat, writing, shown, senders, sent } = await renamed(world);
  await shown();
  await world.clock.pass(10_000);
  const displaced = senders();
  await cat.line.call("DELETE", `/v1/messages/${sent.message_id}?for=everyone`);
  await world.settle();
  await world.clock.pass(10_000);
  const stored = senders();
  await bob.chat.encryption.replaceKeys();
  await world.settle();
  await bob.open();
  const last = await shown();
  assert.ok(
    stored.includes("ann") && last.content === writing.content && !last.unverified,
    `before: ${displaced}; stored: [${stored}]; ${last.unreadable} ${last.unverified}`,
  );
}

export async function named_body_on_one_device(world) {
  const { writing, shown, senders } = await renamed(world, { gap: 32, hasLaptop: false }), message = await shown();
  assert.equal(message.content, writing.content, `${message.unreadable}; stored: ${senders()}`);
}
