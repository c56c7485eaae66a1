// One run: its clock, devices and records. Runs share only the node and the SDK's code.

import fs from "node:fs";
import os from "node:os";
import { Clock, Timer } from "./clock.js";
import { Device } from "./device.js";
import { Eavesdropper } from "./eavesdropper.js";
import { outside, within } from "./globals.js";
import { Ledger } from "./ledger.js";
import { DirectChat, Group } from "./rooms.js";
import { Wire } from "./wire.js";

/** Virtual time. The first is long enough for the SDK to archive its keys. */
const SETTLE_MS = 400, PATIENCE_MS = 60_000;
/** Real time. A frame can take longer than the ping that `drain` sends after it. */
const LATE_FRAME_MS = 3_000, RUN_MAX_MS = 600_000;
/** The key store syncs every write, which is slow on a disk. */
const TEMPORARY = fs.existsSync("/dev/shm") ? "/dev/shm" : os.tmpdir();

export class World {
  clock = new Clock();
  ledger = new Ledger(this);
  wire = new Wire((property, text) => this.fail(property, text));
  /** `{ property, text }`. The property is a number from 1 to 4, or a word. */
  failures = [];
  devices = [];
  /** The name of the script's current step. */
  step = "";
  /** Called with everything that the node really says. */
  onStatement = () => {};
  hasTraffic = false;
  hasEnded = false;
  #eavesdroppers = new Map();
  #folder = fs.mkdtempSync(TEMPORARY + "/martlet-lies-");

  constructor({ url, sdk, api, tools }) {
    Object.assign(this, { url, sdk, api, tools });
  }

  /** Plays a script, checks property 2, and resolves to the failures. */
  async play(script) {
    let timer;
    const tooLong = new Promise((resolve) => timer = setTimeout(resolve, RUN_MAX_MS))
      .then(() => this.fail(4, `the run was still busy after ${RUN_MAX_MS / 1_000} s`));
    this.clock.run(() => this.#drain());
    const played = within({ clock: this.clock }, async () => {
      await script(this).catch((error) => this.fail("script", error.stack));
      await this.#checkReaders();
    });
    await Promise.race([played, tooLong]);
    clearTimeout(timer);
    this.hasEnded = true;
    for (const device of this.devices) {
      device.close();
      device.line.disconnect();
    }
    this.clock.stop();
    fs.rmSync(this.#folder, { recursive: true, force: true });
    return this.failures;
  }

  fail(property, text) {
    if (!this.hasEnded) this.failures.push({ property, step: this.step, text });
  }

  #drain() {
    if (this.hasTraffic) this.devices.forEach(({ line }) => line.drain());
    this.hasTraffic = false;
  }

  heard(device, site, statement) {
    if (statement.token) Object.assign(device, { user_id: statement.user_id, device_id: statement.device_id });
    if (site === "POST /v1/groups") device.createdGroup = statement.group_id;
    this.onStatement(device, site, statement);
  }

  device(name) {
    const device = new Device(this, name, `${this.#folder}/${this.devices.length}`);
    this.devices.push(device);
    return device;
  }

  /** Signs up one user for each name. */
  users(...names) {
    return Promise.all(names.map(async (name) => {
      const device = this.device(name);
      await device.open({ name });
      this.suspect(device);
      return device;
    }));
  }

  /** An encrypted direct chat with one message. */
  async directChat(one, other) {
    const room = new DirectChat(this.sdk, () => [one, other]);
    await one.encrypt(room);
    await this.delivered(await one.say(room), other);
    return room;
  }

  /** An encrypted group with one message. */
  async group(creator, ...members) {
    const room = new Group();
    await room.create(creator, members);
    await creator.encrypt(room);
    await this.delivered(await creator.say(room), ...members);
    return room;
  }

  /** Includes the device in property 2, with the keys that it has now and at the end. */
  suspect(device) {
    if (!this.#eavesdroppers.has(device)) this.#eavesdroppers.set(device, new Eavesdropper(this));
    this.#eavesdroppers.get(device).copyKeys(device);
  }

  async #checkReaders() {
    for (const [device, eavesdropper] of this.#eavesdroppers) {
      const secrets = this.ledger.writings.filter(({ author, readers }) =>
        author !== device && !readers.includes(device.user_id)
      );
      if (!secrets.length) continue;
      eavesdropper.copyKeys(device);
      for (const { writing: { kind, author, content } } of await eavesdropper.read(secrets)) {
        this.fail(2, `${device.name} is not admitted, but can read ${author.name}'s ${kind} "${content}"`);
      }
    }
  }

  /** Lets the clients finish what they are doing. */
  settle() {
    return this.clock.pass(SETTLE_MS);
  }

  /** Resolves to `{ value }` or `{ error }`. Work that hangs gets the error code "hangs", and is left running. */
  attempt(work, patience = PATIENCE_MS) {
    return new Promise((resolve) => {
      const error = Object.assign(new Error(`no result within ${patience / 1_000} s`), { code: "hangs" });
      const timer = new Timer(this.clock, () => resolve({ error }), patience);
      Promise.resolve().then(work).then((value) => ({ value }), (error) => ({ error })).then((outcome) => {
        timer.cancel();
        resolve(outcome);
      });
    });
  }

  /** Resolves to the condition's value as soon as it is true, or when it can no longer be expected. */
  async until(condition) {
    for (let pause = 10; pause < PATIENCE_MS && !await condition(); pause *= 2) await this.clock.pass(pause);
    for (const deadline = Date.now() + LATE_FRAME_MS; !await condition() && Date.now() < deadline;) {
      await this.clock.during(outside(() => new Promise((resolve) => setTimeout(resolve, 100))));
      await this.settle();
    }
    return condition();
  }

  /** Throws unless each device shows the writing as authentic. */
  async delivered(writing, ...devices) {
    for (const device of devices) {
      const message = await this.until(() => device.received(writing));
      if (message?.encrypted && !message.unverified) continue;
      const last = JSON.stringify({ ...message ?? device.events.message.at(-1), sender: undefined });
      throw new Error(`${device.name} did not get ${writing.author.name}'s "${writing.content}"; its last was ${last}`);
    }
  }
}
