// T11 and K9: which key counts as a contact's, on all of an account's devices.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { derive, DIRECTORY, isLookup, isView, linked, listingAs, listingOf, secretOf } from "../shortcuts.js";

export async function thiefs_verification_outlasts_secret(world) {
  const [ann, bob] = await world.users("ann", "bob"),
    direct = await world.directChat(ann, bob),
    { encode, sealRecord } = world.tools;
  await ann.verify(bob);
  const stolen = await linked(world, ann, "stolen"), secret = secretOf(stolen);
  const { proof } = await new Forger(world, direct, bob).invent(bob.user_id),
    id = encode(await derive(world, secret, "verification " + bob.user_id, ann));
  const data = await sealRecord(await derive(world, secret, "archive", ann), id, {
    key: proof.account_key,
    isVerified: true,
    at: Date.now() + 60_000,
  });
  await stolen.line.call("POST", "/v1/users/me/archive/delete", { ids: [id] });
  await stolen.line.call("POST", "/v1/users/me/archive", { records: [{ id, data }] });
  stolen.close();
  ann.line.liar.alter = (site, { users }) => {
    for (const user of site === DIRECTORY ? users : []) {
      if (user.user_id === bob.user_id) Object.assign(user, { account_key: proof.account_key, devices: [proof] });
    }
  };
  await ann.open();
  await world.attempt(() => ann.say(direct));
  await ann.chat.account.revoke(stolen.device_id);
  await ann.open();
  assert.equal((await ann.chat.encryption.safetyNumber(bob.user_id)).verified, false);
  await assert.rejects(ann.say(direct), { code: "keys_changed" });
}

export async function verification_lost(world) {
  const [ann, bob] = await world.users("ann", "bob"),
    direct = await world.directChat(ann, bob),
    laptop = await linked(world, ann, "laptop");
  await world.delivered(await laptop.say(direct), bob);
  await ann.verify(bob);
  await world.settle();
  ann.close();
  await laptop.chat.account.revoke(ann.device_id);
  assert.equal((await laptop.chat.encryption.safetyNumber(bob.user_id)).verified, true, "the verification is gone");
}

export async function two_sign_outs(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const old = [await linked(world, bob, "phone"), await linked(world, bob, "tablet")];
  for (const device of [ann, ...old]) device.close();
  await bob.chat.account.revoke(old[0].device_id);
  const { content } = await bob.say(direct);
  await bob.chat.account.revoke(old[1].device_id);
  await ann.open();
  await world.settle();
  const { notices } = await ann.chat.encryption.conversation(direct.place(ann));
  await ann.chat.encryption.acknowledge(direct.place(ann));
  const message = (await ann.history(direct)).find((each) => each.content === content);
  assert.ok(
    message && (!message.unverified || message.before_key_change),
    JSON.stringify({ mark: message?.unverified, notices }),
  );
}

export async function accepted_elsewhere(world) {
  const [ann, bob] = await world.users("ann", "bob"),
    rooms = [await world.directChat(ann, bob), await world.group(ann, bob), await world.group(ann, bob)];
  await ann.verify(bob);
  const laptop = await linked(world, ann, "laptop");
  for (const room of rooms) await world.delivered(await bob.say(room), laptop);
  laptop.close();
  for (const room of rooms) await world.delivered(await bob.say(room), ann);
  await bob.chat.encryption.replaceKeys();
  await ann.verify(bob);
  await laptop.open();
  await world.settle();
  const marks = [];
  for (const device of [ann, laptop]) {
    for (const room of rooms) {
      marks.push(
        ...(await device.history(room)).filter((each) => each.unverified && !each.before_key_change).map((each) =>
          `${device.name} ${each.unverified}`
        ),
      );
    }
  }
  assert.deepEqual(marks, []);
}

export async function thief_admits_while_new_keys_are_held(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob);
  const stolen = world.device("stolen");
  await eve.chat.groups.join((await ann.chat.groups.invite(group.id)).code.split("#")[0]);
  await bob.verify(ann);
  await stolen.link(ann);
  await world.settle();
  const thief = await new Forger(world, group, stolen).self();
  stolen.close();
  await ann.chat.account.revoke(stolen.device_id);
  await world.settle();
  assert.deepEqual((await bob.chat.encryption.conversation(group.id)).changed, [ann.user_id]);
  await new Forger(world, group, bob).pretendGap(thief, { admit: [eve.user_id] });
  await bob.verify(ann);
  const writing = await bob.say(group);
  await world.settle();
  assert.ok(
    !eve.received(writing),
    "Eve reads; pending: " + bob.events.encryption.filter((e) => e.pending).map((e) => e.kind),
  );
}

