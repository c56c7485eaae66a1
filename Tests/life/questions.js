// What the SDK asks people. They agree to every question that the model allows, and any other is a failure.

import { Failure } from "./failure.js";
import { devicesOf, hasKeys, isWorking, messagesIn, ownerOf, workingDevices } from "./model.js";
import {
  hasMissedKeys,
  hasVerified,
  mayAskToShare,
  mayDistrustAcceptance,
  mayEverHold,
  mustKnowVerified,
  pairOf,
  readersBesides,
  remembers,
} from "./trust.js";

const ATTEMPTS_MAX = 8;

export class Questions {
  #life;
  /** The contact's recovery code, which stands for the keys, when a person last accepted those. By pair. */
  #accepted = {};
  /** The devices on which a person has ever accepted a contact's keys. By pair. */
  #accepters = {};
  /** The step in which a person last allowed plaintext, by person and chat. */
  #consents = {};
  /** The recovery code that each device was last seen to have. */
  #codes = {};
  /** The members to whom a person has agreed to give a chat's messages. Other devices may ask that too. */
  #agreed = new Set();
  #queue = Promise.resolve();

  constructor(life) {
    this.#life = life;
  }

  /** Checks run side by side, but a person does one thing at a time. */
  #inTurn(work) {
    const done = this.#queue.then(work);
    this.#queue = done.catch(() => {});
    return done;
  }

  /** Calls `work` with a device's client, and again after each question with which it fails. */
  async act(id, chat, work, asked = []) {
    const life = this.#life;
    try {
      return await life.devices[id].use(work);
    } catch (error) {
      if (asked.length === ATTEMPTS_MAX) throw error;
      if (error.code === "plaintext_not_allowed") await this.#allowPlaintext(id, chat);
      else if (error.code === "keys_changed") {
        for (const user_id of error.user_ids) await this.#inTurn(() => this.#acceptHeld(id, life.nameOf(user_id)));
      } else if (error.code === "keys_locked" && !asked.includes(error.code)) await this.confirmSecret(id);
      else throw error;
      asked.push(error.code);
      return this.act(id, chat, work, asked);
    }
  }

  /**
   * Like `act`, for a change of a group's members. The server makes it at once, but the other members learn of it only
   * when no keys are held any more.
   */
  async changeMembers(id, chat, name, isReader, work) {
    const life = this.#life, { model } = life, actor = model.devices[id].owner;
    await this.act(
      id,
      chat,
      (client) => work(client).catch((error) => error.reason === "keys_changed" || Promise.reject(error)),
    );
    if (!Object.keys(model.people).some((contact) => mayEverHold(model, actor, contact))) return;
    if (!(await this.open(id, chat)).changed.length) return;
    await life.until("members", async () => {
      const { readers } = await life.devices[id].use((client) => client.encryption.conversation(life.place(id, chat)));
      return readers.includes(life.users[name]) !== (isReader && hasKeys(model.people[name])) &&
        `${id} has not told the members of ${chat} about ${name}`;
    });
  }

  /** Like `act`, for content. That must not leave without the questions that are due. */
  async write(id, chat, work) {
    const { model } = this.#life, { name } = ownerOf(model, id), asked = [];
    const held = readersBesides(model, chat, name).filter((contact) => this.mustHold(name, contact));
    const result = await this.act(id, chat, work, asked);
    // A verification does not hold the Swift SDK back.
    if (held.length && !model.devices[id].isSwift && !asked.includes("keys_changed")) {
      throw new Failure("not held", `${id} writes to the new keys of ${held}, whom ${name} had verified`);
    }
    if (model.chats[chat]?.isEncrypted === false && !this.#consents[pairOf(name, chat)]) {
      throw new Failure("no consent", `${id} writes plaintext in ${chat} without asking`);
    }
    return result;
  }

  // Plaintext

  async #allowPlaintext(id, chat) {
    const life = this.#life, { model } = life, { name, secret } = ownerOf(model, id), pair = pairOf(name, chat);
    // A thief could have given the consent, so it may end with the secret.
    const isAllowed = secret < this.#consents[pair]?.step && !model.wasRestored && !this.#consents[pair].mayBeLost;
    if (model.chats[chat]?.isEncrypted !== false || isAllowed) {
      throw new Failure("question", `${id} asks for consent to plaintext in ${chat}`);
    }
    await life.devices[id].use((client) => client.allowPlaintext(life.place(id, chat)));
    this.#consents[pair] = { step: model.step, mayBeLost: model.devices[id].hasDiskFailed };
  }

  // The account's secret

  /** Waits until a device has its account's secret. The person confirms one that begins like their recovery code. */
  confirmSecret(id) {
    const life = this.#life, device = life.devices[id], code = life.code(device.owner);
    return this.#inTurn(async () => {
      if (this.#codes[id] === code) return;
      await life.until("secret", () =>
        device.use(async ({ encryption }) => {
          const { begins } = await encryption.newSecret() ?? {};
          if (begins && code.startsWith(begins)) await encryption.confirmSecret(begins);
          const shown = await encryption.status() === "ready" && await encryption.recoveryCode()
            .catch((error) => error.code === "keys_locked" ? undefined : Promise.reject(error));
          return shown !== code && `${id} has ${shown ? "another" : "no"} secret, and is offered ${begins ?? "none"}`;
        }));
      this.#codes[id] = code;
    });
  }

  /** A device that has just got the secret is announced on the others, where the person says that it is theirs. */
  async #acknowledgeNewDevice() {
    const life = this.#life, { model } = life, working = workingDevices(model);
    const added = working.find(({ id, unlockedAt, mayBeUnlocked }) =>
      unlockedAt === model.step && !mayBeUnlocked && ownerOf(model, id).secret < model.step
    );
    for (const { id } of working.filter((each) => each.owner === added?.owner && each !== added)) {
      await life.until("device", async () => {
        const announced = await life.devices[id].use((client) => client.encryption.newDevices());
        return !announced.some(({ device_id, has_keys }) =>
          has_keys && device_id === life.devices[added.id].device_id
        ) &&
          `${id} does not announce ${added.id}`;
      });
      await life.devices[id].use((client) => client.encryption.acknowledgeDevices());
    }
  }

  // Contacts' keys

  /** Whether a person has verified a contact, and has yet to accept the present keys. */
  mustHold(name, contact) {
    const life = this.#life;
    return mustKnowVerified(life.model, name, contact) &&
      this.#accepted[pairOf(name, contact)].code !== life.code(contact);
  }

  hasAcceptedElsewhere({ id, owner }, contact) {
    return [...this.#accepters[pairOf(owner, contact)] ?? []].some((each) => each !== id);
  }

  #mayHold(id, contact) {
    const life = this.#life, { model } = life, name = model.devices[id].owner;
    const { code, step, on } = this.#accepted[pairOf(name, contact)] ?? {};
    if (model.people[contact].wasRolledBack) return true;
    if (model.devices[id].isSwift || !hasVerified(model, name, contact)) return false;
    // The server's time must not decide whether a verification is newer than a change of keys, so the person does.
    if (model.people[name].hadWrongDate && model.people[contact].hasChangedKeys) return true;
    // Signing a device out keeps only the verifications of keys that had been accepted where that was done.
    if (model.people[name].secret > step && model.devices[id].addedAt < step) return true;
    return code !== life.code(contact) || !remembers(model, name, step) ||
      hasMissedKeys(model, model.devices[id], contact) ||
      mayDistrustAcceptance(model, model.devices[id], model.devices[on], contact);
  }

  /** The person accepts the contact's present keys on this device. */
  async accept(id, contact, isVerified) {
    const life = this.#life, device = life.devices[id], user_id = life.users[contact];
    await device.use(async ({ encryption }) =>
      encryption.verify(user_id, (await encryption.safetyNumber(user_id)).number, isVerified)
    );
    // The Swift SDK does not tell the account's other devices.
    if (life.model.devices[id].isSwift) return;
    this.#accepted[pairOf(device.owner, contact)] = { code: life.code(contact), step: life.model.step, on: id };
    (this.#accepters[pairOf(device.owner, contact)] ??= new Set()).add(id);
  }

  #acceptHeld(id, contact) {
    const { model } = this.#life, { owner } = model.devices[id];
    if (!this.#mayHold(id, contact)) throw new Failure("question", `${id} asks to accept the keys of ${contact}`);
    return this.accept(id, contact, hasVerified(model, owner, contact));
  }

  // Banners

  /** The person opens a chat and answers what it asks. Returns its state from before that. */
  open(id, chat) {
    return this.#inTurn(() => this.#open(id, chat, true));
  }

  async #open(id, chat, acceptsKeys) {
    const life = this.#life, device = life.devices[id], place = life.place(id, chat);
    const state = await device.use((client) => client.encryption.conversation(place));
    if (acceptsKeys) device.opened.add(chat);
    for (const user_id of acceptsKeys ? state.changed : []) {
      // Showing the number also fetches an answer that was given on another device.
      const { changed } = await device.use((client) => client.encryption.safetyNumber(user_id));
      if (changed) await this.#acceptHeld(id, life.nameOf(user_id));
    }
    for (const { id: request, user_id, kind } of state.share_requests ?? []) {
      const name = life.nameOf(user_id);
      // A request for history stays with this member even if another has answered one since. After retention, a request
      // may come from one device while another has read the message.
      const unseen = messagesIn(life.model, chat).filter(({ id, copies }) =>
        !life.seen.has(`${name} ${id}`) ||
        kind === "history" || life.model.chats[chat].trimmedAt && copies[name]?.giver
      );
      const topic = [device.owner, chat, name, kind].join(" ");
      if (!this.#agreed.has(topic) && !mayAskToShare(life.model, life.model.devices[id], name, kind, unseen)) {
        throw new Failure("question", `${id} asks whether to give ${name} the ${kind} messages of ${chat}`);
      }
      this.#agreed.add(topic);
      // A request that has changed is announced again.
      await device.use((client) => client.encryption.answerShareRequest(place, request, true))
        .catch((error) => error.code === "gone" || Promise.reject(error));
    }
    return state;
  }

  /** People open the chats for which their devices have had this kind of event. */
  async #followAlerts(kind) {
    const life = this.#life;
    for (const { id } of workingDevices(life.model)) {
      const alerts = life.devices[id].alerts[kind];
      for (const conversation_id of [...alerts]) {
        const chat = life.chatOf(conversation_id);
        if (chat && alerts.delete(conversation_id)) await this.#open(id, chat, kind === "keys_changed");
      }
    }
  }

  /** Somebody waits for something in this chat, so everybody answers what they are asked. */
  answer(chat) {
    const { model, devices } = this.#life;
    return this.#inTurn(async () => {
      for (const { id, owner } of workingDevices(model)) {
        if (model.chats[chat].members[owner] && !devices[id].opened.has(chat)) await this.#open(id, chat, true);
      }
      await this.#followAlerts("keys_changed");
      await this.#followAlerts("share_requests");
    });
  }

  /** Call this after each step. Held keys stay until they are in somebody's way. */
  async settle() {
    for (const { id } of workingDevices(this.#life.model)) await this.confirmSecret(id);
    await this.#acknowledgeNewDevice();
    await this.#inTurn(() => this.#followAlerts("share_requests"));
  }

  /** Waits until a contact's devices show, or no longer show, that a person holds their keys. */
  async waitForHold(name, contact, chat, isHeld) {
    const life = this.#life;
    for (const { id } of devicesOf(life.model, contact).filter((each) => isWorking(each) && !each.isSwift)) {
      await life.until("held_by", async () => {
        const { held_by } = await life.devices[id].use((client) =>
          client.encryption.conversation(life.place(id, chat))
        );
        return held_by.includes(life.users[name]) !== isHeld &&
          `${id} ${isHeld ? "does not show" : "still shows"} in ${chat} that ${name} holds its keys`;
      });
    }
  }
}
