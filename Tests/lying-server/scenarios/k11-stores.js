// K11: storage that fails or goes back in time makes no message unreadable.

import assert from "node:assert/strict";
import { isView, pendingOf, withoutStandby } from "../shortcuts.js";

async function assertReads(device, room, writings, text) {
  const contents = (await device.history(room)).filter(({ unverified }) => !unverified).map(({ content }) => content);
  assert.deepEqual(
    writings.filter(({ content }) => !contents.includes(content)).map(({ content }) => content),
    [],
    text,
  );
}

/** Bob reads the log before the messages arrive, while each use of his key store fails in turn. */
export async function storage_fails_during_catch_up(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  for (let failing = 1, uses = 1; failing <= uses; failing++) {
    bob.close();
    const writings = [await ann.say(direct), await ann.say(direct)];
    bob.line.liar = { route: (frame, deliver) => frame.type === "welcome" && deliver(frame) };
    await bob.open();
    await world.settle();
    uses = 0;
    bob.line.liar.alter = (site, { entries }) => {
      if (isView(site) && entries.length) bob.storageFails ??= () => ++uses === failing;
    };
    await world.attempt(() => bob.chat.encryption.conversation(direct.place(bob)));
    bob.close();
    assert.ok(uses > 0, "setup");
    bob.storageFails = undefined;
    bob.line.liar = { alter: withoutStandby };
    await bob.open();
    await assertReads(bob, direct, writings, `use ${failing} failed`);
    await world.settle();
    uses += Number(uses === failing);
  }
}

/** Ann's ratchet goes back behind keys that Bob has used up. She is offline again before Bob could ask her. */
export async function restored_store_sends(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const restore = ann.backUp();
  await ann.open();
  const earlier = [await ann.say(direct), await ann.say(direct)];
  await world.delivered(earlier[1], bob);
  restore();
  bob.close();
  await ann.open();
  const later = [await ann.say(direct), await ann.say(direct), await ann.say(direct)];
  await assertReads(ann, direct, [...earlier, ...later]);
  ann.close();
  await bob.open();
  await assertReads(bob, direct, later);
}

/** The lost part of the store's life has a commit of its own. */
export async function restored_store_has_lost_a_commit(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob);
  const restore = ann.backUp();
  await ann.open();
  await group.add(ann, cat);
  const writings = [await bob.say(group)];
  restore();
  await ann.open();
  writings.push(await ann.say(group), await cat.say(group));
  for (const device of [ann, bob, cat]) await assertReads(device, group, writings, device.name);
  assert.ok(!pendingOf(ann).includes("commit_rejected"));
}

/** The device has not read the log since it was started. */
export async function live_message_after_a_reload(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  await world.clock.pass(2_000);
  await bob.open();
  await world.settle();
  const writing = await ann.say(direct);
  await world.clock.pass(2_000);
  assert.ok(bob.received(writing), bob.events.message.at(-1).unreadable);
}
