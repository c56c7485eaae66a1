// T8: a deletion reaches a block of the archive that the user's other devices extend too.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { linked } from "../shortcuts.js";

const UPLOAD = "POST /v1/users/me/archive";

/** The laptop adds a key to the block while the phone's write without the deleted one is on its way. */
export async function deletion_races_with_an_addition(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const laptop = await linked(world, ann, "laptop"), forger = new Forger(world, direct, ann);
  await world.delivered(await bob.say(direct), ann, laptop);
  const deleted = await forger.newest(), block = await forger.archived(deleted.hash);
  laptop.line.liar.route = (frame, deliver) => frame.type !== "update" && deliver(frame);
  ann.line.liar.route = (frame, deliver) => frame.type !== "message" && deliver(frame);
  let added;
  ann.line.liar.request = async ({ site }) => {
    if (site !== UPLOAD) return;
    ann.line.liar.request = undefined;
    await world.delivered(await bob.say(direct), laptop);
    const { hash } = await forger.newest();
    added = await new Forger(world, direct, laptop).archived(hash) && hash;
  };
  await bob.chat.remove(deleted.message);
  assert.ok(await world.until(() => added), "setup");
  await world.settle();
  assert.equal((await forger.archived(added))?.id, block.id);
  assert.ok(!await forger.archived(deleted.hash));
}

/** The laptop was switched off before it had uploaded the key. */
export async function late_upload_leaves_no_deleted_key(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const laptop = await linked(world, ann, "laptop"), forger = new Forger(world, direct, ann);
  await world.delivered(await bob.say(direct), ann, laptop);
  const { message, hash } = await forger.newest();
  await world.settle();
  laptop.close();
  await bob.chat.remove(message);
  await world.settle();
  world.clock.skipped += 601_000;
  laptop.line.liar.route = (frame, deliver) =>
    frame.type === "update" ? void world.clock.pass(2_000).then(() => deliver(frame)) : deliver(frame);
  await laptop.open();
  await world.clock.pass(1_000);
  assert.ok(await forger.archived(hash), "setup");
  await world.clock.pass(3_000);
  assert.ok(!await forger.archived(hash));
}
