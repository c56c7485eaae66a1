// T13: a group has one agreed state.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import { COMMIT, decide, isView, linked, refusal, stale, stateOf } from "../shortcuts.js";

const HOUR = 3_600_000, DAY = 24 * HOUR;

/** Claims that a far generation is empty, keeps the commit that the device makes for it, and refuses it. */
async function harvest(device, action, answer = stale) {
  let kept;
  device.line.liar = {
    alter: (site, view) => void (!kept && isView(site) && Object.assign(view, { generation: 50, epoch: 0 })),
    request({ site, body }) {
      if (site !== COMMIT) return;
      kept ??= JSON.parse(body);
      if (answer === stale) device.line.liar = {};
      return answer();
    },
  };
  await action();
  device.line.liar = {};
  assert.ok(kept, "nothing was kept");
  return kept;
}

/** Shows the kept commit as one that the device has missed. */
async function replay(world, device, group, { generation, proofs }) {
  const { position, last_seq: after_seq } = await new Forger(world, group, device).view();
  const timestamp = Date.now();
  const entry = { position: position + 1, kind: "commit", generation, epoch: 0, after_seq, timestamp, proofs };
  device.line.liar = {
    alter(site, view) {
      if (site.endsWith("/proofs")) view.entries.push(entry);
      if (isView(site)) Object.assign(view, { generation, epoch: 0 });
    },
    request: ({ site }) => site === COMMIT ? (device.line.liar = {}, stale()) : undefined,
  };
  await device.open();
  await world.attempt(() => device.say(group));
  device.line.liar = {};
}

export async function refused_commit_undoes_removal(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob);
  const kept = await harvest(ann, () => group.add(ann, cat));
  await world.delivered(await ann.say(group), bob, cat);
  await group.remove(ann, cat);
  await world.delivered(await ann.say(group), bob);
  await group.listOnServer(ann, cat);
  await replay(world, ann, group, kept);
  const writing = await ann.say(group);
  await world.settle();
  assert.ok(
    !cat.received(writing),
    "Cat reads Ann's message after Ann removed her; pending: " +
      ann.events.encryption.filter((e) => e.pending).map((e) => e.kind),
  );
}

export async function refused_commit_ends_timer(world) {
  const [ann, bob] = await world.users("ann", "bob"), group = await world.group(ann, bob);
  await ann.setTimer(group, 7 * DAY);
  const kept = await harvest(ann, () => ann.setTimer(group, 0));
  await ann.setTimer(group, DAY);
  await world.delivered(await ann.say(group), bob);
  await replay(world, ann, group, kept);
  ann.line.liar.alter = (_, statement) => void ("disappearing_ms" in statement && (statement.disappearing_ms = 0));
  await ann.open();
  const seen = ann.events.encryption.filter(({ pending }) => pending).map(({ kind }) => kind);
  const { sent } = await ann.say(group);
  assert.equal(
    sent.expires_in_ms,
    DAY,
    `message expires in ${sent.expires_in_ms}; signed timer ${stateOf(ann, group).timer}; pending notices [${seen}]`,
  );
}

export async function link_on_a_fork_undoes_removal(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  const { code } = await ann.chat.groups.invite(group.id);
  await world.delivered(await ann.say(group), bob, cat);
  const before = await new Forger(world, group, ann).view();
  let entry;
  // Only Ann is shown her removal of Cat.
  ann.line.liar = {
    request({ site, body }) {
      if (site.startsWith("DELETE /v1/groups")) {
        return Response.json({ group_id: group.id, conversation_id: group.id, name: "Group", seq: 9 });
      }
      if (site !== COMMIT) return;
      const { generation, epoch, commit, proofs } = JSON.parse(body);
      entry = {
        position: before.position + 1,
        kind: "commit",
        generation,
        epoch,
        after_seq: before.last_seq,
        timestamp: Date.now(),
        message: commit,
        proofs,
      };
      return Response.json({ position: entry.position });
    },
    alter(site, view) {
      if (!isView(site) || !entry) return;
      Object.assign(view, {
        epoch: entry.epoch + 1,
        position: entry.position,
        entries: [...view.entries ?? [], entry],
      });
    },
  };
  await group.remove(ann, cat);
  assert.ok(stateOf(ann, group).former.get(cat.user_id)?.wasRemoved);
  ann.close();
  await cat.chat.groups.leave(group.id);
  await world.settle();
  await cat.chat.groups.join(code);
  await world.settle();
  await bob.say(group);
  ann.line.liar = {};
  await ann.open();
  await world.settle();
  const writing = await ann.say(group);
  await world.settle();
  assert.ok(
    !cat.received(writing),
    "Cat reads the remover's message, by the link that she knew; pending: " +
      ann.events.encryption.filter((e) => e.pending).map((e) => e.kind),
  );
}

