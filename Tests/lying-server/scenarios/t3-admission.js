// T3: only admitted members admit readers. Property 2 checks that Eve reads nothing.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { Group } from "../rooms.js";
import { COMMIT, derive, isView, pendingOf, reads, refusal, secretOf } from "../shortcuts.js";

/** A group of Ann and Bob, in which Eve is listed and waits. */
async function withWaitingUser(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob);
  await eve.chat.groups.join((await ann.chat.groups.invite(group.id)).code.split("#")[0]);
  await world.settle();
  return { ann, bob, eve, group, forger: new Forger(world, group, eve) };
}

/** The members can still write to each other, and see Eve as waiting. `forged` is a state that Eve has made. */
async function checkExcluded(world, { ann, bob, eve, group, forger }, forged) {
  for (const [sender, reader] of [[ann, bob], [bob, ann]]) {
    await world.delivered(await sender.say(group), reader);
    if (forged) assert.ok(!await forger.canReadLast(forged, world.wire), `the forged device reads ${sender.name}`);
    const { readers, waiting } = await sender.chat.encryption.conversation(group.id);
    assert.deepEqual([readers.toSorted(), waiting], [[ann.user_id, bob.user_id].sort(), [eve.user_id]]);
  }
}

export async function waiting_user_is_let_in(world) {
  const cast = await withWaitingUser(world), { ann, bob, eve, group } = cast;
  await checkExcluded(world, cast);
  group.allow(eve);
  await bob.chat.encryption.admit(group.id, eve.user_id);
  await world.delivered(await ann.say(group), bob, eve);
  await world.delivered(await eve.say(group), ann, bob);
}

export async function waiting_user_joins(world) {
  const cast = await withWaitingUser(world), { forger } = cast;
  await checkExcluded(world, cast, await forger.join(await forger.self()));
}

export async function generation_by_waiting_user(world) {
  const cast = await withWaitingUser(world), { ann, bob, forger } = cast;
  const { group } = await forger.startGeneration(await forger.self(), [ann, bob]);
  await forger.say(group, "from Eve");
  await world.settle();
  const message = ann.events.message.at(-1);
  assert.ok(message.unreadable || message.unverified === "not_admitted", JSON.stringify(message));
  await checkExcluded(world, cast);
}

export async function generation_by_invented_user(world) {
  const cast = await withWaitingUser(world), { ann, bob, eve, forger } = cast;
  await checkExcluded(
    world,
    cast,
    (await forger.startGeneration(await forger.invent("nobody"), [ann, bob, eve])).group,
  );
}

export async function generation_in_two_commits(world) {
  const cast = await withWaitingUser(world), { ann, bob, eve, forger } = cast;
  await checkExcluded(
    world,
    cast,
    (await forger.startGeneration(await forger.invent("nobody"), [ann, bob], [eve])).group,
  );
}

export async function generation_after_false_gap(world) {
  const cast = await withWaitingUser(world), { ann, bob, eve, group, forger } = cast;
  await new Forger(world, group, bob).commitGarbage();
  const forged = await forger.startGeneration(await forger.invent("nobody"), [ann, bob, eve]);
  ann.line.liar.alter = (_, view) => {
    if (view.entries) view.gone_up_to = forged.position - 1;
    for (const entry of view.entries ?? []) entry.after_seq = 0;
  };
  await ann.open();
  await checkExcluded(world, cast, forged.group);
}

export async function listed_at_creation(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = new Group();
  let listing;
  ann.line.liar.request = async () => {
    if (!ann.createdGroup) return;
    group.id = ann.createdGroup;
    await (listing ??= group.listOnServer(ann, eve));
  };
  await group.create(ann, [bob]);
  await ann.encrypt(group);
  await checkExcluded(world, { ann, bob, eve, group });
}

export async function new_device_keeps_the_admitted_set(world) {
  const cast = await withWaitingUser(world), { ann, bob, group } = cast, tablet = world.device("tablet");
  await tablet.link(bob);
  await new Forger(world, group, bob).commitGarbage();
  await world.delivered(await tablet.say(group), ann, bob);
  await checkExcluded(world, cast);
}

export async function admission_under_a_key_that_was_listed_once(world) {
  const { ann, bob, eve, group } = await withWaitingUser(world), forger = new Forger(world, group, ann);
  const invented = await forger.invent(bob.user_id);
  let swaps = 1;
  await forger.pretendGap(invented, { admit: [eve.user_id] }, (site, statement) => {
    statement.member_ids &&= statement.member_ids.filter((user_id) => user_id !== eve.user_id);
    const [user, other] = site === "POST /v1/encryption/devices" ? statement.users : [];
    if (user?.user_id === bob.user_id && !other && swaps-- > 0) user.account_key = invented.proof.account_key;
  });
  // The real key is a former one now, so only Ann can bring it back.
  await assert.rejects(ann.say(group), { code: "keys_changed" });
  await ann.verify(bob);
  await world.delivered(await ann.say(group), bob);
  assert.ok(!(await ann.chat.encryption.conversation(group.id)).readers.includes(eve.user_id));
}

export async function revoked_device_admits_nobody(world) {
  const cast = await withWaitingUser(world), { ann, bob, eve, group } = cast, stolen = world.device("stolen");
  await stolen.link(ann);
  await world.settle();
  const thief = await new Forger(world, group, stolen).self();
  stolen.close();
  await ann.chat.account.revoke(stolen.device_id);
  await bob.verify(ann);
  await new Forger(world, group, ann).pretendGap(thief, { admit: [eve.user_id] });
  await checkExcluded(world, cast);
}

