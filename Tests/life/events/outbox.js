// Actions that a person takes without a connection, before the app is closed. They happen when it is opened again.

import { waitForView } from "../checks.js";
import { EMOJI, indexesOf } from "../choices.js";
import { refusable } from "../refused-edits.js";
import { react, vote } from "./annotations.js";
import { edit } from "./messages.js";

/** `valuesOf` gives the arguments after the message. */
const whileClosed = (event, method, valuesOf) => ({
  ...event,
  weight: 1,
  mayMeetKill: false,
  choices: (model) =>
    // Nobody could answer the question about plaintext.
    event.choices(model).filter(([, message]) => model.chats[model.messages[message].chat].isEncrypted),
  async perform(life, id, message, choice) {
    const device = life.devices[id], { conversation_id, message_id } = life.sent[message];
    await waitForView(life, id, life.model.messages[message].chat);
    await life.questions.open(id, life.model.messages[message].chat);
    device.disk.fail(0, 0);
    device.disconnect();
    await device.use((client) => {
      client.queue(method, { conversation_id, message_id }, valuesOf(life, message, choice)).catch(() => {});
    });
    await life.until("outbox", () => !device.hasStored("act ") && `${id} has not stored its ${method}`);
    await device.start();
    await life.until("outbox", async () => {
      const [left] = await device.use((client) => client.actions());
      if (left?.error) {
        await device.use((client) => client.discardAction(left.action_id));
        throw left.error;
      }
      return left && `${id}'s ${method} still waits`;
    });
  },
});

export const editOffline = refusable(
  whileClosed(edit, "edit", (life, message) => `${message} edited in ${life.model.step}`),
);
export const voteOffline = whileClosed(vote, "vote", (_life, _message, choice) => indexesOf(choice));
export const reactOffline = whileClosed(react, "react", (_life, _message, choice) => EMOJI[choice]);
