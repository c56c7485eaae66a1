// T12: what a member has received is not offered to a changed key, and requests wait for the device that can decide.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { COMMIT, isView, refusal, stale, withoutStandby } from "../shortcuts.js";

const DAY = 86_400_000;
const shows = async (device, room, { content }) =>
  (await device.history(room)).some((each) => each.content === content);
const deliveredSeq = async ({ line }, { id }) =>
  (await line.call("GET", `/v1/conversations/${id}/encryption/range`)).delivered_seq;
const described = (device, room) => device.chat.encryption.conversation(room.place(device));
const questions = async (device, room) => (await described(device, room)).share_requests;
const waitingNotes = async ({ line }) => (await line.call("GET", "/v1/users/me/notes")).notes.length;
const leave = ({ tools: { encode, jsonBytes } }, from, to, room, content) =>
  from.line.call("POST", `/v1/conversations/${room.id}/encryption/notes`, {
    id: encode(crypto.getRandomValues(new Uint8Array(16))),
    user_ids: [to.user_id],
    data: encode(jsonBytes(content)),
  });
const acknowledged = async (world, device, room, { sent }) =>
  assert.ok(await world.until(async () => await deliveredSeq(device, room) >= sent.seq), "setup: acknowledged");

/** Honest server, stock clients. Bob has read three messages. A thief with only a session resets his keys. Ann has a new laptop. */
async function resetThenNewLaptop(world, hasMissedOne) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const read = [await ann.say(direct), await ann.say(direct)];
  await acknowledged(world, bob, direct, read[1]);
  const thief = world.device("thief");
  await thief.open({ link: ({ code }) => void bob.line.call("POST", `/v1/links/${code}/approve`) });
  bob.close();
  if (hasMissedOne) await ann.say(direct);
  const recovery_code = await ann.chat.encryption.recoveryCode();
  ann.close();
  await thief.chat.encryption.replaceKeys();
  await thief.say(direct);
  await thief.history(direct);
  await world.clock.pass(2_000);
  const laptop = world.device("laptop");
  await laptop.open({ recovery_code });
  await world.clock.pass(5_000);
  const { share_requests: [question], notices } = await described(laptop, direct);
  if (question) await laptop.chat.encryption.answerShareRequest(direct.place(laptop), question.id, true);
  await world.clock.pass(5_000);
  const report = `question: ${JSON.stringify(question)}; notices: [${notices.map(({ kind }) => kind)}]`;
  assert.ok(!await shows(thief, direct, read[0]), `after a yes the thief reads what Bob had read; ${report}`);
}

export async function again_for_a_thiefs_key(world) {
  await resetThenNewLaptop(world, false);
}

export async function read_messages_count_as_missed(world) {
  await resetThenNewLaptop(world, true);
}

/** As lagging_device_gives_read_messages, but the server goes on hiding the commits between. The tablet has itself seen Bob's key change, after the message was sent. */
export async function again_for_a_key_that_this_device_saw_change(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const tablet = world.device("tablet");
  await tablet.link(ann);
  await world.delivered(await tablet.say(direct), bob);
  await world.settle();
  const frozen = await new Forger(world, direct, ann).view();
  tablet.close();
  await world.device("bob2").link(bob);
  await world.settle();
  const secret = await ann.say(direct);
  await world.delivered(secret, bob);
  await acknowledged(world, bob, direct, secret);
  await ann.chat.encryption.recoveryCode();
  ann.close();
  // These keys stand for the server's.
  await bob.chat.encryption.replaceKeys();
  await world.settle();
  const { position: end } = await new Forger(world, direct, bob).view();
  const withGap = {
    alter: (site, view) => void (isView(site) && (view.entries = view.entries?.filter((each) => each.position > end))),
  };
  tablet.line.liar = {
    route: (frame, deliver) => void (["message", "encryption", "commit"].includes(frame.type) || deliver(frame)),
    alter(site, view) {
      if (site === "GET /v1/conversations") view.conversations = [];
      if (!isView(site)) return;
      const { generation, epoch, position } = frozen;
      Object.assign(view, {
        generation,
        epoch,
        position,
        entries: view.entries?.filter((each) => each.position <= position),
      });
    },
    request: ({ site }) => site === COMMIT ? (tablet.line.liar = withGap, stale()) : undefined,
  };
  await tablet.open();
  await tablet.say(direct);
  await world.settle();
  bob.close();
  await leave(world, bob, ann, direct, { type: "missed", seqs: [secret.sent.seq] });
  await world.clock.pass(3_000);
  const asked = await questions(tablet, direct),
    inUse = tablet.vault().get("epoch " + direct.id).inUse.get(bob.user_id);
  assert.ok(
    !asked.some(({ again }) => again),
    `${JSON.stringify(asked)}; in use: ${JSON.stringify({ ...inUse, key: undefined })}`,
  );
}

/** The laptop cannot open the message: it disappears, so it is not archived, and the standby's welcome is gone. */
export async function device_without_the_key_discards_a_request(world) {
  const [ann, bob] = await world.users("ann", "bob"), room = await world.directChat(ann, bob);
  await bob.chat.encryption.recoveryCode();
  const writing = await ann.say(room, { expires_in_ms: 7 * DAY });
  await acknowledged(world, bob, room, writing);
  bob.loseBodyKeys();
  const laptop = world.device("laptop");
  laptop.line.liar.alter = withoutStandby;
  await laptop.link(ann);
  await world.settle();
  assert.ok(!await shows(laptop, room, writing), "setup");
  ann.close();
  bob.line.liar.alter = withoutStandby;
  await bob.open();
  assert.ok(!await shows(bob, room, writing), "setup");
  await world.clock.pass(5_000);
  const left = await waitingNotes(ann);
  await ann.open();
  assert.ok(await world.until(() => shows(bob, room, writing)), "Bob never gets it; notes left: " + left);
}

/** One poll is refused while a question is open. */
export async function refused_poll_ends_a_question(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  bob.close();
  await ann.say(direct);
  bob.line.liar.route = (frame, deliver) => void (frame.type === "message" || deliver(frame));
  await bob.open();
  await bob.chat.encryption.replaceKeys();
  bob.close();
  await leave(world, bob, ann, direct, { type: "missed" });
  await world.clock.pass(3_000);
  assert.equal((await questions(ann, direct)).length, 1, "setup");
  let refusals = 0;
  ann.line.liar.request = ({ site }) =>
    site === "GET /v1/users/me/notes" && refusals++ < 2 && refusal("unauthenticated", 401);
  await world.clock.pass(20_000);
  assert.ok(refusals > 0, "setup: polled");
  ann.line.liar = {};
  ann.line.inject({ type: "key_note", conversation_id: direct.id });
  await world.clock.pass(20_000);
  assert.equal((await questions(ann, direct)).length, 1, `notes waiting: ${await waitingNotes(ann)}`);
}