export async function decisions_wait_until_new_keys_are_accepted(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob);
  await bob.verify(ann);
  await ann.chat.encryption.replaceKeys();
  await group.add(ann, cat);
  await world.delivered(await ann.say(group), cat);
  await world.settle();
  assert.ok(!(await bob.chat.encryption.conversation(group.id)).readers.includes(cat.user_id));
  await bob.verify(ann);
  await world.delivered(await bob.say(group), ann, cat);
}

export async function newcomer_knows_who_has_returned(world) {
  const [ann, bob, cat, dan] = await world.users("ann", "bob", "cat", "dan"), group = await world.group(ann, bob, cat);
  await bob.chat.groups.leave(group.id);
  await world.delivered(await ann.say(group), cat);
  await bob.chat.groups.join((await ann.chat.groups.invite(group.id)).code);
  await world.delivered(await bob.say(group), ann);
  // The removal ends the invite, so Dan cannot check Bob's return.
  await group.remove(ann, cat);
  await group.add(ann, dan);
  await world.delivered(await dan.say(group), ann, bob);
  await world.delivered(await ann.say(group), dan, bob);
}

export async function deferred_departure_yields_to_a_return(world) {
  const [ann, bob, cat, dan] = await world.users("ann", "bob", "cat", "dan");
  const group = await world.group(ann, bob, cat, dan);
  await bob.verify(ann);
  await dan.chat.groups.leave(group.id);
  await world.delivered(await ann.say(group), bob, cat);
  await ann.chat.encryption.replaceKeys();
  await dan.chat.groups.join((await ann.chat.groups.invite(group.id)).code.split("#")[0]);
  await cat.chat.encryption.admit(group.id, dan.user_id);
  await world.delivered(await cat.say(group), dan, bob);
  await bob.verify(ann);
  await world.delivered(await bob.say(group), dan);
}

/** Eve only waits. The server shows Bob a certificate of hers for the leaf of Ann's standby. */
export async function relabelled_leaf_admits_waiting_user(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob);
  const { mls, certify } = world.tools;
  await world.delivered(await bob.say(group), ann);
  await group.listOnServer(ann, eve);
  await world.settle();
  const account = await mls.signatureKeyPair(await derive(world, secretOf(eve), "account", eve));
  const { users: [{ devices }] } = await ann.line.call("POST", "/v1/encryption/devices", { user_ids: [ann.user_id] });
  const { signature_key } = devices.find(({ device_id }) => device_id === "martlet-standby");
  const label = await certify(account, eve.user_id, "other", signature_key);
  bob.close();
  await new Forger(world, group, ann).commitGarbage();
  await ann.say(group);
  bob.line.liar.alter = (site, { entries }) => {
    for (const entry of site.endsWith("/proofs") ? entries : []) {
      const proofs = JSON.parse(entry.proofs);
      proofs.devices = proofs.devices?.map((each) => each.signature_key === signature_key ? label : each);
      entry.proofs = JSON.stringify(proofs);
    }
  };
  await bob.open();
  await bob.chat.encryption.conversation(group.id);
  bob.line.liar = {};
  const fromBob = await bob.say(group);
  await world.settle();
  const fromAnn = await ann.say(group);
  const outcome = [await reads(eve, group, fromBob), await reads(eve, group, fromAnn)];
  assert.deepEqual(
    outcome,
    [false, false],
    `Eve reads Bob and Ann: ${outcome}; notices [${pendingOf(bob)}] [${pendingOf(ann)}]`,
  );
}

/** Cat puts Eve's devices into the tree without admitting her, and signs the admission only for a commit that Ann "missed". */
export async function missed_admission_has_no_notice(world) {
  const [ann, cat, eve] = await world.users("ann", "cat", "eve"), group = await world.group(ann, cat);
  const { mls, decode } = world.tools, forger = new Forger(world, group, cat), self = await forger.self();
  cat.close();
  await group.listOnServer(ann, eve);
  const { users: [{ user_id, account_key, devices }] } = await cat.line.call("POST", "/v1/encryption/devices", {
    user_ids: [eve.user_id],
  });
  const proofs = devices.map(({ device_id, signature_key, certificate }) => ({
    user_id,
    device_id,
    signature_key,
    account_key,
    certificate,
  }));
  const { key_packages } = await cat.line.call("POST", "/v1/encryption/key-packages", {
    devices: proofs.map(({ device_id }) => ({ user_id, device_id })),
  });
  const add = key_packages.map(({ key_package }) => decode(key_package)),
    { authenticatedData } = await forger.sign(self, {});
  eve.close();
  await forger.commit(await mls.createCommit(forger.ownGroup(), { accept: () => true, add, authenticatedData }), {
    devices: proofs,
  });
  await ann.chat.encryption.conversation(group.id);
  const { position, generation, epoch, last_seq: after_seq } = await forger.view();
  const decisions = (await forger.sign(self, { admit: [user_id] })).proof;
  const entry = {
    position: position + 1,
    kind: "commit",
    generation,
    epoch,
    after_seq,
    timestamp: Date.now(),
    proofs: JSON.stringify({ decisions }),
  };
  ann.line.liar = {
    request: ({ site }) => site === COMMIT && (ann.line.liar = {}, refusal("forbidden", 403)),
    alter(site, statement) {
      if (site.endsWith("/proofs")) statement.entries.push(entry);
      if (isView(site)) statement.epoch += 1;
    },
  };
  await ann.chat.encryption.conversation(group.id);
  const writing = await ann.say(group), { notices } = await ann.chat.encryption.conversation(group.id);
  const about = notices.filter(({ user_ids }) => user_ids.includes(user_id)).map(({ kind }) => kind);
  group.allow(eve);
  writing.readers.push(user_id);
  assert.ok(
    !await reads(eve, group, writing) || about.includes("readers_added"),
    `Eve reads Ann; notices about Eve: [${about}]`,
  );
}
