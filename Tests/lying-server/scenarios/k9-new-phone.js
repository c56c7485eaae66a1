// K9: with an honest server, changes of keys and failed sign-outs leave groups and accounts as they should be.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { linked, refusal, secretOf, stateOf } from "../shortcuts.js";

const DAY = 86_400_000;

export async function two_sign_outs_lose_an_admission(world) {
  const [ann, bob, dan] = await world.users("ann", "bob", "dan"), group = await world.group(bob, ann);
  const old = [await linked(world, bob, "phone"), await linked(world, bob, "tablet")];
  await ann.verify(bob);
  for (const device of old) device.close();
  await bob.chat.account.revoke(old[0].device_id);
  await group.add(bob, dan);
  await world.delivered(await bob.say(group), dan);
  await world.settle();
  await bob.chat.account.revoke(old[1].device_id);
  await world.delivered(await bob.say(group), dan);
  await world.settle();
  await ann.verify(bob);
  await world.settle();
  await world.delivered(await ann.say(group), bob, dan);
}

export async function two_sign_outs_lose_a_return(world) {
  const [ann, bob, dan] = await world.users("ann", "bob", "dan"), group = await world.group(bob, ann, dan);
  const old = [await linked(world, bob, "phone"), await linked(world, bob, "tablet")];
  await ann.verify(bob);
  await group.remove(bob, dan);
  await world.delivered(await bob.say(group), ann);
  for (const device of old) device.close();
  await bob.chat.account.revoke(old[0].device_id);
  await group.add(bob, dan);
  await world.delivered(await bob.say(group), dan);
  await world.settle();
  await bob.chat.account.revoke(old[1].device_id);
  await world.delivered(await bob.say(group), dan);
  await world.settle();
  await ann.verify(bob);
  await world.settle();
  const first = await ann.say(group);
  await world.delivered(first, bob);
  assert.ok(stateOf(bob, group).members.has(dan.user_id), "Ann's device has removed Dan for everybody");
  await world.delivered(first, dan);
}

export async function two_new_phones_split_settings(world) {
  const [ann, bob, dan] = await world.users("ann", "bob", "dan"), group = await world.group(ann, bob);
  const newPhone = async (device, reader) => {
    await device.chat.encryption.replaceKeys();
    await world.settle();
    await world.delivered(await device.say(group), reader);
  };
  await ann.setTimer(group, DAY);
  await newPhone(ann, bob);
  await ann.setTimer(group, 0);
  await ann.chat.groups.change(group.id, { settings: { history: "all" } });
  await newPhone(ann, bob);
  for (const { readers } of world.ledger.writings) readers.push(dan.user_id);
  await group.add(ann, dan);
  await world.delivered(await ann.say(group), dan);
  const show = () =>
    [ann, bob, dan].map((each) =>
      `${each.name} timer=${stateOf(each, group).timer} history=${stateOf(each, group).history}`
    ).join(", ");
  const first = show(), agreed = stateOf(dan, group).timer === 0;
  await newPhone(dan, bob);
  await world.settle();
  const { sent } = await ann.say(group);
  assert.ok(
    agreed,
    `${first}; after Dan's new phone: ${show()}; Ann's message: ${sent.expires_in_ms} ${sent.expires_at}`,
  );
}

/** The server is honest. Ann is away while Bob changes his phone twice. */
export async function return_under_a_key_that_was_never_met(world) {
  const [ann, bob, dan] = await world.users("ann", "bob", "dan"), group = await world.group(bob, ann, dan);
  await group.remove(bob, dan);
  await world.delivered(await bob.say(group), ann);
  ann.close();
  const second = await linked(world, bob, "second");
  bob.close();
  await second.chat.account.revoke(bob.device_id);
  await group.add(second, dan);
  await world.delivered(await second.say(group), dan);
  const third = await linked(world, second, "third");
  second.close();
  await third.chat.account.revoke(second.device_id);
  await world.delivered(await third.say(group), dan);
  await ann.open();
  await world.settle();
  const writing = await ann.say(group);
  await world.delivered(writing, third);
  assert.ok(stateOf(third, group).members.has(dan.user_id), "Ann's device has removed Dan for everybody");
  await world.delivered(writing, dan);
}

