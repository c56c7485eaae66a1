// T15: a stale directory makes no device mistake the order of its account's secrets.

import assert from "node:assert/strict";
import { derive, haveSameSecret, isLookup, linked, listingAgain, listingOf, refusal, secretOf } from "../shortcuts.js";

/** Ann signs a stolen device out while her tablet is closed. `listing` is her entry from before. */
async function missedSignOut(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const tablet = await linked(world, ann, "tablet"), stolen = await linked(world, ann, "stolen");
  const listing = await listingOf(ann, ann);
  tablet.close(), stolen.close();
  const { recovery_code: code } = await ann.chat.account.revoke(stolen.device_id);
  return { ann, bob, direct, tablet, stolen, listing, code };
}

export async function new_archive_key_is_sealed_under_the_stolen_secret(world) {
  const { ann, bob, direct, tablet, stolen, listing } = await missedSignOut(world);
  const { decode, openBlock, openRecord } = world.tools, backups = [], shown = Promise.withResolvers();
  // An unknown key locks the tablet without proof of a replacement, so Ann unlocks it from her phone.
  const unknown = listingAgain({ ...listing, account_key: (await listingOf(ann, bob)).account_key });
  tablet.line.liar.request = (request) => isLookup(request.site) ? Response.json({ records: [] }) : unknown(request);
  await tablet.open();
  assert.equal(tablet.status, "locked");
  const unlocking = world.attempt(() => tablet.chat.encryption.requestKeys((...codes) => shown.resolve(codes)));
  const [code, confirmation] = await shown.promise;
  tablet.line.liar.request = (request) => {
    if (request.path.endsWith("/account-key")) backups.push(JSON.parse(request.body).backup);
    return listingAgain(listing)(request);
  };
  await tablet.chat.encryption.status();
  await ann.chat.account.approve(code, { confirmation });
  await unlocking;
  tablet.close();

  const before = new Set(ann.bodyKeys().keys());
  await world.delivered(await bob.say(direct), ann);
  await world.clock.pass(60_000);
  const later = [...ann.bodyKeys().keys()].filter((id) => !before.has(id)), opened = [];
  const stolenKey = await derive(world, secretOf(stolen), "archive", ann);
  for (const backup of backups) {
    for (const key of (await openRecord([stolenKey], "backup", backup) ?? []).map(decode)) {
      for (const record of world.wire.records) {
        const value = await openRecord([key], record.id, record.data);
        if (value?.sender) opened.push(record.id);
        if (Array.isArray(value)) opened.push(...(await openBlock(key, record, 0)).map(({ id }) => id));
      }
    }
  }
  assert.ok(later.length);
  assert.ok(!later.some((id) => opened.includes(id)), "the thief has the key of a message from after the sign-out");
}

export async function current_code_is_refused_after_one_stale_listing(world) {
  const { ann, tablet, listing, code } = await missedSignOut(world);
  tablet.line.liar.request = listingAgain(listing);
  await tablet.open();
  await world.attempt(() => tablet.chat.encryption.restore(code));
  tablet.line.liar = {};
  await tablet.open();
  const { error } = await world.attempt(() => tablet.chat.encryption.restore(code));
  assert.ok(haveSameSecret(tablet, ann), `the tablet is ${tablet.status}, and refuses the code: ${error?.code}`);
}

export async function forged_backup_erases_proof_of_a_replacement(world) {
  const [ann] = await world.users("ann"), stolen = await linked(world, ann, "stolen");
  const { encode, sealRecord } = world.tools;
  const listing = await listingOf(ann, ann), oldCode = await ann.chat.encryption.recoveryCode();
  stolen.close();
  await ann.chat.account.revoke(stolen.device_id);
  const laptop = await linked(world, ann, "laptop");
  assert.equal(laptop.vault().get("identity").earlier.length, 1, "the laptop has no proof of the replacement");
  const invented = Array.from({ length: 200 }, () => encode(crypto.getRandomValues(new Uint8Array(32))));
  const backup = await sealRecord(await derive(world, secretOf(stolen), "archive", ann), "backup", invented);
  laptop.line.liar.request = listingAgain({ ...await listingOf(ann, ann), backup });
  await laptop.open();
  laptop.line.liar.request = listingAgain(listing);
  await laptop.open();
  // A passkey's old copy takes the same path.
  await world.attempt(() => laptop.chat.encryption.restore(oldCode));
  assert.ok(!haveSameSecret(laptop, stolen), "the laptop has taken the stolen secret");
}

/** The server is honest, and is restored from a backup with the earlier key. The phone that replaced that is lost. */
export async function later_device_is_stuck_after_a_restore(world) {
  const [ann] = await world.users("ann");
  const { account_key, backup } = await listingOf(ann, ann), oldCode = await ann.chat.encryption.recoveryCode();
  const code = await ann.chat.encryption.replaceKeys(), laptop = await linked(world, ann, "laptop");
  ann.close(), laptop.close();
  const replaces = (await listingOf(ann, ann)).account_key;
  await ann.line.call("PUT", "/v1/users/me/account-key", { account_key, replaces, backup });
  await laptop.open();
  for (const each of [code, oldCode]) await world.attempt(() => laptop.chat.encryption.restore(each));
  assert.equal(await laptop.chat.encryption.status(), "ready");
}

