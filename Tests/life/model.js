// What has happened in a life, as plain data, and the questions that events ask about it. Nothing here does I/O.
//
// A device's `state` is one of:
//   online, offline (it runs without a network), closed (the app is not running),
//   expired (it has its keys, but no session), lost (gone, but still listed), removed.
// Its `secret` is the last of its account that it has confirmed.
// A member's `admission` is "yes", "no", or "unsure" where the manual promises neither.

/** Dan has an account, but has never signed in. */
const NAMES = ["ann", "bob", "cat", "dan", "eve"];

export function newModel() {
  const model = { step: 0, people: {}, devices: {}, chats: {}, messages: {}, backup: undefined, wasRestored: false };
  // The step in which a person last verified a contact, by pair. Devices remember that after a restore.
  model.verified = {};
  // The messages that were deleted or have expired.
  model.gone = {};
  for (const name of NAMES) {
    // `secret` is the step in which the device `maker` made the account's secret. `reset` is the last step that did so
    // without the earlier secret.
    model.people[name] = { name, isSuspended: false, secret: undefined, reset: 0 };
    model.people[name].passkey = undefined;
    if (name === "dan") continue;
    model.people[name].secret = 0;
    addDevice(model, name, true);
  }
  return model;
}

/** New things are named after their step, so that a sequence keeps its meaning when other steps are left out. */
export const newDeviceID = (model, name) => name + model.step;

export function addDevice(model, owner, isUnlocked) {
  const id = newDeviceID(model, owner);
  const since = { addedAt: model.step, signedInAt: model.step, unlockedAt: isUnlocked ? model.step : undefined };
  const firstSecret = isUnlocked ? model.people[owner].secret : undefined;
  return model.devices[id] = { id, owner, state: "online", isUnlocked, isDiskFull: false, firstSecret, ...since };
}

/** The device may need the recovery code again. */
export const mayMissSecret = (device) => void Object.assign(device, { isUnlocked: false, mayBeUnlocked: true });

export const people = (model) => Object.values(model.people);
export const devices = (model) => Object.values(model.devices);
export const groups = (model) => Object.values(model.chats).filter(({ isGroup }) => isGroup);
export const messagesIn = (model, id) => Object.values(model.messages).filter(({ chat }) => chat === id);

export const ownerOf = (model, id) => model.people[model.devices[id].owner];
export const devicesOf = (model, name) => devices(model).filter(({ owner }) => owner === name);
export const hasKeys = ({ secret }) => secret !== undefined;

export const isSignedIn = ({ state }) => ["online", "offline", "closed"].includes(state);
export const isAtHand = (device) => isSignedIn(device) || device.state === "expired";
/** The device still receives, but the person does nothing with it. */
export const isHindered = ({ isDiskFull, isBehindProxy }) => isDiskFull || isBehindProxy;
export const isInUse = (device) => device.state === "online" && !isHindered(device);
export const isWorking = (device) => isInUse(device) && device.isUnlocked;
export const workingDevices = (model) => devices(model).filter(isWorking);

export const isAdmitted = (chat, name) => chat.members[name]?.admission === "yes";

/** Call this after each step. It records since when each device is unlocked, and with which secret. */
export function noteSecrets(model) {
  for (const device of devices(model)) {
    device.unlockedAt = device.isUnlocked ? device.unlockedAt ?? model.step : undefined;
    if (device.isUnlocked) device.firstSecret ??= ownerOf(model, device.id).secret;
    if (isWorking(device)) Object.assign(device, { secret: ownerOf(model, device.id).secret, lacksPackage: false });
  }
}

export const directID = (one, other) => [one, other].sort().join("+");