/** The server is honest. Ann opens the group after Bob's second change of keys, before his device has come to it. */
export async function held_return_is_lost_before_the_next_key_signs(world) {
  const [ann, bob, dan] = await world.users("ann", "bob", "dan"), group = await world.group(bob, ann, dan);
  const direct = await world.directChat(bob, ann);
  const old = [await linked(world, bob, "phone"), await linked(world, bob, "tablet")];
  await ann.verify(bob);
  await group.remove(bob, dan);
  await world.delivered(await bob.say(group), ann);
  for (const device of old) device.close();
  await bob.chat.account.revoke(old[0].device_id);
  await group.add(bob, dan);
  await world.delivered(await bob.say(group), dan);
  await world.settle();
  bob.line.liar.request = ({ path }) => path.includes(group.id) && refusal("unavailable", 503);
  await world.attempt(() => bob.chat.account.revoke(old[1].device_id));
  await ann.chat.encryption.conversation(direct.place(ann));
  await ann.chat.encryption.conversation(group.id);
  bob.line.liar = {};
  await world.delivered(await bob.say(group), dan);
  await world.settle();
  await ann.verify(bob);
  await world.settle();
  const writing = await ann.say(group);
  await world.delivered(writing, bob);
  assert.ok(stateOf(bob, group).members.has(dan.user_id), "Ann's device has removed Dan for everybody");
  await world.delivered(writing, dan);
}

/** The server is honest, but fails once. */
export async function sign_out_repeated_elsewhere_resets_the_account(world) {
  const [ann] = await world.users("ann"), old = await linked(world, ann, "old");
  const laptop = await linked(world, ann, "laptop");
  old.close();
  laptop.line.liar.request = ({ method }) => method === "DELETE" && refusal("unavailable", 503);
  await world.attempt(() => laptop.chat.account.revoke(old.device_id));
  laptop.close();
  const { recovery_code } = await ann.chat.account.revoke(old.device_id), secret = secretOf(ann);
  assert.ok(recovery_code);
  laptop.line.liar = {};
  await laptop.open();
  await world.settle();
  await ann.open();
  assert.deepEqual([ann.status, secretOf(ann)], ["ready", secret], "the phone is locked, and its new code is void");
}

/** The server is honest, but fails once. The archive keeps the first parcel that the tablet is left. */
export async function failed_sign_out_blocks_the_next_offer(world) {
  const [ann] = await world.users("ann"), old = await linked(world, ann, "old");
  const tablet = await linked(world, ann, "tablet"), laptop = await linked(world, ann, "laptop");
  old.close(), tablet.close(), ann.close();
  laptop.line.liar.request = ({ path }) => path.endsWith("/account-key") && refusal("unavailable", 503);
  await assert.rejects(laptop.chat.account.revoke(old.device_id));
  laptop.close();
  await ann.open();
  assert.ok((await ann.chat.account.revoke(old.device_id)).recovery_code);
  await tablet.open();
  await world.settle();
  assert.ok(await tablet.chat.encryption.newSecret(), "the tablet is offered nothing, and is " + tablet.status);
}

/** The server is honest, but fails once. */
export async function overtaken_secret_resets_the_account(world) {
  const [ann] = await world.users("ann"), old = await linked(world, ann, "old");
  const laptop = await linked(world, ann, "laptop");
  old.close();
  laptop.line.liar.request = ({ path }) => path.endsWith("/account-key") && refusal("unavailable", 503);
  await assert.rejects(laptop.chat.account.revoke(old.device_id));
  laptop.close();
  await ann.chat.encryption.replaceKeys();
  const secret = secretOf(ann);
  laptop.line.liar = {};
  await laptop.open();
  await world.settle();
  await ann.open();
  assert.deepEqual([ann.status, secretOf(ann)], ["ready", secret], "the phone is locked, and its new code is void");
}

