// T12 and T14: a key that the server or a thief has made up for a contact gets nothing from before it.

import assert from "node:assert/strict";
import { decodeKeyPackage } from "../../../Sources/Web/mls/key-package.js";
import { decryptWithLabel } from "../../../Sources/Web/mls/labeled.js";
import { Forger } from "../forgery.js";
import { derive, isView, linked, listingAs, listingOf, refusal, secretOf } from "../shortcuts.js";

const PACKAGES = "POST /v1/encryption/key-packages";

/** A key of the server's for Bob, with a standby. `certified` puts any leaf under it. */
async function serversKey({ tools: { mls, certify, encode, INVITES_EXTENSION } }, { user_id }) {
  const account = await mls.signatureKeyPair();
  const certified = (device_id, key) => certify(account, user_id, device_id, key);
  const make = async (device_id) => {
    const signatureKeys = await mls.signatureKeyPair();
    const device = { identity: signatureKeys.publicKey, signatureKeys, supportedExtensions: [INVITES_EXTENSION] };
    return { device, proof: await certified(device_id, encode(signatureKeys.publicKey)) };
  };
  const standby = await make("martlet-standby");
  const own = await mls.createKeyPackage(standby.device, { lastResort: true, lifetimeSeconds: 86_400 });
  return { certified, make, standby: standby.proof, own };
}

/**
 * Only the server lies, and only to the tablet, which was away when Bob joined the group with his real key. The tablet
 * shows the change of his key in the direct chat, and Ann dismisses that notice. Only then does it get the group's log.
 */
async function changeKeyAndShowGroup(world, { tablet, bob, direct, group, made }) {
  const fake = made ?? await serversKey(world, bob), { user_id } = bob, notes = [], leaves = new Map();
  for (const { device_id, signature_key } of (await listingOf(bob, bob)).devices) {
    leaves.set(signature_key, await fake.certified(device_id, signature_key));
  }
  const list = listingAs(user_id, { account_key: fake.standby.account_key, devices: [fake.standby] });
  let isHidden = true;
  tablet.line.liar = {
    route: (frame, deliver) => void (isHidden && frame.conversation_id === group.id || deliver(frame)),
    alter(site, statement) {
      list(site, statement);
      for (const entry of isView(site) || site.endsWith("/proofs") ? statement.entries ?? [] : []) {
        if (isHidden || !entry.proofs) continue;
        const proofs = JSON.parse(entry.proofs);
        proofs.devices = proofs.devices?.map((each) => leaves.get(each.signature_key) ?? each);
        entry.proofs = JSON.stringify(proofs);
      }
    },
    request({ site, path, body }) {
      if (isHidden && path.includes(group.id)) return refusal("forbidden", 403);
      if (site.startsWith("POST") && site.endsWith("/encryption/notes")) notes.push(JSON.parse(body));
      if (site !== PACKAGES || !JSON.parse(body).devices.every((each) => each.user_id === user_id)) return;
      const key_package = world.tools.encode(fake.own.message);
      return Response.json({ key_packages: JSON.parse(body).devices.map((each) => ({ ...each, key_package })) });
    },
  };
  await tablet.open();
  await world.settle();
  await tablet.chat.encryption.safetyNumber(user_id);
  await world.attempt(() => tablet.say(direct));
  assert.equal(tablet.vault().get("pin " + user_id).key, fake.standby.account_key, "setup: changed");
  await tablet.chat.encryption.acknowledge(direct.place(tablet));
  isHidden = false;
  await tablet.open();
  await world.settle();
  await tablet.chat.encryption.conversation(group.id);
  return { fake, notes };
}

const askForHistory = ({ tools: { encode, jsonBytes } }, asker, group, { user_id }) =>
  asker.line.call("POST", `/v1/conversations/${group.id}/encryption/notes`, {
    id: encode(crypto.getRandomValues(new Uint8Array(16))),
    user_ids: [user_id],
    data: encode(jsonBytes({ type: "history", before: 1_000 })),
  });

async function setUp(world) {
  const [ann, bob, cat, eve] = await world.users("ann", "bob", "cat", "eve");
  const direct = await world.directChat(ann, bob), group = await world.group(ann, cat);
  const tablet = await linked(world, ann, "tablet");
  await world.delivered(await tablet.say(direct), bob);
  await world.delivered(await tablet.say(group), cat);
  await world.settle();
  return { ann, bob, cat, eve, direct, group, tablet };
}

