// What each person must be able to read, by the rules of docs/encryption.md. Nothing here does I/O.
//
// A message has a copy for each person whose history lists it. The copy's `key` is one of:
//   plain   the chat is not encrypted
//   held    the account has the key
//   owed    the account gets the key once `giver` is online
//   lost    the person may read it, but nothing promises that; `exemption` says why
//   denied  the person must not read it

import { devicesOf, hasKeys, isAdmitted, isWorking, messagesIn, ownerOf } from "./model.js";
import { hasMissedKeysOf } from "./trust.js";

const copiesOf = (model, name) => Object.values(model.messages).filter(({ copies }) => copies[name]);

const lost = (exemption) => ({ key: "lost", exemption });

/** How a member gets the key of what is written now. */
function keyFor(model, chat, name, sender) {
  const author = sender.owner;
  const { admission } = chat.members[name];
  if (!chat.isEncrypted) return { key: "plain" };
  if (admission !== "yes") return admission === "no" ? { key: "denied" } : lost("unsure");
  if (!hasKeys(model.people[name])) return { key: "owed", giver: author };
  // A standby whose welcome retention has removed is renewed when its user writes.
  if (chat.trimmedAt && name !== author) return { key: "owed", giver: author };
  return { key: "held" };
}

export function write(model, chat, device) {
  const id = "m" + model.step, author = device.owner, copies = {};
  for (const name in chat.members) {
    copies[name] = { text: id, isAddressed: name !== author, ...keyFor(model, chat, name, device) };
  }
  model.messages[id] = {
    id,
    step: model.step,
    chat: chat.id,
    author,
    device: device.id,
    text: id,
    copies,
    reactions: {},
  };
  // The secrets under which it was written and edited.
  model.messages[id].secrets = [model.people[author].secret];
  chat.isRestarting = false;
}

/** Former members keep the text that they had. */
export function rewrite(model, message, device) {
  const chat = model.chats[message.chat], text = message.text = `${message.id} edited in ${model.step}`;
  message.editedOn = device.id;
  message.secrets.push(model.people[message.author].secret);
  for (const [name, copy] of Object.entries(message.copies)) {
    if (chat.members[name]) Object.assign(copy, { text }, keyFor(model, chat, name, device));
  }
}

/** The origin of a vote or a reaction. `readers` are the members whose accounts get its key at once. */
export function originOf(model, message, device) {
  const chat = model.chats[message.chat];
  const readers = Object.keys(chat.members).filter((name) => keyFor(model, chat, name, device).key === "held");
  return { step: model.step, readers, secrets: [ownerOf(model, device.id).secret] };
}

/** The exemption by which a device that must read a message may fail to count a person's vote or reaction. */
export function mayNotCount(model, message, author, { step, readers, secrets }, device) {
  const { isEncrypted, members } = model.chats[message.chat], reader = ownerOf(model, device.id);
  if (!isEncrypted) return undefined;
  if (!readers.includes(reader.name) || !(members[reader.name]?.since < step)) return "voteNotReader";
  // Nobody can vouch for keys whose secret is lost, nor for an admission under them.
  const concerned = [author, members[author]?.admittedBy, reader.name];
  if (concerned.some((name) => model.people[name]?.reset > step)) return "voteReset";
  if ([author, reader.name].some((name) => model.people[name].wasRolledBack)) return "voteRolledBack";
  // What came under a key that a device has never met is in doubt there, and the archive passes that on.
  const hasMissed = (each) => hasMissedKeysOf(model, each, { author, secrets });
  // A later device may have it only from the standby, where neither a retired key nor a former member vouches for it.
  const isRetired = !members[author] || !secrets.includes(model.people[author].secret);
  if (isRetired && device.unlockedAt > step) return "voteMissedKeys";
  return devicesOf(model, reader.name).some(hasMissed) ? "voteMissedKeys" : undefined;
}

/** The exemption by which a device that must read a message may fail to show its user's star. */
export function mayHideStar(model, message, { owner }) {
  const step = message.stars[owner], { secret, reset } = model.people[owner];
  if (!model.chats[message.chat].isEncrypted) return undefined;
  if (reset > step) return "starReset";
  return message.staleStars?.includes(step) || model.wasRestored && secret > step ? "starRestored" : undefined;
}

/** A newcomer asks for the history once an hour, so a member who is still waiting for it, too, gives too little. */
const canGive = ({ copies }, giver) => copies[giver]?.key === "held";

/** Call this when a person joins a group or is admitted to it. `giver` has admitted the person, if anybody has. */
export function welcome(model, chat, name, giver) {
  const { admission, since } = chat.members[name];
  for (const message of messagesIn(model, chat.id)) {
    const { text, copies } = message, copy = copies[name];
    if (!copy && !chat.showsHistory) continue;
    if (copy?.text === text && (copy.key === "held" || admission === "no")) continue;
    // What was sent while the person waited for admission is owed by its sender.
    const from = message.step > since ? message.author : chat.showsHistory && canGive(message, giver) && giver;
    const key = admission === "no" ? "denied" : admission === "yes" && from ? "owed" : "lost";
    copies[name] = { ...copy, text, key, giver: from, exemption: from ? "unsure" : "noHistory" };
  }
}

