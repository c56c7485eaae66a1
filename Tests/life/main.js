// Runs one job of the life test for Tests/process/encryption/life.py. Both sides write lines of JSON.
// In: the job { urls, current, released, swift, seeds, swift_seeds, stories, concurrency, patience, shrink, trace },
// then { id, value }.
// Out: { result } for each life, and { id, call, values } for what the cluster's operator must do.

import process from "node:process";
import readline from "node:readline";
import { pathToFileURL } from "node:url";
import { Life } from "./life.js";
import { Operator } from "./operator.js";
import { shrink } from "./shrink.js";
import { format, invent, parse } from "./story.js";
import { replaceGlobals } from "./surroundings.js";
import { Trace } from "./trace.js";

/** A shorter story that takes longer than this counts as failing. */
const SHRINKING_PATIENCE_MS = 10_000;

const print = (record) => console.log(JSON.stringify(record));
const calls = [Promise.withResolvers()];
readline.createInterface({ input: process.stdin }).on("close", () => process.exit(1)).on("line", (line) => {
  const { id, value } = JSON.parse(line);
  calls[id].resolve(value);
});

function call(name, ...values) {
  print({ id: calls.length, call: name, values });
  calls.push(Promise.withResolvers());
  return calls.at(-1).promise;
}

const job = await calls[0].promise, { urls, concurrency } = job;
replaceGlobals();
const load = (folder) => import(pathToFileURL(folder + "/martlet.js"));
const sdks = { current: await load(job.current), released: await load(job.released), swift: job.swift };
const operator = new Operator(call, urls);

/** Calls `onEnd` with each story, the steps that were played, the failure if there was one, and the exemptions. */
const playAll = (stories, patience, onEnd) =>
  operator.playAll(stories, concurrency, async (story) => {
    const life = new Life({ urls, sdks, operator, patience, trace: job.trace ? new Trace() : undefined });
    const failure = await life.play(story);
    if (failure && life.trace) process.stderr.write([...life.trace.lines, failure.text, ""].join("\n"));
    onEnd(story, life.played, failure, life.exemptions);
  });

const seeds = new Map([
  ...job.seeds.map((seed) => [invent(seed), seed]),
  ...job.swift_seeds.map((seed) => [invent(seed, true), seed + " for Swift"]),
  ...job.stories.map((text) => [parse(text)]),
]);
const failed = [];
await playAll([...seeds.keys()], 1_000 * job.patience, (story, played, failure, exemptions) => {
  const seed = seeds.get(story);
  print({ result: { seed, story: format(played), failure, exemptions } });
  if (failure) failed.push({ seed, story: played, failure });
});

const end = Date.now() + 1_000 * job.shrink;
for (const [index, { seed, ...first }] of failed.entries()) {
  const failing = async (stories) => {
    const found = [];
    await playAll(stories, SHRINKING_PATIENCE_MS, (_, story, failure) => {
      if (failure?.kind === first.failure.kind) found.push({ story, failure });
    });
    return found;
  };
  const deadline = Date.now() + (end - Date.now()) / (failed.length - index);
  const { story, failure } = await shrink(first, failing, { deadline, count: concurrency });
  if (story !== first.story) print({ result: { seed, story: format(story), failure, isShrunk: true } });
}
// The timers of stopped clients would keep the process alive.
process.stdout.write("", () => process.exit(0));
