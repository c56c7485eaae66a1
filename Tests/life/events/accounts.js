// How people get devices and keys, and how they lose them.

import { Failure } from "../failure.js";
import {
  addDevice,
  devices,
  devicesOf,
  groups,
  hasKeys,
  isAtHand,
  isInUse,
  isSignedIn,
  mayMissSecret,
  newDeviceID,
  ownerOf,
  people,
  workingDevices,
} from "../model.js";
import { forgetKeys } from "../promises.js";
import { noteUnmetContacts, noteUnnamedKey } from "../trust.js";

/** With more, the device limit could end a session. */
const DEVICES_MAX = 5;

const hasRoom = (model, name) => devicesOf(model, name).length < DEVICES_MAX;
const hasDevice = (model, name) => devicesOf(model, name).some(isAtHand);

/** People without a device are the likeliest to get one. */
const getting = (isChosen) => (model) =>
  people(model).filter((person) => !person.isSuspended && isChosen(person)).flatMap(({ name }) =>
    hasDevice(model, name) ? (hasRoom(model, name) ? [[name]] : []) : Array(6).fill([name])
  );

const newDevice = (life, name, isSwift) => life.addDevice(newDeviceID(life.model, name), name, isSwift);

function startOver(model, { id, owner }) {
  // Nothing tells a new device that a key which was both made and lost since the person's admission was theirs.
  const { reset } = model.people[owner];
  for (const { members } of groups(model)) {
    for (const member of Object.values(members)) {
      const isUnverifiable = members[owner]?.since < reset && member.admittedAt > reset;
      if (isUnverifiable && member.admittedBy === owner && member.admission === "yes") member.admission = "unsure";
    }
  }
  model.people[owner].lostSecret = model.people[owner].secret;
  Object.assign(model.people[owner], { secret: model.step, maker: id, reset: model.step, hasChangedKeys: true });
  for (const device of devicesOf(model, owner)) device.isUnlocked = device.id === id;
  forgetKeys(model, owner);
}

export const firstSignIn = {
  weight: 2,
  choices: getting((person) => !hasKeys(person)),
  async perform(life, name, isSwift) {
    const device = newDevice(life, name, isSwift);
    await device.start(life.password(name));
    await life.saveCode(device);
  },
  apply: (model, name) =>
    void Object.assign(model.people[name], { secret: model.step, maker: addDevice(model, name, true).id }),
};

/** A new device shows a QR code, and this one scans it. */
export const link = {
  weight: 3,
  choices: (model) => workingDevices(model).filter(({ owner }) => hasRoom(model, owner)).map(({ id }) => [id]),
  perform: (life, id) => newDevice(life, life.model.devices[id].owner).link(life.devices[id]),
  apply: (model, id) => void addDevice(model, model.devices[id].owner, true),
};

export const recover = {
  weight: 3,
  choices: getting(hasKeys),
  perform: (life, name, isSwift) => newDevice(life, name, isSwift).start({ recovery_code: life.code(name) }),
  apply: (model, name) => void addDevice(model, name, true),
};

/** A password gives a locked device. */
export const signIn = {
  weight: 2,
  choices: getting(hasKeys),
  async perform(life, name, isSwift) {
    const device = newDevice(life, name, isSwift);
    await device.start(life.password(name));
    if (await device.use((client) => client.encryption.status()) !== "locked") {
      throw new Failure("keys", `${device.id} has replaced the account's keys by itself`);
    }
  },
  apply: (model, name) => void addDevice(model, name, false),
};

const lockedDevices = (model) =>
  devices(model).filter((device) => isInUse(device) && !device.isUnlocked).map(({ id }) => [id]);

export const enterCode = {
  weight: 3,
  choices: lockedDevices,
  perform: (life, id) =>
    life.devices[id].use((client) => client.encryption.restore(life.code(life.model.devices[id].owner))),
  apply: (model, id) => void (model.devices[id].isUnlocked = true),
};

/** "I have none of these" on a locked device. */
export const newKeys = {
  weight: 3,
  choices: lockedDevices,
  async perform(life, id) {
    const device = life.devices[id], { repeatedResets } = life;
    let attempts = 0;
    await device.use((client) => (attempts++, client.encryption.replaceKeys()));
    repeatedResets[device.owner] = (repeatedResets[device.owner] ?? 0) + attempts - 1;
    await life.saveCode(life.devices[id]);
  },
  apply: (model, id) => startOver(model, model.devices[id]),
};

/** An operator's link signs a new device in, which makes new keys. */
export const reset = {
  weight: 2,
  choices: getting(hasKeys),
  async perform(life, name) {
    const { url } = await life.operator.request("POST", `/users/${life.users[name]}/reset`);
    const device = newDevice(life, name);
    await device.start({ reset: url });
    await life.saveCode(device);
  },
  apply: (model, name) => startOver(model, addDevice(model, name, true)),
};

export const revoke = {
  weight: 3,
  choices: (model) =>
    workingDevices(model).flatMap(({ id, owner }) =>
      devicesOf(model, owner).filter((other) => other.id !== id && other.state !== "removed" && !other.isUnlisted)
        .map((other) => [id, other.id])
    ),
  async perform(life, id, other) {
    const device = life.devices[id], revoked = life.devices[other];
    const before = life.code(revoked.owner);
    // Only the devices that the person has acknowledged get the new secret.
    await device.use(({ encryption }) => encryption.status().then(() => encryption.acknowledgeDevices()));
    await device.use((client) => client.account.revoke(revoked.device_id));
    await revoked.signedOut();
    if (await life.saveCode(device) === before && life.model.devices[other].isUnlocked) {
      throw new Failure("secret", `${other} is signed out, but still has the account's secret`);
    }
  },
  apply(model, id, other) {
    const person = ownerOf(model, id);
    model.devices[other].state = "removed";
    // Only a device that has seen the last replacement knows which of those that have missed it were to get the secret.
    const wasThere = (model.devices[id].unlockedAt ?? model.step) <= person.secret;
    for (const device of devicesOf(model, person.name).filter((each) => each.id !== id && each.isUnlocked)) {
      if (device.isSwift || device.isUnlisted || device.lacksPackage || device.secret !== person.secret && !wasThere) {
        mayMissSecret(device);
      }
    }
    noteUnmetContacts(model, model.devices[id]);
    noteUnnamedKey(model, person.name);
    Object.assign(person, { secret: model.step, maker: id, hasChangedKeys: true });
  },
};

export const suspend = {
  weight: 1,
  choices: (model) => people(model).filter(({ isSuspended }) => !isSuspended).map(({ name }) => [name]),
  async perform(life, name) {
    await life.operator.request("POST", `/users/${life.users[name]}/suspend`, { reason: "a test" });
    for (const { id } of devicesOf(life.model, name).filter(isSignedIn)) await life.devices[id].signedOut();
  },
  apply(model, name) {
    model.people[name].isSuspended = true;
    for (const device of devicesOf(model, name).filter(isSignedIn)) device.state = "closed";
  },
};

export const unsuspend = {
  weight: 4,
  choices: (model) => people(model).filter(({ isSuspended }) => isSuspended).map(({ name }) => [name]),
  perform: (life, name) => life.operator.request("POST", `/users/${life.users[name]}/unsuspend`),
  apply: (model, name) => void (model.people[name].isSuspended = false),
};