/** The IDs of the body keys that these archive keys open. */
async function openedWith({ tools: { openBlock, openRecord }, wire }, keys) {
  const opened = [];
  for (const key of keys) {
    for (const record of wire.records) {
      const value = await openRecord([key], record.id, record.data);
      if (value?.sender) opened.push(record.id);
      if (Array.isArray(value)) opened.push(...(await openBlock(key, record, 0)).map(({ id }) => id));
    }
  }
  return opened;
}

/** The server lists the stolen secret's key to the laptop, where Ann uses her old code or a passkey's old copy. */
async function rollBack(world, { phone, laptop, stolen, bob, direct, listing, oldCode }) {
  const { decode, openRecord } = world.tools, backups = [];
  laptop.line.liar = {
    request(request) {
      if (request.path.endsWith("/account-key")) backups.push(JSON.parse(request.body).backup);
      return listingAgain(listing)(request);
    },
  };
  await laptop.open();
  await world.attempt(() => laptop.chat.encryption.restore(oldCode));
  laptop.close();

  const before = new Set(phone.bodyKeys().keys());
  await world.delivered(await bob.say(direct), phone);
  await world.clock.pass(60_000);
  const later = [...phone.bodyKeys().keys()].filter((id) => !before.has(id));
  const stolenKey = await derive(world, secretOf(stolen), "archive", phone);
  const lists = await Promise.all(backups.map((backup) => openRecord([stolenKey], "backup", backup)));
  const opened = await openedWith(world, lists.flatMap((list) => list ?? []).map(decode));
  assert.ok(later.length);
  assert.ok(!later.some((id) => opened.includes(id)), "the thief has the key of a new message to the phone");
}

async function beforeTheft(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const listing = await listingOf(ann, ann), oldCode = await ann.chat.encryption.recoveryCode();
  return { ann, bob, direct, listing, oldCode };
}

export async function rollback_seals_the_present_archive_key_under_the_stolen_secret(world) {
  const scene = await beforeTheft(world), { ann } = scene, stolen = await linked(world, ann, "stolen");
  stolen.close();
  await ann.chat.account.revoke(stolen.device_id);
  const laptop = world.device("laptop");
  laptop.line.liar.alter = (_, statement) => {
    for (const each of [statement, ...statement.users ?? []]) delete each.backup;
  };
  await laptop.link(ann);
  await world.settle();
  assert.ok(haveSameSecret(laptop, ann));
  await rollBack(world, { ...scene, phone: ann, laptop, stolen });
}

/** The only device is stolen, and Ann chooses "I have none of these" on a new phone. */
export async function old_code_after_a_reset_gives_away_the_present_archive_key(world) {
  const scene = await beforeTheft(world), { ann: stolen } = scene, phone = world.device("phone");
  await new Promise((resolve, reject) => {
    phone.open({ link: ({ code }) => void stolen.chat.account.approve(code).catch(reject) }).then(resolve, reject);
  });
  stolen.close();
  await phone.chat.encryption.replaceKeys();
  await phone.chat.account.revoke(stolen.device_id);
  const laptop = await linked(world, phone, "laptop");
  await rollBack(world, { ...scene, phone, laptop, stolen });
}

export async function refused_publication_keeps_a_retired_secret_in_use(world) {
  const { ann, bob, direct } = await beforeTheft(world);
  const tablet = await linked(world, ann, "tablet"), stolen = await linked(world, ann, "stolen");
  stolen.close();
  await world.delivered(await bob.say(direct), tablet);
  tablet.line.liar.request = ({ site }) => /^PUT .*key-packages$/.test(site) && refusal("forbidden", 403);
  await ann.chat.account.revoke(stolen.device_id);
  const saved = () => tablet.vault().get("identity");
  assert.ok(await world.until(() => saved().retired), "the tablet has no proof of the replacement");
  await world.clock.pass(60_000);
  assert.ok(!saved().proof, "the tablet is still unlocked with the stolen secret");
}

export async function full_list_drops_proof_of_a_later_replacement(world) {
  const [ann] = await world.users("ann"), tablet = await linked(world, ann, "tablet");
  const { encode, sealRecord } = world.tools;
  const invented = Array.from({ length: 200 }, () => encode(crypto.getRandomValues(new Uint8Array(32))));
  const backup = await sealRecord(await derive(world, secretOf(ann), "archive", ann), "backup", invented);
  tablet.line.liar.request = listingAgain({ ...await listingOf(ann, ann), backup });
  await tablet.open();
  tablet.close();
  const skippedCode = await ann.chat.encryption.replaceKeys(), skipped = await listingOf(ann, ann);
  const code = await ann.chat.encryption.replaceKeys();
  tablet.line.liar = {};
  await tablet.open();
  await tablet.chat.encryption.restore(code);
  tablet.line.liar.request = listingAgain(skipped);
  await tablet.open();
  await world.attempt(() => tablet.chat.encryption.restore(skippedCode));
  assert.ok(haveSameSecret(tablet, ann), "the tablet has gone back to a replaced secret");
}
