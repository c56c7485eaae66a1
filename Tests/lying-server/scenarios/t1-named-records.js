// T1: a member who names the ID of another record as a body's hash neither deletes nor displaces it.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { listingOf, refusal } from "../shortcuts.js";

const rest = async (world) => (await world.settle(), await world.clock.pass(10_000), await world.settle());

const shown = async (device, group, { seq }) =>
  (await device.chat.history(group.id, { limit: 100 })).find((each) => each.seq === seq);

async function name(world, forger, { body, hash }, more) {
  const { mls, jsonBytes, encode } = world.tools;
  const { message } = await mls.encrypt(
    forger.ownGroup(),
    jsonBytes({ key: encode(new Uint8Array(32)), hash, ...more }),
  );
  return forger.post(await forger.envelope(message, body));
}

/** The server is honest. Cat names Ann's body before Ann shares its key with Dan, so the standby never had it. */
async function shared(world, isNamed, after) {
  const [ann, bob, cat, dan] = await world.users("ann", "bob", "cat", "dan"), group = await world.group(ann, bob, cat);
  await ann.chat.groups.change(group.id, { settings: { history: "all" } });
  const writing = await ann.say(group), forger = new Forger(world, group, cat);
  await world.delivered(writing, bob, cat);
  const target = await forger.newest(), code = await dan.chat.encryption.recoveryCode();
  const held = [];
  let isHeld = true;
  for (const each of [ann, bob, cat]) {
    each.line.liar.request = ({ site }) =>
      isHeld && /^POST .*notes/.test(site) && (held.push(site), refusal("unavailable", 503));
  }
  await group.add(ann, dan);
  for (const each of world.ledger.writings.values()) each.readers?.push(dan.user_id);
  await world.delivered(await ann.say(group), cat, dan);
  await rest(world);
  assert.ok(!dan.bodyKeys().has(target.hash), "setup: not shared yet " + held);
  const body = new TextEncoder().encode(`martlet shared ${target.hash} ${ann.user_id}`);
  const slot = { body, hash: await world.tools.bodyID(body) };
  if (isNamed) await name(world, forger, slot);
  await rest(world);
  isHeld = false;
  await ann.open();
  await dan.open();
  for (let i = 0; i < 8 && !(await shown(dan, group, writing.sent))?.content; i++) await rest(world);
  assert.equal((await shown(dan, group, writing.sent))?.content, writing.content, "setup: shared");
  await rest(world);
  if (await after?.({ ann, cat, dan, group, forger, slot, target, writing })) return;
  for (const each of [ann, bob, cat, dan]) each.close();
  const laptop = world.device("laptop");
  await laptop.open({ recovery_code: code });
  await rest(world);
  await shown(laptop, group, writing.sent);
  await rest(world);
  const message = await shown(laptop, group, writing.sent);
  assert.equal(message.content, writing.content, message.unreadable);
}

export const slot_taken = (world) => shared(world, true);

/** The server is honest. Cat names the reference of the key package of Bob's standby, and deletes her message. */
async function standby(world, isNamed) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  await world.delivered(await ann.say(group), bob, cat);
  const code = await bob.chat.encryption.recoveryCode(), { decode } = world.tools;
  const { key_packages: [{ key_package }] } = await cat.line.call("POST", "/v1/encryption/key-packages", {
    devices: [{ user_id: bob.user_id, device_id: "martlet-standby" }],
  });
  const bytes = decode(key_package).slice(4), label = Buffer.from("MLS 1.0 KeyPackage Reference");
  const body = Buffer.concat([
    Buffer.from([label.length]),
    label,
    Buffer.from([64 | bytes.length >> 8, bytes.length & 255]),
    bytes,
  ]);
  const hash = await world.tools.bodyID(body), archived = () => new Forger(world, group, bob).record(hash);
  assert.ok(await archived(), "setup: the standby's private keys");
  if (isNamed) {
    bob.close();
    const sent = await name(world, new Forger(world, group, cat), { body, hash });
    await bob.open();
    await bob.chat.history(group.id);
    await rest(world);
    await cat.line.call("DELETE", `/v1/messages/${sent.message_id}?for=everyone`);
  }
  await rest(world);
  const isKept = !!await archived();
  bob.close();
  const writing = await ann.say(group);
  await rest(world);
  ann.close(), cat.close();
  const phone = world.device("phone");
  await phone.open({ recovery_code: code });
  await rest(world);
  await shown(phone, group, writing.sent);
  await rest(world);
  const message = await shown(phone, group, writing.sent);
  assert.ok(isKept && message.content === writing.content, `${message.unreadable}; record kept: ${isKept}`);
}

