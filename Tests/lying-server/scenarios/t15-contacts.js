// T15: a contact's replaced key does not return unasked.

import assert from "node:assert/strict";
import { linked, listingAs, listingOf } from "../shortcuts.js";

/** Bob signs out a stolen device. `listing` has the key that it had, and `packages` its key package. */
async function signOutStolen(world, ann, bob) {
  const stolen = await linked(world, bob, "stolen"), listing = await listingOf(bob, bob);
  listing.devices = listing.devices.filter(({ device_id }) => device_id === stolen.device_id);
  const packages = await ann.line.call("POST", "/v1/encryption/key-packages", {
    devices: [{ user_id: bob.user_id, device_id: stolen.device_id }],
  });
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
