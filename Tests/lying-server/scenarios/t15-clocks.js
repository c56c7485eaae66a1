// T15: a wrong date, or a member's false one, changes no reader's order of decisions.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { decide, hideTimer, pendingOf, stateOf } from "../shortcuts.js";

const HOUR = 3_600_000, DAY = 24 * HOUR;

export async function postdated_timer_ripens(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  cat.close();
  bob.close();
  await decide(world, new Forger(world, group, cat), { known_timer: 0, timer_at: Date.now() + 25 * HOUR });
  await group.remove(ann, cat);
  await ann.setTimer(group, DAY);
  assert.equal(stateOf(ann, group).timer, DAY, "setup");
  world.clock.skipped += 2 * HOUR;
  ann.line.liar = { alter: hideTimer };
  bob.line.liar = { alter: hideTimer };
  await bob.open();
  await bob.chat.encryption.conversation(group.id);
  await new Forger(world, group, bob).commitGarbage();
  await bob.say(group);
  await world.settle();
  await ann.open();
  const { sent } = await ann.say(group);
  assert.equal(
    sent.expires_in_ms,
    DAY,
    `timers: Ann ${stateOf(ann, group).timer}, Bob ${stateOf(bob, group).timer}; Ann's notices [${pendingOf(ann)}]`,
  );
}

/** Everybody is honest. Bob's date is two days ahead for a moment. */
export async function wrong_date_splits_readers(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  await ann.chat.groups.role(group.id, bob.user_id, "admin");
  ann.close();
  cat.close();
  world.clock.skipped += 2 * DAY;
  await bob.setTimer(group, DAY);
  world.clock.skipped -= 2 * DAY;
  await ann.open();
  await cat.open();
  await ann.setTimer(group, 0);
  await group.remove(ann, cat);
  await world.settle();
  await group.add(ann, cat);
  await world.delivered(await ann.say(group), bob, cat);
  const { timer, members } = stateOf(bob, group);
  assert.deepEqual({ timer, hasCat: members.has(cat.user_id) }, { timer: 0, hasCat: true });
}
