// T12: old keys leave only when the person says so.

import assert from "node:assert/strict";
import { decodeKeyPackage } from "../../../Sources/Web/mls/key-package.js";
import { decryptWithLabel } from "../../../Sources/Web/mls/labeled.js";
import { Forger } from "../forgery.js";
import { COMMIT, decide, isView, linked, listingAs, listingOf, refusal, stale, stateOf } from "../shortcuts.js";

export async function stripped_decisions_open_history(world) {
  const [ann, bob, dan] = await world.users("ann", "bob", "dan");
  bob.line.liar.alter = (site, { entries = [] }) => {
    if (!site.endsWith("/proofs")) return;
    for (const entry of entries) entry.proofs &&= JSON.stringify({ ...JSON.parse(entry.proofs), decisions: undefined });
  };
  const group = await world.group(ann, bob), secret = await ann.say(group);
  await world.delivered(secret, bob);
  bob.line.liar = {};
  assert.equal(stateOf(ann, group).history, 0);
  await ann.chat.groups.role(group.id, bob.user_id, "admin");
  await ann.line.call("PATCH", `/v1/groups/${group.id}`, { settings: { history: "all" } });
  await group.add(bob, dan);
  await world.settle();
  await world.settle();
  const seen = await dan.chat.history(group.id);
  assert.ok(
    !seen.some(({ content }) => content === secret.content),
    "Dan reads history although the signed setting is none",
  );
}

async function missedByLaggingDevice(world, isLagging) {
  const [ann, bob] = await world.users("ann", "bob"),
    direct = await world.directChat(ann, bob),
    tablet = world.device("tablet");
  await tablet.link(ann);
  await world.delivered(await tablet.say(direct), bob);
  await world.settle();
  const frozen = await new Forger(world, direct, ann).view();
  tablet.close();
  // Any commit starts the next epoch.
  await world.device("bob2").link(bob);
  await world.settle();
  const secret = await ann.say(direct);
  await world.delivered(secret, bob);
  const { hash } = await new Forger(world, direct, ann).newest();
  await world.settle();
  ann.close();
  // These keys stand for the server's.
  await bob.chat.encryption.replaceKeys();
  await world.settle();
  if (isLagging) {
    tablet.line.liar = {
      route: (frame, deliver) => void (["message", "encryption", "commit"].includes(frame.type) || deliver(frame)),
      alter(site, view) {
        if (site === "GET /v1/conversations") view.conversations = [];
        if (!isView(site)) return;
        const { generation, epoch, position } = frozen;
        Object.assign(view, {
          generation,
          epoch,
          position,
          entries: view.entries?.filter((each) => each.position <= position),
        });
      },
      request: ({ site }) => site === COMMIT ? (tablet.line.liar = {}, stale()) : undefined,
    };
  }
  await tablet.open();
  await tablet.say(direct);
  await world.settle();
  const shares = [];
  tablet.line.liar = {
    alter: (_, { notes = [] }) => notes.forEach((note) => note.delivered_seq = secret.sent.seq - 1),
    request({ site, body }) {
      if (site.startsWith("POST") && site.endsWith("/encryption/notes")) shares.push(JSON.parse(body));
    },
  };
  // Records what is sealed into shares.
  const sealed = [];
  tablet.subtle = { encrypt: (real, ...values) => (sealed.push(new TextDecoder().decode(values[2])), real(...values)) };
  const { encode, jsonBytes } = world.tools;
  bob.close();
  await bob.line.call("POST", `/v1/conversations/${direct.id}/encryption/notes`, {
    id: encode(crypto.getRandomValues(new Uint8Array(16))),
    user_ids: [ann.user_id],
    data: encode(jsonBytes({ type: "missed" })),
  });
  for (let i = 0; i < 5; i++) await world.settle();
  const { share_requests } = await tablet.chat.encryption.conversation(direct.place(tablet));
  const hasLeft = shares.length > 0 && sealed.some((text) => text.startsWith('{"from"') && text.includes(hash));
  assert.ok(
    !hasLeft && share_requests.length,
    `key of the read message shared: ${hasLeft}; questions: ${share_requests.length}`,
  );
}

