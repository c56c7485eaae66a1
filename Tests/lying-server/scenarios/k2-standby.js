// K2: the standby reads for its account, but opens no way to write.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";

const STANDBY = "martlet-standby";

/** Nothing announces a standby to its user. */
export async function standby_cannot_write(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const { mls, certify } = world.tools,
    forger = new Forger(world, direct, bob),
    { secret } = bob.vault().get("identity");
  const seed = await mls.expandWithLabel(secret, "martlet account", new TextEncoder().encode(bob.user_id));
  const { device, proof: { signature_key } } = await forger.invent(bob.user_id);
  const proof = await certify(await mls.signatureKeyPair(seed), bob.user_id, STANDBY, signature_key);
  const { seq } = await forger.say(await forger.join({ device, proof }), "from a hidden device");
  const message = await world.until(() => ann.events.message.find((each) => each.seq === seq));
  assert.ok(message.unreadable, JSON.stringify(message));
}

/** The server lists a key of its own, no other device and no chat. */
export async function unlocked_device_never_starts_over(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const code = await ann.chat.encryption.recoveryCode();
  const { proof } = await new Forger(world, direct, ann).invent(ann.user_id);
  ann.line.liar.alter = (site, statement) => {
    if (site.endsWith("/encryption/devices")) statement.users = [{ ...proof, devices: [] }];
    if (site === "GET /v1/conversations") statement.conversations = [];
  };
  await world.attempt(() => ann.open());
  ann.line.liar = {};
  await ann.open();
  assert.equal(await ann.chat.encryption.recoveryCode(), code);
}

/** A group with only Ann's standby and Eve gives a reader who knows nothing else the idea that Eve is admitted. */
export async function standby_is_welcomed_by_waiting_user(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob);
  await eve.chat.groups.join((await ann.chat.groups.invite(group.id)).code.split("#")[0]);
  await world.settle();
  const forger = new Forger(world, group, eve);
  forger.isWanted = ({ device_id }) => device_id === STANDBY;
  // Without the earlier commits, nothing in the log says who is admitted.
  const { group: forged, position } = await forger.startGeneration(await forger.self(), [ann]);
  ann.line.liar.alter = (site, statement) => {
    if (site.endsWith("/proofs")) statement.entries = statement.entries.filter((each) => each.position >= position);
  };
  const { seq } = await forger.say(forged, "from Eve");
  const message = await world.until(() => ann.events.message.find((each) => each.seq === seq));
  assert.equal(message.unverified, "not_admitted", JSON.stringify(message));
}
