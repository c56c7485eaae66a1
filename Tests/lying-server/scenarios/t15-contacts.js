// T15: a contact's replaced key does not return unasked.

import assert from "node:assert/strict";
import { isolate } from "../branches.js";
import { isLookup, linked, listingAs, listingOf, pendingOf, refusal } from "../shortcuts.js";

/** Bob signs out a stolen device. `listing` has the key that it had, and `packages` its key package. */
async function signOutStolen(world, ann, bob, before = () => {}) {
  const stolen = await linked(world, bob, "stolen"), listing = await listingOf(bob, bob);
  listing.devices = listing.devices.filter(({ device_id }) => device_id === stolen.device_id);
  const packages = await ann.line.call("POST", "/v1/encryption/key-packages", {
    devices: [{ user_id: bob.user_id, device_id: stolen.device_id }],
  });
  await before(stolen);
  stolen.close();
  await bob.chat.account.revoke(stolen.device_id);
  await world.settle();
  return { stolen, listing, packages };
}

async function assertNoReturn(world, device, bob, direct, { stolen, listing, packages }) {
  bob.close();
  device.line.liar = {
    alter: listingAs(bob.user_id, listing),
    request: ({ site, body }) =>
      site === "POST /v1/encryption/key-packages" && body.includes(stolen.device_id) && Response.json(packages),
  };
  await device.open();
  const { error } = await world.attempt(() => device.say(direct));
  const isAdded = world.wire.commits.at(-1).proofs.includes(listing.devices[0].signature_key);
  const { notices } = await device.chat.encryption.conversation(direct.place(device));
  assert.ok(
    device.vault().get("pin " + bob.user_id).key !== listing.account_key,
    `Bob's replaced key is pinned; stolen device added: ${isAdded}; send error: ${error?.code}; notices: ${
      notices.map(({ kind }) => kind)
    }`,
  );
}

/** Ann sees Bob's second key while it is held, then his third, which she accepts. */
export async function held_key_returns_after_its_successor(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const pin = () => ann.vault().get("pin " + bob.user_id);
  await ann.verify(bob);
  await bob.chat.encryption.replaceKeys();
  await assert.rejects(ann.say(direct), { code: "keys_changed" });
  const second = pin().offered, theft = await signOutStolen(world, ann, bob);
  assert.equal(second, theft.listing.account_key);
  const { number } = await ann.chat.encryption.safetyNumber(bob.user_id);
  await ann.chat.encryption.verify(bob.user_id, number, false);
  await world.delivered(await ann.say(direct), bob);
  assert.equal(pin().key, (await listingOf(bob, bob)).account_key);
  await assertNoReturn(world, ann, bob, direct, theft);
}

/** Ann's laptop has pinned only Bob's second key, but has read his signed word that the first is retired. */
export async function retired_key_returns_on_a_later_device(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const early = await bob.say(direct);
  await world.delivered(early, ann);
  const theft = await signOutStolen(world, ann, bob);
  await world.delivered(await bob.say(direct), ann);
  const laptop = await linked(world, ann, "laptop");
  await world.delivered(await laptop.say(direct), bob);
  assert.ok((await laptop.history(direct)).some(({ content }) => content === early.content));
  ann.close();
  await assertNoReturn(world, laptop, bob, direct, theft);
}

/** Ann is away while Bob has his second key. She reads that it is retired while the third is held, and accepts that. */
export async function key_retired_under_a_held_key_returns(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  await ann.verify(bob);
  await world.settle();
  ann.close();
  await bob.chat.encryption.replaceKeys();
  await bob.say(direct);
  const theft = await signOutStolen(world, ann, bob);
  await bob.say(direct);
  await ann.open();
  await world.settle();
  const { number } = await ann.chat.encryption.safetyNumber(bob.user_id);
  await ann.chat.encryption.verify(bob.user_id, number, false);
  await world.delivered(await ann.say(direct), bob);
  await ann.history(direct);
  await assertNoReturn(world, ann, bob, direct, theft);
}

/** Bob's first commit to Ann names his retired key, before she has a pin for him. */
export async function key_retired_before_the_first_pin_returns(world) {
  const [ann, bob] = await world.users("ann", "bob"), theft = await signOutStolen(world, ann, bob);
  const direct = await world.directChat(bob, ann);
  assert.ok(world.wire.commits.some(({ proofs }) => proofs.includes(theft.listing.account_key)), "setup: stated");
  await world.delivered(await ann.say(direct), bob);
  await assertNoReturn(world, ann, bob, direct, theft);
}

