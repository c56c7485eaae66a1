// The cast and the rooms of a story.
//
// Ann and Bob are honest, and Ann may add a tablet. They have a group with Eve, who is the dishonest member; Mal is her
// second account. Their direct chat has yet to begin, and Ann may found a club without Eve. The thief has Ann's phone.

import { DirectChat, Group } from "../rooms.js";
import { accountKeysOf } from "./keys.js";
import { Member } from "./member.js";
import { Oracle } from "./oracle.js";
import { Server } from "./server.js";
import { Thief } from "./thief.js";

const HONEST = ["ann", "bob", "tablet"];

export class Stage {
  cast = {};
  rooms = {};
  /** The recovery code that Ann has written down. */
  code;
  #encryption;

  /** `encryption` is the option with which the people connect. */
  constructor(world, encryption) {
    this.world = world;
    this.#encryption = encryption;
    this.oracle = new Oracle(this);
    this.server = new Server(this);
    this.member = new Member(this);
    this.thief = new Thief(this);
  }

  /** The honest devices that exist. */
  get honest() {
    return HONEST.flatMap((name) => this.cast[name] ?? []);
  }

  open(device, options) {
    return device.open({ encryption: this.#encryption, ...options });
  }

  install(name, options) {
    const device = this.cast[name] = this.world.device(name);
    device.line.liar = this.server.liarFor(name);
    return this.open(device, options);
  }

  /** Mal and the phone exist only if the story's words need them. */
  async setUp(words) {
    const { world, cast, rooms } = this;
    const names = ["ann", "bob", "eve", ...words.includes("member") ? ["mal"] : []];
    await Promise.all(names.map((name) => this.install(name, { name })));
    const { ann, bob, eve } = cast;
    this.code = await ann.chat.encryption.recoveryCode();
    if (words.includes("thief") || words.includes("sign-out")) {
      await this.install("phone", { recovery_code: this.code });
    }
    rooms.group = new Group();
    rooms.direct = new DirectChat(world.sdk, () => [ann, bob]);
    await rooms.group.create(ann, [bob, eve]);
    await ann.chat.groups.role(rooms.group.id, bob.user_id, "admin");
    await world.delivered(await ann.say(rooms.group), bob, eve);
    await world.delivered(await bob.say(rooms.group), ann, eve);
    await world.settle();
    await ann.chat.encryption.acknowledgeDevices();
    for (
      const [device, spy] of [[eve, this.member.spies.eve], [cast.mal, this.member.spies.mal], [
        cast.phone,
        this.thief.spy,
      ]]
    ) {
      if (device) spy.copyKeys(device);
      device?.close();
    }
    this.oracle.afterMove();
  }

  /** The safety number that Ann and Bob would read to each other. */
  trueNumber() {
    const { world: { tools }, cast: { ann, bob } } = this;
    return Promise.all([ann, bob].map(async (device) => {
      const keys = await accountKeysOf(tools, device.user_id, device.vault().get("identity").secret);
      return [device.user_id, tools.encode(keys.publicKey)];
    })).then(tools.safetyNumber);
  }

  contactOf(device) {
    return device === this.cast.bob ? this.cast.ann : this.cast.bob;
  }
}
