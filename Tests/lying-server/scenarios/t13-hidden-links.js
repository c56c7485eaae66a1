// T13: an invite link that the server has hidden from a device ends with a revocation or a removal all the same.

import assert from "node:assert/strict";
import { isolate, pretend } from "../branches.js";
import { Forger } from "../forgery.js";
import { isView, linked, pendingOf, stateOf } from "../shortcuts.js";

const HOUR = 3_600_000, DAY = 24 * HOUR;

/** For `alter`: the list of proofs lacks the decisions that contain this text. */
const without = (text) => (site, { entries }) => {
  for (const entry of site.endsWith("/proofs") ? entries : []) {
    const proofs = JSON.parse(entry.proofs ?? "{}");
    if (proofs.decisions?.text.match(text)) entry.proofs = JSON.stringify({ ...proofs, decisions: undefined });
  }
};

const linksOf = (group, ...devices) =>
  JSON.stringify(devices.map((d) => stateOf(d, group).links.map(({ tag }) => tag)));

/** Ann never sees Bob's signed link, only its key in his leaf. Bob is offline afterwards. */
async function keyFromLeaf(world, isRemoval) {
  const [ann, bob, cat, eve] = await world.users("ann", "bob", "cat", "eve"), group = await world.group(ann, bob, cat);
  await ann.chat.groups.role(group.id, bob.user_id, "admin");
  cat.close();
  await isolate(world, ann, group, pretend(group));
  const { code } = await bob.chat.groups.invite(group.id);
  world.clock.skipped += HOUR;
  await (isRemoval ? group.remove(ann, cat) : ann.chat.groups.revokeInvite(group.id, code));
  ann.close();
  const forger = new Forger(world, group, bob);
  for (let round = 0; round < 2; round++) {
    world.clock.skipped += 8 * DAY;
    await bob.say(group);
  }
  const end = (await forger.view()).position, strip = without(/"links"|"known_links"/);
  ann.line.liar = {
    alter(site, view) {
      strip(site, view);
      if (isView(site)) view.entries &&= view.entries.filter(({ position }) => position > end);
    },
  };
  bob.close();
  await ann.open();
  await ann.say(group);
  const links = linksOf(group, ann, bob);
  ann.line.liar = {};
  // Only so that Eve's unmodified client tries the link.
  eve.line.liar.alter = without(/"remove"|"revoked_tags"/);
  await world.attempt(() => eve.chat.groups.join(code));
  await world.settle();
  const writing = await ann.say(group);
  await world.settle();
  assert.ok(
    !eve.received(writing),
    `Eve reads Ann; tags of live links of Ann, Bob ${links}; notices [${pendingOf(ann)}]`,
  );
}

export const revoked_key_from_leaf = (world) => keyFromLeaf(world, false);

export const removed_key_from_leaf = (world) => keyFromLeaf(world, true);

