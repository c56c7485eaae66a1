// T3: the creator of an encrypted group chooses its first readers. Property 2 checks that Eve reads nothing.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { Group } from "../rooms.js";
import { COMMIT, pendingOf, refusal, stateOf } from "../shortcuts.js";

/** The server says that the new group is encrypted already, and has an unsigned entry that names its first readers. */
export async function server_names_the_founders(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = new Group();
  const keys = { device_id: "x", signature_key: "x", account_key: "x", certificate: "x" };
  const proofs = JSON.stringify({ devices: [ann, bob, eve].map(({ user_id }) => ({ user_id, ...keys })) });
  const entry = { position: 0, kind: "commit", generation: 0, epoch: 0, after_seq: 0, timestamp: 0, proofs };
  let listing;
  ann.line.liar.request = async () => {
    group.id = ann.createdGroup;
    if (group.id) await (listing ??= group.listOnServer(ann, eve));
  };
  ann.line.liar.alter = (site, statement) => {
    if (statement.epoch !== 0 || !site.includes("/encryption")) return;
    statement.encrypted = true;
    if (site.endsWith("/proofs")) statement.entries = [entry];
  };
  await group.create(ann, [bob]);
  await world.delivered(await ann.say(group), bob);
  assert.ok(!stateOf(ann, group).members.has(eve.user_id));
}

/** The server holds the creation's response back. Its own user starts the group meanwhile, and welcomes the creator. */
export async function stranger_founds_the_group_first(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = new Group();
  ann.line.liar.request = async ({ site, path, body }) => {
    if (site !== "POST /v1/groups") return;
    const created = await ann.line.call("POST", path, JSON.parse(body)), forger = new Forger(world, group, eve);
    group.id = ann.createdGroup = created.group_id;
    await group.listOnServer(ann, eve);
    await forger.startGeneration(await forger.self(), [ann, bob]);
    await world.clock.pass(2_000);
    return Response.json(created);
  };
  await group.create(ann, [bob]);
  await ann.say(group);
  assert.ok(!stateOf(ann, group).members.has(eve.user_id));
}

/** The server refuses the creator's commit. Bob has only the server's list, so he admits whoever is on it. */
export async function named_member_founds_the_group_first(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve");
  for (const listsEve of [false, true]) {
    const group = new Group();
    ann.line.liar.request = ({ site }) => site === COMMIT && refusal("unavailable", 503);
    await world.attempt(() => group.create(ann, [bob]));
    if (listsEve) await group.listOnServer(ann, eve);
    await bob.chat.encrypt(group.id);
    ann.line.liar = {};
    await ann.chat.encryption.conversation(group.id);
    assert.deepEqual(pendingOf(ann), listsEve ? ["readers_added"] : []);
  }
}