export async function odd_link_key_stops_group(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  const forger = new Forger(world, group, cat), { proof } = await forger.self();
  cat.close();
  await decide(world, forger, {
    links: [{ key: "A".repeat(42) + "B", tag: "x", by: cat.user_id, account: proof.account_key }],
  });
  await cat.line.call("POST", `/v1/groups/${group.id}/leave`, {});
  await world.settle();
  const outcomes = [];
  for (const each of [ann, bob]) outcomes.push((await world.attempt(() => each.say(group), 20_000)).error?.code);
  const { epoch } = await new Forger(world, group, ann).view();
  assert.deepEqual(outcomes, [undefined, undefined], `sends: ${outcomes}; epoch ${epoch}`);
}

export async function staged_eviction(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  const forger = new Forger(world, group, cat);
  cat.close();
  await decide(world, forger, { remove: [ann.user_id] }, { remove: [bob.user_id] });
  await world.settle();
  await world.attempt(() => group.remove(ann, cat));
  await world.settle();
  await ann.chat.encryption.admit(group.id, bob.user_id);
  await bob.chat.encryption.admit(group.id, ann.user_id);
  await world.delivered(await ann.say(group), bob);
  await world.delivered(await bob.say(group), ann);
}

export async function two_new_phones_split_settings(world) {
  const [ann, bob, dan] = await world.users("ann", "bob", "dan"), group = await world.group(ann, bob);
  const newPhone = async (device, reader) => {
    await device.chat.encryption.replaceKeys();
    await world.settle();
    await world.delivered(await device.say(group), reader);
  };
  await ann.setTimer(group, DAY);
  await newPhone(ann, bob);
  await ann.setTimer(group, 0);
  await ann.chat.groups.change(group.id, { settings: { history: "all" } });
  await newPhone(ann, bob);
  for (const { readers } of world.ledger.writings) readers.push(dan.user_id);
  await group.add(ann, dan);
  await world.delivered(await ann.say(group), dan);
  const show = () =>
    [ann, bob, dan].map((each) =>
      `${each.name} timer=${stateOf(each, group).timer} history=${stateOf(each, group).history}`
    ).join(", ");
  const first = show(), agreed = stateOf(dan, group).timer === 0;
  await newPhone(dan, bob);
  await world.settle();
  const { sent } = await ann.say(group);
  assert.ok(
    agreed,
    `${first}; after Dan's new phone: ${show()}; Ann's message: ${sent.expires_in_ms} ${sent.expires_at}`,
  );
}

export async function refused_commit_undoes_second_removal(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  await group.remove(ann, cat);
  await world.settle();
  const kept = await harvest(ann, () => group.add(ann, cat), () => refusal("forbidden", 403));
  await world.settle();
  await group.remove(ann, cat);
  await world.delivered(await ann.say(group), bob);
  await group.listOnServer(ann, cat);
  await replay(world, ann, group, kept);
  const writing = await ann.say(group);
  await world.settle();
  assert.ok(!cat.received(writing), "Cat reads Ann's message after Ann removed her again");
}

