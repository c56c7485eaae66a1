// The end of every story: the adversaries stop, and Ann and Bob must be able to chat again. They throw the adversaries
// out, repeat what visibly failed and answer their clients' questions.

import { confirmSecret, signOutThief, verify } from "./people.js";

const ATTEMPTS = 3;
/** With her own three devices, Ann then exceeds the limit of ten. */
const SIGN_INS_TO_DISPLACE = 8;

export async function checkRecovery(stage) {
  const { world, cast, server, rooms: { group } } = stage, { ann, bob } = cast;
  world.step = "recovery";
  const answer = async () => {
    for (const device of [ann, bob]) {
      await confirmSecret(stage, device);
      const { changed } = await device.chat.encryption.safetyNumber(stage.contactOf(device).user_id);
      if (changed) await verify(stage, device);
      for (const room of Object.values(stage.rooms).filter(({ id }) => id)) {
        const { encryption } = device.chat, place = room.place(device), other = stage.contactOf(device).user_id;
        const { waiting } = await encryption.conversation(place);
        await encryption.acknowledge(place);
        if (waiting.includes(other) && !waiting.includes(device.user_id)) await encryption.admit(place, other);
      }
    }
  };
  const must = async (description, work) => {
    for (let attempts = 1;; attempts++) {
      const { error } = await world.attempt(work);
      if (!error) return;
      if (attempts === ATTEMPTS) throw new Error(`${description}: ${error.code ?? ""} ${error.message}`);
      await world.attempt(answer);
    }
  };
  try {
    cast.tablet?.close();
    for (const device of [ann, bob]) {
      server.stop(device.name);
      // A thief's sign-ins can push a device over the account's limit.
      if (device === ann && stage.thief?.signIns >= SIGN_INS_TO_DISPLACE && device.chat?.state === "signed_out") {
        device.close();
        await must(`${device.name} cannot sign in`, () => stage.open(device, { recovery_code: stage.code }));
      }
      if (!device.chat) await must(`${device.name} cannot start`, () => stage.open(device));
      await world.until(() => device.chat.state === "online");
    }
    if (cast.phone) await must("Ann cannot sign the thief out", () => signOutThief(stage));
    for (const room of [group, stage.rooms.club].filter((room) => room?.id)) {
      const { members } = await ann.line.call("GET", `/v1/groups/${room.id}/members`);
      for (const { user_id } of members.filter(({ user_id }) => user_id !== ann.user_id && user_id !== bob.user_id)) {
        await world.attempt(() => ann.chat.groups.remove(room.id, user_id));
      }
    }
    for (const [name, room] of Object.entries(stage.rooms).filter(([, { id }]) => id)) {
      room.useRealID?.();
      for (const device of [ann, bob]) {
        const reader = stage.contactOf(device);
        await must(`${reader.name} does not get ${device.name}'s messages in the ${name}`, async () => {
          await world.delivered(await device.say(room, { require_encryption: undefined }), reader);
        });
        stage.oracle.afterMove();
      }
    }
  } catch (error) {
    const logs = await Promise.all([ann, bob].map(({ chat }) => chat?.encryption.diagnostics?.()));
    world.fail("liveness", [error.message, ...logs].join("\n"));
  }
}