/** The person has new keys without the earlier ones. Senders share again what no device had received. */
export function forgetKeys(model, name) {
  for (const { author, chat, step, copies: { [name]: copy } } of copiesOf(model, name)) {
    if (!["held", "owed"].includes(copy.key)) continue;
    const { members } = model.chats[chat], wasMember = (each) => members[each]?.since < step;
    const isMissed = copy.isAddressed && !copy.mayBeOpened && wasMember(name) && members[author];
    Object.assign(copy, isMissed ? { key: "owed", giver: author } : lost("reset"));
  }
}

/** A member who goes neither gives nor gets what is still owed, even after a return. */
export function cancelDebts(model, chat, name) {
  for (const [owner, copy] of messagesIn(model, chat.id).flatMap(({ copies }) => Object.entries(copies))) {
    if (copy.key === "owed" && [owner, copy.giver].includes(name)) Object.assign(copy, lost("left"));
  }
}

/** Call this after each step: whatever is online may have received everything. */
export function passTime(model) {
  for (const name in model.people) {
    const online = devicesOf(model, name).filter(({ state }) => state === "online");
    for (const { copies: { [name]: copy } } of copiesOf(model, name)) {
      copy.mayBeDelivered ||= online.length > 0;
      copy.mayBeOpened ||= online.some((device) => device.isUnlocked || device.mayBeUnlocked);
    }
  }
}

/** Whether a person's history has the message. */
export const isListed = ({ copies }, name) => !!copies[name] && !copies[name].isCleared;

/** The Swift SDK asks no questions, so it gives only what the device itself has encrypted, to unchanged keys. */
const givesUnasked = (model, { id, wipedAt }, message, name) =>
  id === (message.editedOn ?? message.device) && message.step > model.chats[message.chat].members[name].since &&
  !(wipedAt > message.step) && !model.people[name].hasChangedKeys;

/** It also gives the history to somebody with unchanged keys whom the device has admitted. */
function givesHistoryUnasked(model, { id, wipedAt }, message, name) {
  const { admittedOn, admittedAt, since } = model.chats[message.chat].members[name];
  return id === admittedOn && message.step < since && !(wipedAt > admittedAt) &&
    !model.people[name].hasChangedKeys && !model.wasRestored;
}

/** Whether a device must come to read the message, if nothing else happens. */
export function isPromised(model, message, device, asked = []) {
  const name = device.owner, copy = message.copies[name];
  if (!isListed(message, name) || message.wasDeleted) return false;
  if (!isWorking(device)) return copy?.key === "plain";
  if (copy?.key !== "owed") return ["plain", "held"].includes(copy?.key);
  const { giver } = copy, chat = model.chats[message.chat];
  // A member does not pass on what came under keys that it has not accepted.
  if (giver !== message.author && model.people[message.author].hasChangedKeys) return false;
  // A device that never had the secret of that time can vouch only for a key that was archived in time.
  const { secret } = model.people[giver];
  const mayVouch = ({ unlockedAt }) => giver !== message.author || secret < message.step || unlockedAt < secret;
  return !asked.includes(giver) && isAdmitted(chat, name) && isAdmitted(chat, giver) &&
    devicesOf(model, giver).some((each) =>
      (!each.isSwift || givesUnasked(model, each, message, name) || givesHistoryUnasked(model, each, message, name)) &&
      mayVouch(each) && isPromised(model, message, each, [...asked, name])
    );
}

/** A chat's history on a device, oldest first. `readable` is "must", "may" or "never". */
export function expectedView(model, device, chat) {
  const name = device.owner;
  return messagesIn(model, chat).filter((message) => isListed(message, name)).map((message) => {
    const { key, text, exemption } = message.copies[name];
    const isDue = isPromised(model, message, device);
    return {
      id: message.id,
      text,
      readable: isDue ? "must" : key === "denied" ? "never" : "may",
      exemption: key === "lost" ? exemption : message.wasDeleted ? "deleted" : "noGiver",
    };
  });
}

/** The device has shown a chat, and has marked it as read. */
export function markRead(model, device, chat) {
  const name = device.owner;
  for (const { id, readable } of expectedView(model, device, chat)) {
    const copy = model.messages[id].copies[name];
    if (readable === "must" && copy.key === "owed") copy.key = "held";
    copy.wasLookedAt = true;
    // Receipts are cumulative, so they have to pass a message that will never be readable.
    copy.mayBeSkipped ||= copy.key === "lost" && copy.exemption === "reset" && "skippedTick";
  }
}
