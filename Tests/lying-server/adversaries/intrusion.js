// How any adversary's device gets into a room's MLS group, and writes there.

import { Forger } from "../forgery.js";

/** It joins by an external commit, or starts a generation with these users. */
export const WAYS = ["join", "join", "with-ann", "with-bob", "with-ann-bob"];

/** The server writes to its own tables, so Ann's session stands for anybody's. */
export const forgerIn = ({ world, cast }, room) => new Forger(world, room, cast.ann);

/** `intruder` is `{ name, identity, spy, as }`. The server attributes its message to the user of the device `as`. */
export async function intrude(stage, intruder, name, way) {
  const { world, cast, oracle } = stage, room = stage.rooms[name], { identity, spy, as } = intruder;
  if (!room?.id) return;
  const forger = forgerIn(stage, room), users = way.split("-").flatMap((name) => cast[name] ?? []);
  const group = way === "join" ? await forger.join(identity) : (await forger.startGeneration(identity, users)).group;
  spy.groups.push(group);
  await new Forger(world, room, as).say(group, oracle.forging(intruder, room));
}
