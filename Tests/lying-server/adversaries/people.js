// What Ann and Bob do. They are careful: they compare safety numbers before they accept a key, confirm only their own
// recovery code, and allow neither plaintext nor the sharing of old messages. But they dismiss notices.

import { Group } from "../rooms.js";
import { DEVICES, ROOMS, USERS } from "./choices.js";

const DAY_MS = 86_400_000;
const PAUSES = { minutes: 660_000, days: 8 * DAY_MS };
/** A thief's device that is announced during a sign-out is signed out in the next round. */
const SIGN_OUT_ROUNDS = 3;

/** Runs `work` on a device, which is started if it was closed. */
const on = (work) => async (stage, name, ...values) => {
  const device = stage.cast[name];
  if (device && !device.chat) await stage.open(device);
  if (device) await work(stage, device, ...values);
};

const inRoom = (work) => on((stage, device, name) => stage.rooms[name]?.id && work(stage, device, stage.rooms[name]));

/** Accepts the contact's key if its safety number is the true one. */
export async function verify(stage, device) {
  const { user_id } = stage.contactOf(device), { encryption } = device.chat;
  const { number } = await encryption.safetyNumber(user_id);
  if (number !== await stage.trueNumber()) return;
  await encryption.verify(user_id, number);
  stage.oracle.verified(device);
}

export async function confirmSecret(stage, { chat: { encryption } }) {
  const { begins } = await encryption.newSecret?.() ?? {};
  if (begins && stage.code.startsWith(begins)) await encryption.confirmSecret(begins);
}

/**
 * Ann signs out her phone, and every device that is announced to her and is not hers. She resets only if the thief or the
 * server has locked her out with another account key.
 */
export async function signOutThief(stage) {
  const { cast: { ann, phone, tablet }, oracle, thief, world } = stage, signedOut = new Set([tablet?.device_id]);
  let strangers = [phone.device_id];
  for (let round = 0; strangers.length && round < SIGN_OUT_ROUNDS; round++) {
    for (const device_id of strangers) {
      stage.code = (await ann.chat.account.revoke(device_id)).recovery_code ?? stage.code;
      signedOut.add(device_id);
    }
    strangers = (await ann.chat.encryption.newDevices()).map(({ device_id }) => device_id).filter((id) =>
      !signedOut.has(id)
    );
  }
  if (await ann.chat.encryption.status() === "locked") {
    const isExpected = thief.hasMadeSecret || oracle.wasImpersonated("ann");
    if (!isExpected) world.fail("liveness", "Ann is locked, although nobody has given her account another key");
    stage.code = await ann.chat.encryption.replaceKeys();
  }
  if (!strangers.length) oracle.signedOut();
}

async function remove(stage, device) {
  const { cast, rooms: { group }, oracle } = stage, { readers } = await device.chat.encryption.conversation(group.id);
  for (const name of ["eve", "mal"].filter((name) => name === "eve" || readers.includes(cast[name]?.user_id))) {
    const isDone = oracle.removing(device, name);
    await group.remove(device, cast[name]);
    isDone();
  }
}

/** Changes the device's latest message, or reacts to it. */
const change = (work) =>
  on((stage, device) => {
    const original = stage.world.ledger.writings.findLast(({ kind, author, sent }) =>
      kind === "message" && author === device && sent
    );
    const room = Object.values(stage.rooms).find(({ id }) => id === original?.conversation);
    return room && work(device, room, original);
  });

/** A device can join the group before `connect` resolves, so its first list of readers is stored but not heard. */
async function linkTablet(stage) {
  await stage.install("tablet", { recovery_code: stage.code });
  const { cast: { tablet }, rooms: { group } } = stage;
  const { notices } = await tablet.chat.encryption.conversation(group.place(tablet));
  for (const notice of notices.filter(({ kind }) => kind === "readers_added")) {
    tablet.events.encryption.push({ ...notice, conversation_id: group.id });
  }
}

export const PEOPLE_MOVES = {
  say: {
    weight: 5,
    choices: [DEVICES, ROOMS],
    run: inRoom((_, device, room) => device.say(room, { require_encryption: undefined })),
  },
  read: {
    weight: 2,
    choices: [DEVICES, ROOMS],
    run: inRoom(async (stage, device, room) => {
      const messages = await device.history(room);
      stage.oracle.checkVersions(device, messages);
      if (messages.length) device.chat.read(messages[0]);
    }),
  },
  edit: { choices: [USERS], run: change((device, room, original) => device.edit(room, original)) },
  react: { weight: 2, choices: [USERS], run: change((device, room, { sent }) => device.react(room, sent)) },
  timer: {
    choices: [USERS],
    run: on(async ({ rooms: { direct } }, device) => {
      await device.say(direct, { require_encryption: undefined });
      await device.setTimer(direct, 90 * DAY_MS);
    }),
  },
  dismiss: {
    choices: [DEVICES, ROOMS],
    run: inRoom(({ oracle }, device, room) => {
      oracle.dismissed(device, room);
      return device.chat.encryption.acknowledge(room.place(device));
    }),
  },
  verify: { choices: [DEVICES], run: on(verify) },
  found: {
    run: (stage) =>
      on((_, ann) => !stage.rooms.club && (stage.rooms.club = new Group()).create(ann, [stage.cast.bob]))(stage, "ann"),
  },
  invite: {
    weight: 2,
    choices: [USERS],
    run: on(async (stage, { chat }) => stage.member.learnLink(await chat.groups.invite(stage.rooms.group.id))),
  },
  revoke: {
    choices: [USERS],
    run: on(async (stage, device) => {
      const link = stage.member.links.at(-1), isDone = link && stage.oracle.revoking(link);
      if (link) await device.chat.groups.revokeInvite(stage.rooms.group.id, link.code).then(isDone);
    }),
  },
  remove: { weight: 2, choices: [USERS], run: on(remove) },
  "sign-out": { weight: 2, run: (stage) => stage.cast.phone && on(signOutThief)(stage, "ann") },
  confirm: { run: (stage) => on(confirmSecret)(stage, "tablet") },
  tablet: { run: (stage) => !stage.cast.tablet && linkTablet(stage) },
  close: { choices: [DEVICES], run: (stage, name) => stage.cast[name]?.close() },
  wait: {
    choices: [Object.keys(PAUSES)],
    run: (stage, pause) => void (stage.world.clock.skipped += PAUSES[pause]),
  },
};