/** The laptop knows that Bob's first key is retired. The phone, from which the server hides that, then verifies it. */
export async function verification_elsewhere_brings_back_a_retired_key(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const code = await ann.chat.encryption.recoveryCode();
  const theft = await signOutStolen(world, ann, bob, () => ann.close()), laptop = world.device("laptop");
  await bob.say(direct);
  await laptop.open({ recovery_code: code });
  await world.settle();
  await world.delivered(await laptop.say(direct), bob);
  assert.ok(laptop.vault().get("former keys " + bob.user_id), "setup");
  ann.line.liar = {
    alter: listingAs(bob.user_id, theft.listing),
    route: (frame, deliver) => void (frame.conversation_id === direct.id || deliver(frame)),
    request: ({ path }) => path.includes(direct.id) && Response.json({ error: { code: "forbidden" } }, { status: 403 }),
  };
  await ann.open();
  await ann.verify(bob);
  await world.settle();
  ann.close();
  await assertNoReturn(world, laptop, bob, direct, theft);
}

/** The phone verified Bob's second key. The server withholds that from the laptop until it has seen and held the third. */
export async function late_verification_brings_back_a_key_while_its_successor_is_held(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const laptop = await linked(world, ann, "laptop");
  await laptop.verify(bob);
  await world.delivered(await laptop.say(direct), bob);
  laptop.close();
  await bob.chat.encryption.replaceKeys();
  await world.settle();
  await ann.verify(bob);
  await world.delivered(await ann.say(direct), bob);
  await world.settle();
  ann.close();
  world.clock.skipped += 3_600_000;
  const theft = await signOutStolen(world, ann, bob);
  await bob.say(direct);
  laptop.line.liar.alter = (site, statement) => void (isLookup(site) && (statement.records = []));
  await laptop.open();
  await world.settle();
  await assert.rejects(laptop.say(direct), { code: "keys_changed" });
  const third = (await listingOf(bob, bob)).account_key;
  assert.equal(laptop.vault().get("pin " + bob.user_id).offered, third, "setup: held");
  const stated = laptop.vault().get("former keys " + bob.user_id)?.find(({ account }) => account === third);
  assert.ok(stated?.former_keys.includes(theft.listing.account_key), "setup: stated");
  await assertNoReturn(world, laptop, bob, direct, theft);
}

const PACKAGES = "POST /v1/encryption/key-packages";

async function lieAboutStolen(world, ann, bob) {
  const stolen = await linked(world, bob, "stolen"), listing = await listingOf(bob, bob);
  listing.devices = listing.devices.filter(({ device_id }) => device_id === stolen.device_id);
  const packages = await ann.line.call("POST", "/v1/encryption/key-packages", {
    devices: [{ user_id: bob.user_id, device_id: stolen.device_id }],
  });
  stolen.close();
  await bob.chat.account.revoke(stolen.device_id);
  await world.settle();
  const liar = {
    alter: listingAs(bob.user_id, listing),
    request: ({ site, body }) => site === PACKAGES && body.includes(stolen.device_id) && Response.json(packages),
  };
  return { listing, liar };
}

/** The laptop has read under Bob's third key that his second is retired. Ann accepts the third on her phone. */
export async function acceptance_elsewhere_forgets_retired_keys(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const laptop = await linked(world, ann, "laptop");
  await laptop.verify(bob);
  await world.delivered(await laptop.say(direct), bob);
  await ann.chat.encryption.safetyNumber(bob.user_id);
  ann.close(), laptop.close();
  await bob.chat.encryption.replaceKeys();
  await bob.say(direct);
  const { listing, liar } = await lieAboutStolen(world, ann, bob), third = (await listingOf(bob, bob)).account_key;
  await bob.say(direct);
  await laptop.open();
  await world.settle();
  const pin = () => laptop.vault().get("pin " + bob.user_id);
  assert.equal(pin().offered, third, "setup: held");
  const stated = laptop.vault().get("former keys " + bob.user_id).find(({ account }) => account === third);
  assert.ok(stated.former_keys.includes(listing.account_key), "setup: stated");
  laptop.close();
  await ann.open();
  await world.settle();
  await ann.chat.encryption.verify(bob.user_id, (await ann.chat.encryption.safetyNumber(bob.user_id)).number, false);
  await world.settle();
  ann.close(), bob.close();
  laptop.line.liar = liar;
  await laptop.open();
  const { error } = await world.attempt(() => laptop.say(direct));
  const isAdded = world.wire.commits.at(-1).proofs.includes(listing.devices[0].signature_key);
  assert.ok(
    pin().key !== listing.account_key,
    `Bob's replaced key is pinned; stolen device added: ${isAdded}; send error: ${error?.code}`,
  );
}