/** The server is honest, and takes 100 ms for a page of the log. */
export async function messages_before_a_new_phone_have_no_mark(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob), groups = [];
  for (let i = 0; i < 4; i++) groups.push(await world.group(bob, ann));
  ann.close();
  const writings = [];
  for (const group of groups) writings.push(await bob.say(group));
  await bob.chat.encryption.replaceKeys();
  for (const room of [direct, ...groups]) writings.push(await bob.say(room));
  ann.line.liar.request = async ({ site }) => void (isView(site) && await world.clock.pass(100));
  await ann.open();
  for (const writing of writings) await world.delivered(writing, ann);
}

/** The server is honest. Ann's frames are a second late, and she writes to Bob meanwhile. */
export async function late_message_before_a_new_phone_has_no_mark(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob), groups = [];
  for (let i = 0; i < 4; i++) groups.push(await world.group(bob, ann));
  const late = [], writings = [];
  ann.line.liar = {
    route: (frame, deliver) => frame.type === "message" ? late.push(() => deliver(frame)) : deliver(frame),
    request: async ({ site }) => void (isView(site) && await world.clock.pass(100)),
  };
  for (const group of groups) writings.push(await bob.say(group));
  await bob.chat.encryption.replaceKeys();
  await world.settle();
  await ann.chat.encryption.conversation(direct.place(ann));
  for (const deliver of late.splice(0)) deliver();
  for (const writing of writings) await world.delivered(writing, ann);
}

export async function own_messages_before_a_sign_out_have_no_mark(world) {
  const [ann, bob] = await world.users("ann", "bob"), tablet = await linked(world, ann, "tablet");
  const old = await linked(world, ann, "old"), rooms = [await world.directChat(ann, bob), await world.group(ann, bob)];
  for (const room of rooms) await world.delivered(await ann.say(room), tablet);
  tablet.close(), old.close();
  const writings = [];
  for (const room of rooms) for (let i = 0; i < 3; i++) writings.push(await ann.say(room));
  await ann.chat.account.revoke(old.device_id);
  await tablet.open();
  await tablet.chat.encryption.confirmSecret((await tablet.chat.encryption.newSecret()).begins);
  for (const writing of writings) await world.delivered(writing, tablet);
}

/** Ann has verified Bob's first key, whose phone is stolen. Her laptop knows only the later key, and Bob's word on the first. */
export async function late_verification_brings_back_a_stolen_key(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const stolen = await linked(world, bob, "stolen"), first = await listingOf(bob, bob);
  first.devices = first.devices.filter(({ device_id }) => device_id === stolen.device_id);
  const packages = await ann.line.call("POST", "/v1/encryption/key-packages", {
    devices: [{ user_id: bob.user_id, device_id: stolen.device_id }],
  });
  await ann.verify(bob);
  await world.settle();
  const code = await ann.chat.encryption.recoveryCode();
  const id = world.tools.encode(await derive(world, secretOf(ann), "verification " + bob.user_id, ann));
  ann.close(), stolen.close();
  await bob.chat.account.revoke(stolen.device_id);
  const second = await listingOf(bob, bob), laptop = world.device("laptop");
  laptop.line.liar.alter = (site, statement) => {
    if (isLookup(site)) statement.records = statement.records.filter((record) => record.id !== id);
  };
  await laptop.open({ recovery_code: code });
  await world.settle();
  await world.delivered(await laptop.say(direct), bob);
  await world.delivered(await bob.say(direct), laptop);
  await laptop.history(direct);
  const pin = () => laptop.vault().get("pin " + bob.user_id);
  assert.equal(pin().key, second.account_key);
  await laptop.chat.encryption.acknowledge(direct.place(laptop));
  bob.close();
  laptop.line.liar = {
    alter: listingAs(bob.user_id, first),
    request: ({ site, body }) =>
      site === "POST /v1/encryption/key-packages" && body.includes(stolen.device_id) && Response.json(packages),
  };
  await laptop.open();
  const { error } = await world.attempt(() => laptop.say(direct));
  const isAdded = world.wire.commits.at(-1).proofs.includes(first.devices[0].signature_key);
  const { notices } = await laptop.chat.encryption.conversation(direct.place(laptop));
  const { verified } = await laptop.chat.encryption.safetyNumber(bob.user_id);
  assert.ok(
    pin().key !== first.account_key,
    `the laptop has pinned Bob's replaced key; stolen device added: ${isAdded}; error: ${error?.code}; verified: ${verified}; notices: ${
      JSON.stringify(notices)
    }; ${JSON.stringify(pin())}`,
  );
}