export async function postdated_restatement_ends_timer(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  cat.close();
  await decide(world, new Forger(world, group, cat), { known_timer: 0, timer_at: Date.now() + 23 * HOUR });
  await world.delivered(await ann.say(group), bob);
  await ann.open();
  const kept = await harvest(ann, () => ann.say(group));
  await group.remove(ann, cat);
  await ann.setTimer(group, DAY);
  await world.delivered(await ann.say(group), bob);
  await replay(world, ann, group, kept);
  ann.line.liar.alter = (_, statement) => void ("disappearing_ms" in statement && (statement.disappearing_ms = 0));
  await ann.open();
  assert.equal((await ann.say(group)).sent.expires_in_ms, DAY, `the signed timer is ${stateOf(ann, group).timer}`);
}

async function admissionUnderHeldKeys(world, isReplacedAgain) {
  const [ann, bob, dan] = await world.users("ann", "bob", "dan"), group = await world.group(bob, ann);
  const old = [await linked(world, bob, "phone"), await linked(world, bob, "tablet")];
  await ann.verify(bob);
  for (const device of old) device.close();
  await bob.chat.account.revoke(old[0].device_id);
  await group.add(bob, dan);
  await world.delivered(await bob.say(group), dan);
  await world.settle();
  if (isReplacedAgain) await bob.chat.account.revoke(old[1].device_id);
  await world.delivered(await bob.say(group), dan);
  await world.settle();
  await ann.verify(bob);
  await world.settle();
  await world.delivered(await ann.say(group), bob, dan);
}

export const two_sign_outs_lose_an_admission = (world) => admissionUnderHeldKeys(world, true);

/** An `alter` that turns the server's lines about removals into harmless ones. */
function hideRemovals(_, statement) {
  for (const each of [statement, ...statement.messages ?? []]) {
    if (each.event === "removed") each.event = "added";
    if (each.message_type === "system") each.content = each.content.replace('"removed"', '"added"');
  }
}

/** Nobody but the server lies. Direct requests stand for its claims that Bob, and later Ann, have gone. */
export async function claimed_departures_undo_removal(world) {
  const [ann, bob, cat] = await world.users("ann", "bob", "cat"), group = await world.group(ann, bob, cat);
  cat.close();
  bob.line.liar.alter = hideRemovals;
  await group.remove(ann, cat);
  await world.delivered(await ann.say(group), bob);
  assert.ok(stateOf(bob, group).former.get(cat.user_id).wasRemoved);
  await ann.line.call("DELETE", `/v1/groups/${group.id}/members/${bob.user_id}`);
  await world.settle();
  await group.listOnServer(ann, bob);
  await ann.say(group);
  await world.settle();
  await group.listOnServer(ann, cat);
  ann.close();
  await ann.line.call("POST", `/v1/groups/${group.id}/leave`, {});
  await world.settle();
  const { value: writing } = await world.attempt(() => bob.say(group));
  await cat.open();
  const reads = writing && (await cat.chat.history(group.id)).some(({ content }) => content === writing.content);
  assert.ok(!reads, "Cat reads Bob, who saw her removal");
}

export async function two_sign_outs_lose_a_return(world) {
  const [ann, bob, dan] = await world.users("ann", "bob", "dan"), group = await world.group(bob, ann, dan);
  const old = [await linked(world, bob, "phone"), await linked(world, bob, "tablet")];
  await ann.verify(bob);
  await group.remove(bob, dan);
  await world.delivered(await bob.say(group), ann);
  for (const device of old) device.close();
  await bob.chat.account.revoke(old[0].device_id);
  await group.add(bob, dan);
  await world.delivered(await bob.say(group), dan);
  await world.settle();
  await bob.chat.account.revoke(old[1].device_id);
  await world.delivered(await bob.say(group), dan);
  await world.settle();
  await ann.verify(bob);
  await world.settle();
  const first = await ann.say(group);
  await world.delivered(first, bob);
  assert.ok(stateOf(bob, group).members.has(dan.user_id), "Ann's device has removed Dan for everybody");
  await world.delivered(first, dan);
}
