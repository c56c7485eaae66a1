// T10: plaintext needs consent.

import assert from "node:assert/strict";
import { DirectChat } from "../rooms.js";
import { isLookup, isView, linked, refusal } from "../shortcuts.js";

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

export async function thiefs_consent_outlasts_sign_out(world) {
  const [ann, bot] = await world.users("ann", "bot"), stolen = await linked(world, ann, "stolen");
  const plain = new DirectChat(world.sdk, () => [ann, bot]);
  await bot.sayInPlaintext(plain, "hello");
  await ann.open({ encryption: "required" });
  await assert.rejects(ann.sayInPlaintext(plain, "refused"), { code: "plaintext_not_allowed" });
  await stolen.chat.allowPlaintext(plain.place(ann));
  await world.settle();
  stolen.close();
  await ann.open({ encryption: "required" });
  await ann.sayInPlaintext(plain, "by the thief's consent");
  assert.ok((await ann.chat.account.revoke(stolen.device_id)).recovery_code);
  await world.clock.pass(120_000);
  await assert.rejects(ann.sayInPlaintext(plain, "after the sign-out"), { code: "plaintext_not_allowed" });
}

export async function mistyped_option_is_refused(world) {
  await assert.rejects(world.device("ann").open({ name: "ann", encryption: "require" }), { code: "invalid_request" });
}

export async function delayed_answer_keeps_a_thiefs_consent(world) {
  const [ann, bot] = await world.users("ann", "bot"), stolen = await linked(world, ann, "stolen");
  const plain = new DirectChat(world.sdk, () => [ann, bot]), { promise: signedOut, resolve } = Promise.withResolvers();
  await bot.sayInPlaintext(plain, "hello");
  await stolen.chat.allowPlaintext(plain.place(ann));
  await world.settle();
  stolen.close();
  await ann.open({ encryption: "required" });
  ann.line.liar.request = ({ site }) => isView(site) && signedOut;
  const sending = world.attempt(() => ann.sayInPlaintext(plain, "before the sign-out"));
  await world.settle();
  ann.line.liar = {};
  assert.ok((await ann.chat.account.revoke(stolen.device_id)).recovery_code);
  resolve();
  await sending;
  await world.clock.pass(120_000);
  await assert.rejects(ann.sayInPlaintext(plain, "after the sign-out"), { code: "plaintext_not_allowed" });
}

/** The server is honest, but its archive is down. */
export async function failed_recheck_withdraws_a_consent(world) {
  const [ann, bot] = await world.users("ann", "bot"), laptop = await linked(world, ann, "laptop");
  const plain = new DirectChat(world.sdk, () => [ann, bot]);
  await bot.sayInPlaintext(plain, "hello");
  await laptop.chat.allowPlaintext(plain.place(ann));
  await world.settle();
  await ann.open({ encryption: "required" });
  await ann.sayInPlaintext(plain, "by the laptop's consent");
  await world.clock.pass(61_000);
  ann.line.liar.request = ({ site }) => isLookup(site) && refusal("unavailable", 503);
  world.clock.pass(30_000).then(() => ann.line.liar = {});
  await ann.sayInPlaintext(plain, "a minute later");
}

/** The server is honest, but its archive is down. */
export async function failed_lookup_hides_the_state_of_a_new_chat(world) {
  const [ann, bob] = await world.users("ann", "bob"), room = new DirectChat(world.sdk, () => [ann, bob]);
  await ann.open({ encryption: "required" });
  ann.line.liar.request = ({ site }) => isLookup(site) && refusal("unavailable", 503);
  const { error } = await world.attempt(() => ann.chat.encryption.conversation(room.place(ann)), 300_000);
  assert.equal(error?.message, undefined);
}
