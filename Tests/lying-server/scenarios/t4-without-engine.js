// T4: decisions bind even if the server claims that it has no encryption.

import assert from "node:assert/strict";
import { reads } from "../shortcuts.js";

const DAY = 86_400_000;

/** Reloads the device while the server claims that its upgrade is not complete. */
async function openWithoutEngine(device) {
  device.line.liar.alter = (site, statement) => void (site === "GET /v1/server" && delete statement.encryption);
  await device.open();
}

export async function removal_while_the_server_denies_encryption(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  cat.close();
  await openWithoutEngine(ann);
  ann.line.liar.request = ({ method }) => method === "DELETE" && Response.json({});
  await ann.chat.groups.remove(group.id, cat.user_id);
  ann.line.liar = {};
  await ann.open();
  assert.ok(!await reads(cat, group, await ann.say(group)), "Cat reads Ann, who has removed her without an error");
}

export async function revocation_while_the_server_denies_encryption(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob);
  const { code } = await ann.chat.groups.invite(group.id);
  await openWithoutEngine(ann);
  ann.line.liar.request = ({ method }) => method === "DELETE" && Response.json({});
  await ann.chat.groups.revokeInvite(group.id, code);
  ann.line.liar = {};
  await ann.open();
  await eve.chat.groups.join(code);
  await world.settle();
  assert.ok(!await reads(eve, group, await ann.say(group)), "Eve reads Ann, who has revoked the link without an error");
}

export async function timer_while_the_server_denies_encryption(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(ann, bob);
  await openWithoutEngine(ann);
  await ann.chat.set(group.id, { disappearing_ms: DAY });
  ann.close();
  await ann.line.call("PATCH", `/v1/conversations/${group.id}/settings`, { disappearing_ms: 0 });
  ann.line.liar = {};
  await ann.open();
  const writing = await ann.say(group);
  await world.delivered(writing, bob);
  assert.equal(bob.received(writing).expires_in_ms, DAY);
}
