// What happens to one device: its network, its disk and its session.

import { devices, isAtHand, isHindered, isInUse, isSignedIn } from "../model.js";

const those = (isChosen) => (model) => devices(model).filter((each) => isChosen(each, model)).map(({ id }) => [id]);
const becomes = (state) => (model, id) => void (model.devices[id].state = state);
const canStart = (device, model) => !isHindered(device) && !model.people[device.owner].isSuspended;

export const goOffline = {
  weight: 4,
  choices: those(({ state }) => state === "online"),
  perform: (life, id) => life.devices[id].disconnect(),
  apply: becomes("offline"),
};

export const reconnect = {
  weight: 2,
  choices: those(({ state }) => state === "offline"),
  perform: (life, id) => life.devices[id].reconnect(),
  apply: becomes("online"),
};

/** The app ends without warning. */
export const quit = {
  weight: 3,
  choices: those(({ state }) => state === "online" || state === "offline"),
  perform: (life, id) => life.devices[id].stop(),
  apply: becomes("closed"),
};

export const start = {
  weight: 4,
  choices: those((device, model) => device.state === "closed" && canStart(device, model)),
  perform: (life, id) => life.devices[id].start(),
  apply: becomes("online"),
};

export const lose = {
  weight: 2,
  choices: those(isAtHand),
  perform: (life, id) => life.devices[id].stop(),
  apply: becomes("lost"),
};

/** The browser deletes all that it has stored, or only the keys. */
export const wipe = {
  weight: 2,
  choices: (model) => devices(model).filter(isSignedIn).flatMap(({ id }) => [[id, "all"], [id, "keys"]]),
  perform: (life, id, what) => life.devices[id].wipe(what === "keys"),
  apply(model, id, what) {
    Object.assign(
      model.devices[id],
      what === "keys" ? { state: "closed", isUnlocked: false, wipedAt: model.step } : { state: "lost" },
    );
  },
};

export const signOut = {
  weight: 2,
  choices: those(isInUse),
  async perform(life, id) {
    await life.devices[id].use((client) => client.signOut());
    life.devices[id].stop();
  },
  apply: becomes("removed"),
};

export const expire = {
  weight: 2,
  choices: those((device, model) => isSignedIn(device) && canStart(device, model)),
  perform: (life, id) => life.devices[id].expire(),
  apply: becomes("expired"),
};

export const signInAgain = {
  weight: 4,
  choices: those((device, model) => device.state === "expired" && canStart(device, model)),
  perform: (life, id) => life.devices[id].signInAgain(life.model.devices[id].mayResume),
  apply: (model, id) =>
    void Object.assign(model.devices[id], {
      state: "online",
      signedInAt: model.step,
      isUnlisted: false,
      mayResume: false,
    }),
};

/** After some more writes, the next few fail. The person repeats whatever reports that. */
export const failWrites = {
  weight: 3,
  choices: (model) =>
    devices(model).filter(isInUse).flatMap(({ id }) =>
      ["0", "1", "2", "4", "7"].flatMap((after) => ["1", "3"].map((count) => [id, after, count]))
    ),
  perform: (life, id, after, count) => life.devices[id].disk.fail(Number(after), Number(count)),
  apply: (model, id) => void (model.devices[id].hasDiskFailed = true),
};

export const fillDisk = {
  weight: 1,
  choices: those(isInUse),
  perform: (life, id) => life.devices[id].disk.fail(0, Infinity),
  apply: (model, id) => void Object.assign(model.devices[id], { isDiskFull: true, hasDiskFailed: true }),
};

export const freeDisk = {
  weight: 2,
  choices: those((device) => device.isDiskFull && isAtHand(device)),
  perform: (life, id) => life.devices[id].disk.fail(0, 0),
  apply: (model, id) => void (model.devices[id].isDiskFull = false),
};
