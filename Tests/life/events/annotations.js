// Votes, reactions and stars. `poll` in messages.js sends the polls.

import { waitForView } from "../checks.js";
import { EMOJI, indexesOf } from "../choices.js";
import { Failure } from "../failure.js";
import { isAdmitted, workingDevices } from "../model.js";
import { isPromised, originOf } from "../promises.js";

/** `[device, message]` for each message that a member's device must be able to read. */
const readable = (model) =>
  workingDevices(model).flatMap((device) =>
    Object.values(model.messages)
      .filter((message) => isAdmitted(model.chats[message.chat], device.owner) && isPromised(model, message, device))
      .map((message) => [device.id, message.id])
  );

export const vote = {
  weight: 8,
  mayMeetKill: true,
  choices: (model) =>
    readable(model).filter(([, id]) => model.messages[id].votes)
      .flatMap((words) => ["0", "1", "02", "none"].map((choice) => [...words, choice])),
  async perform(life, device, id, choice) {
    const { conversation_id, message_id } = life.sent[id], { chat } = life.model.messages[id];
    await waitForView(life, device, chat);
    await life.questions.write(
      device,
      chat,
      (client) => client.vote({ conversation_id, message_id }, indexesOf(choice)),
    );
  },
  apply(model, device, id, choice) {
    const message = model.messages[id], voter = model.devices[device];
    message.votes[voter.owner] = { options: indexesOf(choice), ...originOf(model, message, voter) };
  },
};

/** Sets a reaction, or takes it back. */
export const react = {
  weight: 7,
  mayMeetKill: true,
  choices: (model) =>
    readable(model).flatMap(([device, id]) => {
      const present = model.messages[id].reactions[model.devices[device].owner]?.emoji ?? null;
      return Object.keys(EMOJI).filter((choice) => EMOJI[choice] !== present).map((choice) => [device, id, choice]);
    }),
  async perform(life, device, id, choice) {
    const { chat } = life.model.messages[id], work = (client) => client.react(life.sent[id], EMOJI[choice]);
    await waitForView(life, device, chat);
    await (EMOJI[choice] ? life.questions.write(device, chat, work) : life.devices[device].use(work));
  },
  apply(model, device, id, choice) {
    const message = model.messages[id], author = model.devices[device];
    message.reactions[author.owner] = { emoji: EMOJI[choice], ...originOf(model, message, author) };
  },
};

/** Stars a message, or removes its star. */
export const star = {
  weight: 4,
  mayMeetKill: true,
  choices: readable,
  async perform(life, device, id) {
    const { chat, stars } = life.model.messages[id], isWanted = !stars?.[life.model.devices[device].owner];
    await waitForView(life, device, chat);
    await life.questions.act(device, chat, (client) => client.star(life.sent[id], isWanted));
    await life.until("star", async () => {
      const list = await life.devices[device].use((client) => client.starred({ limit: 100 }));
      const isListed = list.some(({ message_id }) => message_id === life.sent[id].message_id);
      if (!list.partial && isListed !== isWanted) throw new Failure("star", `${device}'s list is wrong about ${id}`);
      return list.partial && `${device}'s list of stars stays partial`;
    });
  },
  apply(model, device, id) {
    const stars = model.messages[id].stars ??= {}, { owner } = model.devices[device];
    stars[owner] = stars[owner] ? undefined : model.step;
  },
};
