// Plays one story with users of its own, and keeps the model in step with it.

import { randomInt, randomUUID } from "node:crypto";
import fs from "node:fs";
import os from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { checkEverything } from "./checks.js";
import { Device } from "./device.js";
import { EVENTS } from "./events.js";
import { Exemptions } from "./exemptions.js";
import { Failure } from "./failure.js";
import { hasKeys, newDeviceID, newModel, people } from "./model.js";
import { Questions } from "./questions.js";
import { REFUSED } from "./refused-edits.js";
import { apply, closingStep, format, isPossible } from "./story.js";
import { realFetch } from "./surroundings.js";
import { SwiftDevice } from "./swift-device.js";

const PASSWORD = "correct horse battery";
const POLL_MS_MAX = 1_000;
/** The key store syncs every write, which is slow on a disk. */
const TEMPORARY = fs.existsSync("/dev/shm") ? "/dev/shm" : os.tmpdir();

export class Life {
  model = newModel();
  folder = fs.mkdtempSync(TEMPORARY + "/martlet-life-");
  // What the model's names stand for.
  users = {};
  devices = {};
  groups = {};
  sent = {};
  invites = {};
  authenticators = {};
  questions = new Questions(this);
  exemptions = new Exemptions();
  /** Everybody is online with keys, so nothing is merely late. */
  isAtEnd = false;
  /** "NAME MESSAGE" for each message that a person has been shown. */
  seen = new Set();
  /** The steps that have begun. */
  played = [];
  /** By person. A reset that fails on a full disk may have replaced the keys already. */
  repeatedResets = {};
  #codes = {};
  #swiftKit;
  #patience;
  #network = `10.${randomInt(256)}.${randomInt(256)}.`;
  #failure = Promise.withResolvers();
  #afterStep = [];
  #hasEnded = false;

  /** `patience` is how many milliseconds a condition may take. */
  constructor({ urls, sdk, swiftKit, operator, patience, trace }) {
    Object.assign(this, { urls, sdk, operator, trace });
    this.#swiftKit = swiftKit;
    this.#patience = patience;
  }

  /** Resolves to `{ kind, text }` if anything is wrong. A fixed story has `expectedUses` of the exemptions. */
  async play(story, expectedUses) {
    this.#live(story, expectedUses).then(() => this.#failure.resolve(), (error) => this.#failWith(error));
    const failure = await this.#failure.promise;
    this.#hasEnded = true;
    for (const device of Object.values(this.devices)) device.stop();
    fs.rmSync(this.folder, { recursive: true, force: true });
    return failure;
  }

  async #live(story, expectedUses) {
    // One at a time, because passwords are slow to hash.
    for (const person of people(this.model)) await this.operator.withoutKills(() => this.#inTime(this.#signUp(person)));
    for (const step of story) {
      if (isPossible(this.model, step)) await this.#take(step);
      else if (expectedUses) throw new Failure("story", `"${format([step])}" cannot happen`);
    }
    this.trace?.note("the end");
    await this.#inTime(checkEverything(this));
    for (let step; (step = closingStep(this.model));) await this.#take(step, true);
    await this.#inTime(checkEverything(this));
    await this.#countExemptions(expectedUses);
  }