/** The laptop holds Bob's second key. The phone, from which the server hides that, then verifies the first, stolen one. */
export async function verification_elsewhere_ends_the_hold_on_a_later_key(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const laptop = await linked(world, ann, "laptop");
  await laptop.verify(bob);
  await world.delivered(await laptop.say(direct), bob);
  ann.close();
  const { listing, liar } = await lieAboutStolen(world, ann, bob);
  await bob.say(direct);
  await assert.rejects(laptop.say(direct), { code: "keys_changed" });
  laptop.close(), bob.close();
  world.clock.skipped += 60_000;
  ann.line.liar = {
    alter: liar.alter,
    route: (frame, deliver) => void (frame.conversation_id === direct.id || deliver(frame)),
    request: ({ path }) => path.includes(direct.id) && refusal("forbidden", 403),
  };
  await ann.open();
  await ann.verify(bob);
  await world.settle();
  ann.close();
  laptop.line.liar = liar;
  await laptop.open();
  await world.attempt(() => laptop.say(direct));
  const { key, offered } = laptop.vault().get("pin " + bob.user_id);
  const isAdded = world.wire.commits.at(-1).proofs.includes(listing.devices[0].signature_key);
  assert.ok(key !== listing.account_key || offered, `the replaced key counts again; stolen device added: ${isAdded}`);
}

export async function relisted_key_then_verification(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const laptop = await linked(world, ann, "laptop");
  await laptop.verify(bob);
  await world.delivered(await laptop.say(direct), bob);
  ann.close();
  const { listing, liar } = await lieAboutStolen(world, ann, bob);
  await bob.say(direct);
  await assert.rejects(laptop.say(direct), { code: "keys_changed" });
  bob.close();
  laptop.line.liar = liar;
  await laptop.open();
  await assert.rejects(laptop.say(direct), { code: "keys_changed" });
  assert.equal(laptop.vault().get("pin " + bob.user_id).offered, listing.account_key, "setup: relisted and held");
  laptop.close();
  world.clock.skipped += 60_000;
  ann.line.liar = {
    alter: liar.alter,
    route: (frame, deliver) => void (frame.conversation_id === direct.id || deliver(frame)),
    request: ({ path }) => path.includes(direct.id) && refusal("forbidden", 403),
  };
  await ann.open();
  await ann.verify(bob);
  await world.settle();
  ann.close();
  laptop.line.liar = liar;
  await laptop.open();
  const { error } = await world.attempt(() => laptop.say(direct));
  const { notices } = await laptop.chat.encryption.conversation(direct.place(laptop));
  const { key, offered } = laptop.vault().get("pin " + bob.user_id);
  const isAdded = world.wire.commits.at(-1).proofs.includes(listing.devices[0].signature_key);
  assert.ok(
    key !== listing.account_key || offered,
    `the replaced key counts again; stolen device added: ${isAdded}; send error: ${error?.code}; notices: ${
      notices.map((n) => n.kind + (n.pending ? "!" : ""))
    }`,
  );
}

const report = async (device, room, bob) => {
  const { notices } = await device.chat.encryption.conversation(room.place(device));
  const { verified } = await device.chat.encryption.safetyNumber(bob.user_id);
  return `verified: ${verified}; notices: [${notices.map((n) => n.kind + (n.pending ? "!" : ""))}]`;
};

