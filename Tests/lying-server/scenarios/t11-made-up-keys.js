// T11 and T15: a key that a thief or the server has brought in counts no further than the user has decided.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { linked, listingAs, listingOf, refusal } from "../shortcuts.js";

const PACKAGES = "POST /v1/encryption/key-packages";

const hiding = (room) => ({
  route: (frame, deliver) => void (frame.conversation_id === room.id || deliver(frame)),
  request: ({ path }) => path.includes(room.id) && refusal("forbidden", 403),
});

const noticesOf = async (device, room) =>
  (await device.chat.encryption.conversation(room.place(device))).notices.map((n) => n.kind + (n.pending ? "!" : ""));

/** Bob signs out a stolen device. `liar` lists its key again. The node checks that a message names the real devices. */
async function theft(world, ann, bob, before = () => {}) {
  const stolen = await linked(world, bob, "stolen"), listing = await listingOf(bob, bob);
  listing.devices = listing.devices.filter(({ device_id }) => device_id === stolen.device_id);
  const packages = await ann.line.call("POST", "/v1/encryption/key-packages", {
    devices: [{ user_id: bob.user_id, device_id: stolen.device_id }],
  });
  await before(stolen, listing);
  stolen.close();
  await bob.chat.account.revoke(stolen.device_id);
  await world.settle();
  const next = await listingOf(bob, bob),
    real = next.devices.filter(({ device_id }) => device_id !== "martlet-standby");
  const liar = () => ({
    alter: listingAs(bob.user_id, { ...listing, devices: [...real, ...listing.devices] }),
    request: ({ site, body }) => site === PACKAGES && body.includes(stolen.device_id) && Response.json(packages),
  });
  return { listing, liar, next: next.account_key };
}

/** As retired_under_held_key_accepted_later, but the laptop is shown the retired key before the phone accepts it. */
export async function outdated_key_is_offered_then_accepted_elsewhere(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const laptop = await linked(world, ann, "laptop"), pin = () => laptop.vault().get("pin " + bob.user_id);
  await laptop.verify(bob);
  await world.delivered(await laptop.say(direct), bob);
  await ann.chat.encryption.safetyNumber(bob.user_id);
  ann.close(), laptop.close();
  await bob.chat.encryption.replaceKeys();
  await bob.say(direct);
  const { listing, liar, next } = await theft(world, ann, bob);
  await bob.say(direct);
  await laptop.open();
  await world.settle();
  assert.equal(pin().offered, next, "setup: held");
  const stated = laptop.vault().get("former keys " + bob.user_id).find(({ account }) => account === next);
  assert.ok(stated.former_keys.includes(listing.account_key), "setup: stated");
  bob.close();
  laptop.line.liar = liar();
  await laptop.open();
  await assert.rejects(laptop.say(direct), { code: "keys_changed" });
  assert.equal(pin().offered, listing.account_key, "setup: relisted");
  laptop.close();
  world.clock.skipped += 60_000;
  ann.line.liar = { ...hiding(direct), alter: liar().alter };
  await ann.open();
  await ann.chat.encryption.verify(bob.user_id, (await ann.chat.encryption.safetyNumber(bob.user_id)).number, false);
  await world.settle();
  ann.close();
  await laptop.open();
  const { error } = await world.attempt(() => laptop.say(direct));
  const isAdded = world.wire.commits.at(-1).proofs.includes(listing.devices[0].signature_key);
  assert.ok(
    pin().key !== listing.account_key || pin().offered,
    `the retired key counts; stolen device added: ${isAdded}; encrypted in that epoch: ${
      isSealed(world)
    }; send error: ${error?.code}; notices ${await noticesOf(laptop, direct)}`,
  );
}

/** Under the stolen key, the thief names Bob's next key as a former one. Ann then holds it, and the server goes back. */
async function poisoned(world, isPoisoned) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const group = await world.group(ann, bob), pin = () => ann.vault().get("pin " + bob.user_id);
  let state, thief;
  const { listing, liar, next } = await theft(world, ann, bob, async (stolen) => {
    await world.delivered(await stolen.say(group), ann, bob);
    const forger = new Forger(world, group, stolen);
    state = forger.ownGroup(), thief = await forger.self();
    bob.line.liar = hiding(group);
    ann.close();
  });
  if (isPoisoned) {
    const poster = new Forger(world, group, bob);
    const { proof, authenticatedData } = await poster.sign(thief, { former_keys: [next] });
    const result = await world.tools.mls.createCommit(state, { accept: () => true, authenticatedData });
    await poster.commit(result, { decisions: proof });
  }
  ann.line.liar = { ...hiding(direct), alter: liar().alter };
  await ann.open();
  await ann.chat.encryption.conversation(group.id);
  await world.settle();
  assert.equal(pin().key, listing.account_key, "setup: old pin");
  ann.line.liar = {};
  await ann.open();
  const writing = await bob.say(direct);
  assert.ok(await world.until(() => ann.received(writing)), "setup: Bob's message under the new key");
  assert.equal(pin().offered ?? pin().key, next, "setup: seen");
  const stated = ann.vault().get("former keys " + bob.user_id).find(({ account }) => account === next);
  assert.ok(stated.former_keys.includes(listing.account_key), "setup: Bob has stated that the old key is retired");
  await ann.chat.encryption.acknowledge(direct.place(ann));
  bob.close();
  ann.line.liar = liar();
  await ann.open();
  const { error } = await world.attempt(() => ann.say(direct));
  const isAdded = world.wire.commits.at(-1).proofs.includes(listing.devices[0].signature_key);
  assert.ok(
    pin().key !== listing.account_key || pin().offered,
    `the stolen key counts again; stolen device added: ${isAdded}; encrypted in that epoch: ${
      isSealed(world)
    }; send error: ${error?.code}; notices ${await noticesOf(ann, direct)}`,
  );
}

