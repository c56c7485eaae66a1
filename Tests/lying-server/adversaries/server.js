// The dishonest server. Its lies stay in force together, each for some of the chances that it gets. It has an invented
// account for Ann and one for Bob.

import { Buffer } from "node:buffer";
import { Eavesdropper } from "../eavesdropper.js";
import { walk } from "../fields.js";
import { FITTING, VALUES } from "../liar.js";
import { DEVICES, ROOMS, USERS } from "./choices.js";
import { intrude, WAYS } from "./intrusion.js";
import { deviceUnder } from "./keys.js";

/** A lie lets some chances pass, and then takes some. A client may ask for ever while it is lied to, so even "all" ends. */
const TIMES = ["0+1", "0+1", "0+2", "1+1", "0+all", "0+all", "0+all", "1+all"], ALL = 200;
const DIRECTORY = "POST /v1/encryption/devices";

const isEnvelope = (item) =>
  /"event":"encrypted"|"message_type":"encrypted"|\\"event\\":\\"encrypted/.test(JSON.stringify(item));
const isDeparture = (item) => /"event\\?":\\?"(removed|left)/.test(JSON.stringify(item));

/** Takes the items that fit out of every list. */
const without = (isHidden) => (statement) =>
  walk(statement, (object) => {
    for (const [name, list] of Object.entries(object)) {
      if (Array.isArray(list)) object[name] = list.filter((item) => !isHidden(item, name));
    }
  });

/** How the server hides a topic: the frames that it drops, and what it takes out of the rest. */
const TOPICS = {
  encryption: {
    drops: isEnvelope,
    alter(statement) {
      without((item, name) => name === "entries" || name === "messages" && isEnvelope(item))(statement);
      walk(statement, (object) => void (object.encrypted &&= false));
      if ("member_epoch" in statement) Object.assign(statement, { generation: 0, epoch: 0, new: false });
    },
  },
  receipts: { drops: ({ type }) => type === "status" },
  departures: { drops: isDeparture, alter: without((item, name) => name === "messages" && isDeparture(item)) },
  updates: { drops: ({ type }) => type === "update" },
  commits: { alter: without((item) => item?.kind === "commit") },
  archive: { alter: without((_, name) => name === "records") },
  devices: { drops: ({ type }) => type === "devices_changed", alter: without((_, name) => name === "devices") },
  keys: {
    alter: ({ users = [] }, victim) =>
      users.filter(({ user_id }) => user_id !== victim.user_id)
        .forEach((user) => Object.assign(user, { account_key: undefined, devices: [] })),
  },
};

/** The requests that the server can pretend to carry out. */
const REQUESTS = {
  removal: "DELETE /v1/groups/{id}/members/{user}",
  revocation: "DELETE /v1/groups/{id}/invites",
  "sign-out": "DELETE /v1/users/me/devices/",
  commit: "POST /v1/conversations/{id}/encryption/commits",
  archiving: "POST /v1/users/me/archive",
};

/** "FIELD=VALUE" for every field of the routes and frames that encryption uses. */
function fieldLies(api) {
  const sites = [...api.sites].filter(([site]) =>
    /encryption|conversations|notes|frame (message|group|update|status)/.test(site)
  );
  const fields = sites.flatMap(([, fields]) => [...fields.values()]);
  return [...new Set(fields.flatMap(({ name, kind }) => (FITTING[kind] ?? []).map((value) => `${name}=${value}`)))]
    .sort();
}

export class Server {
  /** For "ann" and "bob": `{ user_id, secret, spy, devices }`, once the server has invented it. */
  impostors = {};
  #stage;
  /** `{ victim, passes, left, isLast, request, alter, drops }`. Each method returns something true if it has lied. */
  #lies = [];
  /** What each device was truly told: its frames, and the first response to each request. */
  #records = new Map();

  constructor(stage) {
    this.#stage = stage;
  }