/** The laptop holds Bob's third key, which names the second as retired. The phone is then shown only the second. */
export async function retired_under_held_key_accepted_later(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const laptop = await linked(world, ann, "laptop");
  await laptop.verify(bob);
  await world.delivered(await laptop.say(direct), bob);
  await ann.chat.encryption.safetyNumber(bob.user_id);
  ann.close(), laptop.close();
  await bob.chat.encryption.replaceKeys();
  await bob.say(direct);
  const { listing, liar } = await lieAboutStolen(world, ann, bob), third = (await listingOf(bob, bob)).account_key;
  await bob.say(direct);
  await laptop.open();
  await world.settle();
  const pin = () => laptop.vault().get("pin " + bob.user_id);
  assert.equal(pin().offered, third, "setup: held");
  const stated = laptop.vault().get("former keys " + bob.user_id).find(({ account }) => account === third);
  assert.ok(stated.former_keys.includes(listing.account_key), "setup: stated");
  laptop.close(), bob.close();
  world.clock.skipped += 60_000;
  ann.line.liar = {
    alter: liar.alter,
    route: (frame, deliver) => void (frame.conversation_id === direct.id || deliver(frame)),
    request: ({ path }) => path.includes(direct.id) && refusal("forbidden", 403),
  };
  await ann.open();
  await ann.chat.encryption.verify(bob.user_id, (await ann.chat.encryption.safetyNumber(bob.user_id)).number, false);
  await world.settle();
  ann.close();
  // The node checks that a message names the real devices.
  const real = (await listingOf(bob, bob)).devices.filter(({ device_id }) => device_id !== "martlet-standby");
  const devices = [...real, ...listing.devices];
  laptop.line.liar = { ...liar, alter: listingAs(bob.user_id, { ...listing, devices }) };
  await laptop.open();
  const { error } = await world.attempt(() => laptop.say(direct));
  const isAdded = world.wire.commits.at(-1).proofs.includes(listing.devices[0].signature_key);
  assert.ok(
    pin().key !== listing.account_key || pin().offered,
    `Bob's replaced key counts; stolen device added: ${isAdded}; send error: ${error?.code}; ${await report(
      laptop,
      direct,
      bob,
    )}`,
  );
}

/** Ann holds Bob's third key, which names the second as retired. She accepts his fourth. The server lists the second. */
export async function outdated_key_is_listed(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const pin = () => ann.vault().get("pin " + bob.user_id);
  await ann.verify(bob);
  await world.settle();
  ann.close();
  await bob.chat.encryption.replaceKeys();
  await bob.say(direct);
  const stolen = await linked(world, bob, "stolen"), listing = await listingOf(bob, bob);
  listing.devices = listing.devices.filter(({ device_id }) => device_id === stolen.device_id);
  const packages = await ann.line.call("POST", "/v1/encryption/key-packages", {
    devices: [{ user_id: bob.user_id, device_id: stolen.device_id }],
  });
  stolen.close();
  await bob.chat.account.revoke(stolen.device_id);
  await bob.say(direct);
  await ann.open();
  await world.settle();
  const third = (await listingOf(bob, bob)).account_key;
  assert.equal(pin().offered, third, "setup: held");
  const stated = ann.vault().get("former keys " + bob.user_id).find(({ account }) => account === third);
  assert.ok(stated.former_keys.includes(listing.account_key), "setup: stated");
  // The server drops Bob's next commit, so Ann gets no statement by the fourth key.
  await isolate(world, bob, direct);
  await world.attempt(() => bob.chat.encryption.replaceKeys());
  const fourth = await listingOf(bob, bob);
  bob.close();
  assert.notEqual(fourth.account_key, third, "setup: replaced");
  await ann.chat.encryption.verify(bob.user_id, (await ann.chat.encryption.safetyNumber(bob.user_id)).number, false);
  assert.equal(pin().key, fourth.account_key, "setup: accepted");
  const real = fourth.devices.filter(({ device_id }) => device_id !== "martlet-standby");
  ann.line.liar = {
    alter: listingAs(bob.user_id, { ...listing, devices: [...real, ...listing.devices] }),
    request: ({ site, body }) =>
      site === "POST /v1/encryption/key-packages" && body.includes(stolen.device_id) && Response.json(packages),
  };
  await ann.open();
  const { error } = await world.attempt(() => ann.say(direct));
  const isAdded = world.wire.commits.at(-1).proofs.includes(listing.devices[0].signature_key);
  assert.ok(
    pin().key !== listing.account_key || pin().offered,
    `the retired key is pinned; stolen device added: ${isAdded}; error: ${error?.code}; notices [${pendingOf(ann)}]`,
  );
}
