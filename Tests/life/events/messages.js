import { checkBanners, checkTicks, waitForView } from "../checks.js";
import {
  devices,
  directID,
  groups,
  hasKeys,
  isAdmitted,
  isHindered,
  isInUse,
  messagesIn,
  people,
  workingDevices,
} from "../model.js";
import { isListed, isPromised, markRead, rewrite, write } from "../promises.js";
import { refusable } from "../refused-edits.js";

const peerIn = (chat, name) => chat.includes("+") ? chat.split("+").find((each) => each !== name) : undefined;

/** The chats in which a device can write. Groups and chats that exist come several times. */
function writable(model, { owner }) {
  const joined = groups(model).filter((chat) => isAdmitted(chat, owner)).map(({ id }) => id);
  const direct = people(model).filter(({ name }) => name !== owner).flatMap((peer) => {
    const id = directID(owner, peer.name);
    return model.chats[id] ? [id, id, id] : [id];
  });
  return [...direct, ...joined.flatMap((id) => Array(6).fill(id))];
}

function written(model, device, id, isEncrypted = true) {
  const { owner } = model.devices[device], peer = peerIn(id, owner);
  model.chats[id] ??= {
    id,
    isEncrypted,
    members: { [owner]: { admission: "yes", since: 0 }, [peer]: { admission: "yes", since: 0 } },
  };
  write(model, model.chats[id], model.devices[device]);
}

async function sendText(life, device, chat, more) {
  const id = "m" + life.model.step, place = life.place(device, chat);
  life.sent[id] = await life.questions.write(
    device,
    chat,
    (client) => client.send(place, id, { client_message_id: id, ...more }),
  );
}

export const send = {
  weight: 30,
  mayMeetKill: true,
  choices: (model) => workingDevices(model).flatMap((device) => writable(model, device).map((id) => [device.id, id])),
  perform: sendText,
  apply: written,
};

export const poll = {
  ...send,
  weight: 6,
  perform: (life, device, chat) =>
    sendText(life, device, chat, { extras: { poll: { question: "Which?", options: [..."abc"], multiple: true } } }),
  apply(model, device, chat) {
    written(model, device, chat);
    model.messages["m" + model.step].votes = {};
  },
};

/** A script uses the HTTP API to start an unencrypted chat with a person who has no keys yet. */
export const sendPlaintext = {
  weight: 1,
  choices: (model) =>
    workingDevices(model).flatMap(({ id, owner }) =>
      people(model).filter((peer) => !hasKeys(peer)).map(({ name }) => [id, directID(owner, name)])
    ).filter(([, chat]) => !model.chats[chat] && !model.wasRestored),
  async perform(life, device, chat) {
    const id = "m" + life.model.step, recipient_id = life.place(device, chat).user_id;
    const frame = { client_message_id: id, recipient_id, recipient_type: "user", message_type: "text", content: id };
    life.sent[id] = await life.devices[device].use((client) => client.request("POST", "/v1/messages", frame));
  },
  apply: (model, device, chat) => written(model, device, chat, false),
};

/** The message waits in the outbox of a device that knows nothing of what has happened meanwhile. */
export const sendAndReconnect = {
  weight: 4,
  mayMeetKill: true,
  choices: (model) =>
    devices(model).filter((device) => device.state === "offline" && device.isUnlocked && !isHindered(device))
      .flatMap((device) => writable(model, device).map((id) => [device.id, id])),
  perform: (life, device, chat) =>
    Promise.all([
      sendText(life, device, chat),
      life.devices[device].reconnect().then(() => life.questions.confirmSecret(device)),
    ]),
  apply(model, device, chat) {
    model.devices[device].state = "online";
    written(model, device, chat);
  },
};

export const edit = refusable({
  weight: 6,
  mayMeetKill: true,
  choices: (model) =>
    workingDevices(model).flatMap((device) =>
      Object.values(model.messages)
        .filter(({ author, chat }) => author === device.owner && isAdmitted(model.chats[chat], author))
        .filter((message) => !message.isImport && isPromised(model, message, device))
        .map((message) => [device.id, message.id])
    ),
  async perform(life, device, id) {
    const { chat } = life.model.messages[id];
    await waitForView(life, device, chat);
    await life.questions.write(
      device,
      chat,
      (client) => client.edit(life.sent[id], `${id} edited in ${life.model.step}`),
    );
  },
  apply: (model, device, id) => rewrite(model, model.messages[id], model.devices[device]),
});

/** The person dismisses a chat's notices. Nothing may depend on that. */
export const dismiss = {
  weight: 2,
  choices: (model) => read.choices(model).filter(([, chat]) => model.chats[chat].isEncrypted),
  perform: (life, id, chat) => life.devices[id].use((client) => client.encryption.acknowledge(life.place(id, chat))),
  apply() {},
};

/** The person opens a chat, reads it, and looks at the ticks. */
export const read = {
  weight: 10,
  mayMeetKill: true,
  choices: (model) =>
    devices(model).filter(isInUse).flatMap(({ id, owner }) =>
      Object.keys(model.chats).filter((chat) => messagesIn(model, chat).some((message) => isListed(message, owner)))
        .map((chat) => [id, chat])
    ),
  async perform(life, device, chat) {
    const history = await waitForView(life, device, chat);
    await checkTicks(life, device, history);
    await checkBanners(life, life.model.devices[device], chat);
    life.devices[device].markRead(history);
  },
  apply: (model, device, chat) => markRead(model, model.devices[device], chat),
};

/** Like `read`, but waits until the server has the receipt. A sender shares again what nobody has received. */
export const readAndConfirm = {
  ...read,
  isFixedOnly: true,
  async perform(life, device, chat) {
    await read.perform(life, device, chat);
    const { conversation_id } = life.sent[messagesIn(life.model, chat).at(-1).id];
    await life.until("receipt", async () => {
      const { unread_count } = await life.devices[device]
        .use((client) => client.request("GET", "/v1/conversations/" + conversation_id));
      return unread_count !== 0 && `${device} has ${unread_count} unread messages in ${chat}`;
    });
  },
};
