// T15: the server's time reorders no choices, and extends no wait.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { DirectChat } from "../rooms.js";
import { isLookup, linked, listingAs, listingOf, pendingOf } from "../shortcuts.js";

const HOUR = 3_600_000, DAY = 86_400_000;
const deliveredSeq = async ({ line }, { id }) =>
  (await line.call("GET", `/v1/conversations/${id}/encryption/range`)).delivered_seq;
const shifted = (ms) => (site, frame) => void (site === "frame welcome" && (frame.server_time += ms));

/** Bob's first key is a thief's now. Ann's tablet verifies his second while the server's time is an hour behind. */
export async function backdated_verification_loses_to_an_older_one(world) {
  const [ann, bob] = await world.users("ann", "bob"), tablet = await linked(world, ann, "tablet");
  await ann.verify(bob);
  const first = await ann.chat.encryption.safetyNumber(bob.user_id), listing = await listingOf(ann, bob);
  ann.close();
  await bob.chat.encryption.replaceKeys();
  const past = shifted(-HOUR);
  tablet.line.liar = {
    alter: (site, statement) => void (past(site, statement), isLookup(site) && (statement.records = [])),
    request: ({ site }) => site === "POST /v1/users/me/archive" && Response.json({ records: [] }),
  };
  await tablet.open();
  await tablet.verify(bob);
  const second = await tablet.chat.encryption.safetyNumber(bob.user_id);
  assert.ok(second.verified && second.number !== first.number, "setup");
  tablet.line.liar = { alter: listingAs(bob.user_id, listing) };
  await tablet.open();
  const shown = await tablet.chat.encryption.safetyNumber(bob.user_id);
  const direct = new DirectChat(world.sdk, () => [tablet, bob]);
  const { error } = await world.attempt(async () => (await tablet.encrypt(direct), await tablet.say(direct)));
  const used = tablet.vault().get("epoch " + direct.id)?.roster?.users.get(bob.user_id) === listing.account_key;
  assert.ok(
    !(shown.verified && shown.number === first.number),
    `the replaced key is verified again; send: ${error?.code ?? "ok"}; in the group: ${used}; pending: [${
      pendingOf(tablet)
    }]`,
  );
}

/** The server's time is ten years ahead for one connection. */
export async function postdated_choice_of_a_thief_wins(world) {
  const [ann] = await world.users("ann"), stolen = await linked(world, ann, "stolen");
  await stolen.chat.encryption.preference("previews", { isOn: true, at: Date.now() + 3_650 * DAY });
  stolen.close();
  ann.line.liar.alter = shifted(3_650 * DAY);
  await ann.open();
  await ann.chat.encryption.preference("previews");
  ann.line.liar = {};
  await ann.open();
  await ann.chat.account.revoke(stolen.device_id);
  const latest = await ann.chat.encryption.preference("previews", { isOn: false, at: Date.now() });
  assert.equal(latest.isOn, false, "the thief's choice outranks Ann's later one");
}

async function withSpoiler(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob, eve);
  const forger = new Forger(world, group, eve);
  eve.close();
  const { message } = JSON.parse(await forger.seal(forger.ownGroup(), {}));
  const spoil = async () =>
    forger.post(await forger.envelope(world.tools.decode(message), crypto.getRandomValues(new Uint8Array(40))));
  return { ann, bob, eve, group, spoil };
}

/** The server's time was a year ahead when the gap was first asked for. */
export async function postdated_gap_outlasts_its_month(world) {
  const { ann, bob, group, spoil } = await withSpoiler(world);
  bob.line.liar.alter = shifted(365 * DAY);
  await bob.open();
  await spoil();
  const writing = await ann.say(group);
  await world.clock.pass(3_000);
  bob.line.liar.alter = shifted(60 * DAY);
  await bob.open();
  bob.chat.read((await bob.history(group))[0]);
  await world.clock.pass(5_000);
  assert.equal(await deliveredSeq(bob, group), writing.sent.seq);
}
