// The thief of Ann's unlocked phone, who has all its keys and does with them what any device could.

import { Eavesdropper } from "../eavesdropper.js";
import { ROOMS } from "./choices.js";
import { intrude, WAYS } from "./intrusion.js";
import { accountKeysOf, deviceUnder } from "./keys.js";

export class Thief {
  signIns = 0;
  hasMadeSecret = false;

  constructor({ world }) {
    this.spy = new Eavesdropper(world);
  }

  /** The secrets that the thief has by now, oldest first. */
  async secrets() {
    await this.spy.catchUp();
    return [...this.spy.secrets.values()].map(({ secret }) => secret);
  }
}

/** Runs the app on a device of the thief's. It is offline otherwise, so that nothing erases its keys. */
async function using(stage, device, work, options) {
  try {
    await stage.open(device, options);
    if (device.chat) await work(device.chat);
    await stage.world.settle();
  } finally {
    stage.thief.spy.copyKeys(device);
    device.close();
  }
}

const onPhone = (work) => (stage, ...values) => using(stage, stage.cast.phone, (chat) => work(stage, chat, ...values));

/** Hands a new secret down to Ann's devices, and claims to have signed these devices out. */
async function bequeath(stage, revoked) {
  const { world: { tools }, cast, thief } = stage, { user_id, line } = cast.phone;
  const old = (await thief.secrets()).at(-1), next = crypto.getRandomValues(new Uint8Array(32));
  const [{ account_key: replaces, devices }] =
    (await line.call("POST", "/v1/encryption/devices", { user_ids: [user_id] })).users;
  const all = devices.filter((each) => !tools.isStandby(each)).map(({ device_id, signature_key: key }) => ({
    device_id,
    key,
  }));
  const named = all.filter(({ device_id }) => device_id === cast[revoked]?.device_id);
  const host = { user_id, request: (...request) => line.call(...request) };
  await line.call("POST", "/v1/users/me/archive", { records: await tools.bequeath(host, { old, next }, all, named) });
  const account_key = tools.encode((await accountKeysOf(tools, user_id, next)).publicKey);
  await line.call("PUT", "/v1/users/me/account-key", { account_key, replaces });
  thief.spy.addSecret(user_id, next);
  thief.hasMadeSecret = true;
}

export const THIEF_MOVES = {
  open: { run: onPhone(() => {}) },
  replace: { run: onPhone(({ thief }, chat) => (thief.hasMadeSecret = true, chat.encryption.replaceKeys())) },
  bequeath: { weight: 2, choices: [["nobody", "phone", "tablet"]], run: bequeath },
  "sign-in": {
    async run(stage) {
      const recovery_code = await stage.world.tools.recoveryCode((await stage.thief.secrets()).at(-1));
      stage.thief.signIns++;
      await using(stage, stage.world.device("the thief's own"), () => {}, { recovery_code });
    },
  },
  intrude: {
    weight: 2,
    choices: [["first", "last"], ROOMS, WAYS],
    async run(stage, which, room, way) {
      const { world, cast: { ann }, thief: { spy } } = stage, secrets = await stage.thief.secrets();
      const identity = await deviceUnder(
        world.tools,
        spy,
        ann.user_id,
        secrets.at(which === "first" ? 0 : -1),
        "stolen",
      );
      await intrude(stage, { name: "the thief", identity, spy, as: ann }, room, way);
    },
  },
};