export async function dismissed_notice_gives_history_to_a_changed_key(world) {
  const cast = await setUp(world), { ann, bob, cat, eve, group, tablet } = cast;
  const { decode, jsonBytes, openBody } = world.tools;
  await ann.chat.groups.change(group.id, { settings: { history: "all" } });
  const secret = await cat.say(group);
  for (const writing of world.ledger.writings) if (writing.conversation === group.id) writing.readers.push(bob.user_id);
  await world.delivered(secret, tablet);
  tablet.close();
  await group.add(ann, bob);
  await world.settle();
  for (const each of [ann, bob, cat, eve]) each.close();
  const { fake, notes } = await changeKeyAndShowGroup(world, cast);
  await askForHistory(world, bob, group, ann);
  for (let i = 0; i < 8; i++) await world.settle();

  const { messages } = await cat.line.call("GET", `/v1/conversations/${group.id}/messages`), read = [];
  const body = decode(JSON.parse(messages.find((each) => each.message_id === secret.sent.message_id).content).body);
  const parse = (bytes) => JSON.parse(new TextDecoder().decode(bytes));
  for (const { signer, kem, ciphertext } of notes.map(({ data }) => parse(decode(data))).filter(({ kem }) => kem)) {
    const { keys } = parse(
      await decryptWithLabel(
        { publicKey: decodeKeyPackage(fake.own.message).initKey, privateKey: fake.own.initPrivateKey },
        "martlet share",
        jsonBytes([group.id, signer.user_id, signer.signature_key, bob.user_id]),
        { kemOutput: decode(kem), ciphertext: decode(ciphertext) },
      ),
    );
    for (const { key } of keys) read.push((await openBody(body, key, [group.id, cat.user_id]))?.content);
  }
  const { share_requests, notices } = await tablet.chat.encryption.conversation(group.id);
  assert.ok(
    !read.includes(secret.content),
    `the server reads "${secret.content}"; questions: ${share_requests.length}; notices: ${notices.map((n) => n.kind)}`,
  );
}

/** The group shows no history. Eve is the server's account, and the calls on others' lines stand for writes to its tables. */
export async function dismissed_notice_lets_a_changed_key_open_history(world) {
  const cast = await setUp(world), { ann, bob, cat, eve, group, tablet } = cast, { mls } = world.tools;
  tablet.close();
  await group.add(ann, bob);
  const secret = await cat.say(group);
  await world.delivered(secret, bob);
  await world.settle();
  for (const each of [ann, bob, cat, eve]) each.close();
  const { fake } = await changeKeyAndShowGroup(world, cast);
  const forger = new Forger(world, group, bob), leaf = await fake.make("invented");
  await ann.line.call("PATCH", `/v1/groups/${group.id}`, { settings: { history: "all" } });
  const state = await forger.join(leaf);
  await group.listOnServer(ann, eve);
  const decisions = { admit: [eve.user_id], history: Number.MAX_SAFE_INTEGER, at: Date.now() + 60_000 };
  const { proof, authenticatedData } = await forger.sign(leaf, decisions);
  await forger.commit(await mls.createCommit(state, { accept: () => true, authenticatedData }), { decisions: proof });
  // One claim of key packages names both users, so the fake standby is left out from here on.
  const { alter } = tablet.line.liar, bare = listingAs(bob.user_id, { devices: [leaf.proof] });
  tablet.line.liar.alter = (site, statement) => (alter(site, statement), bare(site, statement));
  await askForHistory(world, eve, group, ann);
  for (let i = 0; i < 8; i++) await world.settle();
  await eve.open();
  const reads = async () => (await eve.chat.history(group.id)).some(({ content }) => content === secret.content);
  await world.until(reads);
  const { share_requests, notices } = await tablet.chat.encryption.conversation(group.id);
  assert.ok(
    !await reads(),
    `Eve reads an earlier message; questions: ${share_requests.length}; notices: ${notices.map((n) => n.kind)}`,
  );
}

