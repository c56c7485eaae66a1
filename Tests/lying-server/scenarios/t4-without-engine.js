// T4: decisions bind even if the server claims that it has no encryption.

import assert from "node:assert/strict";
import { DIRECTORY, haveSameSecret, linked, reads, refusal, secretOf } from "../shortcuts.js";

const DAY = 86_400_000;

/** Reloads the device while the server claims that it has no encryption. */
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

export async function removal_after_a_null_description(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  cat.close();
  ann.line.liar.request = ({ site, method }) =>
    site === "GET /v1/server" ? Response.json(null) : method === "DELETE" && Response.json({});
  const { error } = await world.attempt(async () => {
    await ann.open();
    await ann.chat.groups.remove(group.id, cat.user_id);
  });
  if (error) return;
  ann.line.liar = {};
  await ann.open();
  assert.ok(!await reads(cat, group, await ann.say(group)), "Cat reads Ann, who has removed her without an error");
}

export async function sign_out_while_the_server_denies_encryption(world) {
  const [ann] = await world.users("ann"), stolen = await linked(world, ann, "stolen");
  stolen.close();
  ann.line.liar.alter = (site, statement) => void (site === "GET /v1/server" && delete statement.encryption);
  await ann.open({ encryption: "required" });
  const { error } = await world.attempt(() => ann.chat.account.revoke(stolen.device_id));
  ann.line.liar = {};
  await ann.open();
  await world.settle();
  assert.ok(error || String(secretOf(ann)) !== String(secretOf(stolen)), "the thief has the account's secret");
}

export async function sign_out_after_a_null_description(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const stolen = await linked(world, ann, "stolen");
  await world.delivered(await bob.say(direct), stolen);
  stolen.close();
  ann.line.liar.request = ({ site }) => site === "GET /v1/server" && Response.json(null);
  const { error } = await world.attempt(async () => {
    await ann.open({ encryption: "required" });
    await ann.chat.account.revoke(stolen.device_id);
  });
  ann.line.liar = {};
  await ann.open();
  await world.settle();
  assert.ok(error || String(secretOf(ann)) !== String(secretOf(stolen)), "the thief has the account's secret");
}

export async function sign_out_without_engine_after_a_failed_first_connection(world) {
  const ann = world.device("ann");
  let refusals = 1;
  ann.line.liar.request = ({ site }) => site === DIRECTORY && refusals-- > 0 && refusal("forbidden", 403);
  await world.attempt(() => ann.open({ name: "ann" }));
  assert.equal(await ann.chat.encryption.status(), "ready");
  const stolen = await linked(world, ann, "stolen");
  stolen.close();
  ann.line.liar = { alter: (site, statement) => void (site === "GET /v1/server" && delete statement.encryption) };
  await ann.open({ encryption: "required" });
  const { error } = await world.attempt(() => ann.chat.account.revoke(stolen.device_id));
  const reset = await world.attempt(() => ann.chat.encryption.replaceKeys());
  ann.line.liar = {};
  await ann.open();
  await world.settle();
  assert.ok(error || !haveSameSecret(ann, stolen), "the thief has the secret; the reset gave " + reset.error?.code);
}
