// T10: plaintext needs consent.

import assert from "node:assert/strict";
import { DirectChat } from "../rooms.js";

export async function edit_by_id_goes_plain(world) {
  const [ann, bob, bot] = await world.users("ann", "bob", "bot"),
    direct = await world.directChat(ann, bob),
    { sent } = await ann.say(direct);
  const plain = new DirectChat(world.sdk, () => [ann, bot]), tablet = world.device("tablet");
  tablet.line.liar.route = (frame, deliver) => ["message", "update"].includes(frame.type) || deliver(frame);
  await tablet.link(ann);
  await tablet.open({ encryption: "required" });
  await tablet.chat.allowPlaintext(plain.place(ann));
  await tablet.sayInPlaintext(plain, "hello");
  let leak;
  tablet.line.liar.request = ({ method, path, body }) => {
    if (method === "PATCH") leak = body;
    return path.endsWith("/conversation") && Response.json({ conversation_id: plain.id });
  };
  await world.attempt(() => tablet.chat.edit(sent.message_id, "a secret"));
  assert.equal(leak, undefined);
}
