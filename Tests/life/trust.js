// When a person may or must be asked, and how a message may be marked. Nothing here does I/O.
//
// The SDK may:
// - ask for consent to plaintext only if a script has started the chat without encryption. It must ask then.
// - offer a new secret only if another device was signed out. The person confirms it if it begins like their code.
// - hold a contact's new keys only if the person had verified the contact, or a restore has undone a change of keys. A
//   verification must hold on all devices, unless the secret was replaced by one that had never met the contact, and the
//   contact must see `held_by`.
// - ask before it shares earlier messages only if the member has lost the secret. Or the member has never had those
//   messages, and one of the two has a new device or new keys, or whoever admitted the member has gone.
// - mark a message as unconfirmed only if somebody has lost the secret, has left or has shared it, or a device was away
//   for the whole life of the author's key. Votes and reactions under such a key may be missing too.
// - refuse to edit its user's message only if no device may have named the replaced key of that message in the chat.

import { devicesOf, isAdmitted, messagesIn, workingDevices } from "./model.js";

export const pairOf = (name, contact) => `${name} ${contact}`;

export const hasVerified = (model, name, contact) => pairOf(name, contact) in model.verified;

/** Whether nothing has happened since a step that loses what an account has stored. */
export const remembers = (model, name, step) => !model.wasRestored && model.people[name].reset < step;

/** Whether all of a person's devices must know that the person has verified a contact. */
export function mustKnowVerified(model, name, contact) {
  const step = model.verified[pairOf(name, contact)];
  return remembers(model, name, step) && !(model.people[name].mayForget?.[contact] > step);
}

/** The archive cannot be listed, so a device that replaces the secret carries over only the contacts that it has met. */
export function noteUnmetContacts(model, device) {
  const met = Object.keys(device.keysMet ?? {}).filter((key) => device.keysMet[key]).map((key) => key.split(" ")[0]);
  const current = Object.values(model.chats)
    .filter((chat) => isAdmitted(chat, device.owner) && !mayNotHaveJoined(model, chat.id, device))
    .flatMap(({ id }) => readersBesides(model, id, device.owner));
  for (const contact of Object.keys(model.people).filter((name) => ![...met, ...current].includes(name))) {
    (model.people[device.owner].mayForget ??= {})[contact] = model.step;
  }
}

/** Keys that a restore has brought back look like a thief's, so they are held for everybody. */
export const mayEverHold = (model, name, contact) =>
  hasVerified(model, name, contact) || !!model.people[contact].wasRolledBack;

/**
 * Call this before a person's secret is replaced. The commit that names the former key waits while a reader's keys are
 * held, and only a device that had the former secret can make it.
 */
export function noteUnnamedKey(model, name) {
  const mayBeHeld = (contact) =>
    model.people[contact].secret > model.verified[pairOf(name, contact)] || model.people[contact].wasRolledBack;
  for (const chat of Object.values(model.chats).filter((each) => isAdmitted(each, name))) {
    if (!readersBesides(model, chat.id, name).some(mayBeHeld)) continue;
    (chat.unnamedKeys ??= []).push(`${name} ${model.people[name].secret}`);
  }
}

/** Whether a device may be unable to tell the key with which its user last wrote a message from a made-up one. */
export const mayNotKnowOwnKey = (model, { owner, firstSecret }, { chat, secrets }) =>
  firstSecret > secrets.at(-1) && !!model.chats[chat].unnamedKeys?.includes(`${owner} ${secrets.at(-1)}`);

/** The other people to whom a message in this chat is encrypted. */
export function readersBesides(model, id, name) {
  const chat = model.chats[id];
  if (chat && !chat.isEncrypted) return [];
  return (chat ? Object.keys(chat.members).filter((each) => isAdmitted(chat, each)) : id.split("+"))
    .filter((each) => each !== name);
}

/** A new device joins a chat that its user has deleted only with the next message, which races with the next step. */
export function mayNotHaveJoined(model, chat, { owner, addedAt }) {
  const messages = messagesIn(model, chat),
    wasDeleted = messages.findLast(({ step }) => step < addedAt)?.copies[owner]?.isCleared;
  return !!wasDeleted && !messages.some(({ step }) => step > addedAt && step < model.step);
}

/**
 * Call this after each step. Nothing announces new keys, so a device meets them with a chat's next message. A step does
 * not wait for that, so it is uncertain (`false`) if the next step takes the device away.
 */