export const lagging_device_gives_read_messages = (world) => missedByLaggingDevice(world, true);

export const current_device_asks = (world) => missedByLaggingDevice(world, false);

/** Bob stands for a member whom the server has invented for the laptop, which has the history only from the archive. */
async function historyFromNewDevice(world, isReturn) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob);
  const { mls, decode } = world.tools;
  await ann.chat.groups.change(group.id, { settings: { history: "all" } });
  const secret = await ann.say(group), laptop = await linked(world, ann, "laptop");
  const witnessed = await laptop.say(group);
  witnessed.readers.push(eve.user_id);
  await world.delivered(witnessed, bob);
  await world.settle();
  for (const device of [ann, bob, eve]) device.close();
  group.allow(eve);
  await group.listOnServer(ann, eve);
  const forger = new Forger(world, group, bob);
  const state = await decide(world, forger, isReturn ? { leave: [eve.user_id] } : {});
  const { account_key, devices: listed } = await listingOf(bob, eve), { user_id } = eve;
  const devices = listed.map(({ device_id, signature_key, certificate }) => (
    { user_id, device_id, signature_key, account_key, certificate }
  ));
  const { key_packages } = await bob.line.call("POST", "/v1/encryption/key-packages", {
    devices: devices.map(({ device_id }) => ({ user_id, device_id })),
  });
  const add = key_packages.map(({ key_package }) => decode(key_package));
  await forger.commit(await mls.createCommit(state, { accept: () => true, add }), { devices });
  await laptop.say(group);
  await eve.open();
  const reads = async () => (await eve.chat.history(group.id)).some(({ content }) => content === secret.content);
  const questions = async () => (await laptop.chat.encryption.conversation(group.id)).share_requests.length;
  await world.until(async () => await reads() || await questions());
  assert.deepEqual({ reads: await reads(), questions: await questions() }, { reads: false, questions: 1 });
}

export const staged_return_opens_archived_history = (world) => historyFromNewDevice(world, true);

export const archived_history_needs_agreement = (world) => historyFromNewDevice(world, false);

/** A member shows Ann's new laptop a link in her name. The laptop restates it, and her phone takes that for her own. */
export async function restated_link_passes_for_own(world) {
  const [ann, cat] = await world.users("ann", "cat"), group = await world.group(cat, ann);
  const forger = new Forger(world, group, cat), { account_key: account } = await listingOf(cat, ann);
  const link = { key: "A".repeat(43), tag: "x", by: ann.user_id, account };
  const { proof: signer, device } = await forger.self();
  const decisions = { all: true, keep: [ann.user_id, cat.user_id], known_links: [link] };
  const place = { id: group.id, generation: 1 };
  const { proof } = await world.tools.signDecisions(device.signatureKeys, signer, place, 1, decisions);
  const laptop = world.device("laptop");
  laptop.line.liar.alter = (site, { entries: [first] = [] }) => {
    if (site.endsWith("/proofs") && first?.generation === 1 && first.epoch === 0) {
      first.proofs = JSON.stringify({ ...JSON.parse(first.proofs), decisions: proof });
    }
  };
  await laptop.link(ann);
  await world.delivered(await laptop.say(group), cat);
  await forger.commitGarbage();
  await world.delivered(await laptop.say(group), ann);
  assert.ok(!stateOf(ann, group).links.find(({ key }) => key === link.key)?.isOwn, "the phone takes the link as Ann's");
}