/** Ann has verified Bob on both devices. The thief decides three times, and the phone carries the last over. */
export async function thiefs_verification_is_carried_to_the_new_secret(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const { encode, sealRecord } = world.tools;
  await ann.verify(bob);
  const laptop = await linked(world, ann, "laptop");
  await world.delivered(await laptop.say(direct), bob);
  assert.equal((await laptop.chat.encryption.safetyNumber(bob.user_id)).verified, true, "setup");
  const stolen = await linked(world, ann, "stolen"), secret = secretOf(stolen);
  await laptop.chat.encryption.acknowledgeDevices();
  stolen.close(), laptop.close(), bob.close();
  const id = encode(await derive(world, secret, "verification " + bob.user_id, ann));
  const [one, other] = [await serversKey(world, bob), await serversKey(world, bob)];
  const verify = async ({ standby }) => {
    world.clock.skipped += 10_000;
    const choice = { key: standby.account_key, isVerified: true, at: Date.now() };
    const data = await sealRecord(await derive(world, secret, "archive", ann), id, choice);
    await stolen.line.call("POST", "/v1/users/me/archive/delete", { ids: [id] });
    await stolen.line.call("POST", "/v1/users/me/archive", { records: [{ id, data }] });
  };
  // The node checks that a message names the real devices.
  const real = (await listingOf(bob, bob)).devices.filter(({ device_id }) => device_id !== "martlet-standby");
  const liarFor = ({ standby, own }) => ({
    alter: listingAs(bob.user_id, { account_key: standby.account_key, devices: [...real, standby] }),
    request({ site, body }) {
      if (site !== PACKAGES || !JSON.parse(body).devices.every((each) => each.user_id === bob.user_id)) return;
      const key_package = encode(own.message);
      return Response.json({ key_packages: JSON.parse(body).devices.map((each) => ({ ...each, key_package })) });
    },
  });
  for (const fake of [one, other]) {
    await verify(fake);
    ann.line.liar = liarFor(fake);
    await ann.open();
    await world.attempt(() => ann.say(direct));
  }
  await verify(one);
  await ann.chat.account.revoke(stolen.device_id);
  await world.settle();
  await ann.open();
  await world.settle();
  ann.close();
  laptop.line.liar = liarFor(one);
  await laptop.open();
  await laptop.chat.encryption.confirmSecret((await laptop.chat.encryption.newSecret()).begins);
  await world.settle();
  const { error } = await world.attempt(() => laptop.say(direct));
  const { verified } = await laptop.chat.encryption.safetyNumber(bob.user_id);
  const { notices } = await laptop.chat.encryption.conversation(direct.place(laptop));
  const isAdded = world.wire.commits.at(-1).proofs.includes(one.standby.signature_key);
  assert.ok(
    error || !isAdded,
    `the laptop sends under the new secret; thief's leaf added: ${isAdded}; verified: ${verified}; pinned: ${
      laptop.vault().get("pin " + bob.user_id).key === one.standby.account_key
    }; notices: ${notices.map(({ kind, pending }) => kind + (pending ? "!" : ""))}`,
  );
}

export async function thief_unverifies_then_verifies(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const { encode, sealRecord } = world.tools;
  await ann.verify(bob);
  const laptop = await linked(world, ann, "laptop");
  await world.delivered(await laptop.say(direct), bob);
  assert.equal((await laptop.chat.encryption.safetyNumber(bob.user_id)).verified, true, "setup");
  const stolen = await linked(world, ann, "stolen"), secret = secretOf(stolen);
  await laptop.chat.encryption.acknowledgeDevices();
  stolen.close(), laptop.close(), bob.close();
  const id = encode(await derive(world, secret, "verification " + bob.user_id, ann));
  const [one, other] = [await serversKey(world, bob), await serversKey(world, bob)];
  const verify = async ({ standby }, isVerified = true) => {
    world.clock.skipped += 10_000;
    const choice = { key: standby.account_key, isVerified, at: Date.now() };
    const data = await sealRecord(await derive(world, secret, "archive", ann), id, choice);
    await stolen.line.call("POST", "/v1/users/me/archive/delete", { ids: [id] });
    await stolen.line.call("POST", "/v1/users/me/archive", { records: [{ id, data }] });
  };
  // The node checks that a message names the real devices.
  const real = (await listingOf(bob, bob)).devices.filter(({ device_id }) => device_id !== "martlet-standby");
  const liarFor = ({ standby, own }) => ({
    alter: listingAs(bob.user_id, { account_key: standby.account_key, devices: [...real, standby] }),
    request({ site, body }) {
      if (site !== PACKAGES || !JSON.parse(body).devices.every((each) => each.user_id === bob.user_id)) return;
      const key_package = encode(own.message);
      return Response.json({ key_packages: JSON.parse(body).devices.map((each) => ({ ...each, key_package })) });
    },
  });
  await verify({ standby: await listingOf(bob, bob) }, false);
  for (const fake of [one, other]) {
    ann.line.liar = liarFor(fake);
    await ann.open();
    await world.attempt(() => ann.say(direct));
  }
  await verify(one);
  await ann.chat.account.revoke(stolen.device_id);
  await world.settle();
  await ann.open();
  await world.settle();
  ann.close();
  laptop.line.liar = liarFor(one);
  await laptop.open();
  await laptop.chat.encryption.confirmSecret((await laptop.chat.encryption.newSecret()).begins);
  await world.settle();
  const { error } = await world.attempt(() => laptop.say(direct));
  const { verified } = await laptop.chat.encryption.safetyNumber(bob.user_id);
  const { notices } = await laptop.chat.encryption.conversation(direct.place(laptop));
  const isAdded = world.wire.commits.at(-1).proofs.includes(one.standby.signature_key);
  assert.ok(
    error || !isAdded,
    `the laptop sends under the new secret; thief's leaf added: ${isAdded}; verified: ${verified}; pinned: ${
      laptop.vault().get("pin " + bob.user_id).key === one.standby.account_key
    }; notices: ${notices.map(({ kind, pending }) => kind + (pending ? "!" : ""))}`,
  );
}

