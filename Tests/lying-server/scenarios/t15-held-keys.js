// T15: what a verified contact has taken away under a held key stays so.

import assert from "node:assert/strict";
import { isolate, pretend } from "../branches.js";
import { Forger } from "../forgery.js";
import { COMMIT, hideTimer, listingAs, listingOf, pendingOf, reads, stateOf } from "../shortcuts.js";

const HOUR = 3_600_000, DAY = 24 * HOUR;

/** As earlier_timer_after_a_held_one, but the directory first lists Bob's old key again. */
async function heldThenRelisted(world, kind, relists = true) {
  const [ann, bob, cat, dan] = await world.users("ann", "bob", "cat", "dan");
  const group = await world.group(ann, bob, cat, dan);
  for (const each of [bob, cat]) await ann.chat.groups.role(group.id, each.user_id, "admin");
  await ann.verify(bob);
  await ann.setTimer(group, 7 * DAY);
  const old = await listingOf(ann, bob);
  dan.close();
  await isolate(world, cat, group);
  const { request } = cat.line.liar, kept = [];
  cat.line.liar.request = (asked) => (asked.site === COMMIT && kept.push(JSON.parse(asked.body)), request(asked));
  for (let round = 0; round < 8; round++) await cat.setTimer(group, round % 2 ? 0 : 7 * DAY);
  if (kind === "removal") await cat.chat.encryption.admit(group.id, dan.user_id);
  cat.close();
  world.clock.skipped += HOUR;
  await bob.chat.encryption.replaceKeys();
  if (kind === "timer") await bob.setTimer(group, DAY);
  else {
    bob.line.liar.request = pretend(group);
    await group.remove(bob, dan);
  }
  await world.settle();
  await ann.chat.encryption.conversation(group.id);
  if (kind === "timer") assert.equal(stateOf(ann, group).timer, DAY, "setup");
  else assert.ok(stateOf(ann, group).former.get(dan.user_id)?.wasRemoved, "setup");
  assert.ok(stateOf(ann, group).awaited, "setup: nothing is held");
  bob.close();
  if (relists) {
    ann.line.liar.alter = listingAs(bob.user_id, old);
    await ann.open();
    await world.attempt(() => ann.say(group), 5_000);
    await ann.chat.encryption.conversation(group.id);
  }
  const isAwaited = !!stateOf(ann, group).awaited;
  ann.close();
  await new Forger(world, group, bob).commitGarbage();
  const { generation, epoch, proofs } = kept.at(-1);
  ann.line.liar.alter = (site, view) => {
    hideTimer(site, view);
    if (relists) listingAs(bob.user_id, old)(site, view);
    view.member_ids &&= view.member_ids.filter((user) => user !== bob.user_id);
    if (site.endsWith("/proofs")) {
      view.entries.push({ ...view.entries.at(-1), position: view.position, generation, epoch, proofs });
    }
  };
  await ann.open();
  await ann.chat.conversation(group.id);
  const writing = await ann.say(group), more = `still held: ${isAwaited}; notices [${pendingOf(ann)}]`;
  if (kind === "timer") {
    assert.equal(writing.sent.expires_in_ms, DAY, `Ann's timer is ${stateOf(ann, group).timer}; ${more}`);
  } else assert.ok(!await reads(dan, group, writing), `Dan reads Ann, who saw his removal; ${more}`);
}

export const held_timer_relisted = (world) => heldThenRelisted(world, "timer");

export const held_removal_relisted = (world) => heldThenRelisted(world, "removal");

/** Honest: Ann holds Bob's new key while he makes a link, and replaces her own keys before she accepts his. */
export async function honest_held_link(world) {
  const [ann, bob, cat, eve] = await world.users("ann", "bob", "cat", "eve"), group = await world.group(ann, bob, cat);
  await ann.chat.groups.role(group.id, bob.user_id, "admin");
  await ann.verify(bob);
  await group.remove(ann, cat);
  await bob.chat.encryption.replaceKeys();
  const { code } = await bob.chat.groups.invite(group.id);
  await world.settle();
  await ann.chat.encryption.replaceKeys();
  await bob.say(group);
  await world.settle();
  await ann.verify(bob);
  await world.delivered(await ann.say(group), bob);
  group.allow(eve);
  await eve.chat.groups.join(code);
  await world.settle();
  await world.delivered(await ann.say(group), eve, bob);
}
