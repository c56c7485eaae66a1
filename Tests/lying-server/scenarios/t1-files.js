// T1 for files: the server's bytes never stand in for an encrypted file.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Forger, movedTo } from "../forgery.js";

export async function forwarded_file_replaced(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat");
  const first = await world.directChat(ann, bob), second = await world.directChat(ann, cat);
  const writing = await bob.sendFile(first), forged = "forged by the server";
  await world.delivered(writing, ann);
  const original = ann.received(writing), { conversation_id, message_id, seq } = original;
  ann.line.inject({
    type: "update",
    change: "deleted",
    conversation_id,
    message_id,
    seq,
    user_id: bob.user_id,
    timestamp: Date.now(),
  });
  await world.settle();
  ann.line.liar.alter = (_, statement) =>
    void (statement.bytes && (statement.bytes = Buffer.from(forged).toString("base64")));
  await world.attempt(() => ann.chat.forward(original, second.place(ann)));
  const got = await world.until(() => cat.events.message.find(({ media }) => media));
  const text = got && await (await cat.chat.link(got.media[0])).file.text();
  assert.notEqual(
    text,
    forged,
    `Cat shows the server's bytes as Ann's file ${got?.content}, unverified: ${got?.unverified}`,
  );
}

/** The server shows Ann her own refused attempt as a message, and deletes that. Her retry then lacks the file's key. */
export async function retry_sends_the_servers_file(world) {
  const [ann, bob] = await world.users("ann", "bob"),
    group = await world.group(ann, bob),
    forged = "forged by the server";
  await world.delivered(await ann.say(group), bob);
  const model = bob.line.frames.findLast(({ type, message_type }) =>
    type === "message" && message_type === "encrypted"
  );
  // A commit that Ann has not read makes the node refuse her first attempt.
  const forger = new Forger(world, group, bob);
  await ann.chat.groups.role(group.id, bob.user_id, "admin");
  await world.delivered(await ann.say(group), bob);
  ann.line.liar.route = () => {};
  await bob.chat.groups.invite(group.id);
  await world.settle();
  let media_id, release;
  ann.line.liar = {
    alter: (_, statement) => void (media_id ??= statement.media_id ?? statement["media-id"]),
    route: (frame, deliver) => frame.type === "error" && !release ? release = () => deliver(frame) : deliver(frame),
  };
  const sending = world.attempt(() => ann.sendFile(group));
  assert.ok(await world.until(() => release), "setup: no refusal");
  const { last_seq, position } = await forger.view();
  const content = JSON.stringify({ ...world.wire.envelopes.at(-1), position: position + 1 });
  const echo = { ...movedTo(last_seq + 1, model), content, media: [media_id], client_message_id: undefined };
  ann.line.liar = {
    request: ({ method, path }) =>
      method === "GET" && path.includes(group.id + "/messages") && Response.json({ messages: [echo] }),
  };
  assert.ok((await ann.chat.history(group.id))[0].media, "setup: echo");
  ann.line.liar.request = ({ method, path }) =>
    method === "GET" && path.includes(group.id + "/messages") &&
    Response.json({ messages: [{ ...echo, content: undefined, deleted: true }] });
  await ann.chat.history(group.id);
  ann.line.liar = {
    alter: (_, statement) => void (statement.bytes && (statement.bytes = Buffer.from(forged).toString("base64"))),
  };
  release();
  const { error } = await sending;
  const got = await world.until(() => bob.events.message.find(({ media }) => media));
  const text = got && await (await bob.chat.link(got.media[0])).file.text();
  assert.notEqual(
    text,
    forged,
    `Bob shows the server's bytes as Ann's file ${got?.content}; encrypted ${got?.encrypted}, unverified ${got?.unverified}, Ann's error ${error?.code}`,
  );
}
