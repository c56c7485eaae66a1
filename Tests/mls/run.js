// Runs one suite under Deno or Node: run.js vectors FOLDER | rules | keys | groups | properties

import { readFile } from "node:fs/promises";
import process from "node:process";
import { runSuite } from "./suites.js";

const [suite, folder] = process.argv.slice(2);
const { passed, failures } = await runSuite(
  suite,
  async (name) => JSON.parse(await readFile(`${folder}/${name}`, "utf8")),
);
for (const failure of failures) console.error(failure);
console.log(`${passed} passed, ${failures.length} failed`);
process.exitCode = failures.length > 0 ? 1 : 0;
