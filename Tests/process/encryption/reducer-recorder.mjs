// Loaded by reducers.py before a harness. Writes each distinct call of the reducer as a line, in the vectors' format.

import { hash } from "node:crypto";
import fs from "node:fs";
import { inSpecifiedForm } from "../../web/vectors/files.js";

const file = fs.openSync(new URL(import.meta.url).searchParams.get("file"), "a");
const recorded = new Set();

globalThis.recordReduction = (call) => {
  const line = JSON.stringify(inSpecifiedForm(call)), digest = hash("sha256", line);
  if (!recorded.has(digest)) fs.writeSync(file, line + "\n");
  recorded.add(digest);
};
