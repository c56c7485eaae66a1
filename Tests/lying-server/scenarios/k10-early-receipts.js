// K10: no receipt passes an unreadable message while the engine is not open.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";

const deliveredSeq = async ({ line }, { id }) =>
  (await line.call("GET", `/v1/conversations/${id}/encryption/range`)).delivered_seq;

async function withGap(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob, eve);
  const forger = new Forger(world, group, eve);
  eve.close();
  const { message } = JSON.parse(await forger.seal(forger.ownGroup(), {}));
  const { seq } = await forger.post(
    await forger.envelope(world.tools.decode(message), crypto.getRandomValues(new Uint8Array(40))),
  );
  const writing = await ann.say(group);
  await world.delivered(writing, bob);
  bob.chat.read(bob.received(writing));
  await world.clock.pass(3_000);
  assert.ok(await deliveredSeq(bob, group) < seq, "setup: held");
  return { bob, group, seq, last: bob.received(writing) };
}

/** Reloads, and marks a message of the page's own cache as read while the engine is not open. */
async function readEarly(world, { bob, group, seq, last }, end) {
  const opening = bob.open().catch(() => {});
  assert.ok(await world.until(() => bob.chat), "setup: connected");
  bob.chat.read(last);
  await world.clock.pass(300);
  end?.();
  await opening;
  await world.clock.pass(10_000);
  const delivered = await deliveredSeq(bob, group);
  assert.ok(delivered < seq, `seq ${seq} is unreadable, and the receipt is at ${delivered}`);
}

export async function receipt_passes_a_gap_while_storage_fails(world) {
  const cast = await withGap(world);
  cast.bob.storageFails = () => true;
  await readEarly(world, cast, () => cast.bob.storageFails = undefined);
}

export async function receipt_passes_a_gap_while_the_engine_loads(world) {
  const cast = await withGap(world);
  cast.bob.line.liar.request = ({ path }) => path === "/v1/server" ? world.clock.pass(500) : undefined;
  await readEarly(world, cast);
}
