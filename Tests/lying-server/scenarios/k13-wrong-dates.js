// K13: a device's date decides neither who reads nor in which order decisions apply. The server is honest.

import assert from "node:assert/strict";
import { DirectChat } from "../rooms.js";
import { linked, stateOf } from "../shortcuts.js";

const HOUR = 3_600_000, DAY = 24 * HOUR;

async function signUp(world, name, dateError) {
  const device = Object.assign(world.device(name), { dateError });
  await device.open({ name });
  return device;
}

/** The two are never online together, so a first message that was encrypted to nobody would stay unreadable. */
export async function first_message_with_a_wrong_date(world) {
  for (const [annError, bobError] of [[-2 * DAY, 0], [0, 2 * DAY], [400 * DAY, 0], [0, -400 * DAY]]) {
    const bob = await signUp(world, "bob", bobError);
    await world.settle();
    bob.close();
    const ann = await signUp(world, "ann", annError), direct = new DirectChat(world.sdk, () => [ann, bob]);
    await ann.encrypt(direct);
    const writing = await ann.say(direct);
    ann.close();
    await bob.open();
    await world.delivered(writing, bob);
  }
}

/** An earlier release on a device with a fast clock has published such packages too. */
export async function postdated_key_packages_are_replaced(world) {
  const [ann] = await world.users("ann"), bob = world.device("bob");
  bob.line.liar.alter = (site, statement) => {
    if (site === "frame welcome") statement.server_time += 2 * DAY;
  };
  await bob.open({ name: "bob" });
  bob.line.liar = {};
  await bob.open();
  await world.settle();
  bob.close();
  const direct = new DirectChat(world.sdk, () => [ann, bob]);
  await ann.encrypt(direct);
  const writing = await ann.say(direct);
  ann.close();
  await bob.open();
  await world.delivered(writing, bob);
}

/** Bob's clock sets the group's time. Ann's laptop joins after his commits without decisions, and so never sees them. */
export async function fast_clock_splits_no_readers(world) {
  const [ann, cat] = await world.users("ann", "cat"), bob = await signUp(world, "bob", HOUR);
  const group = await world.group(bob, ann, cat);
  await bob.chat.groups.role(group.id, ann.user_id, "admin");
  for (const name of ["borrowed", "borrowed again"]) {
    await (await linked(world, bob, name)).chat.signOut();
    await world.settle();
    await bob.say(group);
  }
  const laptop = await linked(world, ann, "laptop");
  await group.remove(laptop, cat);
  await world.settle();
  await group.add(laptop, cat);
  await world.settle();
  await world.delivered(await bob.say(group), ann, laptop, cat);
  for (const device of [ann, bob, laptop]) assert.ok(stateOf(device, group).members.has(cat.user_id), device.name);
}
