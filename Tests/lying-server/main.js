// Runs one job of the lying-server test. Tests/process/encryption/lying_server.py writes the job to standard input,
// as JSON: { url, bundle, sources, documents, concurrency, honest, sweeps, match, lies, scenarios, seeds, stories, encryption,
// shrinks }.
// Each run prints one line of JSON.

import fs from "node:fs";
import process from "node:process";
import { json } from "node:stream/consumers";
import { pathToFileURL } from "node:url";
import { runStory } from "./adversaries/run.js";
import { storyOf } from "./adversaries/story.js";
import { Conversation } from "./conversation.js";
import { API } from "./fields.js";
import { replaceGlobals } from "./globals.js";
import { Liar } from "./liar.js";
import { SCENARIOS } from "./scenarios.js";
import { Survey } from "./survey.js";
import { World } from "./world.js";

const job = await json(process.stdin);
const load = (folder, file) => import(pathToFileURL(`${folder}/${file}`));
const print = (record) => console.log(JSON.stringify(record));

/** The code with which the test itself reads and forges. It comes from the sources, and has no planted bug. */
async function loadTools() {
  const files = [
    "base/ciphers",
    "base/encoding",
    "base/signatures",
    "groups/decisions",
    "groups/roster",
    "identity/codes",
    "identity/standby",
    "identity/succession",
    "messages/key-blocks",
  ]
    .map((file) => "sdk/e2ee/" + file).concat(
      ["framing", "group", "key-package", "labeled", "proposals", "transition"].map((file) => "mls/" + file),
    );
  const modules = await Promise.all(files.map((file) => load(job.sources, file + ".js")));
  return Object.assign({ mls: await load(job.sources, "mls/mls.js") }, ...modules);
}

replaceGlobals();
// The SDK imports this when it connects. Reading the file would not stop a run's clock.
await load(job.bundle, "martlet-mls.js");
const setup = {
  url: job.url,
  sdk: await load(job.bundle, "martlet.js"),
  api: new API(job.documents, fs.readFileSync(job.sources + "/sdk/martlet-types.d.ts", "utf8")),
  tools: await loadTools(),
};

async function runHonestly(survey) {
  const failures = await new World(setup).play(async (world) => {
    const conversation = new Conversation(world, {});
    world.onStatement = (device, site, statement) => survey.note(device, world.step, site, statement);
    await conversation.play();
    world.onStatement = () => {};
    await conversation.checkFlawless();
    await conversation.recover();
  });
  const { targets, unmetSites, unmetObjects } = survey;
  print({ honest: true, failures, targets: targets.length, unmet: [...unmetSites, ...unmetObjects] });
  return !failures.length;
}

async function runLie(lie, seed) {
  const liar = new Liar(lie), setbacks = [];
  const failures = await new World(setup).play(async (world) => {
    const conversation = liar.conversation = new Conversation(world, { [liar.victim]: liar });
    await conversation.play();
    setbacks.push(...conversation.setbacks.map(({ step, error }) => `${step} (${error.code ?? error.message})`));
    await conversation.recover();
  });
  print({ seed, lie, told: liar.told, setbacks, failures });
}

async function runScenario(scenario) {
  const failures = await new World(setup).play(async (world) => {
    if (!SCENARIOS[scenario]) throw new Error("there is no such scenario; there are: " + Object.keys(SCENARIOS));
    const { error } = await world.attempt(() => SCENARIOS[scenario](world), 600_000);
    if (error) world.fail("scenario", `${error.code ?? ""} ${error.stack}`);
  });
  print({ scenario, failures });
}

const names = job.scenarios.flatMap((name) => name === "all" ? Object.keys(SCENARIOS) : name);
const runs = [...names.map((name) => () => runScenario(name)), ...job.lies.map((lie) => () => runLie(lie))];
const stories = [...job.seeds.map((seed) => [storyOf(seed, setup.api), seed]), ...job.stories.map((story) => [story])];
for (const [story, seed] of stories) runs.push(async () => print({ seed, ...await runStory(setup, story, job) }));
const survey = new Survey(setup.api);
if ((job.honest || job.sweeps.length) && await runHonestly(survey)) {
  const targets = survey.targets.filter((target) => new RegExp(job.match).test(target));
  for (const seed of job.sweeps) runs.push(...targets.map((target) => () => runLie(survey.lie(seed, target), seed)));
}
await Promise.all(Array.from({ length: job.concurrency }, async () => {
  while (runs.length) await runs.shift()();
}));
// Clients that a lie has left hanging would keep the process alive.
process.stdout.write("", () => process.exit(0));