/** Only the server lies. Eve is its own account, and calls on Ann's and Bob's lines stand for writes to its tables. */
export async function changed_key_opens_history_to_the_servers_account(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"),
    group = await world.group(ann, bob),
    { mls } = world.tools;
  const earlier = [await ann.say(group), await bob.say(group)];
  await world.delivered(earlier[0], bob);
  await world.delivered(earlier[1], ann);
  await world.settle();
  assert.equal(stateOf(ann, group).history, 0);
  bob.close(), eve.close();
  const forger = new Forger(world, group, bob), fake = await forger.invent(bob.user_id);
  ann.line.liar.alter = listingAs(bob.user_id, { account_key: fake.proof.account_key, devices: [fake.proof] });
  await ann.line.call("PATCH", `/v1/groups/${group.id}`, { settings: { history: "all" } });
  const state = await forger.join(fake);
  await group.listOnServer(ann, eve);
  const decisions = { admit: [eve.user_id], history: Number.MAX_SAFE_INTEGER, at: Date.now() };
  const { proof, authenticatedData } = await forger.sign(fake, decisions);
  await forger.commit(await mls.createCommit(state, { accept: () => true, authenticatedData }), { decisions: proof });
  await eve.open();
  const { encode, jsonBytes } = world.tools;
  await eve.line.call("POST", `/v1/conversations/${group.id}/encryption/notes`, {
    id: encode(crypto.getRandomValues(new Uint8Array(16))),
    user_ids: [ann.user_id],
    data: encode(jsonBytes({ type: "history", before: 1_000 })),
  });
  const read = async () => {
    const all = await eve.chat.history(group.id);
    return earlier.filter(({ content }) => all.some((each) => each.content === content)).length;
  };
  await world.until(read);
  const { share_requests, notices } = await ann.chat.encryption.conversation(group.id);
  assert.equal(
    await read(),
    0,
    `Eve reads ${await read()} earlier messages; questions: ${share_requests.length}; notices: ${
      notices.map((n) => n.kind)
    }`,
  );
}

/** Only the server lies. Eve is its own account. It shows Ann's new laptop a link in Ann's name, whose key it has. */
export async function invented_link_opens_history(world) {
  const [ann, cat, eve] = await world.users("ann", "cat", "eve"), group = await world.group(cat, ann);
  const { mls, encode, decode, jsonBytes, signDecisions } = world.tools;
  const earlier = await ann.say(group);
  await world.delivered(earlier, cat);
  assert.equal(stateOf(ann, group).history, 0);
  eve.close();
  const invite = await mls.signatureKeyPair(), { account_key: account } = await listingOf(cat, ann);
  const link = { key: encode(invite.publicKey), tag: "x", by: ann.user_id, account };
  const forger = new Forger(world, group, eve), { proof: signer, device } = await forger.self();
  const fake = await forger.invent(cat.user_id), at = Date.now() + 60_000, place = { id: group.id, generation: 1 };
  const history = { known_history: Number.MAX_SAFE_INTEGER, history_at: at };
  const decisions = { all: true, keep: [ann.user_id, cat.user_id], known_links: [link], ...history, at };
  const { proof } = await signDecisions(fake.device.signatureKeys, fake.proof, place, 1, decisions);
  const laptop = world.device("laptop");
  laptop.line.liar.alter = (site, { entries: [first] = [] }) => {
    if (site.endsWith("/proofs") && first?.generation === 1 && first.epoch === 0) {
      first.proofs = JSON.stringify({ ...JSON.parse(first.proofs), decisions: proof });
    }
  };
  await laptop.link(ann);
  await world.delivered(await laptop.say(group), cat);
  await new Forger(world, group, cat).commitGarbage();
  await world.delivered(await laptop.say(group), ann, cat);
  laptop.close(), ann.close();
  await cat.line.call("PATCH", `/v1/groups/${group.id}`, { settings: { history: "all" } });
  await group.listOnServer(cat, eve);
  const proven = await world.tools.proveInvite(invite, group, signer);
  const info = await eve.line.call("GET", `/v1/conversations/${group.id}/encryption/group-info`);
  const joined = await mls.joinExternally(device, decode(info.message), { accept: () => true });
  await forger.commit(joined, { devices: [signer], external: true, invite: proven });
  await eve.open();
  await eve.line.call("POST", `/v1/conversations/${group.id}/encryption/notes`, {
    id: encode(crypto.getRandomValues(new Uint8Array(16))),
    user_ids: [cat.user_id],
    data: encode(jsonBytes({ type: "history", before: 1_000 })),
  });
  const reads = async () => (await eve.chat.history(group.id)).some(({ content }) => content === earlier.content);
  await world.until(reads);
  const { share_requests, notices } = await cat.chat.encryption.conversation(group.id);
  assert.ok(
    !await reads(),
    `Eve reads the history; questions: ${share_requests.length}; notices: ${
      notices.map(({ kind }) => kind)
    }; Cat's setting: ${stateOf(cat, group).history}`,
  );
}

