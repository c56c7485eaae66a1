// Compares what the clients show with the model.

import { Failure } from "./failure.js";
import { importProblem } from "./imported.js";
import { devices, groups, isAdmitted, isInUse, isWorking, messagesIn, workingDevices } from "./model.js";
import { expectedView, isListed, mayHideStar, mayNotCount } from "./promises.js";
import { hasVerified, mayDoubt, mayEverHold, mustKnowVerified } from "./trust.js";

/** A history has at most this many messages, including those of the system. */
const PAGE = 100;

/** The model's name of a message, such as "m7". */
const nameOf = (life, { message_id, seq }) =>
  Object.keys(life.sent).findLast((id) => life.sent[id].message_id === message_id) ?? `an unknown message ${seq}`;

const isOfMember = ({ message_type }) => message_type !== "system";

/** Whether there is an exemption. Only one that is still needed at the end counts as used. */
function isExcused(life, exemption, ...instance) {
  if (exemption && life.isAtEnd) life.exemptions.use(exemption, ...instance);
  return !!exemption;
}

/** The votes and the star that a readable message still lacks. Throws if it shows one that was not given. */
function missingAnnotations(life, device, message, { poll, starred }) {
  const { model, users } = life;
  const { id, chat, votes, stars } = message, where = `${device.id} in ${chat}`;
  if (starred && !stars?.[device.owner]) throw new Failure("star", `${where} shows a star on ${id}`);
  if (!poll !== !votes) throw new Failure("poll", `${where} is wrong about whether ${id} is a poll`);
  const lacksStar = !starred && stars?.[device.owner] &&
    !isExcused(life, mayHideStar(model, message, device), device.id, id);
  const missing = lacksStar ? [`the star on ${id}`] : [];
  // A former member's results may be of any time.
  if (!poll || !model.chats[chat].members[device.owner]) return missing;
  const uncounted = [];
  for (const name in model.people) {
    const shown = [0, 1, 2].filter((index) => poll.voters[index].includes(users[name]));
    const { options = [] } = votes[name] ?? {};
    if (String(shown) === String(options)) continue;
    if (shown.length) {
      throw new Failure("vote", `${where} shows [${shown}] as ${name}'s vote in ${id}, not [${options}]`);
    }
    uncounted.push(name);
  }
  if (poll.unreadable < uncounted.length) throw new Failure("vote", `${where} hides votes of ${uncounted} in ${id}`);
  const due = uncounted.filter((name) =>
    !isExcused(life, mayNotCount(model, message, name, votes[name], device), device.id, id, name)
  );
  return [...missing, ...due.map((name) => `${name}'s vote in ${id}`)];
}

/** The reactions that a readable message still lacks. Throws if it shows one that was not given. */
function missingReactions(life, device, message, { reactions = [] }) {
  const { model, users } = life;
  // A former member's may be of any time.
  if (!model.chats[message.chat].members[device.owner]) return [];
  return Object.keys(model.people).filter((name) => {
    const given = message.reactions[name], shown = reactions.find(({ user_ids }) => user_ids.includes(users[name]));
    if (shown && shown.emoji !== given?.emoji) {
      throw new Failure("reaction", `${device.id} shows ${shown.emoji} as ${name}'s reaction to ${message.id}`);
    }
    return !shown && given?.emoji &&
      !isExcused(life, mayNotCount(model, message, name, given, device), device.id, message.id, name);
  }).map((name) => `${name}'s reaction to ${message.id}`);
}

/** The doubt that ends when the reader accepts the author's keys. Throws if a message has one without a reason. */
function passingDoubts(life, device, message, { unverified, before_key_change }) {
  const { model } = life;
  if (!unverified || before_key_change) return [];
  if (!isExcused(life, mayDoubt(model, device, message, unverified), device.id, message.id)) {
    throw new Failure("doubt", `${device.id} in ${message.chat} marks ${message.id} as ${unverified}`);
  }
  const isPassing = unverified === "keys_changed" && !mayDoubt(model, device, message, "lasting");
  return isPassing ? [`${message.id} without a warning`] : [];
}