/** The server is honest, but fails once. */
export async function unlocking_after_a_failed_sign_out_locks_the_others(world) {
  const [ann] = await world.users("ann"), old = await linked(world, ann, "old");
  const laptop = await linked(world, ann, "laptop");
  old.close();
  laptop.line.liar.request = ({ method }) => method === "DELETE" && refusal("unavailable", 503);
  await assert.rejects(laptop.chat.account.revoke(old.device_id));
  laptop.close();
  await ann.chat.account.revoke(old.device_id);
  const code = await ann.chat.encryption.replaceKeys(), secret = secretOf(ann);
  laptop.line.liar = {};
  await laptop.open();
  await laptop.chat.encryption.restore(code);
  await world.settle();
  await ann.open();
  const outcome = [ann.status, await ann.chat.encryption.newSecret(), String(secretOf(laptop)) === String(secret)];
  assert.deepEqual(outcome, ["ready", undefined, true], "status, offer, whether the code holds: " + outcome);
}

/** Ann answers Bob's request for a missed message, and replaces her secret before he takes the answer. */
export async function share_is_taken_after_its_giver_has_new_keys(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const missed = await ann.say(direct), phone = world.device("phone");
  bob.close();
  const hideNotes = (site, statement) => void (site.endsWith("/me/notes") && (statement.notes = []));
  phone.line.liar.alter = hideNotes;
  await phone.open({ link: ({ qr_code }) => bob.line.call("POST", `/v1/links/${qr_code.split("#")[0]}/approve`) });
  await phone.chat.encryption.replaceKeys();
  await phone.chat.history(direct.place(phone));
  const { id } = await world.until(async () =>
    (await ann.chat.encryption.conversation(direct.place(ann))).share_requests[0]
  );
  await ann.chat.encryption.answerShareRequest(direct.place(ann), id, true);
  await world.settle();
  await ann.chat.encryption.replaceKeys();
  await phone.chat.encryption.conversation(direct.place(phone));
  phone.line.liar.alter = undefined;
  await phone.open();
  const shown = await world.until(async () =>
    (await phone.chat.history(direct.place(phone))).find(({ content }) => content === missed.content)
  );
  assert.deepEqual([!!shown, shown?.unverified], [true, undefined]);
}

/** The server is honest. Bob admits Dan under a key that he replaces, and Eve joins later. */
export async function newcomer_follows_two_replacements(world) {
  const [ann, bob, dan, eve] = await world.users("ann", "bob", "dan", "eve"), group = await world.group(bob, ann);
  await bob.chat.encryption.replaceKeys();
  await group.add(bob, dan);
  await world.delivered(await bob.say(group), dan);
  await bob.chat.encryption.replaceKeys();
  await world.delivered(await bob.say(group), dan);
  await group.add(bob, eve);
  await world.delivered(await bob.say(group), eve);
  await world.delivered(await eve.say(group), ann, bob, dan);
}