  /** All that was promised has arrived. Other keys may still be on their way, so this waits for the expected counts. */
  async #countExemptions(expectedUses) {
    this.isAtEnd = true;
    await this.until("exemptions", async () => {
      this.exemptions.clear();
      await this.#inTime(checkEverything(this));
      return expectedUses && this.exemptions.differences(expectedUses).join("; ");
    });
  }

  async #signUp(person) {
    const { name } = person;
    if (hasKeys(person)) {
      const device = this.addDevice(newDeviceID(this.model, name), name);
      await device.start({ name, password: PASSWORD });
      this.users[name] = await device.use((client) => client.user_id);
      return this.saveCode(device);
    }
    const body = { request_id: randomUUID(), name, password: PASSWORD };
    const { user_id, token } = await this.request(name, "POST", "/v1/accounts", body);
    this.users[name] = user_id;
    await this.request(name, "DELETE", "/v1/sessions/current", undefined, token);
  }

  async #take(step, isClosing = false) {
    if (this.#hasEnded) throw new Error("the life has ended");
    const { model } = this, { words } = step, event = EVENTS[step.event];
    if (!isClosing) this.played.push(step);
    this.trace?.note(format([step]));
    model.step = step.number;
    const work = async () => await event.perform(this, ...words), inTime = () => this.#inTime(work());
    try {
      const outcome =
        await (event.isOperation ? work() : event.mayMeetKill ? inTime() : this.operator.withoutKills(inTime));
      apply(model, step, outcome === REFUSED);
      await this.#inTime(this.questions.settle());
    } catch (error) {
      if (error instanceof Failure) throw new Failure(error.kind, `in "${format([step])}": ${error.message}`);
      const reason = error.code ? `${error.code}: ${error.message}` : error.stack;
      throw new Failure(`${step.event} ${error.code}`, `"${format([step])}" failed with ${reason}`);
    }
    for (const check of this.#afterStep.splice(0)) check();
  }

  #inTime(work) {
    const late = () => this.fail("hang", `nothing has happened for ${2 * this.#patience / 1_000} s`);
    const timer = setTimeout(late, 2 * this.#patience);
    return Promise.race([work, this.#failure.promise]).finally(() => clearTimeout(timer));
  }

  #failWith(error) {
    this.fail(error.kind ?? "error " + error.code, error.kind ? error.message : `${error.code ?? ""} ${error.stack}`);
  }

  fail(kind, text) {
    this.#failure.resolve({ kind, text });
  }

  /** Calls `check` once the model has caught up with the step in progress. */
  afterStep(check) {
    this.#afterStep.push(check);
  }

  /** Waits until `complaint` returns nothing. */
  async until(kind, complaint) {
    const deadline = Date.now() + this.#patience;
    for (let wait = 10; !this.#hasEnded; wait = Math.min(2 * wait, POLL_MS_MAX)) {
      const isLast = Date.now() > deadline, text = await complaint();
      if (!text) return;
      if (isLast) throw new Failure(kind, text);
      await pause(wait);
    }
  }

  addDevice(id, owner, isSwift = false) {
    return this.devices[id] = isSwift ? new SwiftDevice(this, id, owner, this.#swiftKit) : new Device(this, id, owner);
  }

  addressOf(name) {
    return this.#network + (Object.keys(this.model.people).indexOf(name) + 1);
  }

  /** What a device calls a chat. */
  place(device, chat) {
    if (this.groups[chat]) return { group_id: this.groups[chat] };
    return { user_id: this.users[chat.split("+").find((name) => name !== this.devices[device].owner)] };
  }

  /** The model's name of a user. */
  nameOf(user_id) {
    return Object.keys(this.users).find((name) => this.users[name] === user_id);
  }

  /** The model's name of a conversation; undefined if the model does not have it. */
  chatOf(conversation_id) {
    const { chats, messages } = this.model;
    return Object.keys(chats).find((chat) => this.groups[chat] === conversation_id) ??
      Object.values(messages).find(({ id }) => this.sent[id].conversation_id === conversation_id)?.chat;
  }

  /** The options with which a person signs in. */
  password(name) {
    return { user_id: this.users[name], password: PASSWORD };
  }

  /** The person writes down the recovery code that the device shows now. */
  async saveCode(device) {
    const code = await device.use((client) => client.encryption.recoveryCode());
    return this.#codes[`${device.owner} ${this.model.step}`] = code;
  }

  code(name, model = this.model) {
    return this.#codes[`${name} ${model.people[name].secret}`];
  }

  /** How often a person's keys have been replaced. */
  changesOfKeys(name) {
    const codes = Object.entries(this.#codes).filter(([key]) => key.startsWith(name + " ")).map(([, code]) => code);
    return Math.max(0, new Set(codes).size - 1) + (this.repeatedResets[name] ?? 0);
  }

  /** A request without the SDK, to a node that is up. */
  async request(name, method, path, body, token) {
    const headers = { "x-forwarded-for": this.addressOf(name), ...token && { authorization: "Bearer " + token } };
    const response = await realFetch(this.operator.livingURL + path, { method, headers, body: JSON.stringify(body) });
    const answer = JSON.parse(await response.text() || "{}");
    if (response.ok) return answer;
    throw Object.assign(new Error(), answer.error, { status: response.status });
  }
}
