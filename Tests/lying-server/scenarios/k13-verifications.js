// K13: a wrong date neither brings an old verification back nor outranks later choices.

import assert from "node:assert/strict";
import { DirectChat } from "../rooms.js";
import { isLookup, linked, listingAs, listingOf, pendingOf } from "../shortcuts.js";

const DAY = 86_400_000;

/** As backdated_verification_loses_to_an_older_one, but the server's time is true, and the phone's date is two days ahead. */
export async function fast_clock_revives_a_replaced_key(world) {
  const [ann, bob] = await world.users("ann", "bob"), tablet = await linked(world, ann, "tablet");
  ann.dateError = 2 * DAY;
  await ann.verify(bob);
  const first = await ann.chat.encryption.safetyNumber(bob.user_id), listing = await listingOf(ann, bob);
  ann.close();
  await bob.chat.encryption.replaceKeys();
  tablet.line.liar = {
    alter: (site, statement) => void (isLookup(site) && (statement.records = [])),
    request: ({ site }) => site === "POST /v1/users/me/archive" && Response.json({ records: [] }),
  };
  await tablet.open();
  await tablet.verify(bob);
  const second = await tablet.chat.encryption.safetyNumber(bob.user_id);
  assert.ok(second.verified && second.number !== first.number, "setup");
  tablet.line.liar = { alter: listingAs(bob.user_id, listing) };
  await tablet.open();
  const shown = await tablet.chat.encryption.safetyNumber(bob.user_id),
    direct = new DirectChat(world.sdk, () => [tablet, bob]);
  const { error } = await world.attempt(async () => (await tablet.encrypt(direct), await tablet.say(direct)));
  const used = tablet.vault().get("epoch " + direct.id)?.roster?.users.get(bob.user_id) === listing.account_key;
  assert.ok(
    !(shown.verified && shown.number === first.number),
    `the replaced key is verified again; send: ${error?.code ?? "ok"}; in the group: ${used}; pending: [${
      pendingOf(tablet)
    }]`,
  );
}

/** Honest. The phone's year was wrong once. After that has been corrected, Ann verifies Bob's new key there. */
export async function corrected_clock_still_loses_verifications(world) {
  const [ann, bob] = await world.users("ann", "bob"), tablet = await linked(world, ann, "tablet");
  ann.dateError = 365 * DAY;
  await ann.verify(bob);
  ann.dateError = 0;
  await bob.chat.encryption.replaceKeys();
  await ann.open();
  await ann.verify(bob);
  await world.settle();
  const days = Math.round((ann.vault().get("pin " + bob.user_id).decidedAt - Date.now()) / DAY);
  assert.ok(
    (await tablet.chat.encryption.safetyNumber(bob.user_id)).verified,
    `the second verification is ${days} days ahead`,
  );
}

/** Honest server. The thief dates a choice six days ahead, and is signed out. */
export async function thiefs_choice_outlasts_the_sign_out(world) {
  const [ann] = await world.users("ann"), stolen = await linked(world, ann, "stolen");
  await stolen.chat.encryption.preference("previews", { isOn: true, at: Date.now() + 6 * DAY });
  stolen.close();
  await ann.chat.encryption.preference("previews");
  await ann.chat.account.revoke(stolen.device_id);
  const latest = await ann.chat.encryption.preference("previews", { isOn: false, at: Date.now() });
  assert.equal(latest.isOn, false, "the thief's choice outranks Ann's later one");
}
