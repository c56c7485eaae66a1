// K12: a log has lost a commit that a device has seen.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { COMMIT, isView, pendingOf } from "../shortcuts.js";

const DAY = 86_400_000;

/** Only the device sees its next commit, after `skipped` entries that are lost too. */
async function loseCommit(world, device, room, work, skipped = 0) {
  let lost;
  const { position: end } = await new Forger(world, room, device).view();
  const lastSeq = (await new Forger(world, room, device).view()).last_seq,
    { generation, epoch } = await new Forger(world, room, device).view();
  device.line.liar = {
    request: ({ site, body }) => site === COMMIT && (lost = JSON.parse(body), Response.json({ position: 1 })),
    alter(site, view, asked) {
      if (!isView(site)) return;
      const after = Number(/after=(\d+)/.exec(asked)?.[1] ?? Infinity);
      const place = { generation, epoch, after_seq: lastSeq, timestamp: Date.now() };
      view.position = end + skipped;
      if (skipped && after < view.position) {
        view.entries.push({ ...place, position: view.position, kind: "application", message: "AAAA" });
      }
      if (!lost) return;
      view.position++;
      if (after < view.position) {
        view.entries.push({
          ...place,
          position: view.position,
          kind: "commit",
          message: lost.commit,
          proofs: lost.proofs,
        });
      }
      view.epoch = lost.epoch + 1;
    },
  };
  await work();
  device.line.liar = {};
}

export async function second_rollback_has_a_notice(world) {
  const [ann, bob, eve, fay] = await world.users("ann", "bob", "eve", "fay"),
    group = await world.group(ann, bob, eve, fay);
  await loseCommit(world, ann, group, () => group.remove(ann, eve));
  await ann.open();
  await assert.rejects(ann.say(group), { code: "encryption_rollback" });
  await ann.chat.encryption.acknowledge(group.id);
  await world.delivered(await ann.say(group), bob);
  await loseCommit(world, ann, group, () => group.remove(ann, fay));
  await ann.open();
  await world.attempt(() => ann.say(group));
  assert.equal(pendingOf(ann).filter((kind) => kind === "rollback").length, 2);
}

/** The log has lost 40 messages and the commit after them. */
export async function lost_messages_and_commit_take_one_generation(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob, eve);
  await loseCommit(world, ann, group, () => group.remove(ann, eve), 40);
  await ann.open();
  await assert.rejects(ann.say(group), { code: "encryption_rollback" });
  await ann.open();
  let commits = 0;
  ann.line.liar.request = ({ site }) => void (site === COMMIT && commits++);
  const { error } = await world.attempt(() => ann.say(group));
  assert.ok(!error && commits <= 2, `${commits} commits; the send: ${error?.code ?? "ok"}`);
}

/** The server is behind for a moment, and recovers. Later it hides a commit of the same generation. */
export async function healed_rollback_silences_the_next(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(ann, bob);
  await ann.setTimer(group, DAY);
  const behind = (site, view) => void (isView(site) && (view.epoch -= 1));
  ann.line.liar.alter = behind;
  await ann.open();
  await assert.rejects(ann.say(group), { code: "encryption_rollback" });
  ann.line.liar = {};
  await ann.chat.encryption.acknowledge(group.id);
  await ann.setTimer(group, 7 * DAY);
  await world.delivered(await ann.say(group), bob);
  const generation = () => ann.vault().get("conversation " + group.id).head.generation;
  assert.equal(generation(), 1, "setup");
  ann.line.liar = { alter: behind, request: ({ site }) => void (site === COMMIT && (ann.line.liar = {})) };
  await ann.open();
  const { error } = await world.attempt(() => ann.say(group));
  const count = pendingOf(ann).filter((kind) => kind === "rollback").length;
  assert.equal(count, 2, `${count} notice; send: ${error?.code ?? "ok"}; generation ${generation()}`);
}
