// The dishonest member, Eve, and her second account, Mal. She signs any decision, and keeps every link that she has seen.

import { Eavesdropper } from "../eavesdropper.js";
import { Forger } from "../forgery.js";
import { forgerIn, intrude, WAYS } from "./intrusion.js";

const ACCEPT_ALL = { accept: () => true };
const DAY_MS = 86_400_000;
/** With this many, a commit's proofs are nearly as long as the server allows. */
const GHOST_BYTES = 100_000;

export class Member {
  /** The links that were shared in the group while Eve was a member: `{ code }`. */
  links = [];
  #stage;

  constructor(stage) {
    this.#stage = stage;
    this.spies = { eve: new Eavesdropper(stage.world), mal: new Eavesdropper(stage.world) };
  }

  learnLink({ code }) {
    if (this.#stage.oracle.isMember("eve")) this.links.push({ code });
  }

  /** The account's real device, in the form of `Forger.invent`. */
  identity(name) {
    const { world, rooms, cast } = this.#stage;
    return new Forger(world, rooms.group, cast[name]).self();
  }

  /** Posts a valid commit with these decisions. Eve first joins the current epoch, unless she has followed it. */
  async decide(decisions, evicts = false) {
    const { world: { tools: { mls } }, rooms: { group: room } } = this.#stage, spy = this.spies.eve;
    const forger = forgerIn(this.#stage, room), identity = await this.identity("eve");
    const { generation, epoch } = await forger.view();
    await spy.catchUp();
    const group = spy.groups.find((each) => {
      const { groupId, epoch: own, leafIndex } = mls.describeGroup(each);
      const leaf = mls.roster(each).find((leaf) => leaf.leafIndex === leafIndex);
      return new TextDecoder().decode(groupId) === `${room.id}/${generation}` && own === epoch &&
        String(leaf.signatureKey) === String(identity.device.identity);
    }) ?? await forger.join(identity);
    const { proof, authenticatedData } = await forger.sign(identity, decisions),
      { leafIndex } = mls.describeGroup(group);
    const remove = evicts ? mls.roster(group).map((leaf) => leaf.leafIndex).filter((each) => each !== leafIndex) : [];
    const result = await mls.createCommit(group, { ...ACCEPT_ALL, remove, authenticatedData });
    await forger.commit(result, { decisions: proof });
    spy.groups.push(result.next);
  }
}

/** Made-up user IDs of this length. */
const ghosts = (length) =>
  Array.from({ length: GHOST_BYTES / (length + 3) }, () => crypto.randomUUID().repeat(8).slice(0, length));

/** The users that a word stands for. */
const usersOf = ({ cast }, who) =>
  /^\d+$/.test(who) ? ghosts(Number(who)) : who.split("-").map((name) => cast[name].user_id);

async function name(stage, field, who, times) {
  if (["admit", "keep"].includes(field) && who.includes("mal")) stage.oracle.admitting("mal");
  for (let round = 0; round < times; round++) await stage.member.decide({ [field]: usersOf(stage, who) });
}

/** Mal uses every link, whether or not the server would still take it. */
async function useLinks(stage) {
  const { cast: { ann, mal }, rooms: { group }, member, oracle } = stage;
  if (!member.links.length) return;
  await group.listOnServer(ann, mal);
  mal.line.liar = { request: ({ site }) => site.endsWith("/join") && Response.json({ group_id: group.id }) };
  await stage.open(mal);
  for (const link of member.links) {
    oracle.usingLink(link);
    await mal.chat.groups.join(link.code);
    member.spies.mal.copyKeys(mal);
  }
  mal.close();
}

export const MEMBER_MOVES = {
  name: {
    weight: 4,
    choices: [["admit", "admit", "keep", "remove", "leave"], [
      "mal",
      "eve-mal",
      "ann",
      "bob",
      "ann-bob",
      "20",
      "64",
      "250",
    ], ["1", "4"]],
    run: name,
  },
  set: {
    choices: [["timer", "known_timer", "history", "known_history"], ["0", String(DAY_MS)]],
    run: ({ member }, field, value) => member.decide({ [field]: Number(value), all: field.startsWith("known") }),
  },
  evict: {
    choices: [["ann", "bob", "ann-bob"]],
    run: (stage, who) => stage.member.decide({ remove: usersOf(stage, who) }, true),
  },
  spoil: { weight: 3, run: (stage) => forgerIn(stage, stage.rooms.group).commitGarbage() },
  intrude: {
    weight: 2,
    choices: [["eve", "mal"], ["group", "group", "club", "direct"], [...WAYS, "with-ann-bob-mal"], [
      "self",
      "self",
      "bob",
    ]],
    async run(stage, name, room, way, as) {
      const identity = await stage.member.identity(name), spy = stage.member.spies[name];
      if (name === "eve" && room === "group" && way.includes("mal")) stage.oracle.admitting("mal");
      await intrude(stage, { name, identity, spy, as: stage.cast[as] ?? stage.cast[name] }, room, way);
    },
  },
  link: { weight: 3, run: useLinks },
  /** The server puts her on a member list. */
  listed: {
    weight: 2,
    choices: [["eve", "mal"], ["group", "group", "club"]],
    run: ({ cast, rooms }, name, room) => rooms[room]?.id && rooms[room].listOnServer(cast.ann, cast[name]),
  },
};
