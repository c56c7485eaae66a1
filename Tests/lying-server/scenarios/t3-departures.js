// T3: a member who leaves or signs out takes no admission along, and the server cannot keep them from leaving.

import assert from "node:assert/strict";

/** The server never returns the log from which Bob would sign pending admissions. */
export async function leaving_needs_no_answer_from_the_engine(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(ann, bob);
  bob.line.liar.route = () => {};
  bob.line.liar.request = ({ site }) => site.includes("/encryption") ? new Promise(() => {}) : undefined;
  bob.line.disconnect();
  await world.until(() => bob.chat.state !== "online");
  const { error } = await world.attempt(() => bob.chat.groups.leave(group.id), 10_000);
  assert.ifError(error);
  assert.ok(await world.until(() => ann.events.group.some(({ event }) => event === "left")));
}

/** Cat has used Ann's link. An error in another request must not stop it signing. */
export async function signing_out_signs_pending_admissions(world) {
  const [ann, cat] = await world.users("ann", "cat"), bob = world.device("bob"), password = "correct horse battery";
  await bob.open({ name: "bob", password });
  const group = await world.group(ann, bob);
  bob.close();
  group.allow(cat);
  await cat.chat.groups.join((await ann.chat.groups.invite(group.id)).code);
  await world.settle();
  const proxyPage = () => new Response("Please sign in");
  ann.line.liar.request = ({ site }) => site === "GET /v1/conversations" ? proxyPage() : undefined;
  await ann.chat.signOut();
  await world.settle();
  const { entries } = await cat.line.call("GET", `/v1/conversations/${group.id}/encryption/proofs`);
  const { decisions } = JSON.parse(entries.at(-1).proofs);
  assert.ok(decisions && JSON.parse(decisions.text).keep.includes(cat.user_id), "Ann has not signed the admission");
  await cat.say(group);

  const phone = world.device("phone");
  await phone.open({ user_id: bob.user_id, password });
  await phone.chat.encryption.replaceKeys();
  const writing = await phone.say(group);
  assert.ok(await world.until(() => cat.received(writing)), "Cat cannot read Bob's message");
  const { readers } = await phone.chat.encryption.conversation(group.id);
  assert.ok(readers.includes(cat.user_id), "Cat is no longer a reader");
}