/** Ann's laptop knows the stolen key only from what Bob has stated in another chat. */
export async function key_retired_in_another_chat(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const group = await world.group(ann, bob), stolen = await linked(world, bob, "stolen");
  await world.delivered(await stolen.say(group), ann, bob);
  const thief = await new Forger(world, group, stolen).self();
  stolen.close();
  bob.line.liar = {
    route: (frame, deliver) => void (frame.conversation_id === group.id || deliver(frame)),
    request: ({ path }) => path.includes(group.id) && refusal("forbidden", 403),
  };
  assert.ok((await bob.chat.account.revoke(stolen.device_id)).recovery_code, "setup");
  await world.delivered(await bob.say(direct), ann);
  const laptop = await linked(world, ann, "laptop");
  await laptop.say(direct), await laptop.verify(bob), await laptop.say(group);
  const { account_key } = thief.proof, vault = laptop.vault();
  assert.ok(
    vault.get("former keys " + bob.user_id)?.some((each) => each.former_keys.includes(account_key)),
    "setup: stated",
  );
  assert.ok(!vault.get("pin " + bob.user_id).former?.includes(account_key), "setup: never pinned");
  const forger = new Forger(world, group, bob), readers = group.readers(bob);
  world.ledger.add({ kind: "message", author: bob, conversation: group.id, content: "by the thief", readers });
  const state = await forger.join(thief), { message_id } = await forger.say(state, "by the thief");
  await world.settle();
  const shown = (await laptop.chat.history(group.id)).find((each) => each.message_id === message_id);
  assert.ok(shown.unverified && !shown.before_key_change, JSON.stringify(shown));
  await laptop.say(group);
  assert.ok(!await forger.canReadLast(state, world.wire), "the thief reads on");
}

/** The server is honest. Ann has not acknowledged Bob's new keys when he joins her new group by its link. */
export async function history_follows_a_link_after_new_keys(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), direct = await world.directChat(ann, bob);
  await bob.chat.encryption.replaceKeys();
  await world.delivered(await bob.say(direct), ann);
  const group = await world.group(ann, cat);
  await ann.chat.groups.change(group.id, { settings: { history: "all" } });
  group.allow(bob);
  const { content } = await ann.say(group);
  for (const each of world.ledger.writings) if (each.conversation === group.id) each.readers.push(bob.user_id);
  await bob.chat.groups.join((await ann.chat.groups.invite(group.id)).code);
  assert.ok(await world.until(async () => (await bob.chat.history(group.id)).some((each) => each.content === content)));
  assert.deepEqual((await ann.chat.encryption.conversation(group.id)).share_requests, []);
}

/** The next lists of conversations are as during a failover, when a node cannot tell which chats are encrypted. */
function failOver(device, lists) {
  // The catch-up waits for the same partition.
  device.line.liar.route = (frame, deliver) => frame.conversation_id || deliver(frame);
  device.line.liar.alter = (site, page) => {
    if (site !== "GET /v1/conversations" || lists-- <= 0) return;
    for (const row of page.conversations) delete row.encrypted;
    page.partial = true;
  };
}

/** Bob has a password and a group with Ann. */
async function withPassword(world) {
  const [ann] = await world.users("ann"), bob = world.device("bob"), password = "correct horse battery";
  await bob.open({ name: "bob", password });
  return { ann, bob, group: await world.group(ann, bob), credentials: { user_id: bob.user_id, password } };
}

export async function new_keys_during_a_failover_reach_the_group(world) {
  const { ann, bob, credentials } = await withPassword(world), phone = world.device("phone");
  bob.close();
  failOver(phone, Infinity);
  await phone.open(credentials);
  failOver(phone, 3);
  await phone.chat.encryption.replaceKeys();
  const { number } = await phone.chat.encryption.safetyNumber(ann.user_id);
  assert.equal((await ann.chat.encryption.safetyNumber(bob.user_id)).number, number);
}

export async function new_device_during_an_outage_keeps_the_accounts_keys(world) {
  const { bob, group, credentials } = await withPassword(world), phone = world.device("phone");
  const code = await bob.chat.encryption.recoveryCode();
  await bob.chat.signOut();
  failOver(phone, Infinity);
  await phone.open(credentials);
  assert.equal(phone.status, "locked");
  await phone.chat.encryption.restore(code);
  assert.equal(await phone.chat.encryption.recoveryCode(), code);
  assert.equal(stateOf(phone, group), undefined, "setup");

  failOver(phone, 0);
  await phone.open();
  assert.ok(stateOf(phone, group), "the next connection has not joined the group");
}
