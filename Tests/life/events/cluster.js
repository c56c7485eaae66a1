// What happens to the cluster, and so to all lives that share it. story.js places backups and restores itself.

import { devices, devicesOf, groups, isAtHand, isSignedIn, isWorking, mayMissSecret, people } from "../model.js";
import { forgetKeys } from "../promises.js";

export const killNode = {
  weight: 0.8,
  isOperation: true,
  choices: () => [["1"], ["2"], ["3"]],
  perform: (life, node) => life.operator.kill(Number(node)),
  apply() {},
};

export const backUp = {
  weight: 0,
  isOperation: true,
  choices: (model) => model.backup || model.wasRestored ? [] : [[]],
  perform: (life) => life.operator.meet("backUp"),
  apply: (model) => void (model.backup = structuredClone(model)),
};

/** Node 1 stops following the others. */
export const fallBehind = {
  ...backUp,
  perform: (life) => life.operator.meet("fallBehind"),
  apply: (model) => void (model.backup = { ...structuredClone(model), isSurvivor: true }),
};

/** Receipts that the restore has undone may come again. */
function restoreMessages(model, backup) {
  for (const message of Object.values(backup.messages)) message.wasDeleted = model.gone[message.id]?.wasDeleted;
  for (const { id, copies } of Object.values(backup.messages)) {
    for (const [name, copy] of Object.entries(copies)) {
      const { mayBeDelivered, mayBeOpened, wasLookedAt, mayBeSkipped } = model.messages[id].copies[name];
      Object.assign(copy, { mayBeDelivered, mayBeOpened, wasLookedAt, mayBeSkipped });
    }
  }
  // A device that has seen a later vote or reaction does not take the earlier one for current (T15).
  for (const message of Object.values(backup.messages)) {
    for (const kind of ["votes", "reactions"]) {
      for (const [name, given] of Object.entries(message[kind] ?? {})) {
        if (model.messages[message.id][kind][name].step > given.step) given.readers = [];
      }
    }
  }
  model.messages = backup.messages;
}

/** The devices remember admissions and departures that the server has forgotten. */
function restoreChats(model, backup) {
  for (const chat of groups(backup)) {
    const later = model.chats[chat.id];
    for (const [name, member] of Object.entries(chat.members)) {
      if (JSON.stringify(later.members[name]) !== JSON.stringify(member)) member.admission = "unsure";
    }
    if (chat.invite && JSON.stringify(chat.invite) !== JSON.stringify(later.invite)) chat.invite.admission = "unsure";
    Object.assign(chat, { everAdmitted: later.everAdmitted, mayRestart: true, isRestarting: true });
  }
  model.chats = backup.chats;
}

const hasNewSecret = (model, { name, secret }) => secret !== model.backup.people[name].secret;

/** The device that has made a person's secret since the backup, if it is in use. It publishes that secret again. */
function publisherOf(model, { name, maker }) {
  const device = model.devices[maker];
  return !model.backup.people[name].isSuspended && device && isWorking(device) ? device : undefined;
}

/** Only the device that makes new keys without the secret knows the key that it replaces. */
const knowsBackedUpKey = ({ backup }, { reset, secret, lostSecret }) =>
  reset <= backup.step || lostSecret <= backup.step && secret === reset;

/** A device that has only inherited the backed-up secret's archive key cannot tell that secret from a newer one. */
const needsBackedUpCode = ({ backup }, { name, reset }, { firstSecret }) =>
  reset <= backup.step && firstSecret > backup.people[name].secret;

/** The code is refused if another device has published a secret in between, which this one replaces unaided. */
const enterBackedUpCode = (life, device) =>
  device.use(({ encryption }) => encryption.restore(life.code(device.owner, life.model.backup)))
    .catch((error) => error.code === "wrong_recovery_code" || Promise.reject(error));

/** Otherwise it depends on which of a person's devices comes back first, and the model has no answer. */
const isSecretCertain = (model, person) =>
  !hasNewSecret(model, person) || publisherOf(model, person) && knowsBackedUpKey(model, person) ||
  !devicesOf(model, person.name).some(isAtHand);

function restoreDevice(model, device) {
  const { step, devices: { [device.id]: earlier }, people: { [device.owner]: owner } } = model.backup;
  device.mayResume = device.state === "expired" && device.signedInAt < step && isSignedIn(earlier);
  if (!isAtHand(device)) device.state = earlier && earlier.state !== "removed" ? "lost" : "removed";
  else if (device.signedInAt > step) device.state = "expired";
  else if (isSignedIn(device) && owner.isSuspended) device.state = "closed";
  // The server knows it by an earlier ID, or not at all.
  device.isUnlisted ||= device.signedInAt > step;
}

function restorePerson(model, person) {
  const { name } = person, earlier = model.backup.people[name];
  const publisher = hasNewSecret(model, person) && publisherOf(model, person);
  for (const device of devicesOf(model, name)) restoreDevice(model, device);
  const wasRolledBack = hasNewSecret(model, person);
  Object.assign(person, { wasRolledBack, passkey: earlier.passkey });
  if (!publisher) {
    return void Object.assign(person, earlier, {
      hasChangedKeys: person.hasChangedKeys || hasNewSecret(model, person),
    });
  }
  if (person.reset > model.backup.step) forgetKeys(model, name);
  // What would have given them the new secret is lost.
  devicesOf(model, name).forEach(mayMissSecret);
  Object.assign(publisher, { state: "online", isUnlocked: true, isUnlisted: false, signedInAt: model.step });
}

const goingBack = (isSurvivor) => (model) =>
  model.backup && !!model.backup.isSurvivor === isSurvivor &&
    people(model).every((person) => isSecretCertain(model, person))
    ? [[]]
    : [];

export const restore = {
  weight: 0,
  isOperation: true,
  choices: goingBack(false),
  async perform(life) {
    const { model } = life, { backup } = model;
    await life.operator.meet(backup.isSurvivor ? "loseMajority" : "restore");
    for (const { id, owner, signedInAt } of devices(model).filter(isSignedIn)) {
      if (signedInAt > backup.step || backup.people[owner].isSuspended) await life.devices[id].signedOut();
      else await life.devices[id].online();
    }
    for (const person of people(model).filter((each) => hasNewSecret(model, each))) {
      const publisher = publisherOf(model, person), device = life.devices[publisher?.id];
      if (publisher?.signedInAt > backup.step) await life.operator.withoutKills(() => device.signInAgain());
      if (publisher && needsBackedUpCode(model, person, publisher)) await enterBackedUpCode(life, device);
      await device?.published();
    }
  },
  apply(model) {
    Object.assign(model.messages, model.gone);
    // A device that has seen a star change does not take its earlier state (T15).
    for (const message of Object.values(model.backup.messages)) {
      const later = model.messages[message.id].stars ?? {};
      message.staleStars = Object.entries(message.stars ?? {}).filter(([name, step]) => later[name] !== step)
        .map(([, step]) => step);
    }
    restoreMessages(model, model.backup);
    restoreChats(model, model.backup);
    for (const person of people(model)) restorePerson(model, person);
    Object.assign(model, { backup: undefined, wasRestored: true });
  },
};

/** The other two nodes are lost, and the operator recovers the cluster from node 1. */
export const loseMajority = { ...restore, choices: goingBack(true) };