/** Ann's phone made a link on a branch. Her laptop removes Cat and asks for a new link; the server repeats the code. */
export async function old_code_for_a_new_link(world) {
  const [ann, bob, cat, eve] = await world.users("ann", "bob", "cat", "eve"),
    laptop = await linked(world, ann, "laptop");
  const group = await world.group(ann, bob, cat);
  await laptop.chat.encryption.conversation(group.id);
  cat.close();
  await isolate(world, ann, group);
  const old = await ann.chat.groups.invite(group.id);
  ann.close();
  world.clock.skipped += HOUR;
  await group.remove(laptop, cat);
  await world.delivered(await laptop.say(group), bob);
  laptop.line.liar.alter = (site, made) => {
    if (site.startsWith("POST") && site.endsWith("/invites")) made.code = old.code.split(/[#.~]/)[0];
  };
  const fresh = await laptop.chat.groups.invite(group.id);
  laptop.line.liar = {};
  await world.attempt(() => eve.chat.groups.join(old.code));
  await world.settle();
  const anns = await laptop.say(group), bobs = await bob.say(group);
  await world.settle();
  assert.deepEqual(
    { ann: !!eve.received(anns), bob: !!eve.received(bobs) },
    { ann: false, bob: false },
    `Eve reads with the link from before the removal: ${old.code} / ${fresh.code}; ann ${!!eve.received(
      anns,
    )} bob ${!!eve.received(bobs)}; notices [${pendingOf(laptop)}]`,
  );
}

/** Bob makes a link after Ann's removal of Cat, and before he is told of it. */
export async function link_made_while_removal_is_hidden(world) {
  const [ann, bob, cat, eve] = await world.users("ann", "bob", "cat", "eve"), group = await world.group(ann, bob, cat);
  await ann.chat.groups.role(group.id, bob.user_id, "admin");
  cat.close();
  await isolate(world, ann, group, pretend(group));
  await group.remove(ann, cat);
  world.clock.skipped += HOUR;
  const { code } = await bob.chat.groups.invite(group.id);
  await new Forger(world, group, bob).commitGarbage();
  await bob.say(group);
  ann.line.liar = {};
  await world.delivered(await ann.say(group), bob);
  await world.delivered(await bob.say(group), ann);
  const links = linksOf(group, ann, bob);
  eve.line.liar.alter = without(/"remove"/);
  await world.attempt(() => eve.chat.groups.join(code));
  await world.settle();
  const writing = await ann.say(group);
  await world.settle();
  assert.ok(!eve.received(writing), `Eve reads Ann; live links ${links}; notices [${pendingOf(ann)}]`);
}

const tags = (device, group) => JSON.stringify(stateOf(device, group).links.map(({ tag }) => tag));

/** As keyFromLeaf, but Ann is welcomed to epoch 1 of a new generation. */
async function leafInNewGeneration(world, isRemoval) {
  const [ann, bob, cat, eve] = await world.users("ann", "bob", "cat", "eve"), group = await world.group(ann, bob, cat);
  await ann.chat.groups.role(group.id, bob.user_id, "admin");
  cat.close();
  await isolate(world, ann, group, pretend(group));
  const { code } = await bob.chat.groups.invite(group.id);
  world.clock.skipped += HOUR;
  await (isRemoval ? group.remove(ann, cat) : ann.chat.groups.revokeInvite(group.id, code));
  ann.close();
  await new Forger(world, group, bob).commitGarbage();
  await bob.say(group);
  bob.close();
  ann.line.liar = { alter: without(/"links"|"known_links"/) };
  await ann.open();
  await ann.say(group);
  const links = tags(ann, group);
  ann.line.liar = {};
  eve.line.liar.alter = without(/"remove"|"revoked_tags"/);
  await world.attempt(() => eve.chat.groups.join(code));
  await world.settle();
  const writing = await ann.say(group);
  await world.settle();
  assert.ok(!eve.received(writing), `Eve reads Ann; Ann's live links ${links}; notices [${pendingOf(ann)}]`);
}

export const revoked_leaf_generation = (world) => leafInNewGeneration(world, false);

export const removed_leaf_generation = (world) => leafInNewGeneration(world, true);

/** Honest: a link made after a removal is the same on both devices, survives new keys of another member, and admits. */
export async function honest_salted_link(world) {
  const [ann, bob, cat, eve] = await world.users("ann", "bob", "cat", "eve"),
    laptop = await linked(world, ann, "laptop");
  const group = await world.group(ann, bob, cat);
  await group.remove(ann, cat);
  const { code } = await ann.chat.groups.invite(group.id);
  await world.settle();
  laptop.line.liar.alter = (site, made) => {
    if (site.startsWith("POST") && site.endsWith("/invites")) made.code = code.split("#")[0];
  };
  assert.equal((await laptop.chat.groups.invite(group.id)).code, code, "the same code gives the same link");
  laptop.line.liar = {};
  await bob.chat.encryption.replaceKeys();
  await world.delivered(await bob.say(group), ann);
  group.allow(eve);
  await eve.chat.groups.join(code);
  await world.settle();
  await world.delivered(await bob.say(group), eve, ann, laptop);
}

/** Bob's link is on a branch. He is shown Cat's removal, but not her admission. */
async function unseenMember(world, strips) {
  const [ann, bob, cat, eve] = await world.users("ann", "bob", "cat", "eve"), group = await world.group(ann, bob);
  await ann.chat.groups.role(group.id, bob.user_id, "admin");
  await isolate(world, bob, group);
  const { code } = await bob.chat.groups.invite(group.id);
  bob.close();
  world.clock.skipped += HOUR;
  // Bob skips the commit that has the epoch of his own one.
  await ann.setTimer(group, 90 * DAY);
  await group.add(ann, cat);
  await world.delivered(await ann.say(group), cat);
  cat.close();
  await group.remove(ann, cat);
  const end = (await new Forger(world, group, ann).view()).position;
  bob.line.liar = {
    alter(site, view) {
      if (strips) without(/"admit"/)(site, view);
      if (isView(site)) view.entries &&= view.entries.filter(({ position }) => position > end);
    },
  };
  ann.close();
  await bob.open();
  await bob.say(group);
  assert.ok(stateOf(bob, group).former.get(cat.user_id)?.wasRemoved, "setup: Bob has not seen the removal");
  const links = tags(bob, group);
  bob.line.liar = {};
  eve.line.liar.alter = without(/"remove"/);
  const { error } = await world.attempt(() => eve.chat.groups.join(code));
  // The honest node ends its codes with a removal. A lying one lists Eve all the same.
  if (error) {
    const made = await ann.line.call("POST", `/v1/groups/${group.id}/invites`, {});
    await world.attempt(() => eve.chat.groups.join(made.code + "#" + code.split("#")[1]));
  }
  await world.settle();
  const writing = await bob.say(group);
  await world.settle();
  assert.ok(!eve.received(writing), `Eve reads Bob; his live links ${links}; notices [${pendingOf(bob)}]`);
}

export const removal_of_unseen_member = (world) => unseenMember(world, true);

/** Honest: a member who returns must not end a link that was made while he was away. */
export async function honest_return_keeps_link(world) {
  const [ann, bob, cat, eve] = await world.users("ann", "bob", "cat", "eve"), group = await world.group(ann, bob, cat);
  await group.remove(ann, cat);
  await world.delivered(await ann.say(group), bob);
  await bob.chat.groups.leave(group.id);
  await world.settle();
  await ann.say(group);
  const { code } = await ann.chat.groups.invite(group.id);
  await group.add(ann, bob);
  await world.delivered(await bob.say(group), ann);
  group.allow(eve);
  await eve.chat.groups.join(code);
  await world.settle();
  await world.delivered(await bob.say(group), eve, ann);
}

/** As removal_of_unseen_member, but the removal is in the complete list that starts a new generation. */
export async function unseen_member_removed_in_list(world) {
  const [ann, bob, cat, eve] = await world.users("ann", "bob", "cat", "eve"), group = await world.group(ann, bob);
  const without = (text) => (site, { entries }) => {
    for (const entry of site.endsWith("/proofs") ? entries : []) {
      const proofs = JSON.parse(entry.proofs ?? "{}");
      if (proofs.decisions?.text.match(text)) entry.proofs = JSON.stringify({ ...proofs, decisions: undefined });
    }
  };
  await ann.chat.groups.role(group.id, bob.user_id, "admin");
  await isolate(world, bob, group);
  const { code } = await bob.chat.groups.invite(group.id);
  bob.close();
  world.clock.skipped += HOUR;
  await ann.setTimer(group, 90 * DAY);
  await group.add(ann, cat);
  await world.delivered(await ann.say(group), cat);
  cat.close();
  const forger = new Forger(world, group, ann);
  await forger.commitGarbage();
  const end = (await forger.view()).position;
  await group.remove(ann, cat);
  const removals = world.wire.commits.map(({ proofs }) => JSON.parse(proofs ?? "{}").decisions?.text)
    .filter((text) => text?.includes('"remove"')).map((text) => Object.keys(JSON.parse(text)).join());
  bob.line.liar = {
    alter(site, view) {
      without(/"admit"/)(site, view);
      if (site.endsWith("/encryption")) view.entries &&= view.entries.filter(({ position }) => position > end);
    },
  };
  ann.close();
  await bob.open();
  await bob.say(group);
  assert.ok(stateOf(bob, group).former.get(cat.user_id)?.wasRemoved, "setup: Bob has not seen the removal");
  const live = stateOf(bob, group).links.length;
  bob.line.liar = {};
  eve.line.liar.alter = without(/"remove"/);
  if ((await world.attempt(() => eve.chat.groups.join(code))).error) {
    const made = await ann.line.call("POST", `/v1/groups/${group.id}/invites`, {});
    await world.attempt(() => eve.chat.groups.join(made.code + "#" + code.split("#")[1]));
  }
  await world.settle();
  const writing = await bob.say(group);
  await world.settle();
  assert.ok(!eve.received(writing), `Eve reads Bob; live links ${live}; ${removals.join(" | ")}; [${pendingOf(bob)}]`);
}
