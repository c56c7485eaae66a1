// Accidents of a device's date, storage and network. They change nothing in what people must be able to read.

import { devices, isAtHand, isHindered, isSignedIn, isWorking, mayMissSecret, ownerOf } from "../model.js";
import { reconnect } from "./devices.js";

const HOUR = 3_600_000;
const DATE_ERRORS = { "-2d": -48 * HOUR, "+2d": 48 * HOUR, "+1h": HOUR, right: 0 };

const onDevices = (isChosen, ...variants) => (model) =>
  devices(model).filter((device) => isChosen(device, model))
    .flatMap(({ id }) => variants.length ? variants.map((words) => [id, ...words.split(" ")]) : [[id]]);

export const setDate = {
  weight: 3,
  choices: onDevices(isAtHand, ...Object.keys(DATE_ERRORS)),
  perform: (life, id, error) => void (life.devices[id].accidents.dateError = DATE_ERRORS[error]),
  apply: (model, id, error) => void (ownerOf(model, id).hadWrongDate ||= error !== "right"),
};

/** After some more reads and writes of the key store, the next few fail. */
export const failStorage = {
  weight: 2,
  choices: onDevices(
    (device) => isSignedIn(device) && !device.isDiskFull,
    ...[0, 3, 6, 10, 15, 25, 40].flatMap((after) => [`${after} 1`, `${after} 4`]),
  ),
  perform: (life, id, after, count) => life.devices[id].disk.fail(Number(after), Number(count), true),
  apply: (model, id) => void (model.devices[id].hasDiskFailed = true),
};

const hasNews = (model, { owner }) =>
  Object.values(model.messages).some(({ copies }) => copies[owner]?.isAddressed && !copies[owner].mayBeDelivered);

/** The key store fails while a device catches up. */
export const failCatchUp = {
  weight: 8,
  choices: onDevices(
    (device, model) => device.state === "offline" && device.isUnlocked && !isHindered(device) && hasNews(model, device),
    ...Array.from({ length: 20 }, (_, at) => `${2 * at} 4`),
  ),
  async perform(life, id, ...words) {
    failStorage.perform(life, id, ...words);
    await reconnect.perform(life, id);
  },
  apply(model, id) {
    failStorage.apply(model, id);
    reconnect.apply(model, id);
  },
};

export const copyStore = {
  weight: 3,
  choices: onDevices((device) => isWorking(device) && !device.copy),
  perform: (life, id) => life.devices[id].copyStore(),
  apply(model, id) {
    const device = model.devices[id];
    device.copy = { signedInAt: device.signedInAt, secret: ownerOf(model, id).secret, wasRestored: model.wasRestored };
  },
};

/** The device's files are restored from their backup, which has the session that is still in use. */
export const revertStore = {
  weight: 3,
  choices: onDevices((device) => isSignedIn(device) && device.copy?.signedInAt === device.signedInAt),
  perform: (life, id) => life.devices[id].revertStore(),
  apply(model, id) {
    const device = model.devices[id];
    if (!device.isUnlocked || device.copy.secret !== ownerOf(model, id).secret) mayMissSecret(device);
    // A restore replaces the key package to which a new secret is sealed.
    device.lacksPackage = device.copy.wasRestored !== model.wasRestored;
    Object.assign(device, { state: "closed", wipedAt: model.step, copy: undefined });
  },
};

/** No page of history reaches the device any more, so the story must lose it before anybody looks at it. */
export const stallHistory = {
  weight: 0,
  isFixedOnly: true,
  choices: onDevices((device) => isWorking(device) && !device.isSwift),
  perform: (life, id) => void (life.devices[id].accidents.isHistoryStalled = true),
  apply() {},
};

/** A proxy lets the WebSocket through, and answers all requests itself. */
export const meetProxy = {
  weight: 1.5,
  choices: onDevices(isSignedIn, "200", "401", "403", "404", "502"),
  perform: (life, id, status) => void (life.devices[id].accidents.proxyStatus = Number(status)),
  apply: (model, id) => void (model.devices[id].isBehindProxy = true),
};

export const leaveProxy = {
  weight: 3,
  choices: onDevices((device) => device.isBehindProxy && isAtHand(device)),
  async perform(life, id) {
    life.devices[id].accidents.proxyStatus = 0;
    if (life.model.devices[id].state === "online") await life.devices[id].online();
  },
  apply: (model, id) => void (model.devices[id].isBehindProxy = false),
};