export const standby_deleted = (world) => standby(world, true);

/** Cat's key takes the record under Ann's hash before Bob's phone has Ann's key. */
async function first(world, isBent, isHidden, isNamed = true) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  await world.delivered(await ann.say(group), bob, cat);
  const code = await bob.chat.encryption.recoveryCode(), other = await world.group(cat, bob);
  await world.delivered(await cat.say(other), bob);
  await rest(world);
  if (isHidden) {
    // Cat takes Bob's standby out, Ann brings it back, and Cat claims another welcome for it.
    const { mls, encode } = world.tools, forger = new Forger(world, group, cat), all = { accept: () => true };
    const listing = await listingOf(cat, bob);
    const { device_id, signature_key, certificate } = listing.devices.find((each) =>
      each.device_id === "martlet-standby"
    );
    cat.close();
    let own = forger.ownGroup();
    const remove = mls.roster(own).filter((each) => encode(each.signatureKey) === signature_key).map((each) =>
      each.leafIndex
    );
    assert.equal(remove.length, 1, "setup: standby");
    await forger.commit(await mls.createCommit(own, { ...all, remove }), {});
    await cat.open();
    await rest(world);
    await world.delivered(await ann.say(group), bob);
    await world.delivered(await cat.say(group), bob, ann);
    await rest(world);
    own = forger.ownGroup();
    assert.ok(mls.roster(own).some((each) => encode(each.signatureKey) === signature_key), "setup: standby is back");
    const proof = { user_id: bob.user_id, account_key: listing.account_key, device_id, signature_key, certificate };
    await forger.commit({
      ...await mls.createCommit(own, all),
      welcome: world.tools.decode(
        (await cat.line.call("GET", `/v1/conversations/${group.id}/encryption?after=0`)).entries?.findLast((e) =>
          typeof e.welcome === "string"
        )?.welcome ?? world.wire.commits.findLast((e) => e.welcome).welcome,
      ),
    }, { devices: [proof] });
    await rest(world);
  }
  bob.close();
  const writing = await ann.say(group), target = await new Forger(world, group, cat).newest();
  const hash = isBent ? target.hash.slice(0, 42) + String.fromCharCode(target.hash.charCodeAt(42) + 1) : target.hash;
  if (isNamed) await name(world, new Forger(world, other, cat), { ...target, hash });
  bob.line.liar.request = ({ path }) => path.includes(group.id) && refusal("unavailable", 503);
  await bob.open();
  await bob.chat.history(other.id);
  await rest(world);
  if (isNamed) assert.ok(await new Forger(world, other, bob).archived(target.hash, cat), "setup: taken");
  bob.line.liar = {};
  assert.equal((await shown(bob, group, writing.sent)).content, writing.content, "setup: Bob has read it");
  await bob.chat.encryption.recoveryCode();
  for (const each of [ann, bob, cat]) each.close();
  const phone = world.device("phone");
  await phone.open({ recovery_code: code });
  await rest(world);
  const message = await shown(phone, group, writing.sent);
  assert.equal(message.content, writing.content, message.unreadable);
}

export const hash_taken_no_standby = (world) => first(world, false, true);
