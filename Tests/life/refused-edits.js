// An edit signs the whole message again, so a device refuses to edit one that it cannot attribute to its user's keys.

import { waitForView } from "./checks.js";
import { mayNotKnowOwnKey } from "./trust.js";

/** What `perform` resolves to if the SDK has rightly refused, so that the step changes nothing in the model. */
export const REFUSED = Symbol("refused");

/**
 * Whether the key of a message is archived in time depends on the machine's speed, so the edit is always tried. It may
 * fail only if the model has a reason for the mark `keys_changed`, and the device shows that mark.
 */
export const refusable = (event) => ({
  ...event,
  async perform(life, id, name) {
    const { model } = life, message = model.messages[name];
    const history = mayNotKnowOwnKey(model, model.devices[id], message)
      ? await waitForView(life, id, message.chat)
      : [];
    const shown = history.find(({ message_id }) => message_id === life.sent[name].message_id);
    try {
      await event.perform(life, id, name);
    } catch (error) {
      if (error.code !== "forbidden" || shown?.unverified !== "keys_changed") throw error;
      return REFUSED;
    }
  },
});
