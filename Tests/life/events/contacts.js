// Verifying a contact, and accepting the new keys of one.

import { Failure } from "../failure.js";
import { devicesOf, hasKeys, isAdmitted, isWorking, workingDevices } from "../model.js";
import { mayNotHaveJoined, mustKnowVerified, pairOf, readersBesides } from "../trust.js";

/** `[device, chat, contact]` for each reader of each encrypted chat. */
const contacts = (model) =>
  workingDevices(model).flatMap(({ id, owner }) =>
    Object.values(model.chats).filter((chat) => isAdmitted(chat, owner)).flatMap((chat) =>
      readersBesides(model, chat.id, owner).filter((name) => hasKeys(model.people[name])).map((
        name,
      ) => [id, chat.id, name])
    )
  );

const numberOn = (life, id, contact) =>
  life.devices[id].use((client) => client.encryption.safetyNumber(life.users[contact]));

/** Two people compare their safety numbers, and one of them marks the other as verified. */
export const verify = {
  weight: 3,
  choices: contacts,
  async perform(life, id, chat, contact) {
    const { model } = life, [other] = devicesOf(model, contact).filter(isWorking);
    const { number } = await numberOn(life, id, contact);
    // A member who is out of the MLS group does not learn of new keys there.
    const canCompare = other && !mayNotHaveJoined(model, chat, other);
    if (canCompare && number !== (await numberOn(life, other.id, model.devices[id].owner)).number) {
      throw new Failure("safety number", `${id} and ${other.id} show different safety numbers`);
    }
    await life.questions.accept(id, contact, true);
  },
  apply: (model, id, _chat, contact) => void (model.verified[pairOf(model.devices[id].owner, contact)] = model.step),
};

/** The person finds that a verified contact has new keys, which the contact sees too, and verifies those. */
export const acceptKeys = {
  weight: 6,
  choices: (model) =>
    contacts(model).filter(([id, , contact]) => {
      const { owner } = model.devices[id];
      return mustKnowVerified(model, owner, contact) &&
        model.people[contact].secret > model.verified[pairOf(owner, contact)];
    }),
  async perform(life, id, chat, contact) {
    const { questions, model } = life, { owner } = model.devices[id];
    // They may have been in the way already.
    if (!questions.mustHold(owner, contact)) return;
    const { changed } = await life.devices[id].use((client) => client.encryption.conversation(life.place(id, chat)));
    if (!changed.includes(life.users[contact])) {
      throw new Failure("not held", `${id} does not show in ${chat} that the verified keys of ${contact} have changed`);
    }
    await questions.waitForHold(owner, contact, chat, true);
    await questions.accept(id, contact, true);
    await questions.waitForHold(owner, contact, chat, false);
  },
  apply: verify.apply,
};
