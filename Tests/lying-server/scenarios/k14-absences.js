// K14: nothing is destroyed because something is missing, or because a proxy says so.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { linked } from "../shortcuts.js";

const page = (status) => new Response("<h1>Sign in</h1>", { status, headers: { "content-type": "text/html" } });

export async function password_replaces_no_keys(world) {
  const ann = world.device("ann"), laptop = world.device("laptop"), password = "correct horse battery";
  await ann.open({ name: "ann", password });
  const code = await ann.chat.encryption.recoveryCode();
  await ann.chat.signOut();
  await laptop.open({ user_id: ann.user_id, password });
  assert.equal(laptop.status, "locked");
  await laptop.chat.encryption.restore(code);
}

export async function signed_out_device_leaves_a_deleted_chat(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(ann, bob);
  const stolen = await linked(world, ann, "stolen"), forger = new Forger(world, group, bob);
  stolen.close();
  await ann.chat.clear(group.id);
  assert.ok(await world.until(async () => !(await ann.list()).length), "setup");
  const { epoch } = await forger.view();
  await ann.chat.account.revoke(stolen.device_id);
  assert.ok((await forger.view()).epoch > epoch);
}

/** The token is due, so the first request is the one that renews it. */
export async function proxy_ends_no_session(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  for (const status of [200, 401, 403, 404, 410]) {
    ann.dateError += 86_400_000;
    ann.line.liar.request = () => page(status);
    await world.attempt(() => ann.list());
    ann.line.liar = {};
    await ann.open();
    await world.delivered(await ann.say(direct), bob);
  }
}

/** Bob has to read the log, because Ann's laptop has joined. */
export async function proxy_makes_no_message_unreadable(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  await linked(world, ann, "laptop");
  bob.line.liar.request = () => page(403);
  const writing = await ann.say(direct);
  await world.clock.pass(5_000);
  bob.line.liar = {};
  await world.delivered(writing, bob);
}
