// Runs one job of the life test for Tests/process/encryption/life.py. Both sides write lines of JSON.
// In: the job { urls, sdk, swift, seeds, swift_seeds, stories, concurrency, patience, shrink, trace },
// then { id, value }.
// Out: { result } for each life, and { id, call, values } for what the cluster's operator must do.

import process from "node:process";
import readline from "node:readline";
import { pathToFileURL } from "node:url";
import { parseUses } from "./exemptions.js";
import { leniency } from "./leniency.js";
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
const sdk = await import(pathToFileURL(job.sdk + "/martlet.js"));
const operator = new Operator(call, urls);

/** The text after the "|" of each fixed story, which says how often it uses the exemptions. */
const counts = new Map();

function parseStory(text) {
  const [steps, uses] = text.split("|"), story = parse(steps);
  if (uses !== undefined) counts.set(story, uses);
  return story;
}

/** Calls `onEnd` with each story, its life, and the failure if there was one. */
const playAll = (stories, patience, onEnd) =>
  operator.playAll(stories, concurrency, async (story) => {
    const trace = job.trace ? new Trace() : undefined;
    const life = new Life({ urls, sdk, swiftKit: job.swift, operator, patience, trace });
    const failure = await life.play(story, counts.has(story) ? parseUses(counts.get(story)) : undefined);
    if (failure && life.trace) process.stderr.write([...life.trace.lines, failure.text, ""].join("\n"));
    onEnd(story, life, failure);
  });

const seeds = new Map([
  ...job.seeds.map((seed) => [invent(seed), seed]),
  ...job.swift_seeds.map((seed) => [invent(seed, true), seed + " for Swift"]),
  ...job.stories.map((text) => [parseStory(text)]),
]);
const failed = [];
await playAll([...seeds.keys()], 1_000 * job.patience, (story, { played, exemptions, model }, failure) => {
  const seed = seeds.get(story), text = counts.has(story) ? `${format(story)} |${counts.get(story)}` : format(played);
  print({ result: { seed, story: text, failure, exemptions, leniency: leniency(model) } });
  // A shorter story would have other counts.
  if (failure && !["exemptions", "story"].includes(failure.kind)) failed.push({ seed, story: played, failure });
});

const end = Date.now() + 1_000 * job.shrink;
for (const [index, { seed, ...first }] of failed.entries()) {
  const failing = async (stories) => {
    const found = [];
    await playAll(stories, SHRINKING_PATIENCE_MS, (_, { played }, failure) => {
      if (failure?.kind === first.failure.kind) found.push({ story: played, failure });
    });
    return found;
  };
  const deadline = Date.now() + (end - Date.now()) / (failed.length - index);
  const { story, failure } = await shrink(first, failing, { deadline, count: concurrency });
  if (story !== first.story) print({ result: { seed, story: format(story), failure, isShrunk: true } });
}
// The timers of stopped clients would keep the process alive.
process.stdout.write("", () => process.exit(0));
