// Passkeys, and what the guide tells a person to do after losing a phone.

import { Authenticator } from "../authenticator.js";
import { Failure } from "../failure.js";
import { addDevice, isSignedIn, mayMissSecret, newDeviceID, ownerOf, workingDevices } from "../model.js";
import { enterCode, recover, revoke, signIn } from "./accounts.js";
import { lose, signOut } from "./devices.js";

/** A passkey has the secret from when it was last used on an unlocked device. */
const unlocks = ({ passkey, secret }) => !!passkey && passkey.secret === secret;

const onDevicesOf = (isChosen) => (model) =>
  workingDevices(model).filter(({ id }) => isChosen(ownerOf(model, id))).map(({ id }) => [id]);

export const addPasskey = {
  weight: 4,
  choices: onDevicesOf(({ passkey }) => !passkey),
  async perform(life, id) {
    const device = life.devices[id];
    life.authenticators[device.owner] = new Authenticator();
    const passkey = await device.use((client) => client.passkeys.add());
    if (!passkey.unlocks) throw new Failure("passkey", `the passkey that ${id} has added does not unlock`);
  },
  apply: (model, id) => void (ownerOf(model, id).passkey = { secret: ownerOf(model, id).secret }),
};

export const renewPasskey = {
  weight: 3,
  choices: onDevicesOf((person) => person.passkey && !unlocks(person)),
  perform: (life, id) => life.devices[id].use((client) => client.passkeys.use()),
  apply: addPasskey.apply,
};

/** An outdated passkey still signs in. */
export const passkeySignIn = {
  weight: 2,
  choices: (model) => recover.choices(model).filter(([name]) => model.people[name].passkey),
  perform: (life, name) => life.addDevice(newDeviceID(life.model, name), name).start({ passkey: true }),
  apply(model, name) {
    const isUnlocked = unlocks(model.people[name]), device = addDevice(model, name, isUnlocked);
    if (!isUnlocked) mayMissSecret(device);
  },
};

export const passkeyUnlock = {
  weight: 6,
  choices: (model) => enterCode.choices(model).filter(([id]) => unlocks(ownerOf(model, id))),
  perform: renewPasskey.perform,
  apply: enterCode.apply,
};

/** The person gets back in on a new phone, signs the lost one out, and renews the passkey. */
export const replacePhone = {
  weight: 3,
  choices: (model) =>
    lose.choices(model).flatMap(([id]) => {
      const device = model.devices[id], person = ownerOf(model, id);
      if (!isSignedIn(device) || !device.isUnlocked || device.isUnlisted) return [];
      if (!recover.choices(model).some(([name]) => name === person.name)) return [];
      return [[id, "code"], ...Array(unlocks(person) ? 4 : 0).fill([id, "passkey"])];
    }),
  async perform(life, lost, means) {
    const { name, passkey } = ownerOf(life.model, lost), id = newDeviceID(life.model, name);
    lose.perform(life, lost);
    await (means === "code" ? recover : passkeySignIn).perform(life, name);
    await revoke.perform(life, id, lost);
    if (passkey) await renewPasskey.perform(life, id);
  },
  apply(model, lost) {
    const { name, passkey } = ownerOf(model, lost), id = newDeviceID(model, name);
    recover.apply(model, name);
    revoke.apply(model, id, lost);
    if (passkey) renewPasskey.apply(model, id);
  },
};

/** The person signs out, and in again with the password. */
export const signOutAndIn = {
  weight: 1.5,
  choices: (model) =>
    signOut.choices(model).filter(([id]) => signIn.choices(model).some(([name]) => name === model.devices[id].owner)),
  async perform(life, id) {
    await signOut.perform(life, id);
    await signIn.perform(life, life.model.devices[id].owner);
  },
  apply(model, id) {
    signOut.apply(model, id);
    signIn.apply(model, model.devices[id].owner);
  },
};
