// T8: deleting an own message, or replacing the secret, before its key has a position.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { isView, linked, refusal, secretOf } from "../shortcuts.js";

async function archivedByLaptop(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const laptop = await linked(world, ann, "laptop"), writing = await ann.say(direct);
  await world.delivered(writing, laptop);
  const forger = new Forger(world, direct, ann), { hash } = await forger.newest();
  assert.ok(await new Forger(world, direct, laptop).archived(hash), "setup");
  laptop.close();
  return { ann, direct, writing, forger, hash };
}

const proxyPage = () => new Response("<html>no</html>", { status: 403, headers: { "content-type": "text/html" } });

/** Honest. A proxy refuses the log once, while the phone uploads its keys. The deletion comes later, without any failure. */
export async function outage_during_an_upload_keeps_a_deleted_key(world) {
  const { ann, writing, forger, hash } = await archivedByLaptop(world);
  let refusals = 0;
  ann.line.liar.request = ({ site }) => isView(site) && refusals++ < 1 && proxyPage();
  await ann.chat.encryption.recoveryCode().catch(() => {});
  ann.line.liar = {};
  assert.ok(refusals, "setup");
  await world.clock.pass(10_000);
  await ann.chat.remove(writing.sent);
  await world.clock.pass(5_000);
  assert.ok(!await forger.archived(hash), "the archive keeps the deleted key");
}

/** Honest. Only the request for the key's position fails. */
export async function outage_during_a_deletion_keeps_its_key(world) {
  const { ann, direct, writing, forger, hash } = await archivedByLaptop(world);
  let views = 0;
  ann.line.liar.request = ({ site }) => isView(site) && ++views === 2 && proxyPage();
  await ann.chat.remove(writing.sent);
  await world.clock.pass(5_000);
  ann.line.liar = {};
  await ann.open();
  await ann.history(direct);
  await world.clock.pass(5_000);
  assert.ok(!await forger.archived(hash), `the archive keeps the deleted key; ${views} views`);
}

/** A page has an old tombstone, the device has sent something lately, and the log's route is down. */
export async function history_waits_for_placing(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  await bob.chat.remove((await bob.say(direct)).sent);
  await world.settle();
  await ann.say(direct);
  ann.line.liar.request = ({ site }) => isView(site) && refusal("unavailable", 503);
  const start = world.clock.now;
  await ann.history(direct);
  assert.ok(world.clock.now - start < 2_000, `the page took ${world.clock.now - start} ms`);
}

/** The server holds an upload back while a stolen device is signed out, and until another message has arrived. */
export async function delayed_upload_uses_the_stolen_secret(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const stolen = await linked(world, ann, "stolen"), secret = secretOf(stolen), held = Promise.withResolvers();
  stolen.close();
  await world.delivered(await ann.say(direct), bob);
  let views = 0;
  ann.line.liar.request = ({ site }) => isView(site) && views++ < 1 && held.promise;
  const uploading = world.attempt(() => ann.chat.encryption.recoveryCode());
  await world.settle();
  assert.equal(views, 1, "setup");
  const signingOut = world.attempt(() => ann.chat.account.revoke(stolen.device_id));
  await world.settle();
  assert.notDeepEqual(secretOf(ann), secret, "setup");
  await world.delivered(await bob.say(direct), ann);
  held.resolve();
  await Promise.all([uploading, signingOut]);
  const forger = new Forger(world, direct, ann), { hash } = await forger.newest();
  assert.ok(await forger.archived(hash), "the key is not archived");
  assert.ok(!await forger.archived(hash, bob, secret), "the thief can read a message from after the sign-out");
}