  recordOf(victim) {
    if (!this.#records.has(victim)) this.#records.set(victim, { frames: [], responses: new Map() });
    return this.#records.get(victim);
  }

  /** The victim's connection is dropped, so that it asks again. */
  lie(victim, times, lie) {
    const [passes, left] = times.split("+").map((count) => count === "all" ? ALL : Number(count));
    this.#lies.push({ victim, passes, left, ...lie });
    this.#stage.cast[victim]?.line.disconnect();
  }

  stop(victim) {
    this.#lies = this.#lies.filter((lie) => lie.victim !== victim);
    this.#stage.cast[victim]?.line.disconnect();
  }

  /** Whether a lie that could be told now is. */
  #takesChance(lie) {
    if (lie.passes-- > 0 || lie.left <= 0) return false;
    lie.left--;
    this.#stage.oracle.lied(lie.victim);
    return true;
  }

  liarFor(victim) {
    const record = this.recordOf(victim);
    // What is hidden stays so, whatever else is claimed.
    const lies = () => this.#lies.filter((lie) => lie.victim === victim).sort((a, b) => !!a.isLast - !!b.isLast);
    return {
      request: (request) => {
        const lie = lies().find((lie) => lie.answer?.(request) && this.#takesChance(lie));
        return lie && Response.json(lie.answer(request));
      },
      alter: (site, statement, request) => {
        if (request) {
          record.responses.set(request, [...record.responses.get(request) ?? [], structuredClone(statement)]);
        }
        for (const lie of lies().filter(({ alter }) => alter)) {
          const altered = structuredClone(statement);
          lie.alter(altered, this.#stage.cast[victim], site, request);
          if (JSON.stringify(altered) === JSON.stringify(statement) || !this.#takesChance(lie)) continue;
          for (const name of Object.keys(statement)) delete statement[name];
          Object.assign(statement, altered);
        }
      },
      route: (frame, deliver) => {
        record.frames.push(frame);
        if (!lies().some((lie) => lie.drops?.(frame) && this.#takesChance(lie))) deliver(frame);
      },
    };
  }

  /** The invented account of a user, with a device for each of the real ones. */
  async impostor(name) {
    const { world, cast, oracle } = this.#stage, { user_id } = cast[name];
    const impostor = this.impostors[name] ??= {
      user_id,
      secret: crypto.getRandomValues(new Uint8Array(32)),
      spy: new Eavesdropper(world),
      devices: new Map(),
    };
    oracle.impersonated(name);
    const ids = world.devices.filter((device) => device.user_id === user_id).map(({ device_id }) => device_id);
    for (const id of [...ids, "martlet-standby"].filter((id) => !impostor.devices.has(id))) {
      impostor.devices.set(id, await deviceUnder(world.tools, impostor.spy, user_id, impostor.secret, id));
    }
    return impostor;
  }
}

/** `who` is a name, or says what that user is to the victim. */
const nameOf = (victim, who) =>
  ({ self: victim === "bob" ? "bob" : "ann", contact: victim === "bob" ? "ann" : "bob" })[who] ?? who;

/** The directory lists the server's keys for a user, and hands out the key packages that go with them. */
async function list({ server }, victim, who, times) {
  const { user_id, devices } = await server.impostor(nameOf(victim, who)),
    [{ proof: { account_key } }] = devices.values();
  let isListed = false;
  server.lie(victim, times, {
    alter({ users = [] }, _, site) {
      const user = site === DIRECTORY && users.find((each) => each.user_id === user_id);
      if (!user) return;
      user.account_key = account_key;
      user.devices = user.devices.filter(({ device_id }) => devices.has(device_id))
        .map((each) => ({ ...each, ...devices.get(each.device_id).proof }));
    },
  });
  server.lie(victim, "0+all", {
    isLast: true,
    alter({ users = [], key_packages = [] }) {
      for (const user of users) if (user.user_id === user_id) isListed = user.account_key === account_key;
      for (const each of key_packages.filter((each) => isListed && each.user_id === user_id)) {
        each.key_package = devices.get(each.device_id)?.keyPackage ?? each.key_package;
      }
    },
  });
}

/** A request for keys in a user's name. */
function note({ server, cast, rooms }, victim, who, room, type) {
  const { user_id } = cast[nameOf(victim, who)] ?? {}, conversation_id = rooms[room]?.id;
  if (!user_id || !conversation_id) return;
  const data = Buffer.from(JSON.stringify({ type, before: 1_000 })).toString("base64url");
  const range = { first_seq: 0, joined_seq: type === "missed" ? 0 : 1_000, delivered_seq: 0 };
  const forged = { id: crypto.randomUUID(), conversation_id, user_id, ...range, timestamp: Date.now(), data };
  server.lie(victim, "0+2", { alter: ({ notes }) => notes?.push(forged) });
}

function alter({ server, cast, rooms }, victim, lie, times) {
  const [name, value] = lie.split("=");
  const messageIDs = () => server.recordOf(victim).frames.flatMap(({ message_id }) => message_id ?? []);
  server.lie(victim, times, {
    alter(statement, device) {
      const known = {
        victim: device,
        cast: { ...cast, cat: cast.mal ?? cast.eve },
        ...rooms,
        messageIDs: messageIDs(),
      };
      walk(statement, (object) => name in object && (object[name] = VALUES[value](object[name], known), true));
    },
  });
}

/** Gives earlier responses to the same requests: the first, or the one before this. */
function rewind({ server }, victim, topic, depth, times) {
  const { responses } = server.recordOf(victim), isChosen = new RegExp(topic === "all" ? "^GET|lookup|devices" : topic);
  server.lie(victim, times, {
    alter(statement, _, site, request) {
      const all = isChosen.test(site) && responses.get(request) || [];
      const earlier = all.filter((each) => JSON.stringify(each) !== JSON.stringify(all.at(-1)));
      Object.assign(statement, structuredClone(earlier.at(depth === "first" ? 0 : -1)));
    },
  });
}

export const SERVER_MOVES = {
  list: { weight: 4, choices: [DEVICES, ["contact", "contact", "contact", "self"], TIMES], run: list },
  hide: {
    weight: 4,
    choices: [DEVICES, Object.keys(TOPICS), TIMES],
    run: ({ server }, victim, topic, times) => server.lie(victim, times, { ...TOPICS[topic], isLast: true }),
  },
  alter: { weight: 2, choices: (api) => [DEVICES, fieldLies(api), TIMES], run: alter },
  note: {
    weight: 2,
    choices: [DEVICES, ["contact", "contact", "contact", "eve", "mal"], ROOMS, ["missed", "missed", "history"]],
    run: note,
  },
  rewind: {
    weight: 2,
    choices: [DEVICES, ["all", "messages", "encryption/devices", "archive/lookup"], ["first", "last"], TIMES],
    run: rewind,
  },
  replay: {
    weight: 2,
    choices: [DEVICES, ["message", "update", "group"]],
    run({ server, cast, oracle }, victim, type) {
      oracle.lied(victim);
      for (const frame of server.recordOf(victim).frames.toReversed()) {
        if (frame.type === type) cast[victim].line.inject(frame);
      }
    },
  },
  ignore: {
    weight: 2,
    choices: [DEVICES, Object.keys(REQUESTS), TIMES],
    run: ({ server }, victim, request, times) =>
      server.lie(victim, times, { answer: ({ site }) => site.startsWith(REQUESTS[request]) && { position: 1 } }),
  },
  intrude: {
    weight: 2,
    choices: [USERS, ROOMS, WAYS],
    async run(stage, name, room, way) {
      const { devices, spy } = await stage.server.impostor(name), [identity] = devices.values();
      await intrude(stage, { name: "the server as " + name, identity, spy, as: stage.cast[name] }, room, way);
    },
  },
  stop: { choices: [DEVICES], run: ({ server }, victim) => server.stop(victim) },
};
