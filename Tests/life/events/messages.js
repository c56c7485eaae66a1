import { checkBanners, checkTicks, waitForView } from "../checks.js";
import {
  canEncryptFor,
  devices,
  directID,
  groups,
  hasKeys,
  hasLeaf,
  isAdmitted,
  isHindered,
  isInUse,
  messagesIn,
  ownerOf,
  people,
  workingDevices,
} from "../model.js";
import { isListed, isPromised, markRead, rewrite, write } from "../promises.js";

const peerIn = (chat, name) => chat.includes("+") ? chat.split("+").find((each) => each !== name) : undefined;

/** The chats in which a device can write. Groups and chats that exist come several times. */
function writable(model, { owner }) {
  const joined = groups(model).filter((chat) => isAdmitted(chat, owner)).map(({ id }) => id);
  const direct = people(model).filter(({ name }) => name !== owner).flatMap((peer) => {
    const id = directID(owner, peer.name);
    if (model.chats[id]) return [id, id, id];
    return canEncryptFor(model, owner, peer.name) || !hasKeys(peer) ? [id] : [];
  });
  return [...direct, ...joined.flatMap((id) => Array(6).fill(id))];
}

function refusals(model, device, chat) {
  const { owner } = model.devices[device], peer = peerIn(chat, owner), member = model.chats[chat]?.members[owner];
  // A device that could not check the released client's admission has taken this person out of the group.
  if (member?.unsignedAt && (member.mayBeDistrusted || model.chats[chat].isRestarting)) return ["not_admitted"];
  return peer && !canEncryptFor(model, owner, peer) ? ["encryption_unavailable"] : [];
}

function written(model, device, id) {
  const { owner } = model.devices[device], peer = peerIn(id, owner);
  model.chats[id] ??= {
    id,
    isEncrypted: hasLeaf(model, peer) || !model.people[owner].isReleased,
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
  refusals,
  perform: sendText,
  apply: written,
};

export const poll = {
  ...send,
  weight: 6,
  choices: (model) => send.choices(model).filter(([device]) => !ownerOf(model, device).isReleased),
  perform: (life, device, chat) =>
    sendText(life, device, chat, { extras: { poll: { question: "Which?", options: [..."abc"], multiple: true } } }),
  apply(model, device, chat) {
    written(model, device, chat);
    model.messages["m" + model.step].votes = {};
  },
};

/** The message waits in the outbox of a device that knows nothing of what has happened meanwhile. */
export const sendAndReconnect = {
  weight: 4,
  mayMeetKill: true,
  choices: (model) =>
    devices(model).filter((device) => device.state === "offline" && device.isUnlocked && !isHindered(device))
      .flatMap((device) => writable(model, device).map((id) => [device.id, id]))
      .filter(([device, chat]) => !refusals(model, device, chat).includes("encryption_unavailable")),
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

export const edit = {
  weight: 6,
  mayMeetKill: true,
  choices: (model) =>
    workingDevices(model).flatMap((device) =>
      Object.values(model.messages)
        .filter(({ author, chat }) => author === device.owner && isAdmitted(model.chats[chat], author))
        .filter((message) => !message.isImport && isPromised(model, message, device))
        .map((message) => [device.id, message.id])
    ),
  refusals: (model, device, id) => refusals(model, device, model.messages[id].chat),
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
};

/** The person dismisses a chat's notices. Nothing may depend on that. */
export const dismiss = {
  weight: 2,
  choices: (model) =>
    read.choices(model).filter(([id, chat]) => model.chats[chat].isEncrypted && !ownerOf(model, id).isReleased),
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
