// What people and the operator do to remove data. cluster.js has the restore and the recovery.

import { devices, devicesOf, groups, isAdmitted, isInUse, messagesIn, workingDevices } from "../model.js";
import { isListed } from "../promises.js";
import { leave } from "./groups.js";
import { edit, read } from "./messages.js";

function discard(model, messages) {
  for (const message of messages) {
    model.gone[message.id] = message;
    delete model.messages[message.id];
  }
}

export const deleteMessage = {
  weight: 2,
  mayMeetKill: true,
  choices: edit.choices,
  perform: (life, device, id) => life.devices[device].use((client) => client.remove(life.sent[id])),
  apply: (model, _, id) => discard(model, [Object.assign(model.messages[id], { wasDeleted: true })]),
};

/** The chat leaves the person's list, with its messages. */
export const clear = {
  weight: 2,
  choices: read.choices,
  perform: (life, id, chat) => life.devices[id].use((client) => client.clear(life.place(id, chat))),
  apply(model, id, chat) {
    const { owner } = model.devices[id];
    for (const { copies } of messagesIn(model, chat)) if (copies[owner]) copies[owner].isCleared = true;
  },
};

/** The operator's retention removes all that a group has, including its encryption log. The device watches that. */
export const retention = {
  weight: 1.5,
  choices: (model) =>
    workingDevices(model).flatMap(({ id, owner }) =>
      groups(model).filter((chat) => {
        const last = messagesIn(model, chat.id).at(-1);
        return isAdmitted(chat, owner) && last && isListed(last, owner);
      }).map((chat) => [id, chat.id])
    ),
  async perform(life, id, chat) {
    const group = life.groups[chat];
    await life.operator.request("PATCH", "/groups/" + group, { retention_ms: 1_000 });
    await life.until("retention", async () => {
      const page = await life.devices[id]
        .use((client) => client.request("GET", `/v1/conversations/${group}/messages`));
      // History hides the messages before they are erased.
      return page.gone_up_to_seq !== page.newest_seq && `${chat} still has messages`;
    });
    await life.operator.request("PATCH", "/groups/" + group, { retention_ms: null });
    // A real period is longer than the minute for which a sender relies on its last look at the log. A connection ends that too.
    for (const device of devices(life.model).filter(({ state }) => state === "online")) {
      life.devices[device.id].disconnect();
      await life.devices[device.id].reconnect();
    }
  },
  apply(model, _, chat) {
    discard(model, messagesIn(model, chat));
    model.chats[chat].trimmedAt = model.step;
  },
};

export const operatorSignsOut = {
  weight: 1,
  choices: (model) => devices(model).filter((device) => isInUse(device) && !device.isUnlisted).map(({ id }) => [id]),
  async perform(life, id) {
    const device = life.devices[id];
    await life.operator.request("DELETE", `/users/${life.users[device.owner]}/devices/${device.device_id}`);
    await device.signedOut();
  },
  apply: (model, id) => void (model.devices[id].state = "removed"),
};

export const operatorRemoves = {
  weight: 0.7,
  choices: leave.choices,
  perform: (life, id, chat) =>
    life.operator.request("DELETE", `/groups/${life.groups[chat]}/members/${life.users[life.devices[id].owner]}`),
  apply(model, id, chat) {
    leave.apply(model, id, chat);
    model.chats[chat].removed.push(model.devices[id].owner);
    if (model.chats[chat].invite?.admission === "yes") model.chats[chat].invite.admission = "unsure";
  },
};

/** The model forgets the person. It could not bring one back, so no restore follows. */
export const erase = {
  weight: 0.3,
  choices: (model) => model.people.cat && !model.backup && model.step > 20 ? [["cat"]] : [],
  async perform(life, name) {
    await life.operator.request("DELETE", "/users/" + life.users[name]);
    for (const { id } of devicesOf(life.model, name)) life.devices[id].stop();
    for (const { id } of groups(life.model).filter(({ members }) => members[name])) {
      await life.until("erasure", async () => {
        const { members } = await life.operator.request("GET", "/groups/" + life.groups[id]);
        return members.some(({ user_id }) => user_id === life.users[name]) && `${name} is still in ${id}`;
      });
    }
  },
  apply(model, name) {
    const own = devicesOf(model, name), isOwn = (chat) => chat.split("+").includes(name);
    for (const chat of groups(model)) {
      leave.apply(model, own[0].id, chat.id);
      chat.requests = chat.requests.filter((each) => each !== name);
      if (own.some(({ id }) => id === chat.invite?.device)) chat.invite = undefined;
    }
    const messages = Object.values(model.messages);
    discard(model, messages.filter(({ author, chat }) => author === name || isOwn(chat)));
    for (const chat of Object.keys(model.chats).filter(isOwn)) delete model.chats[chat];
    for (const { id } of own) delete model.devices[id];
    delete model.people[name];
  },
};
