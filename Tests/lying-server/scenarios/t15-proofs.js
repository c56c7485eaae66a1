// T15: what a device knows of earlier secrets outlasts a thief's lists.

import assert from "node:assert/strict";
import { derive, haveSameSecret, isLookup, linked, listingAgain, listingOf, secretOf } from "../shortcuts.js";

const inventedKeys = ({ tools }) =>
  Array.from({ length: 200 }, () => tools.encode(crypto.getRandomValues(new Uint8Array(32))));

/** Ann has signed a stolen device out. `listing` and `oldCode` are from before. */
async function afterTheft(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const stolen = await linked(world, ann, "stolen");
  const listing = await listingOf(ann, ann), oldCode = await ann.chat.encryption.recoveryCode();
  stolen.close();
  await ann.chat.account.revoke(stolen.device_id);
  return { ann, bob, direct, stolen, listing, oldCode };
}

/** The server lists the stolen secret's key, and Ann uses her old code or a passkey's old copy. */
async function rollBack(world, device, { listing, oldCode }) {
  device.line.liar = { request: listingAgain(listing) };
  await device.open();
  await world.attempt(() => device.chat.encryption.restore(oldCode));
}

export async function filled_backup_erases_proof_of_an_earlier_replacement(world) {
  const scene = await afterTheft(world), { ann, stolen } = scene;
  const laptop = await linked(world, ann, "laptop"), second = await linked(world, ann, "second");
  assert.equal(laptop.vault().get("identity").earlier.length, 1, "the laptop has no proof of the replacement");
  second.close();
  const key = await derive(world, secretOf(second), "archive", ann), { account_key } = await listingOf(ann, ann);
  const backup = await world.tools.sealRecord(key, "backup", inventedKeys(world));
  await second.line.call("PUT", "/v1/users/me/account-key", { account_key, backup });
  await laptop.open();
  laptop.close();
  const { recovery_code } = await ann.chat.account.revoke(second.device_id);
  await laptop.open();
  await laptop.chat.encryption.restore(recovery_code);
  await rollBack(world, laptop, scene);
  assert.ok(!haveSameSecret(laptop, stolen), "the laptop has gone back to the first of three secrets");
}

export async function filled_marker_erases_proof_of_a_replacement(world) {
  const scene = await afterTheft(world), { ann, stolen, oldCode } = scene, { encode, sealRecord } = world.tools;
  const laptop = await linked(world, ann, "laptop");
  assert.equal(laptop.vault().get("identity").earlier.length, 1, "the laptop has no proof of the replacement");
  const [key, id] = await Promise.all(["archive", "marker"].map((each) => derive(world, secretOf(stolen), each, ann)));
  const marker = { id: encode(id), data: await sealRecord(key, "marker", inventedKeys(world)) };
  laptop.line.liar = {
    request: ({ site, body }) => isLookup(site) && body.includes(marker.id) && Response.json({ records: [marker] }),
    alter(_, statement) {
      for (const each of [statement, ...statement.users ?? []]) delete each.backup;
    },
  };
  // The server withholds the history, so Ann tries her old code.
  await world.attempt(() => laptop.chat.encryption.restore(oldCode));
  await rollBack(world, laptop, scene);
  assert.ok(!haveSameSecret(laptop, stolen), "the laptop has taken the stolen secret");
}

/** The server is honest, and is restored from a backup with the earlier key. The phone that replaced that is lost. */
export async function secret_confirmed_after_a_restore_loses_the_history(world) {
  const [ann] = await world.users("ann");
  const tablet = await linked(world, ann, "tablet"), old = await linked(world, ann, "old");
  const { account_key, backup } = await listingOf(ann, ann);
  const first = world.tools.encode(await derive(world, secretOf(ann), "archive", ann));
  old.close();
  await ann.chat.account.revoke(old.device_id);
  const { begins } = await world.until(() => tablet.chat.encryption.newSecret());
  ann.close(), tablet.close();
  const replaces = (await listingOf(ann, ann)).account_key;
  await ann.line.call("PUT", "/v1/users/me/account-key", { account_key, replaces, backup });
  await tablet.open();
  await tablet.chat.encryption.confirmSecret(begins);
  const laptop = await linked(world, tablet, "laptop");
  assert.ok(haveSameSecret(laptop, ann));
  assert.ok(laptop.vault().get("identity").earlier.includes(first), "later devices cannot open the earlier archive");
}
