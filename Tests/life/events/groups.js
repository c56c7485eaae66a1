// Any member may add and invite. `admins` has the owner first; once both have gone, the model knows of no admin.

import { Failure } from "../failure.js";
import { groups, hasKeys, isAdmitted, isWorking, ownerOf, people, workingDevices } from "../model.js";
import { cancelDebts, welcome } from "../promises.js";
import { mayEverHold } from "../trust.js";

/** Calls `choose` for each working device in each group to which its owner is admitted. */
const byMembers = (choose) => (model) =>
  workingDevices(model).flatMap(({ id, owner }) =>
    groups(model).filter((chat) => isAdmitted(chat, owner))
      .flatMap((chat) => choose(model, chat, owner).map((words) => [id, chat.id, ...words]))
  );

const names = (model, isChosen) => Object.keys(model.people).filter(isChosen).map((name) => [name]);

const subsets = ([first, ...rest]) => first ? subsets(rest).flatMap((others) => [others, [first, ...others]]) : [[]];

function enter(model, chat, name, admission, giver) {
  chat.mayRestart ||= !hasKeys(model.people[name]);
  chat.members[name] = {
    since: model.step,
    ...chat.members[name],
    admission,
    admittedBy: giver,
    admittedAt: model.step,
    admittedOn: undefined,
  };
  chat.requests = chat.requests.filter((each) => each !== name);
  chat.removed = chat.removed.filter((each) => each !== name);
  if (admission !== "no") chat.everAdmitted.push(name);
  welcome(model, chat, name, giver);
}

function depart(model, chat, name) {
  cancelDebts(model, chat, name);
  delete chat.members[name];
  chat.admins = chat.admins.filter((each) => each !== name);
}

/** An invite's key is in the leaf of the device that made it, which has to put it into each new generation. */
function admissionBy({ invite, mayRestart, isRestarting }, model) {
  const device = model.devices[invite.device], { secret } = ownerOf(model, device.id);
  const hasLeaf = device.state !== "removed" && device.isUnlocked && secret === invite.secret;
  const isPublished = hasLeaf && !(device.wipedAt > invite.step) && (!mayRestart || isWorking(device));
  return invite.admission === "yes" && (!isPublished || isRestarting) ? "unsure" : invite.admission;
}

const admit = (life, device, chat, name) =>
  life.questions.act(device, chat, (client) => client.encryption.admit(life.place(device, chat), [life.users[name]]));

function admitted(model, device, id, name) {
  const chat = model.chats[id];
  enter(model, chat, name, "yes", model.devices[device].owner);
  chat.members[name].admittedOn = device;
}

export const create = {
  weight: 2,
  choices: (model) =>
    groups(model).length >= 3 ? [] : workingDevices(model).flatMap(({ id, owner }) => {
      const others = people(model).map(({ name }) => name).filter((name) => name !== owner);
      return subsets(others).filter(({ length }) => length === 1 || length === 2).flatMap((members) =>
        ["none", "all"].flatMap((history) => ["open", "approval"].map((door) => [id, members.join(), history, door]))
      );
    }),
  async perform(life, id, members, history, door) {
    const user_ids = members.split(",").map((name) => life.users[name]);
    const chat = "g" + life.model.step, act = (work) => life.questions.act(id, chat, work);
    const settings = { history, approve_joins: door === "approval", add_members: "all" };
    const options = { settings, request_id: crypto.randomUUID() };
    const { group_id } = await act((client) => client.groups.create("Group", user_ids, options));
    life.groups[chat] = group_id;
    await act((client) => client.encrypt({ group_id }));
    await act((client) => client.groups.role({ group_id }, user_ids[0], "admin"));
  },
  apply(model, device, members, history, door) {
    const id = "g" + model.step, founders = [model.devices[device].owner, ...members.split(",")];
    const chat = model.chats[id] = {
      id,
      isGroup: true,
      isEncrypted: true,
      showsHistory: history === "all",
      needsApproval: door === "approval",
      members: {},
      admins: founders.slice(0, 2),
      requests: [],
      removed: [],
      everAdmitted: [],
    };
    for (const name of founders) enter(model, chat, name, "yes");
  },
};

export const add = {
  weight: 3,
  choices: byMembers((model, chat, actor) =>
    names(model, (name) =>
      !chat.members[name] &&
      (chat.admins.includes(actor) || !chat.needsApproval && !chat.removed.includes(name)))
  ),
  perform: (life, device, chat, name) =>
    life.questions.changeMembers(
      device,
      chat,
      name,
      true,
      (client) => client.groups.add(life.place(device, chat), [life.users[name]]),
    ),
  apply: admitted,
};

