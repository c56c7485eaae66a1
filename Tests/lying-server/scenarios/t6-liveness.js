// T6: a member's bytes cannot stop a group.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";

async function withDishonestMember(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob, eve);
  await world.settle();
  return { ann, bob, eve, group, forger: new Forger(world, group, eve) };
}

/** The others can write, remove the member, and bring a new device in. */
async function checkAlive(world, { ann, bob, eve, group }) {
  await world.delivered(await ann.say(group), bob);
  await group.remove(ann, eve);
  await world.delivered(await ann.say(group), bob);
  const tablet = world.device("tablet");
  await tablet.link(bob);
  await world.delivered(await tablet.say(group), ann, bob);
  await world.delivered(await bob.say(group), ann, tablet);
}

async function checkNewGeneration(world, spoil) {
  const cast = await withDishonestMember(world), { ann, bob, group, forger } = cast;
  const { generation } = await forger.view();
  await spoil(forger, cast);
  await world.delivered(await ann.say(group), bob);
  assert.equal((await forger.view()).generation, generation + 1);
  await checkAlive(world, cast);
}

export const garbage_commit = (world) => checkNewGeneration(world, (forger) => forger.commitGarbage());

export const reinit = (world) => checkNewGeneration(world, (forger) => forger.reinitialize());

/** Too deep for `JSON.stringify` and `structuredClone`, although `JSON.parse` accepts it. */
const NESTED = "[".repeat(40_000) + "]".repeat(40_000);

export const nested_proofs = (world) =>
  checkNewGeneration(world, async (forger) => {
    const { proof } = await forger.self();
    await forger.renew(`{"absent":{"by":"${proof.signature_key}","signature":"AA","users":${NESTED}}}`);
  });

export async function odd_proofs(world) {
  for (
    const proofs of ["not JSON", "null", '{"devices":[null,7],"invite":[],"absent":true}', `{"devices":${NESTED}}`]
  ) {
    const cast = await withDishonestMember(world);
    await cast.forger.renew(proofs);
    await checkAlive(world, cast);
  }
}

export async function pending_proposal(world) {
  const cast = await withDishonestMember(world), { ann, bob, group, forger } = cast, own = forger.ownGroup();
  const { message } = await world.tools.mls.propose(own, { type: "remove", leafIndex: own.epochState.leafIndex });
  const before = await forger.view();
  const { seq } = await forger.post(await forger.envelope(message, new Uint8Array(128)));
  await world.until(() => ann.events.message.some((each) => each.seq === seq));
  await world.delivered(await ann.say(group), bob);
  const after = await forger.view();
  assert.ok(after.generation === before.generation && after.epoch > before.epoch, "the proposal was not committed");
  await checkAlive(world, cast);
}

export async function odd_payloads(world) {
  const changes = [{ content: {} }, { files: [null, 7], mentions: 7 }, { timestamp: {}, expires_in_ms: "soon" }];
  for (const change of changes) {
    const { ann, bob, eve, group, forger } = await withDishonestMember(world);
    const payload = { kind: "message", client_message_id: "odd", timestamp: 1, message_type: "text", content: "odd" };
    world.ledger.add({
      kind: "message",
      author: eve,
      conversation: group.id,
      content: "odd",
      readers: group.readers(eve),
    });
    await forger.post(await forger.seal(forger.ownGroup(), { ...payload, ...change }), "odd");
    await world.delivered(await bob.say(group), ann);
    assert.equal((await ann.history(group)).filter(({ text }) => text.startsWith("note")).length, 2);
    await ann.search(group);
    world.ledger.writings = world.ledger.writings.filter(({ content }) => content !== "odd");
  }
}

export async function member_evicts_everybody(world) {
  const [ann, bob, cat, eve] = await world.users("ann", "bob", "cat", "eve");
  const group = await world.group(ann, bob, cat, eve), honest = [ann, bob, cat];
  eve.close();
  await new Forger(world, group, eve).evict({ remove: honest.map(({ user_id }) => user_id) });
  await world.attempt(() => group.remove(ann, eve));
  await world.settle();
  // No device can tell which of Eve's removals were honest, so each user has to let the others in.
  for (const { chat: { encryption } } of honest) {
    const { waiting } = await encryption.conversation(group.id);
    if (waiting.length) await encryption.admit(group.id, waiting);
    await world.settle();
  }
  for (const sender of honest) await world.delivered(await sender.say(group), ...honest.filter((d) => d !== sender));
}

export async function reader_left_out_starts_no_generation(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob, eve);
  const forger = new Forger(world, group, eve), { generation } = await forger.view();
  await forger.evict({});
  await bob.chat.encryption.conversation(group.id);
  assert.equal((await forger.view()).generation, generation);
  await world.delivered(await bob.say(group), ann);
}

/** Ann follows a commit whose decisions have a false signature, and Bob skips it. Each then waits for the other. */
export async function leaving_does_not_end_a_deadlock(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob, eve);
  await world.settle();
  for (const device of [ann, bob, eve]) device.close();
  const { mls } = world.tools, forger = new Forger(world, group, eve), self = await forger.self();
  let state = forger.ownGroup();
  const decide = async (decisions, isEvicted, damage) => {
    const remove = mls.roster(state).filter(isEvicted).map((leaf) => leaf.leafIndex);
    const { proof, authenticatedData } = await forger.sign(self, decisions);
    const result = await mls.createCommit(state, { accept: () => true, remove, authenticatedData });
    await forger.commit(result, { decisions: { ...proof, ...damage } });
    state = result.next;
    return proof;
  };
  const isOf = ({ device }) => (leaf) => String(leaf.signatureKey) === String(device.identity);
  const { signature } = await decide({ remove: [bob.user_id] }, isOf(await new Forger(world, group, bob).self()));
  await decide({ admit: [bob.user_id], remove: [ann.user_id] }, (leaf) => !isOf(self)(leaf), { signature });
  await eve.line.call("DELETE", `/v1/groups/${group.id}/members/${eve.user_id}`);
  for (const device of [ann, bob]) await device.open();
  await world.settle();
  for (const device of [ann, bob]) await assert.rejects(device.say(group), { code: "not_admitted" });

  await bob.chat.groups.leave(group.id);
  await world.settle();
  await group.add(ann, bob);
  await world.delivered(await ann.say(group), bob);
  await world.delivered(await bob.say(group), ann);
}
