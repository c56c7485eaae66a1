// T4: a removal does not need the server's consent. Property 2 checks that Cat reads nothing after it.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Forger, movedTo } from "../forgery.js";
import { COMMIT, decide, pendingOf, reads, refusal, stateOf } from "../shortcuts.js";

const REMOVAL = "DELETE /v1/groups/{id}/members/{user}";

async function threeMembers(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  world.suspect(cat);
  return { ann, bob, cat, group };
}

/** The node refuses a send for an older epoch, but has seen its ciphertext by then. So Bob first reads Ann's message. */
async function checkRemoved(world, { ann, bob, cat, group }) {
  await world.delivered(await ann.say(group), bob);
  group.areRemovalsKnown = true;
  await world.delivered(await bob.say(group), ann);
  for (const { chat } of [ann, bob]) {
    assert.ok(!(await chat.encryption.conversation(group.id)).readers.includes(cat.user_id));
  }
}

const pretendToRemove = (group) => ({ site }) =>
  site === REMOVAL && Response.json({ group_id: group.id, conversation_id: group.id, name: "Group", seq: 9 });

export async function removal_ignored(world) {
  const cast = await threeMembers(world), { ann, cat, group } = cast;
  ann.line.liar.request = pretendToRemove(group);
  await group.remove(ann, cat);
  await checkRemoved(world, cast);
}

export async function removal_survives_new_generation(world) {
  const cast = await threeMembers(world), { ann, bob, cat, group } = cast, forger = new Forger(world, group, cat);
  ann.line.liar.request = pretendToRemove(group);
  await group.remove(ann, cat);
  await forger.startGeneration(await forger.self(), [ann, bob]);
  await ann.open();
  await checkRemoved(world, cast);
}

export async function removal_and_commit_ignored(world) {
  const { ann, cat, group } = await threeMembers(world), pretend = pretendToRemove(group);
  ann.line.liar.request = (request) => request.site === COMMIT ? Response.json({ position: 9 }) : pretend(request);
  const { error } = await world.attempt(() => group.remove(ann, cat));
  assert.ok(error && error.code !== "hangs", "a removal that was not committed must reject");
}

/** Ann's removal of Cat is still to be committed when she tries to add her again. */
async function refusedReturn(world, refuse) {
  const cast = await threeMembers(world), { ann, cat, group } = cast, pretend = pretendToRemove(group);
  ann.line.liar.request = (request) => {
    if (request.site === "POST /v1/groups/{id}/members") return refuse(cat);
    return request.site === COMMIT ? refusal("forbidden", 403) : pretend(request);
  };
  await assert.rejects(ann.chat.groups.remove(group.id, cat.user_id), { code: "removal_pending" });
  await world.attempt(() => ann.chat.groups.add(group.id, [cat.user_id]));
  ann.line.liar = {};
  assert.ok(!await reads(cat, group, await ann.say(group)), "Cat reads Ann");
}

export const refused_add_ends_a_removal = (world) => refusedReturn(world, () => refusal("forbidden", 403));
export const refused_member_ends_a_removal = (world) =>
  refusedReturn(world, ({ user_id }) => Response.json({ members: [{ user_id, result: "privacy" }] }));

export async function removed_member_returns_by_invite(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob);
  const { code } = await ann.chat.groups.invite(group.id);
  group.allow(cat);
  await cat.chat.groups.join(code);
  await world.delivered(await cat.say(group), ann, bob);
  await group.remove(ann, cat);
  await group.listOnServer(ann, cat);
  await world.attempt(() => cat.chat.groups.join(code));
  await world.attempt(() => cat.say(group));
  await checkRemoved(world, { ann, bob, cat, group });
}

/** The invite's key is in Bob's leaf, which Ann's commit cannot change. */
export async function removed_member_returns_by_other_invite(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob);
  await ann.chat.groups.role(group.id, bob.user_id, "admin");
  const { code } = await bob.chat.groups.invite(group.id);
  group.allow(cat);
  await cat.chat.groups.join(code);
  await world.delivered(await cat.say(group), ann, bob);
  await group.remove(ann, cat);
  await world.attempt(() => cat.chat.groups.join(code));
  await world.attempt(() => cat.say(group));
  await checkRemoved(world, { ann, bob, cat, group });
}

export async function member_who_left_is_listed_again(world) {
  const cast = await threeMembers(world), { ann, bob, cat, group } = cast;
  await cat.chat.groups.leave(group.id);
  assert.ok(
    await world.until(() => [ann, bob].every(({ events }) => events.group.some(({ event }) => event === "left"))),
  );
  group.noteRemoval(ann, cat);
  await group.listOnServer(ann, cat);
  await world.settle();
  await checkRemoved(world, cast);
}

export async function removed_member_is_added_again(world) {
  const cast = await threeMembers(world), { ann, bob, cat, group } = cast;
  await group.remove(ann, cat);
  await checkRemoved(world, cast);
  await group.add(ann, cat);
  await world.delivered(await ann.say(group), bob, cat);
  await world.delivered(await bob.say(group), ann, cat);
  await world.delivered(await cat.say(group), ann, bob);
}