/** What is still wrong with a history. Throws what waiting cannot put right. */
function compare(life, device, chat, history) {
  const { model } = life, expected = expectedView(model, device, chat), where = `${device.id} in ${chat}`;
  // A device that has seen a deletion does not forget it after a restore (T15).
  const isShown = (message) => !message.deleted || model.messages[nameOf(life, message)]?.wasDeleted;
  const shown = history.filter(isOfMember).filter(isShown), names = shown.map((message) => nameOf(life, message));
  if (String(names) !== String(expected.map(({ id }) => id))) {
    throw new Failure("order", `${where} lists [${names}] instead of [${expected.map(({ id }) => id)}]`);
  }
  const missing = [];
  for (const [at, { id, text, readable, exemption }] of expected.entries()) {
    const { unreadable, content, encrypted, deleted } = shown[at];
    if (deleted) continue;
    if (unreadable) {
      if (readable === "must") missing.push(`${id} (${unreadable}; ${model.messages[id].copies[device.owner].key})`);
      if (readable === "may" && isWorking(device)) isExcused(life, exemption, device.id, id);
      continue;
    }
    if (readable === "never") throw new Failure("leak", `${where} reads ${id} without admission`);
    if (content !== text) throw new Failure("text", `${where} shows "${content}" instead of "${text}"`);
    if (!!encrypted !== model.chats[chat].isEncrypted) {
      throw new Failure("encryption", `${where} shows ${id} as ${encrypted ? "encrypted" : "plaintext"}`);
    }
    life.seen.add(`${device.owner} ${id}`);
    const lacking = [missingAnnotations, missingReactions, passingDoubts]
      .flatMap((check) => check(life, device, model.messages[id], shown[at]));
    if (readable === "must") missing.push(...lacking);
  }
  return missing.length > 0 && `${where} cannot read ${missing.join(", ")}`;
}

/** Waits until a device shows a chat as the model does, and returns that history, oldest first. */
export async function waitForView(life, id, chat) {
  let history;
  await life.until("unreadable", async () => {
    const page = await life.devices[id].use((client) => client.history(life.place(id, chat), { limit: PAGE }))
      .catch(({ code, message }) => Promise.reject(new Failure("history " + code, `${id} in ${chat}: ${message}`)));
    history = page.toReversed();
    const device = life.model.devices[id], complaint = compare(life, device, chat, history);
    if (complaint) await life.questions.answer(chat);
    return complaint;
  });
  const problem = await importProblem(life, id, history);
  if (problem) throw new Failure("import", `${id} in ${chat} ${problem}`);
  return history;
}

/** Checks a `message` event. `lastSeq` is that of the chat's previous one since the app was started. */
export function checkArrival(life, device, { seq, content, unreadable }, lastSeq = 0) {
  const id = /\bm\d+/.exec(content)?.[0], message = life.model.messages[id];
  if (seq <= lastSeq) life.fail("repeat", `${device.id} gets seq ${seq} (${id}) after seq ${lastSeq}`);
  // Receipts pass these, because no key would help.
  if (["invalid", "unsupported"].includes(unreadable)) {
    life.fail("arrival", `${device.id} gets seq ${seq} as ${unreadable}`);
  }
  if (unreadable || !message) return;
  // The step in progress may be admitting this person.
  life.afterStep(() => {
    const copy = life.model.messages[id]?.copies[device.owner];
    if (life.model.messages[id] && (!copy || copy.key === "denied")) {
      life.fail("leak", `${device.id} gets ${id} without admission`);
    }
  });
}

/** Neither the ticks of a device's own messages nor their details may claim more than has happened. */
export async function checkTicks(life, device, history) {
  const { model } = life;
  for (const own of history.filter((message) => message.mine && isOfMember(message) && !message.deleted)) {
    const { id, chat, step, copies } = model.messages[nameOf(life, own)];
    const check = (name, status, source) => {
      const { mayBeDelivered, wasLookedAt, mayBeSkipped, isCleared } = copies[name] ?? {};
      // The person has dismissed it, and receipts are cumulative.
      if (isCleared) return;
      const mayBeRead = () =>
        wasLookedAt && (life.seen.has(`${name} ${id}`) || isExcused(life, mayBeSkipped, name, id));
      if (status === "sent" || (status === "read" ? mayBeRead() : mayBeDelivered)) return;
      throw new Failure("tick", `${device}'s ${source} of ${id} says "${status}", which is not true of ${name}`);
    };
    for (const [name, { since }] of Object.entries(model.chats[chat].members)) {
      if (copies[name]?.isAddressed && since < step) check(name, own.status, "tick");
    }
    if (!model.chats[chat].members[model.devices[device].owner]) continue;
    const { members } = await life.devices[device].use((client) => client.info(own));
    for (const { user_id, delivered_at, read_at } of members) {
      check(life.nameOf(user_id), read_at ? "read" : delivered_at ? "delivered" : "sent", "info");
    }
  }
}

