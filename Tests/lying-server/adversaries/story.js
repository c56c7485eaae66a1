// A story is a list of moves, written as "server list ann contact 0+all; people say ann direct". Each begins with its actor.

import { pick } from "../survey.js";
import { DEVICES, ROOMS } from "./choices.js";
import { MEMBER_MOVES } from "./member.js";
import { PEOPLE_MOVES } from "./people.js";
import { SERVER_MOVES } from "./server.js";
import { THIEF_MOVES } from "./thief.js";

const LENGTH_MIN = 12, LENGTH_MAX = 26;

/**
 * Each move is `{ weight, choices, run }`. `choices` has a list for each argument, or is a function of the API that returns
 * those. `run(stage, ...arguments)` may fail, and does nothing if the move is impossible.
 */
export const MOVES = { people: PEOPLE_MOVES, server: SERVER_MOVES, member: MEMBER_MOVES, thief: THIEF_MOVES };
const CASTS = ["server", "server", "member", "thief", "server member", "server thief", "server member thief"];

export const parse = (story) => story.split(";").map((move) => move.trim().split(/\s+/)).filter(([actor]) => actor);
export const format = (moves) => moves.map((move) => move.join(" ")).join("; ");

/** A seed uses only some adversaries and some of their moves, so that the rest meet more often (swarm testing). */
export function storyOf(seed, api) {
  const choose = (salt, list) => list[pick(`${seed} ${salt}`, [...list.keys()])];
  const actors = ["people", ...choose("cast", CASTS).split(" ")], moves = [];
  const kindsOf = (actor) => {
    const all = Object.entries(MOVES[actor]);
    const some = all.filter(([name, { weight = 1 }]) => choose(name, [false, ...Array(weight).fill(true)]));
    return (some.length ? some : all).flatMap(([name, { weight = 1 }]) => Array(weight).fill(name));
  };
  const length = LENGTH_MIN + choose("length", [...Array(LENGTH_MAX - LENGTH_MIN + 1).keys()]);
  for (let at = 0; at < length; at++) {
    const actor = choose(`${at} actor`, actors), name = choose(`${at} move`, kindsOf(actor));
    const { choices = [] } = MOVES[actor][name], lists = Array.isArray(choices) ? choices : choices(api);
    // Most moves concern the same device and room.
    const values = lists.map((list, index) => {
      const isFavourite = [DEVICES, ROOMS].includes(list) && choose(`${at} ${index} kind`, [true, true, false]);
      return choose(isFavourite ? `favourite ${list}` : `${at} ${index}`, list);
    });
    moves.push([actor, name, ...values]);
  }
  return format(moves);
}