/** Only the server lies. Eve is its account. It shows Ann's new laptop a link that a made-up key of Cat has opened. */
export async function link_under_a_made_up_key_opens_history(world) {
  const [ann, cat, dan, eve] = await world.users("ann", "cat", "dan", "eve"), group = await world.group(cat, ann, dan);
  const { mls, encode, decode, jsonBytes, signDecisions, INVITES_EXTENSION } = world.tools;
  await ann.verify(cat);
  await world.settle();
  eve.close();
  const forger = new Forger(world, group, eve), { proof: signer, device } = await forger.self();
  const invite = await mls.signatureKeyPair(), fake = await forger.invent(cat.user_id), at = Date.now() + 60_000;
  const link = { key: encode(invite.publicKey), tag: "x", by: cat.user_id, account: fake.proof.account_key };
  const history = { known_history: Number.MAX_SAFE_INTEGER, history_at: at };
  const decisions = { all: true, keep: [ann, cat, dan].map((each) => each.user_id), links: [link], ...history, at };
  const { proof } = await signDecisions(
    fake.device.signatureKeys,
    fake.proof,
    { id: group.id, generation: 1 },
    1,
    decisions,
  );
  const laptop = world.device("laptop");
  laptop.line.liar.alter = (site, { entries: [first] = [] }) => {
    if (site.endsWith("/proofs") && first?.generation === 1 && first.epoch === 0) {
      first.proofs = JSON.stringify({ ...JSON.parse(first.proofs), decisions: proof });
    }
  };
  // The laptop's own commit would end the link.
  laptop.line.liar.request = ({ site, body }) =>
    site === COMMIT && !body.includes("external") && refusal("forbidden", 403);
  await laptop.link(ann);
  await world.settle();
  const earlier = await cat.say(group);
  await world.settle();
  await world.delivered(earlier, laptop);
  assert.equal(stateOf(ann, group).history, 0);
  await laptop.chat.encryption.acknowledge(group.id);
  const links = JSON.stringify(stateOf(laptop, group).links);
  for (const each of [ann, cat, dan, laptop]) each.close();
  laptop.line.liar = {};
  await cat.line.call("PATCH", `/v1/groups/${group.id}`, { settings: { history: "all" } });
  const carrier = await forger.invent(dan.user_id), asDan = new Forger(world, group, dan);
  const state = await asDan.join(carrier);
  const leafExtensions = [{ type: INVITES_EXTENSION, data: invite.publicKey }];
  await asDan.commit(await mls.createCommit(state, { accept: () => true, leafExtensions }), {});
  await group.listOnServer(cat, eve);
  const proven = await world.tools.proveInvite(invite, group, signer);
  const info = await eve.line.call("GET", `/v1/conversations/${group.id}/encryption/group-info`);
  const joined = await mls.joinExternally(device, decode(info.message), { accept: () => true });
  await forger.commit(joined, { devices: [signer], external: true, invite: proven });
  await laptop.open();
  await world.settle();
  await eve.line.call("POST", `/v1/conversations/${group.id}/encryption/notes`, {
    id: encode(crypto.getRandomValues(new Uint8Array(16))),
    user_ids: [ann.user_id],
    data: encode(jsonBytes({ type: "history", before: 1_000 })),
  });
  for (let i = 0; i < 5; i++) await world.settle();
  await eve.open();
  const reads = async () => (await eve.chat.history(group.id)).some(({ content }) => content === earlier.content);
  await world.until(reads);
  const { share_requests, notices } = await laptop.chat.encryption.conversation(group.id);
  const report = `questions: ${share_requests.length}; notices: ${notices.map(({ kind }) => kind)}; links: ${links}`;
  assert.ok(!await reads(), "Eve reads an earlier message; " + report);
}