export function noteKeysMet(model) {
  const working = workingDevices(model);
  for (const device of Object.values(model.devices)) {
    if (!working.includes(device)) { for (const key of device.keysJustMet ?? []) device.keysMet[key] = false; }
    device.keysJustMet = [];
  }
  for (const device of working) {
    for (const { id, members } of Object.values(model.chats).filter((chat) => isAdmitted(chat, device.owner))) {
      if (mayNotHaveJoined(model, id, device)) continue;
      const latest = Math.max(device.addedAt, ...messagesIn(model, id).map(({ step }) => step));
      // A device that was there before an admission learns of it with the next message.
      const isKnown = (name) => !members[name].admittedBy || latest >= members[name].admittedAt;
      for (const name of readersBesides(model, id, device.owner)) {
        const { secret } = model.people[name], key = `${name} ${secret}`;
        if (secret <= latest && isKnown(name) && isKnown(device.owner) && !device.keysMet?.[key]) {
          (device.keysMet ??= {})[key] = true;
          device.keysJustMet.push(key);
        }
      }
    }
  }
}

/** Whether a device was away for all the time in which a message's author had the keys that it came with. */
export const hasMissedKeysOf = (model, device, { author, secrets }) =>
  device.addedAt < model.people[author].secret &&
  secrets.some((secret) => secret !== model.people[author].secret && !device.keysMet?.[`${author} ${secret}`]);

export const hasMissedKeys = (model, device, contact) =>
  Object.values(model.messages).some((message) =>
    message.author === contact && message.copies[device.owner] && hasMissedKeysOf(model, device, message)
  );

/** A device takes another's acceptance only if that one knew the key that it replaces (pins.md, "Verifications"). */
export function mayDistrustAcceptance(model, device, accepter, contact) {
  const current = `${contact} ${model.people[contact].secret}`;
  const last = Object.keys(device.keysMet ?? {}).findLast((key) => key.startsWith(contact + " ") && key !== current);
  return !!last && !accepter.keysMet?.[last];
}

/**
 * Whether a device may ask its user before it gives a member some of the `unseen` messages. Unless the member has lost
 * the secret, they must be messages that were never encrypted to the member, and somebody has changed devices since.
 */
export function mayAskToShare(model, device, name, kind, unseen) {
  const person = model.people[name];
  if (person.reset > 0 || person.wasRolledBack) return true;
  return unseen.some(({ chat, step, author, copies: { [name]: copy } }) => {
    const { members, trimmedAt } = model.chats[chat];
    if (!copy || !copy.giver && !["lost", "denied"].includes(copy.key)) return false;
    // Before its own time, a device cannot know which keys the member had.
    const isLaterThan = (earlier) => Math.max(device.unlockedAt, members[device.owner]?.since) >= earlier;
    if (kind === "missed") {
      return author === device.owner && (isLaterThan(step) || person.hasChangedKeys || !!trimmedAt);
    }
    // An admission under keys that have been replaced could be a thief's.
    const hasChangedKeys = person.hasChangedKeys || model.people[members[name]?.admittedBy]?.hasChangedKeys;
    // A device forgets since when a former member could read.
    const admitter = members[members[name]?.admittedBy], isAdmitterLater = !admitter || admitter.since > step;
    return !copy.isAddressed &&
      (isLaterThan(members[name]?.since) || !!hasChangedKeys ||
        !!members[name]?.admittedBy && isAdmitterLater);
  });
}

/** The exemption by which a device may show this doubt about who wrote a message. A dividing line is not a doubt. */
export function mayDoubt(model, device, message, doubt) {
  const { owner } = device, { author, chat, step, copies } = message;
  const copy = copies[owner], { members } = model.chats[chat];
  const { secret, reset } = model.people[author];
  if (doubt === "shared" && copy.giver) return "doubtShared";
  // Nobody can vouch for keys whose secret is lost.
  if (reset > step) return "doubtReset";
  if (doubt === "not_admitted" && model.people[members[author]?.admittedBy]?.reset > members[author]?.since) {
    return "doubtReset";
  }
  // Somebody who replaces their keys while out of a group cannot name the former ones there.
  if (step < secret && !(members[author]?.since < secret)) return "doubtAway";
  // The archive passes a device's doubt on.
  if (devicesOf(model, owner).some((each) => hasMissedKeysOf(model, each, message))) return "doubtMissedKeys";
  if (copy.key === "lost" || !remembers(model, owner, step)) return "doubtOwnKeys";
  // The Swift SDK does not say which messages are above the dividing line.
  const isAboveLine = step < Math.min(device.unlockedAt, model.people[owner].secret);
  if (device.isSwift && doubt === "retired_key" && isAboveLine) return "doubtLine";
  if (doubt === "keys_changed") return mayEverHold(model, owner, author) && "doubtHeld";
  const wereMembers = members[author]?.since < step && members[owner]?.since < step;
  return doubt !== "shared" && !wereMembers && "doubtMembership";
}
