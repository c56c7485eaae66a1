// T8: a deletion reaches the archive also from a device that was locked when it learned of it.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { linked, utf8 } from "../shortcuts.js";

const rest = async (world) => (await world.settle(), await world.clock.pass(10_000), await world.settle());

/** Bob's phone learns of a deletion before he has confirmed the laptop's new secret there. */
export async function deleted_while_unconfirmed(world) {
  const [ann, bob] = await world.users("ann", "bob"), laptop = await linked(world, bob, "laptop");
  const group = await world.group(ann, bob), writing = await ann.say(group);
  await world.delivered(writing, bob, laptop);
  await rest(world);
  const { mls, encode } = world.tools;
  const { message, hash } = await new Forger(world, group, ann).newest(), { position } = JSON.parse(message.content);
  await laptop.chat.encryption.replaceKeys();
  await rest(world);
  const secret = laptop.vault().get("identity").secret;
  const key = await mls.expandWithLabel(secret, "martlet archive", utf8(bob.user_id));
  const id = encode(await mls.expandWithLabel(key, "martlet block", utf8(`${group.id} ${Math.floor(position / 8)}`)));
  const has = async () => {
    const record = await new Forger(world, group, bob).record(id);
    return !!record && (await world.tools.openBlock(key, record, 0)).some((each) => each.id === hash);
  };
  assert.ok(await has(), "setup: archived again");
  const code = await laptop.chat.encryption.recoveryCode();
  laptop.close();
  await ann.line.call("DELETE", `/v1/messages/${writing.sent.message_id}?for=everyone`);
  await rest(world);
  await bob.open({ recovery_code: code });
  await rest(world);
  assert.equal(String(bob.vault().get("identity").secret), String(secret), "setup: confirmed");
  await bob.open();
  await bob.chat.history(group.id);
  await rest(world);
  assert.ok(!await has(), "the archive keeps the deleted key");
}
