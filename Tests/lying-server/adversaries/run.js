// Plays a story, and shrinks one that fails.

import { World } from "../world.js";
import { checkRecovery } from "./recovery.js";
import { Stage } from "./stage.js";
import { format, MOVES, parse } from "./story.js";

/** Virtual time that a move gets. */
const MOVE_MS = 5_000;

async function play(setup, moves, { encryption }) {
  const setbacks = [];
  const failures = await new World(setup).play(async (world) => {
    const stage = new Stage(world, encryption);
    await stage.setUp(moves.flat());
    const make = async ([actor, name, ...values]) => {
      const { run } = MOVES[actor][name];
      world.step = [actor, name, ...values].join(" ");
      const { error } = await world.attempt(() => run(stage, ...values), MOVE_MS);
      // Only the SDK's and the node's errors have a code. MLS may refuse what an adversary tries.
      if (error && !error.code && !(error instanceof world.tools.mls.MlsError)) throw error;
      if (error) setbacks.push(`${world.step} (${error.code})`);
      await world.settle();
      stage.oracle.afterMove();
    };
    for (const move of moves) await make(move);
    // Whatever the adversaries have set up is put to use.
    for (const room of Object.keys(stage.rooms)) {
      for (const name of ["ann", "bob", "tablet"]) await make(["people", "say", name, room]);
    }
    await checkRecovery(stage);
    await stage.oracle.checkReaders();
  });
  return { failures, setbacks };
}

/** Leaves out ever shorter stretches of a story, as long as it breaks the same promise. */
async function shrink(moves, result, attempt) {
  const { property } = result.failures[0];
  for (let size = moves.length >> 1; size > 0; size >>= 1) {
    for (let at = moves.length - size; at >= 0; at -= size) {
      const shorter = moves.toSpliced(at, size), outcome = await attempt(shorter);
      if (outcome.failures.some((failure) => failure.property === property)) [moves, result] = [shorter, outcome];
    }
  }
  return { ...result, story: format(moves) };
}

/** Resolves to `{ story, failures, setbacks }`. */
export async function runStory(setup, story, options) {
  const attempt = (moves) => play(setup, moves, options), result = await attempt(parse(story));
  return result.failures.length && options.shrinks ? shrink(parse(story), result, attempt) : { ...result, story };
}
