// What has happened in a life, as plain data, and the questions that events ask about it. Nothing here does I/O.
//
// A device's `state` is one of:
//   online, offline (it runs without a network), closed (the app is not running),
//   expired (it has its keys, but no session), lost (gone, but still listed), removed.
// Its `secret` is the last of its account that it has confirmed.
// A member's `admission` is "yes", "no", or "unsure" where the manual promises neither.

/** Dan has an account, but has never signed in. Old uses the martlet.js of the release b561689. */
const NAMES = ["ann", "bob", "cat", "dan", "old"];

export function newModel() {
  const model = { step: 0, people: {}, devices: {}, chats: {}, messages: {}, backup: undefined, wasRestored: false };
  // The step in which a person last verified a contact, by pair. Devices remember that after a restore.
  model.verified = {};
  // The messages that were deleted or have expired.
  model.gone = {};
  for (const name of NAMES) {
    // `secret` is the step in which the device `maker` made the account's secret. `reset` is the last step that did so
    // without the earlier secret.
    model.people[name] = { name, isReleased: name === "old", isSuspended: false, secret: undefined, reset: 0 };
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

/** Whether a device is sure to know of a member's admission. It must have been there to see an unsigned one. */
export function knowsOf(chat, device, name) {
  const { unsignedAt } = chat.members[name];
  return name === device.owner ||
    !(unsignedAt <= Math.max(device.unlockedAt, chat.members[device.owner].since, chat.trimmedAt ?? 0));
}

/** Call this after each step. A device that does not know of a member takes that member out of the MLS group. */
export function noteLateDevices(model) {
  for (const device of devices(model)) {
    device.unlockedAt = device.isUnlocked ? device.unlockedAt ?? model.step : undefined;
    if (device.isUnlocked) device.firstSecret ??= ownerOf(model, device.id).secret;
    if (isWorking(device)) Object.assign(device, { secret: ownerOf(model, device.id).secret, lacksPackage: false });
    if (!device.isUnlocked || ownerOf(model, device.id).isReleased) continue;
    for (const chat of groups(model).filter(({ members }) => members[device.owner])) {
      for (const [name, member] of Object.entries(chat.members)) {
        if (!knowsOf(chat, device, name)) chat.mayRestart = member.mayBeDistrusted = true;
      }
    }
  }
}

export const directID = (one, other) => [one, other].sort().join("+");

/** Without an encrypted chat, a new device of the released client makes another secret by itself. */
export const staysLocked = (model, name) =>
  !model.people[name].isReleased || Object.values(model.chats).some((chat) => chat.isEncrypted && chat.members[name]);

/** The released client has no standby, so only its devices can be encrypted for. */
export const hasLeaf = (model, name) =>
  model.people[name].isReleased
    ? devicesOf(model, name).some((device) => device.isUnlocked && (isSignedIn(device) || device.state === "lost"))
    : hasKeys(model.people[name]);

/** Whether `actor` can start an encrypted chat with `name`. Only current clients wait for a person's first keys. */
export const canEncryptFor = (model, actor, name) =>
  hasLeaf(model, name) || !model.people[actor].isReleased && !hasKeys(model.people[name]);
