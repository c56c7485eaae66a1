// K12: chats whose logs an earlier release has shortened, without saying so, work again.

import assert from "node:assert/strict";
import { COMMIT, isView, pendingOf } from "../shortcuts.js";

/** Only Ann has seen the commit that removes Eve. */
export async function lost_commit_starts_a_generation(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob, eve);
  let lost;
  ann.line.liar = {
    request: ({ site, body }) => site === COMMIT && (lost = JSON.parse(body), Response.json({ position: 1 })),
    alter(site, view) {
      if (!lost || !isView(site)) return;
      const { generation, epoch, commit: message, proofs } = lost, position = ++view.position;
      const place = { position, generation, epoch, after_seq: view.last_seq, timestamp: Date.now() };
      view.entries.push({ ...place, kind: "commit", message, proofs });
      view.epoch = epoch + 1;
    },
  };
  await group.remove(ann, eve);
  ann.line.liar = {};
  await group.listOnServer(ann, eve);
  await ann.open();
  await assert.rejects(ann.say(group), { code: "encryption_rollback" });
  assert.ok(pendingOf(ann).includes("rollback"));
  await ann.open();
  await world.delivered(await ann.say(group), bob);
  await world.delivered(await bob.say(group), ann);
}

export async function taken_id_blocks_no_later_message(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const { message_id, seq } = (await ann.say(direct)).sent;
  ann.line.liar.alter = (site, sent) => {
    if (site === "frame sent" && sent.client_message_id === "stuck") Object.assign(sent, { message_id, seq });
  };
  const stuck = assert.rejects(ann.say(direct, { client_message_id: "stuck" }), { code: "encryption_rollback" });
  await world.delivered(await ann.say(direct), bob);
  await stuck;
}
