// T15: decisions count by their times, in whichever order the server shows them.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { COMMIT, hideTimer, isView, linked, pendingOf, refusal, stateOf } from "../shortcuts.js";

const DAY = 86_400_000;

/** From now on, the device sees only its own commits. `request` answers first. */
async function isolate(world, device, room, request = () => {}) {
  await device.chat.encryption.conversation(room.id);
  let { generation, epoch, position, last_seq: after_seq } = await new Forger(world, room, device).view();
  const start = position, own = [];
  device.line.liar = {
    route: (frame, deliver) => frame.conversation_id === room.id || deliver(frame),
    request(asked) {
      if (asked.site !== COMMIT) return request(asked);
      const { commit: message, proofs, ...body } = JSON.parse(asked.body), timestamp = Date.now();
      own.push({
        position: ++position,
        kind: "commit",
        generation,
        epoch: body.epoch,
        after_seq,
        timestamp,
        message,
        proofs,
      });
      epoch = body.epoch + 1;
      return Response.json({ position });
    },
    alter(site, view, asked) {
      if (site.endsWith("/proofs")) view.entries = view.entries.filter((entry) => entry.position <= start);
      if (!isView(site)) return;
      const after = Number(/after=(\d+)/.exec(asked)?.[1] ?? position);
      Object.assign(view, { generation, epoch, position, entries: own.filter((entry) => entry.position > after) });
    },
  };
}

/** The server shows Ann the commit that opened Bob's link only after she has revoked the link. */
export async function link_revoked_before_its_key_is_known(world) {
  const [ann, bob, eve] = await world.users("ann", "bob", "eve"), group = await world.group(ann, bob);
  await ann.chat.groups.role(group.id, bob.user_id, "admin");
  await isolate(world, ann, group);
  ann.line.liar.request = ({ site, method }) =>
    method === "DELETE" ? Response.json({}) : site === COMMIT && refusal("forbidden", 403);
  const { code } = await bob.chat.groups.invite(group.id);
  await ann.chat.groups.revokeInvite(group.id, code);
  ann.line.liar = {};
  await world.delivered(await ann.say(group), bob);
  await world.attempt(() => eve.chat.groups.join(code));
  await world.settle();
  const writing = await ann.say(group);
  await world.delivered(writing, bob);
  await world.settle();
  assert.ok(!eve.received(writing), `Eve reads Ann with the link that Ann revoked; notices [${pendingOf(ann)}]`);
}

/** Bob turns the timer off in a generation that Ann is shown only after she has set a timer. */
export async function earlier_timer_of_a_later_generation(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  await ann.setTimer(direct, 7 * DAY);
  await isolate(world, ann, direct);
  await new Forger(world, direct, bob).commitGarbage();
  await bob.say(direct);
  await bob.setTimer(direct, 0);
  world.clock.skipped += 3_600_000;
  await ann.setTimer(direct, DAY);
  const before = stateOf(ann, direct);
  assert.equal(before.timer, DAY, "setup");
  ann.line.liar = { alter: hideTimer };
  await ann.chat.conversation(direct.place(ann));
  const writing = await ann.say(direct), after = stateOf(ann, direct);
  assert.equal(
    writing.sent.expires_in_ms,
    DAY,
    `Ann's timer is ${after.timer}, by a decision ${before.timerAt - after.timerAt} ms older; notices [${
      pendingOf(ann)
    }]`,
  );
}

/** Bob has turned the timer off. Ann is shown that between choosing a timer an hour later, and committing it. */
export async function earlier_timer_ends_a_later_choice(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  await ann.setTimer(direct, 7 * DAY);
  await isolate(
    world,
    ann,
    direct,
    ({ body }) => void (String(body).includes("disappearing_ms") && (ann.line.liar = {})),
  );
  await bob.setTimer(direct, 0);
  world.clock.skipped += 3_600_000;
  await ann.setTimer(direct, DAY);
  await world.settle();
  world.clock.skipped += 120_000;
  ann.line.liar = { alter: hideTimer };
  await ann.chat.conversation(direct.place(ann));
  const writing = await ann.say(direct);
  assert.equal(
    writing.sent.expires_in_ms,
    DAY,
    `Ann's timer is ${stateOf(ann, direct).timer}; notices [${pendingOf(ann)}]`,
  );
}

/** Bob's earlier vote is from a later generation than the one that replaces it. */
export async function earlier_vote_of_a_later_generation(world) {
  const [ann, bob] = await world.users("ann", "bob"), laptop = await linked(world, bob, "laptop");
  const group = await world.group(ann, bob), poll = await ann.poll(group), { message_id, seq } = poll.sent;
  await world.delivered(poll, bob, laptop);
  let kept;
  await isolate(world, ann, group);
  await isolate(
    world,
    laptop,
    group,
    ({ path, body }) => path.includes("/annotations/") && (kept = JSON.parse(body), Response.json({})),
  );
  await new Forger(world, group, bob).commitGarbage();
  await bob.vote(group, bob.received(poll), [0]);
  world.clock.skipped += 60_000;
  await laptop.vote(group, laptop.received(poll), [1]);
  const vote = { user_id: bob.user_id, kind: "vote", order: 9, encrypted: true, value: kept.value };
  const isIt = (each) => each.message_id === message_id, { alter } = ann.line.liar;
  const counts = async () => (await ann.history(group)).find(isIt).poll.counts;
  ann.line.liar.alter = (site, statement, asked) => {
    alter(site, statement, asked);
    if (statement.messages) statement.messages = [{ ...statement.messages.find(isIt), seq, annotations: [vote] }];
  };
  assert.deepEqual(await counts(), [0, 1, 0], "setup");
  ann.line.liar = {};
  const shown = await counts();
  assert.equal(shown[0], 0, `Ann saw 0,1,0, and now counts the earlier vote: ${shown}`);
}
