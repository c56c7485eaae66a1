// Fuzzes the MLS client for tools/fuzz: fuzz.js CORPUS SECONDS [INPUT...]
// An input that reaches a new outcome is mutated further. A failing one is saved in the corpus. Prints one JSON line.

import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import process from "node:process";
import { concat, hex } from "../../Sources/Web/mls/bytes.js";
import { randomInput, runInput } from "./fuzz-target.js";
import { generator } from "./support.js";

const [corpus, seconds, ...named] = process.argv.slice(2);
const saved = existsSync(corpus) ? readdirSync(corpus).map((name) => `${corpus}/${name}`) : [];
const queue = (named.length > 0 ? named : saved).map((path) => new Uint8Array(readFileSync(path)));
const deadline = named.length > 0 ? 0 : Date.now() + 1000 * Number(seconds);
const random = generator(Date.now() % 2 ** 31);
const outcomes = new Map();
const report = { target: "mls", executions: 0, coverage: 0, found: [], exit: 0 };

function nextInput() {
  const fresh = randomInput(random);
  if (outcomes.size === 0 || random.below(2)) return fresh;
  return concat(random.pick([...outcomes.values()]).subarray(0, 61), fresh.subarray(1, 5));
}

while (report.exit === 0 && (queue.length > 0 || Date.now() < deadline)) {
  const input = queue.pop() ?? nextInput();
  report.executions++;
  try {
    const outcome = await runInput(input);
    if (!outcomes.has(outcome)) outcomes.set(outcome, input);
  } catch (error) {
    console.error(error);
    const name = `crash-${hex(input).slice(0, 200)}`;
    mkdirSync(corpus, { recursive: true });
    writeFileSync(`${corpus}/${name}`, input);
    report.found.push(name);
    report.exit = 1;
  }
}
console.log(JSON.stringify({ ...report, coverage: outcomes.size }));
process.exitCode = report.exit;
