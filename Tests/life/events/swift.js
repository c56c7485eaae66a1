// How people get a device with the Swift SDK. Only the seeds for Swift have these events.

import { newDeviceID } from "../model.js";
import { firstSignIn, recover, signIn } from "./accounts.js";

const inSwift = (event) => ({
  weight: event.weight / 2,
  isSwift: true,
  choices: event.choices,
  perform: (life, name) => event.perform(life, name, true),
  apply(model, name) {
    event.apply(model, name);
    model.devices[newDeviceID(model, name)].isSwift = true;
  },
});

export const firstSignInSwift = inSwift(firstSignIn);
export const recoverSwift = inSwift(recover);
export const signInSwift = inSwift(signIn);