export async function admission_signs_an_unconfirmed_key(world) {
  const cast = await setUp(world), { ann, bob, cat, eve, group, tablet } = cast;
  const { decode, jsonBytes, openBody } = world.tools;
  await ann.chat.groups.change(group.id, { settings: { history: "all" } });
  const secret = await cat.say(group);
  for (const writing of world.ledger.writings) if (writing.conversation === group.id) writing.readers.push(bob.user_id);
  await world.delivered(secret, tablet);
  tablet.close();
  // The key changes only after Ann has chosen to add Bob.
  const made = await serversKey(world, bob), phoneNotes = [];
  bob.close(), cat.close();
  const list = listingAs(bob.user_id, { account_key: made.standby.account_key, devices: [made.standby] });
  let isOn = false;
  ann.line.liar = {
    alter: (site, statement) => void (isOn && list(site, statement)),
    request({ site, body }) {
      if (site.startsWith("POST") && site.endsWith("/members")) isOn = true;
      if (site.startsWith("POST") && site.endsWith("/encryption/notes")) phoneNotes.push(body);
      if (site !== PACKAGES || !JSON.parse(body).devices.every((each) => each.user_id === bob.user_id)) return;
      const key_package = world.tools.encode(made.own.message);
      return Response.json({ key_packages: JSON.parse(body).devices.map((each) => ({ ...each, key_package })) });
    },
  };
  await group.add(ann, bob);
  await world.settle();
  assert.ok(ann.vault().get("pin " + bob.user_id).isUnconfirmed, "setup: unconfirmed on the phone");
  assert.equal(phoneNotes.length, 0, "setup: the phone shares nothing");
  cast.made = made;
  for (const each of [ann, bob, cat, eve]) each.close();
  const { fake, notes } = await changeKeyAndShowGroup(world, cast);
  await askForHistory(world, bob, group, ann);
  for (let i = 0; i < 8; i++) await world.settle();

  const { messages } = await cat.line.call("GET", `/v1/conversations/${group.id}/messages`), read = [];
  const body = decode(JSON.parse(messages.find((each) => each.message_id === secret.sent.message_id).content).body);
  const parse = (bytes) => JSON.parse(new TextDecoder().decode(bytes));
  for (const { signer, kem, ciphertext } of notes.map(({ data }) => parse(decode(data))).filter(({ kem }) => kem)) {
    const { keys } = parse(
      await decryptWithLabel(
        { publicKey: decodeKeyPackage(fake.own.message).initKey, privateKey: fake.own.initPrivateKey },
        "martlet share",
        jsonBytes([group.id, signer.user_id, signer.signature_key, bob.user_id]),
        { kemOutput: decode(kem), ciphertext: decode(ciphertext) },
      ),
    );
    for (const { key } of keys) read.push((await openBody(body, key, [group.id, cat.user_id]))?.content);
  }
  const { share_requests, notices } = await tablet.chat.encryption.conversation(group.id);
  assert.ok(
    !read.includes(secret.content),
    `the server reads "${secret.content}"; questions: ${share_requests.length}; notices: ${notices.map((n) => n.kind)}`,
  );
}

