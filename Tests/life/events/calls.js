// Calls between two devices. The signalling is real, and the browser's connections are not.

import { isAdmitted, ownerOf, workingDevices } from "../model.js";

/** `[caller, chat, callee]`. Those with a new phone come several times. */
function choices(model) {
  const able = workingDevices(model).filter(({ isSwift }) => !isSwift);
  return Object.values(model.chats).filter(({ isEncrypted }) => isEncrypted).flatMap((chat) => {
    const present = able.filter(({ owner }) => isAdmitted(chat, owner));
    return present.flatMap((one) =>
      present.filter((other) => other.owner !== one.owner)
        .flatMap((other) => {
          const isChanged = [one, other].some(({ id }) => ownerOf(model, id).hasChangedKeys);
          return Array(isChanged ? 5 : 1).fill([one.id, chat.id, other.id]);
        })
    );
  });
}

/** What keeps a device from hearing the other, or from being heard. */
function silence(life, id, call, other) {
  const peer = call.participants.find(({ user_id }) => user_id === life.users[life.devices[other].owner]);
  if (peer?.state !== "connected") return `${id} shows ${other} as ${peer?.refusal ?? peer?.state ?? "absent"}`;
  if (!call.encrypted) return `${id} shows the call as unencrypted`;
  if (!peer.microphone) return `${id} has no sound from ${other}`;
  return !life.devices[id].isSendingSound && `${id} sends no sound`;
}

const waitForEnd = (life, id, chat) =>
  life.until("call", async () => {
    const running = await life.devices[id].use((client) => client.currentCall(life.place(id, chat)));
    return running && `${id} shows a call in ${chat} that has ended`;
  });

export const call = {
  weight: 3,
  choices,
  async perform(life, caller, chat, callee) {
    const { questions, devices } = life, calls = {};
    await waitForEnd(life, caller, chat);
    try {
      calls[caller] = await questions.write(caller, chat, (client) => client.call(life.place(caller, chat)));
      calls[callee] = await devices[callee].use((client) => client.currentCall(life.place(callee, chat)));
      await questions.write(callee, chat, () => calls[callee].accept());
      await life.until(
        "call",
        () => silence(life, caller, calls[caller], callee) || silence(life, callee, calls[callee], caller),
      );
    } finally {
      for (const id in calls) await devices[id].use(() => calls[id]?.hangUp());
    }
    await waitForEnd(life, caller, chat);
  },
  apply() {},
};
