// T9: signatures may be randomized, so a client compares keys and never signatures.

import assert from "node:assert/strict";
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
