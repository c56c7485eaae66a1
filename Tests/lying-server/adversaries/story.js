// A story is a list of moves, written as "server list ann bob 0 all; ann say direct". Each begins with its actor.

import { pick } from "../survey.js";
import { MEMBER_MOVES } from "./member.js";
import { PEOPLE_MOVES } from "./people.js";
import { SERVER_MOVES } from "./server.js";
import { THIEF_MOVES } from "./thief.js";

const LENGTH_MIN = 8, LENGTH_MAX = 18;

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
    const all = Object.entries(MOVES[actor]), some = all.filter(([name]) => choose(name, [true, true, false]));
    return (some.length ? some : all).flatMap(([name, { weight = 1 }]) => Array(weight).fill(name));
  };
  const length = LENGTH_MIN + choose("length", [...Array(LENGTH_MAX - LENGTH_MIN + 1).keys()]);
  for (let at = 0; at < length; at++) {
    const actor = choose(`${at} actor`, actors), name = choose(`${at} move`, kindsOf(actor));
    const { choices = [] } = MOVES[actor][name], lists = Array.isArray(choices) ? choices : choices(api);
    // Half of the arguments repeat the seed's favourite, so that moves concern the same people and rooms.
    const values = lists.map((list, index) =>
      choose(choose(`${at} ${index} kind`, [`${at} ${index}`, `favourite ${list}`]), list)
    );
    moves.push([actor, name, ...values]);
  }
  return format(moves);
}
