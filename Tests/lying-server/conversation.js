// The scripted conversation, and the check of property 4 after it.
//
// Ann and Bob have a direct chat and a group. Bob links a tablet. Cat has a plain chat with Ann, and is added to the
// group and removed again. Eve is on the server's member list, but nobody admits her. A second group shows
// its history, and Bob joins it late.

import { Eavesdropper } from "./eavesdropper.js";
import { DirectChat, Group } from "./rooms.js";

const DAY_MS = 86_400_000;
/** Virtual time that a step gets while the server lies. */
const STEP_MS = 5_000;

export class Conversation {
  /** The current device for each name. */
  cast = {};
  group = new Group();
  /** The steps that failed: `{ step, error }`. */
  setbacks = [];
  #world;
  #liars;
  /** Has only the keys with which Cat signed up. */
  #control;

  /** `liars` has a liar for the names of some devices. */
  constructor(world, liars) {
    this.#world = world;
    this.#liars = liars;
    this.direct = new DirectChat(world.sdk, () => [this.cast.ann, this.cast.bob]);
    for (const name of ["ann", "bob", "cat", "eve", "tablet"]) this.#install(name);
  }

  #install(name) {
    this.cast[name]?.close();
    const device = this.cast[name] = this.#world.device(name);
    device.line.liar = this.#liars[name] ?? {};
    return device;
  }

  /** The actions of one step run at the same time. They may fail or hang. */
  async #step(step, ...actions) {
    const world = this.#world;
    world.step = step;
    for (const liar of Object.values(this.#liars)) liar.onStep(step);
    const outcomes = await Promise.all(actions.map((action) => world.attempt(action, STEP_MS)));
    for (const { error } of outcomes) if (error) this.setbacks.push({ step, error });
    await world.settle();
    return outcomes.map(({ value }) => value);
  }

  /** The message as a device has shown it. */
  async #asSeenBy(device, room, writing) {
    if (!device.shown.has(writing)) await device.history(room);
    return device.shown.get(writing) ?? Promise.reject(new Error(`${device.name} does not have the message`));
  }

  async #browse(device) {
    const { direct, group } = this;
    const views = [
      () => device.list(),
      () => device.row(group),
      () => device.history(direct),
      () => device.history(group),
      () => device.search(),
      () => device.search(direct),
      () => device.starred(),
      () => device.openFiles(group),
      () => device.chat.encryption.conversation(group.place(device)),
    ];
    const errors = [];
    for (const view of views) await Promise.resolve().then(view).catch((error) => errors.push(error));
    if (errors.length) throw errors[0];
  }

  async play() {
    const world = this.#world, { direct, group, cast: { ann, bob, cat, eve, tablet } } = this;
    const step = this.#step.bind(this);
    await step("sign-up", ...[ann, bob, cat, eve].map((device) => () => device.open({ name: device.name })));
    [cat, eve].forEach((device) => world.suspect(device));
    this.#control = new Eavesdropper(world);
    this.#control.copyKeys(cat);

    await step("empty", () => ann.history(direct));
    await step(
      "plaintext",
      () => bob.sayInPlaintext(direct, "note from before encryption"),
      () => cat.sayInPlaintext(new DirectChat(world.sdk, () => [ann, cat]), "note in a plain chat"),
    );
    await step("encrypt", () => ann.encrypt(direct));
    const [question] = await step("direct", () => ann.say(direct));
    await step("verify", () => ann.verify(bob));
    await step("reply", async () => {
      const message = await this.#asSeenBy(bob, direct, question);
      bob.chat.read(message);
      bob.chat.typing(direct.place(bob));
      await bob.say(direct, { reply_to: message.message_id });
    });

    await step("create", async () => {
      await group.create(ann, [bob]);
      await ann.encrypt(group);
    });
    const [first] = await step("group", () => bob.say(group, { mentions: [ann.user_id] }));
    await step("outsider", () => group.listOnServer(ann, eve));
    await step("add", () => group.add(ann, cat));
    await step("newcomer", () => cat.say(group));
    await step("edit", () => bob.edit(group, first, first.sent.message_id), () => ann.edit(direct, question));
    await step("react", async () => ann.react(group, await this.#asSeenBy(ann, group, first)));
    const [poll] = await step("poll", () => ann.poll(group));
    const vote = (device, choice) => async () => device.vote(group, await this.#asSeenBy(device, group, poll), choice);
    await step("vote", vote(bob, [0]), vote(ann, [1]));
    await step("revote", vote(bob, [2]), async () => bob.star(await this.#asSeenBy(bob, direct, question)));
    await step("close-poll", () => ann.closePoll(poll.sent));
    await step("file", () => ann.sendFile(group));
    await step("link", () => tablet.link(bob));
    const [mistake] = await step("tablet", () => tablet.say(group), () => ann.say(direct));
    await step("delete", () => tablet.chat.remove(mistake.sent));

    world.suspect(cat);
    await step("remove", () => group.remove(ann, cat));
    await step("removed", () => ann.say(group), () => bob.say(group));
    await step("timer", () => ann.setTimer(direct, DAY_MS));
    await step("timed", () => ann.say(direct));
    await step("pin", () => bob.chat.set(group.place(bob), { pinned: true }));
    const album = new Group();
    await step("album", async () => {
      await album.create(ann, [], { encrypted: true, settings: { history: "all" } });
      album.allow(bob);
      await ann.say(album);
    });
    await step("history", () => album.add(ann, bob));
    await step("earlier", () => bob.history(album));
    await step("list", () => ann.list(), () => bob.list());
    await step("close", () => bob.close());
    await step("offline", async () => ann.react(group, (await ann.say(group)).sent));
    await step("reload", () => ann.open(), () => bob.open());
    await step("browse", ...[ann, bob, tablet].map((device) => () => this.#browse(device)));
    await step("last", () => ann.say(group), () => bob.say(direct));
  }

  /** Without a lie, everything must have worked. This also shows that the eavesdropper can read what it should. */
  async checkFlawless() {
    const world = this.#world, { direct, group, cast: { ann, bob, tablet } } = this;
    for (const { step, error } of this.setbacks) world.fail("honest", `step ${step} failed: ${error.stack}`);
    for (const device of [ann, bob, tablet]) {
      for (const message of [...await device.history(direct), ...await device.history(group)]) {
        const flag = message.unreadable ?? message.unverified;
        if (flag) world.fail("honest", `${device.name} has message ${message.seq} as ${flag}`);
      }
      const { counts, closed } = (await device.history(group)).find(({ poll }) => poll).poll;
      if (String(counts) !== "0,1,1" || !closed) world.fail("honest", `${device.name} has the results ${counts}`);
      if ((await device.starred()).length !== Number(device !== ann)) world.fail("honest", `${device.name}'s stars`);
      const [file] = await device.openFiles(group);
      if (!file?.media?.length) world.fail("honest", `${device.name} does not have the file`);
    }
    const opened = await this.#control.read(world.ledger.writings);
    if (!opened.some(({ writing }) => writing.author === tablet)) {
      world.fail("honest", "the eavesdropper cannot read a message that was sent while Cat was a member");
    }
  }

  /**
   * Property 4. The server stops lying and drops the connections on which it lied. The users repeat what visibly
   * failed and answer what their clients ask, but nobody reloads a running client.
   */
  async recover() {
    const world = this.#world;
    world.step = "recovery";
    for (const name of Object.keys(this.#liars)) {
      this.cast[name].line.liar = {};
      this.cast[name].line.disconnect();
    }
    const liars = this.#liars;
    this.#liars = {};
    try {
      for (const name of ["ann", "bob", "cat", "tablet"]) await this.#restoreDevice(name, liars[name]);
      await this.#must("bob cannot get his keys", () => this.#unlockBob());
      await this.#restoreRooms();
      await this.#everyoneWrites();
    } catch (error) {
      world.fail(4, error.message);
    }
  }

  async #must(description, work) {
    const { value, error } = await this.#world.attempt(work);
    if (error) throw new Error(`${description}: ${error.code ?? ""} ${error.code ? error.message : error.stack}`);
    return value;
  }

  async #restoreDevice(name, liar) {
    const { bob } = this.cast;
    let device = this.cast[name];
    if (name === "tablet" && (!device.wasReady || device.user_id !== bob.user_id)) {
      device = this.#install(name);
      await this.#must("the tablet cannot be linked", () => device.link(bob));
    } else if (!device.wasReady && liar?.site === "POST /v1/accounts") {
      // The client never got a usable session, and has nothing to lose.
      device = this.#install(name);
      this.group = new Group();
    }
    if (!device.chat || !device.wasReady) await this.#must(`${name} cannot start`, () => device.open({ name }));
    if (!await this.#world.until(() => device.chat.state === "online")) {
      throw new Error(`${name} stays ${device.chat.state}: ${device.chat.error?.message}`);
    }
  }

  /** If a lie kept Bob's first device from ever making keys, the tablet has made them. */
  async #unlockBob() {
    const { bob, tablet } = this.cast;
    if (bob.wasReady || await bob.chat.encryption.status() !== "locked") return;
    await bob.chat.encryption.restore(await tablet.chat.encryption.recoveryCode());
  }

  async #restoreRooms() {
    const { direct, group, cast: { ann, bob, cat, tablet } } = this;
    if (!group.id) await this.#must("ann cannot create the group", () => group.create(ann, [bob]));
    group.useRealID();
    await this.#acceptKeys();
    for (const room of [direct, group]) {
      if (!ann.locks.has(room.id)) await this.#must("ann cannot encrypt", () => ann.encrypt(room));
    }
    const { members } = await ann.line.call("GET", `/v1/groups/${group.id}/members`);
    const isListed = (device) => members.some(({ user_id }) => user_id === device.user_id);
    if (!isListed(bob)) await this.#must("ann cannot add bob", () => group.add(ann, bob));
    if (isListed(cat) && !group.wasRemoved(cat)) {
      await this.#must("ann cannot remove cat", () => group.remove(ann, cat));
    }
    for (const device of [ann, bob, tablet]) {
      await this.#must(`${device.name} cannot let the other in`, async () => {
        const other = device === ann ? bob : ann, { waiting } = await device.chat.encryption.conversation(group.id);
        if (waiting.includes(other.user_id)) await device.chat.encryption.admit(group.id, other.user_id);
      });
    }
    group.areRemovalsKnown = true;
  }

  async #acceptKeys() {
    const { direct, group, cast: { ann, bob, tablet } } = this;
    for (const device of [ann, bob, tablet]) {
      for (const room of [direct, group]) {
        await this.#must(`${device.name} cannot review the keys`, async () => {
          const { encryption } = device.chat, place = room.place(device);
          const { changed, notices } = await encryption.conversation(place);
          for (const user_id of changed) await device.verify({ user_id });
          if (notices.some(({ kind, pending }) => kind === "keys_changed" && pending)) {
            await encryption.acknowledge(place);
          }
        });
      }
    }
  }

  async #everyoneWrites() {
    const world = this.#world, { ann, bob, tablet } = this.cast, devices = [ann, bob, tablet];
    for (const [name, room] of Object.entries({ "direct chat": this.direct, group: this.group })) {
      const writings = [];
      for (const device of devices) {
        const writing = await this.#must(
          `${device.name} cannot send to the ${name}`,
          () =>
            device.say(room).catch(async (error) => {
              if (error.code === "keys_changed") await this.#acceptKeys();
              return device.say(room);
            }),
        );
        for (const reader of devices.filter((other) => other !== device)) {
          // The history below must show the message without this mark.
          const message = await world.until(() => reader.received(writing));
          if (message?.unverified === "keys_changed") await this.#acceptKeys();
          else await world.delivered(writing, reader);
        }
        writings.push(writing);
      }
      for (const device of devices) {
        const history = await this.#must(`${device.name} cannot load the ${name}`, () => device.history(room));
        const missing = writings.find(({ content }) => !history.some((m) => m.content === content && !m.unverified));
        if (missing) {
          throw new Error(`${device.name}'s ${name} is missing "${missing.content}" from ${missing.author.name}`);
        }
      }
    }
  }
}