export const thief_names_the_next_key_as_former = (world) => poisoned(world, true);

/** The server writes as Ann under a made-up key, and lists that key until she resets encryption. */
export async function reset_adopts_a_made_up_own_key(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const real = (await listingOf(ann, ann)).account_key, content = "forged in Ann's name";
  bob.close();
  const forger = new Forger(world, direct, ann), invented = await forger.invent(ann.user_id);
  const { message_id } = await forger.say(await forger.join(invented), content);
  const shown = async () => (await ann.chat.history(direct.place(ann))).find((each) => each.message_id === message_id);
  await world.settle();
  const before = await shown();
  assert.equal(before.unverified, "keys_changed", "setup: marked");
  await ann.chat.encryption.acknowledge(direct.place(ann));
  let isLying = true;
  ann.line.liar = {
    alter: (site, statement) =>
      isLying && listingAs(ann.user_id, { account_key: invented.proof.account_key })(site, statement),
    async request({ path, body, method }) {
      if (!isLying || method !== "PUT" || !path.endsWith("/account-key")) return;
      isLying = false;
      return Response.json(await ann.line.call("PUT", path, { ...JSON.parse(body), replaces: real }));
    },
  };
  await ann.open();
  assert.equal(ann.status, "locked", "setup: locked");
  await ann.chat.encryption.replaceKeys();
  await ann.open();
  await world.settle();
  const after = await shown();
  assert.ok(
    after.unreadable || after.unverified || after.before_key_change,
    `the forgery has no mark: ${JSON.stringify({ ...after, sender: undefined })}; notices ${await noticesOf(
      ann,
      direct,
    )}`,
  );
}

/** A thief accepts a made-up key for Bob, whom Ann has verified. She signs the thief out, so the key is held again. */
export async function key_held_again_still_decides(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(ann, bob);
  const { mls } = world.tools, stolen = await linked(world, ann, "stolen");
  await ann.verify(bob);
  await ann.setTimer(group, 86_400_000);
  await world.settle();
  bob.close();
  const forger = new Forger(world, group, bob), invented = await forger.invent(bob.user_id), { proof } = invented;
  const alter = listingAs(bob.user_id, { account_key: proof.account_key, devices: [proof] });
  stolen.line.liar.alter = ann.line.liar.alter = alter;
  world.clock.skipped += 60_000;
  await stolen.verify(bob);
  await world.settle();
  stolen.close();
  await ann.chat.encryption.safetyNumber(bob.user_id);
  assert.equal(ann.vault().get("pin " + bob.user_id).key, proof.account_key, "setup: borrowed");
  assert.ok((await ann.chat.account.revoke(stolen.device_id)).recovery_code);
  await ann.open();
  await assert.rejects(ann.say(group), { code: "keys_changed" }, "setup: held again");
  const timer = () => ann.vault().get("admissions " + group.id).timer;
  assert.equal(timer(), 86_400_000, "setup: timer");
  const state = await forger.join(invented), at = Date.now() + 600_000;
  const { proof: decisions, authenticatedData } = await forger.sign(invented, { timer: 0, timer_at: at, at });
  const result = await mls.createCommit(state, { accept: () => true, authenticatedData });
  await forger.commit(result, { decisions });
  const sent = await world.attempt(() => forger.say(result.next, "forged in Bob's name"));
  await world.settle();
  const message = (await ann.chat.history(group.id)).find((each) => each.message_id === sent.value?.message_id);
  const notices = await noticesOf(ann, group);
  ann.line.liar = {};
  await ann.open();
  await world.attempt(() => ann.verify(bob));
  await ann.chat.encryption.conversation(group.id);
  assert.ok(
    timer() === 86_400_000 && (!message || message.unreadable || message.unverified),
    `timer after Ann has verified Bob's real key again: ${timer()}; message "${message?.content}" mark: ${message?.unverified} (${sent.error}); notices ${notices}`,
  );
}

/** Whether the last message on the wire is for the epoch that the last commit has started. */
function isSealed({ wire: { commits, envelopes } }) {
  return `${envelopes.at(-1).epoch === commits.at(-1).epoch + 1} (${envelopes.at(-1).epoch}/${commits.at(-1).epoch})`;
}

/** Honest: after several held keys and an acceptance, Bob's next key is taken with a notice on both devices. */
export async function honest_keys_after_held_ones(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const laptop = await linked(world, ann, "laptop");
  await ann.verify(bob), await laptop.verify(bob);
  for (let i = 0; i < 2; i++) {
    await bob.chat.encryption.replaceKeys();
    await bob.say(direct);
    await world.settle();
  }
  await ann.chat.encryption.verify(bob.user_id, (await ann.chat.encryption.safetyNumber(bob.user_id)).number, false);
  await world.settle();
  for (const device of [ann, laptop]) await world.delivered(await device.say(direct), bob);
  await bob.chat.encryption.replaceKeys();
  await world.delivered(await bob.say(direct), ann, laptop);
  for (const device of [ann, laptop]) await world.delivered(await device.say(direct), bob);
}
