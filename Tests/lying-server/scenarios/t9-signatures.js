// T9: signatures may be randomized, so a client compares keys and never signatures.

import assert from "node:assert/strict";
import { within } from "../globals.js";
import { RANDOMIZED_SIGNER } from "../randomized-signer.js";

export async function randomized_signatures(world) {
  const others = await world.users("bob", "cat", "dan", "fay", "gus"), ann = world.device("ann"), rooms = [];
  ann.subtle = RANDOMIZED_SIGNER;
  await ann.open({ name: "ann" });
  for (const [index, other] of others.entries()) {
    rooms.push(await (index % 2 ? world.group(other, ann) : world.directChat(ann, other)));
  }
  const commits = world.wire.commits.length;
  for (const reconnect of [() => ann.open(), () => ann.line.disconnect()]) {
    await reconnect();
    const { value: writings, error } = await world.attempt(() => Promise.all(rooms.map((room) => ann.say(room))));
    assert.equal(world.wire.commits.length, commits, "there are extra commits");
    assert.ifError(error);
    for (const [index, other] of others.entries()) {
      await world.delivered(writings[index], other);
      await world.delivered(await other.say(rooms[index]), ann);
    }
  }
  assert.equal(world.wire.commits.length, commits, "there are extra commits");
}

/** Earlier releases sign their certificate again at every connection, and publish it. */
export async function certificate_signed_again(world) {
  const [ann, bob] = await world.users("ann", "bob"),
    group = await world.group(ann, bob),
    { mls, certify } = world.tools;
  const { secret, proof } = ann.vault().get("identity"), { user_id, device_id, signature_key } = proof;
  const seed = await mls.expandWithLabel(secret, "martlet account", new TextEncoder().encode(user_id));
  const account = await mls.signatureKeyPair(seed);
  ann.subtle = RANDOMIZED_SIGNER;
  const { certificate } = await within(ann.scope, () => certify(account, user_id, device_id, signature_key));
  assert.notEqual(certificate, proof.certificate);
  bob.line.liar.alter = (_, { users = [] }) => {
    for (const device of users.flatMap(({ devices = [] }) => devices)) {
      if (device.signature_key === signature_key) device.certificate = certificate;
    }
  };
  const commits = world.wire.commits.length;
  await bob.open();
  await world.delivered(await bob.say(group), ann);
  assert.equal(world.wire.commits.length, commits, "there are extra commits");
}