/** Everybody is honest. Bob got new keys before the group existed, and joins by Ann's link. */
async function joinByLink(world, hasNewKeys) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), direct = await world.directChat(ann, bob);
  if (hasNewKeys) await bob.chat.encryption.replaceKeys();
  await world.delivered(await bob.say(direct), ann);
  await world.delivered(await ann.say(direct), bob);
  await ann.chat.encryption.acknowledge(direct.place(ann));
  const group = await world.group(ann, cat);
  await ann.chat.groups.change(group.id, { settings: { history: "all" } });
  const earlier = await ann.say(group);
  for (const writing of world.ledger.writings) if (writing.conversation === group.id) writing.readers.push(bob.user_id);
  group.allow(bob);
  await bob.chat.groups.join((await ann.chat.groups.invite(group.id)).code);
  const reads = async () => (await bob.chat.history(group.id)).some(({ content }) => content === earlier.content);
  await world.until(reads);
  const { share_requests } = await ann.chat.encryption.conversation(group.id);
  assert.ok(await reads(), `Bob gets no history; questions for Ann: ${share_requests.length}`);
}

export const link_join_with_earlier_keys = (world) => joinByLink(world, true);

const report = async (device, room, bob) => {
  const { notices } = await device.chat.encryption.conversation(room.place(device));
  const { verified } = await device.chat.encryption.safetyNumber(bob.user_id);
  return `verified: ${verified}; notices: [${notices.map((n) => n.kind + (n.pending ? "!" : ""))}]`;
};

async function theft(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const { encode, sealRecord } = world.tools;
  await ann.verify(bob);
  const stolen = await linked(world, ann, "stolen"), secret = secretOf(stolen);
  stolen.close(), bob.close();
  const id = encode(await derive(world, secret, "verification " + bob.user_id, ann));
  const [one, other] = [await serversKey(world, bob), await serversKey(world, bob)];
  const verify = async ({ standby }) => {
    world.clock.skipped += 10_000;
    const choice = { key: standby.account_key, isVerified: true, at: Date.now() };
    const data = await sealRecord(await derive(world, secret, "archive", ann), id, choice);
    await stolen.line.call("POST", "/v1/users/me/archive/delete", { ids: [id] });
    await stolen.line.call("POST", "/v1/users/me/archive", { records: [{ id, data }] });
  };
  const real = (await listingOf(bob, bob)).devices.filter(({ device_id }) => device_id !== "martlet-standby");
  const liarFor = ({ standby, own }) => ({
    alter: listingAs(bob.user_id, { account_key: standby.account_key, devices: [...real, standby] }),
    request({ site, body }) {
      if (site !== PACKAGES || !JSON.parse(body).devices.every((each) => each.user_id === bob.user_id)) return;
      const key_package = encode(own.message);
      return Response.json({ key_packages: JSON.parse(body).devices.map((each) => ({ ...each, key_package })) });
    },
  });
  const check = async (laptop) => {
    const { error } = await world.attempt(() => laptop.say(direct));
    const pin = laptop.vault().get("pin " + bob.user_id);
    const isAdded = world.wire.commits.some(({ proofs }) => proofs?.includes(one.standby.signature_key));
    assert.ok(
      error || pin.key !== one.standby.account_key,
      `the laptop sends to the thief's key under the new secret; leaf added: ${isAdded}; ${await report(
        laptop,
        direct,
        bob,
      )}`,
    );
  };
  return { ann, bob, direct, stolen, one, other, verify, liarFor, check };
}

/** As thiefs_verification_is_carried_to_the_new_secret, but the laptop is linked after the sign-out. */
export async function carried_verification_on_a_later_device(world) {
  const { ann, direct, stolen, one, other, verify, liarFor, check } = await theft(world);
  for (const fake of [one, other]) {
    await verify(fake);
    ann.line.liar = liarFor(fake);
    await ann.open();
    await world.attempt(() => ann.say(direct));
  }
  await verify(one);
  await ann.chat.account.revoke(stolen.device_id);
  await world.settle();
  const laptop = world.device("laptop");
  laptop.line.liar = liarFor(one);
  await laptop.link(ann);
  await world.settle();
  ann.close();
  await check(laptop);
}

/** Honest. Ann verified Bob on a phone that she signs out on the laptop. The tablet knew Bob, a later device did not. */
export async function honest_carried_verification(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const laptop = await linked(world, ann, "laptop"), tablet = await linked(world, laptop, "tablet");
  await world.delivered(await tablet.say(direct), bob, laptop);
  await ann.verify(bob);
  await world.settle();
  ann.close();
  await laptop.chat.account.revoke(ann.device_id);
  const { begins } = await world.until(() => tablet.chat.encryption.newSecret());
  await tablet.chat.encryption.confirmSecret(begins);
  const later = await linked(world, laptop, "later");
  for (const each of [laptop, tablet, later]) {
    assert.equal((await each.chat.encryption.safetyNumber(bob.user_id)).verified, true, each.name);
    await world.delivered(await each.say(direct), bob);
  }
}