/** A device gets an event for each message that was sent to its user during its session. */
function missedEvents(life, { id, owner, signedInAt }) {
  const missed = Object.values(life.model.messages).filter(({ id: message, step, copies }) =>
    copies[owner]?.isAddressed && !copies[owner].isCleared && step > signedInAt &&
    !life.devices[id].announced.has(life.sent[message].message_id)
  );
  return missed.length > 0 && `${id} has had no event for ${missed.map((message) => message.id)}`;
}

/** Opens a chat as the page does, and checks what it says about the members' keys. */
export async function checkBanners(life, device, chat) {
  const { model } = life, name = device.owner, where = `${device.id} in ${chat}`;
  if (!isWorking(device) || !model.chats[chat].members[name]) return;
  const { notices, held_by = [] } = await life.questions.open(device.id, chat);
  for (const holder of held_by.map((user_id) => life.nameOf(user_id))) {
    if (!mayEverHold(model, holder, name)) throw new Failure("held_by", `${where} says that ${holder} holds its keys`);
  }
  for (const contact of model.wasRestored ? [] : Object.keys(model.people)) {
    const { length } = notices.filter(({ kind, user_ids }) =>
      kind === "keys_changed" && user_ids.includes(life.users[contact])
    );
    const changes = life.changesOfKeys(contact);
    // A key that was accepted on another device is held again whenever the person's own secret is replaced.
    const mayBeHeldAgain = changes && life.questions.hasAcceptedElsewhere(device, contact);
    if (length > changes + (mayBeHeldAgain ? life.changesOfKeys(name) : 0)) {
      throw new Failure("notice", `${where} has ${length} notices about the keys of ${contact}`);
    }
  }
}

/** A verification is on all of the account's devices. */
async function checkVerifications(life, device) {
  const { model } = life, name = device.owner;
  if (device.isSwift || !isWorking(device)) return;
  for (const contact of Object.keys(model.people).filter((each) => hasVerified(model, name, each))) {
    const { verified, changed } = await life.devices[device.id]
      .use((client) => client.encryption.safetyNumber(life.users[contact]));
    if (verified || changed) continue;
    if (!isExcused(life, !mustKnowVerified(model, name, contact) && "verification", device.id, contact)) {
      throw new Failure("verification", `${device.id} does not know that ${name} has verified ${contact}`);
    }
  }
}

/** Devices agree on who reads a chat, except on members of whom the model is unsure. */
async function checkReaders(life, chat) {
  const { model } = life, { members } = model.chats[chat];
  const isCertain = (name) => members[name]?.admission !== "unsure";
  const looking = workingDevices(model).filter(({ owner }) => isAdmitted(model.chats[chat], owner));
  // A device that could not store the event of a departure, or had no session then, finds that in the history.
  const mayHaveMissed = ({ hasDiskFailed, signedInAt, addedAt, wipedAt }) =>
    hasDiskFailed || signedInAt > addedAt || wipedAt;
  for (const { id } of looking.filter(mayHaveMissed)) {
    await life.devices[id].use((client) => client.encryption.conversation(life.place(id, chat)));
    await life.devices[id].use((client) => client.history(life.place(id, chat), { limit: PAGE }));
  }
  await life.until("readers", async () => {
    await life.questions.answer(chat);
    const views = new Map();
    for (const { id } of looking) {
      const { readers } = await life.devices[id].use((client) => client.encryption.conversation(life.place(id, chat)));
      views.set(id, String(readers.map((user_id) => life.nameOf(user_id)).filter(isCertain).sort()));
    }
    return new Set(views.values()).size > 1 && `the readers of ${chat} are ${JSON.stringify([...views])}`;
  });
}

/** Checks every chat on every device that is in use. */
export async function checkEverything(life) {
  const { model } = life;
  await Promise.all(
    devices(model).filter(isInUse).map(async (device) => {
      for (const chat in model.chats) {
        if (!messagesIn(model, chat).some((message) => isListed(message, device.owner))) continue;
        await checkTicks(life, device.id, await waitForView(life, device.id, chat));
        await checkBanners(life, device, chat);
      }
      await checkVerifications(life, device);
      await life.until("event", () => missedEvents(life, device));
    }),
  );
  for (const { id } of life.isAtEnd ? groups(model) : []) await checkReaders(life, id);
}