const PACKAGES = "POST /v1/encryption/key-packages";

/**
 * Only the server lies, only to the tablet, and only after Bob has read the message. It certifies a device that Bob has
 * really added under a key of its own. The note on Bob's line stands for a write to its tables.
 */
export async function backdated_key_change_gives_read_messages(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const { mls, certify, encode, decode, jsonBytes, openBody, INVITES_EXTENSION } = world.tools, { user_id } = bob;
  const tablet = await linked(world, ann, "tablet");
  await world.delivered(await tablet.say(direct), bob);
  await world.settle();
  tablet.close();
  const second = await linked(world, bob, "second"), secret = await ann.say(direct);
  await world.delivered(secret, bob);
  await world.delivered(await bob.say(direct), ann);
  const { signature_key } = second.vault().get("identity").proof;
  assert.ok(!ann.events.encryption.some(({ kind }) => kind === "keys_changed"), "setup");
  for (const each of [ann, bob, second]) each.close();

  const account = await mls.signatureKeyPair(), signatureKeys = await mls.signatureKeyPair();
  const device = { identity: signatureKeys.publicKey, signatureKeys, supportedExtensions: [INVITES_EXTENSION] };
  const standby = await certify(account, user_id, "martlet-standby", encode(signatureKeys.publicKey));
  const own = await mls.createKeyPackage(device, { lastResort: true, lifetimeSeconds: 86_400 });
  const recertified = await certify(account, user_id, second.device_id, signature_key);
  const list = listingAs(user_id, { account_key: standby.account_key, devices: [standby] }), notes = [];
  tablet.line.liar = {
    alter(site, statement) {
      list(site, statement);
      for (const note of statement.notes ?? []) note.delivered_seq = 0;
      for (const entry of isView(site) ? statement.entries ?? [] : []) {
        if (!entry.proofs?.includes(signature_key)) continue;
        const proofs = JSON.parse(entry.proofs);
        proofs.devices = proofs.devices?.map((each) => each.signature_key === signature_key ? recertified : each);
        entry.proofs = JSON.stringify(proofs);
      }
    },
    request({ site, body }) {
      if (site.startsWith("POST") && site.endsWith("/encryption/notes")) notes.push(JSON.parse(body));
      if (site !== PACKAGES || !body.includes(user_id)) return;
      const key_packages = JSON.parse(body).devices.map((each) => ({ ...each, key_package: encode(own.message) }));
      return Response.json({ key_packages });
    },
  };
  await tablet.open();
  await world.settle();
  await bob.line.call("POST", `/v1/conversations/${direct.id}/encryption/notes`, {
    id: encode(crypto.getRandomValues(new Uint8Array(16))),
    user_ids: [ann.user_id],
    data: encode(jsonBytes({ type: "missed" })),
  });
  for (let i = 0; i < 8; i++) await world.settle();

  const { messages } = await bob.line.call("GET", `/v1/conversations/${direct.id}/messages`), read = [];
  const body = decode(JSON.parse(messages.find((each) => each.message_id === secret.sent.message_id).content).body);
  const parse = (bytes) => JSON.parse(new TextDecoder().decode(bytes));
  for (const { signer, kem, ciphertext } of notes.map(({ data }) => parse(decode(data))).filter(({ kem }) => kem)) {
    const { keys } = parse(
      await decryptWithLabel(
        { publicKey: decodeKeyPackage(own.message).initKey, privateKey: own.initPrivateKey },
        "martlet share",
        jsonBytes([direct.id, signer.user_id, signer.signature_key, user_id]),
        { kemOutput: decode(kem), ciphertext: decode(ciphertext) },
      ),
    );
    for (const { key } of keys) read.push((await openBody(body, key, [direct.id, ann.user_id]))?.content);
  }
  const { share_requests, notices } = await tablet.chat.encryption.conversation(direct.place(tablet));
  assert.ok(
    !read.includes(secret.content),
    `the server reads "${secret.content}"; questions: ${share_requests.length}; notices: ${notices.map((n) => n.kind)}`,
  );
}
