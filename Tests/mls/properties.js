// Seeded tests of what must hold for any input and any history. The test's name gives its seed.

import { concat } from "../../Sources/Web/mls/bytes.js";
import { decode, encode, list, opaque, optional, struct, u64 } from "../../Sources/Web/mls/codec.js";
import * as mls from "../../Sources/Web/mls/mls.js";
import { decodeMessage, encodeMessage } from "../../Sources/Web/mls/wire.js";
import { mutate, randomInput, runInput, samples } from "./fuzz-target.js";
import {
  agree,
  ANYONE,
  assert,
  createCandidate,
  createDevice,
  generator,
  join,
  names,
  range,
  receive,
  rejects,
  same,
  show,
} from "./support.js";

function valuesSurviveEncoding(random) {
  const codec = list(optional(struct({ number: u64, bytes: opaque })), 8);
  for (const _ of range(20)) {
    const value = range(random.below(5)).map(() => {
      const bytes = random.bytes(random.pick([0, 1, 63, 64, 300, 16_383, 16_384]));
      return random.below(4) ? { number: decode(u64, random.bytes(8)), bytes } : null;
    });
    same(decode(codec, encode(codec, value)), value);
  }
}

async function messagesHaveOneEncoding(random) {
  for (const message of (await samples()).messages) {
    await rejects("truncated", () => decodeMessage(message.slice(0, random.below(message.length))));
    await rejects("trailing_bytes", () => decodeMessage(concat(message, random.bytes(1))));
    for (const _ of range(50)) {
      const bytes = mutate(message, random.bytes(4 * (1 + random.below(3))));
      try {
        same(encodeMessage(decodeMessage(bytes)), bytes);
      } catch (error) {
        if (!(error instanceof mls.MlsError)) throw error;
      }
    }
  }
}

async function damagedInputIsRejectedCleanly(random) {
  for (const _ of range(40)) await runInput(randomInput(random));
}

/** Devices act at random. All must agree after each step, and no operation may modify the state that it was given. */
async function membersAgreeAfterAnyHistory(random) {
  const founder = await createDevice("d0");
  let members = [{ device: founder, group: await mls.createGroup(founder) }];
  let created = 1;
  const candidates = [];
  const newCandidate = async () => {
    candidates.push(await createCandidate(`d${created++}`));
    return candidates.at(-1).own.message;
  };
  const deliver = async (actor, message, group) => {
    const results = await Promise.all(
      members.map((member) => member === actor ? { group } : receive(member.group, message)),
    );
    members = members.map(({ device }, index) => ({ device, group: results[index].group })).filter(({ group }) =>
      group
    );
    return results;
  };
  const otherLeaves = ({ group }) =>
    mls.roster(group).map(({ leafIndex }) => leafIndex).filter((index) => index !== mls.describeGroup(group).leafIndex);

  const commit = async (actor) => {
    const add = [];
    for (const _ of range(random.below(members.length < 6 ? 4 : 2))) add.push(await newCandidate());
    const remove = otherLeaves(actor).filter(() => random.below(8) === 0);
    const options = { ...ANYONE, add, remove, public: !random.below(2), renewKeys: !random.below(2) };
    const { message, next, welcome, changes } = await mls.createCommit(actor.group, options);
    await deliver(actor, message, next);
    for (const candidate of candidates.splice(0)) {
      if (!names(changes.added).includes(names([candidate.device])[0])) continue;
      members.push({ device: candidate.device, group: await join(candidate, welcome) });
    }
  };
  const propose = async (actor) => {
    const { leafIndex } = random.pick(mls.roster(actor.group));
    const requests = [{ type: "update" }, { type: "remove", leafIndex }, {
      type: "add",
      keyPackage: await newCandidate(),
    }];
    const { message, group } = await mls.propose(actor.group, random.pick(requests));
    await deliver(actor, message, group);
  };
  const enter = async (actor) => {
    const device = random.below(2) ? random.pick(members).device : await createDevice(`d${created++}`);
    const { message, next } = await mls.joinExternally(device, await mls.createGroupInfo(actor.group), ANYONE);
    await deliver(null, message);
    members.push({ device, group: next });
  };
  const send = async (actor) => {
    if (mls.describeGroup(actor.group).pendingProposals > 0) return commit(actor);
    const data = random.bytes(random.below(100));
    const { message, group } = await mls.encrypt(actor.group, data);
    for (const result of await deliver(actor, message, group)) if (result.type) same(result.data, data);
  };

  for (const _ of range(20)) {
    const actor = random.pick(members);
    actor.group = mls.loadGroup(mls.saveEpochState(actor.group), mls.saveMessageState(actor.group));
    const before = members.map(({ group }) => [group, show(group)]);
    await random.pick([commit, commit, propose, enter, send])(actor);
    for (const [group, shown] of before) assert(show(group) === shown, "an earlier state was modified");
    agree(members.map(({ group }) => group));
    same(names(mls.roster(members[0].group)).sort(), names(members.map(({ device }) => device)).sort());
  }
}

const properties = [
  valuesSurviveEncoding,
  messagesHaveOneEncoding,
  damagedInputIsRejectedCleanly,
  membersAgreeAfterAnyHistory,
];

export const propertyTests = Object.fromEntries(
  properties.flatMap((property) =>
    range(3).map((seed) => [`${property.name}, seed ${seed}`, () => property(generator(seed))])
  ),
);
