// The archive takes few records and requests, and says when it is full.

import assert from "node:assert/strict";
import { linked, refusal, withoutStandby } from "../shortcuts.js";

const UPLOAD = "POST /v1/users/me/archive", TEN_MINUTES = 601_000;

/** Counts a device's uploads of message keys, and their distinct records. */
function watchUploads(device) {
  const uploads = { requests: 0, ids: new Set() };
  device.line.liar.request = ({ site, body }) => {
    if (site !== UPLOAD || !JSON.parse(body).bulk) return;
    uploads.requests++;
    for (const { id } of JSON.parse(body).records) uploads.ids.add(id);
  };
  return uploads;
}

/** The messages that a new device gets from the archive alone. */
async function archived(world, recovery_code, room) {
  const device = world.device("later");
  device.line.liar.alter = (site, statement) => void (device.chat && withoutStandby(site, statement));
  device.line.liar.request = ({ site }) => site.endsWith("/notes") && refusal("forbidden", 403);
  await device.open({ recovery_code });
  const messages = await device.history(room);
  device.close();
  return messages.filter(({ unreadable }) => !unreadable).length;
}

async function chat(world, ann, bob, room, count) {
  for (let at = 0; at < count; at++) {
    await (at % 3 ? ann : bob).say(room);
    await world.clock.pass(1_000);
  }
}

export async function keys_are_archived_in_blocks(world) {
  const [ann, bob] = await world.users("ann", "bob"), code = await ann.chat.encryption.recoveryCode();
  const uploads = watchUploads(ann), direct = await world.directChat(ann, bob);
  await chat(world, ann, bob, direct, 66);
  assert.ok(uploads.requests >= 1 && uploads.requests <= 2, `${uploads.requests} requests`);
  // These leave the last block incomplete.
  await chat(world, ann, bob, direct, 3);
  ann.close();
  world.clock.skipped += TEN_MINUTES;
  await ann.open();
  await world.clock.pass(2_000);
  assert.equal(uploads.ids.size, 9);
  assert.equal(await archived(world, code, direct), 70);
}

/** Each of Ann's devices has other keys of the same block. */
export async function devices_share_a_block(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const laptop = await linked(world, ann, "laptop"), both = Promise.withResolvers(), uploads = [];
  // A device uploads at once after it has seen another sign in.
  await world.settle();
  await ann.open();
  await ann.say(direct);
  await world.settle();
  laptop.loseBodyKeys();
  await laptop.open();
  for (const device of [ann, laptop]) {
    device.line.liar.route = (frame, deliver) => frame.type !== "message" && deliver(frame);
    device.line.liar.request = async ({ site, body }) => {
      if (site === UPLOAD && uploads.push(JSON.parse(body).records) === 2) both.resolve();
      if (site === UPLOAD) await both.promise;
    };
  }
  await laptop.say(direct);
  const [code] = await Promise.all([ann, laptop].map(({ chat }) => chat.encryption.recoveryCode()));
  assert.equal(new Set(uploads.flat().map(({ id }) => id)).size, 1);
  assert.equal(await archived(world, code, direct), 3);
}

/** The server replaces no record. */
export async function archive_without_replacing(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  ann.line.liar.request = async ({ site, path, body }) => {
    if (site !== UPLOAD) return;
    const records = JSON.parse(body).records.map(({ id, data }) => ({ id, data }));
    return Response.json(await ann.line.call("POST", path, { records, bulk: true }));
  };
  await ann.chat.encryption.recoveryCode();
  await chat(world, ann, bob, direct, 2);
  assert.equal(await archived(world, await ann.chat.encryption.recoveryCode(), direct), 3);
}

export async function full_archive_is_announced(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  ann.line.liar.request = ({ site }) => site === UPLOAD && refusal("storage_full", 507);
  await chat(world, ann, bob, direct, 65);
  assert.ok(ann.events.encryption.some(({ kind }) => kind === "archive_full"));
  ann.line.liar = {};
  assert.equal(await archived(world, await ann.chat.encryption.recoveryCode(), direct), 66);
}
