// The named scenarios: attacks that take more than one altered field. Each file in scenarios/ covers one rule, and
// exports functions that get a `World`. Properties 1 to 3 are checked in all of them.

import fs from "node:fs";

const folder = new URL("scenarios/", import.meta.url);
const modules = await Promise.all(fs.readdirSync(folder).sort().map((file) => import(new URL(file, folder))));

export const SCENARIOS = Object.assign({}, ...modules);