export const invite = {
  weight: 4,
  choices: byMembers((model, chat) => chat.invite && admissionBy(chat, model) === "yes" ? [] : [[]]),
  async perform(life, device, chat) {
    const { code } = await life.questions.act(device, chat, (client) => client.groups.invite(life.place(device, chat)));
    // Only somebody who is not admitted gets such a link.
    if (!code.includes("#key=")) throw Object.assign(new Error("the link has no key"), { code: "not_admitted" });
    life.invites[life.model.step] = code;
  },
  apply(model, device, chat) {
    model.chats[chat].invite = { step: model.step, device, secret: ownerOf(model, device).secret, admission: "yes" };
  },
};

/** Whether an admin's list shows the group's link as ended; undefined if no list can say that. */
async function isListedAsEnded(life, chat) {
  const { model } = life, [code] = life.invites[chat.invite.step].split("#");
  const admin = workingDevices(model).find(({ owner, isSwift }) =>
    !isSwift && chat.admins.includes(owner) && isAdmitted(chat, owner)
  );
  if (!admin) return undefined;
  const { invites } = await life.devices[admin.id].use((client) =>
    client.groups.invites(life.place(admin.id, chat.id))
  );
  return !!invites.find((invite) => invite.code === code).ended;
}

export const join = {
  weight: 12,
  choices: (model) =>
    workingDevices(model).flatMap(({ id, owner }) =>
      groups(model)
        .filter((chat) => chat.invite && Object.keys(chat.members).length && !chat.members[owner])
        .filter((chat) => !ownerOf(model, chat.invite.device).isSuspended)
        .filter((chat) => ![...chat.removed, ...chat.requests].includes(owner))
        .flatMap((chat) => ["key", "key", "keyless"].map((link) => [id, chat.id, link]))
    ),
  async perform(life, id, group, link) {
    const chat = life.model.chats[group], code = life.invites[chat.invite.step], device = life.devices[id];
    const maker = life.model.devices[chat.invite.device].owner;
    const mayBeHeld = life.model.people[maker].hasChangedKeys &&
      Object.keys(chat.members).some((name) => mayEverHold(life.model, name, maker));
    const isPromised = admissionBy(chat, life.model) === "yes", hasEnded = await isListedAsEnded(life, chat);
    if (isPromised && hasEnded && !mayBeHeld) throw new Failure("link", `the link of ${group} is listed as ended`);
    await device.use((client) => client.groups.join(link === "key" ? code : code.split("#")[0]));
    if (link !== "key" || chat.needsApproval || !isPromised && hasEnded !== false) return;
    await life.until("admission", async () => {
      const { waiting } = await device.use((client) => client.encryption.conversation(life.place(id, group)));
      return waiting.includes(life.users[device.owner]) && `${id} is still waiting for admission`;
    });
  },
  apply(model, device, id, link) {
    const chat = model.chats[id], { owner } = model.devices[device];
    if (chat.needsApproval) return void chat.requests.push(owner);
    const byLink = link === "key" ? admissionBy(chat, model) : "no";
    // A sender who has not noticed that somebody left still counts that person as a reader.
    const admission = byLink === "no" && chat.everAdmitted.includes(owner) ? "unsure" : byLink;
    enter(model, chat, owner, admission, model.devices[chat.invite.device].owner);
  },
};

export const approve = {
  weight: 10,
  choices: byMembers((model, chat, actor) =>
    names(model, (name) => chat.admins.includes(actor) && chat.requests.includes(name))
  ),
  perform: (life, device, chat, name) =>
    life.questions.changeMembers(
      device,
      chat,
      name,
      true,
      (client) => client.groups.approve(life.place(device, chat), life.users[name]),
    ),
  apply: admitted,
};

export const letIn = {
  weight: 8,
  choices: byMembers((model, chat) => names(model, (name) => chat.members[name] && !isAdmitted(chat, name))),
  perform: admit,
  apply: admitted,
};

export const remove = {
  weight: 2,
  choices: byMembers((model, { admins, members }, actor) =>
    names(model, (name) => admins.includes(actor) && members[name] && name !== actor && name !== admins[0])
  ),
  perform: (life, device, chat, name) =>
    life.questions.changeMembers(
      device,
      chat,
      name,
      false,
      (client) => client.groups.remove(life.place(device, chat), life.users[name]),
    ),
  apply(model, _, id, name) {
    const chat = model.chats[id];
    depart(model, chat, name);
    chat.removed.push(name);
    if (chat.invite) chat.invite.admission = "no";
  },
};

export const leave = {
  weight: 2,
  choices: byMembers((_, chat) => Object.keys(chat.members).length > 1 ? [[]] : []),
  perform: (life, device, chat) => life.devices[device].use((client) => client.groups.leave(life.place(device, chat))),
  apply(model, device, id) {
    const chat = model.chats[id], { owner } = model.devices[device];
    depart(model, chat, owner);
    const isMaker = chat.invite && model.devices[chat.invite.device].owner === owner;
    if (isMaker && chat.invite.admission === "yes") chat.invite.admission = "unsure";
  },
};