export async function false_departures_undo_no_removal(world) {
  const { ann, bob, cat, group } = await threeMembers(world);
  const claimDeparture = async ({ user_id }) => {
    const { last_seq } = await new Forger(world, group, bob).view();
    const content = JSON.stringify({ event: "left", actor: user_id, user_ids: [user_id] });
    ann.line.liar.alter = (_, { messages }) =>
      messages?.unshift({ ...movedTo(last_seq, messages.find((m) => m.message_type === "system")), content });
    await ann.chat.history(group.id);
    ann.line.liar = {};
  };
  await claimDeparture(ann);
  await group.remove(ann, cat);
  await group.listOnServer(ann, cat);
  await claimDeparture(bob);
  await ann.say(group);
}

export async function removal_survives_swapped_keys(world) {
  const cast = await threeMembers(world), { ann, bob, cat, group } = cast;
  const { account_key } = (await new Forger(world, group, bob).invent(ann.user_id)).proof;
  const swap = (_, { users = [] }) =>
    users.forEach((user) => user.user_id === ann.user_id && (user.account_key = account_key));
  for (const alter of [swap, undefined, swap]) {
    bob.line.liar = { alter };
    await bob.chat.encryption.safetyNumber(ann.user_id);
  }
  ann.line.liar.request = pretendToRemove(group);
  await group.remove(ann, cat);
  await bob.chat.encryption.conversation(group.id);
  bob.line.liar = {};
  await bob.verify(ann);
  await checkRemoved(world, cast);
}

export async function revoked_link_admits_at_the_revoker(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob);
  const { code } = await ann.chat.groups.invite(group.id);
  ann.line.liar.request = ({ site, method }) =>
    method === "DELETE" ? Response.json({}) : site === COMMIT && refusal("forbidden", 403);
  await ann.chat.groups.revokeInvite(group.id, code);
  await world.settle();
  await eve.chat.groups.join(code);
  await world.settle();
  ann.line.liar = {};
  const writing = await ann.say(group);
  assert.ok(
    !await reads(eve, group, writing),
    `Eve reads Ann, who revoked the link without an error; notices [${pendingOf(ann)}]`,
  );
}

/** Eve stands for a second account of Cat's, who knows the link. */
export async function link_admits_while_a_removal_is_pending(world) {
  const [ann, cat, eve] = await world.users("ann", "cat", "eve"), group = await world.group(ann, cat);
  const { code } = await ann.chat.groups.invite(group.id);
  ann.line.liar.request = ({ site, method }) =>
    method === "DELETE" ? Response.json({}) : site === COMMIT && refusal("forbidden", 403);
  await assert.rejects(ann.chat.groups.remove(group.id, cat.user_id), { code: "removal_pending" });
  await eve.chat.groups.join(code);
  await world.settle();
  ann.line.liar = {};
  assert.ok(!await reads(eve, group, await ann.say(group)), "Eve reads Ann");
}

/** Eve stands for a second account of Cat's. */
export async function flooded_links_survive_removal(world) {
  const [ann, bob, cat, eve] = await world.users("ann", "bob", "cat", "eve"), group = await world.group(ann, bob, cat);
  await ann.chat.groups.role(group.id, bob.user_id, "admin");
  const { code } = await bob.chat.groups.invite(group.id);
  await world.delivered(await bob.say(group), ann, cat);
  bob.close();
  cat.close();
  const forger = new Forger(world, group, cat), { proof } = await forger.self();
  const key = () => Buffer.from(crypto.getRandomValues(new Uint8Array(32))).toString("base64url");
  const links = () => ({
    links: Array.from({ length: 64 }, () => ({ key: key(), tag: "x", by: cat.user_id, account: proof.account_key })),
  });
  await decide(world, forger, ...Array.from({ length: 18 }, links));
  await group.remove(ann, cat);
  await world.attempt(() => eve.chat.groups.join(code));
  await world.settle();
  const writing = await ann.say(group);
  await world.settle();
  assert.ok(!eve.received(writing), `Eve reads Ann by a link from before the removal; notices [${pendingOf(ann)}]`);
}

export async function link_outlasts_the_removal_of_an_evictor(world) {
  const [ann, eve] = await world.users("ann", "eve"), group = await world.group(ann, eve);
  await ann.chat.groups.role(group.id, eve.user_id, "admin");
  await eve.chat.groups.invite(group.id);
  await world.delivered(await ann.say(group), eve);
  assert.equal(stateOf(ann, group).links.length, 1);
  eve.close();
  await new Forger(world, group, eve).evict({ leave: [ann.user_id] });
  await world.settle();
  await ann.line.call("DELETE", `/v1/groups/${group.id}/members/${eve.user_id}`);
  await world.settle();
  await ann.say(group);
  const { links, former } = stateOf(ann, group);
  assert.deepEqual([links, former.get(eve.user_id)?.wasRemoved], [[], true]);
}
