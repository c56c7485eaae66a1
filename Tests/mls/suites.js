// Runs the tests in any runtime. Tests/process/encryption/test_mls.py calls this through run.js and through a page.

import { groupTests } from "./groups.js";
import { keyTests } from "./keys.js";
import { propertyTests } from "./properties.js";
import { ruleTests } from "./rules.js";
import { assert } from "./support.js";
import { vectors } from "./vectors.js";

function vectorTests(readVectors) {
  return Object.fromEntries(
    Object.entries(vectors).map(([name, checkEntry]) => [name, async () => {
      const entries = (await readVectors(`${name}.json`)).filter((entry) => (entry.cipher_suite ?? 1) === 1);
      assert(entries.length > 0, "the file has no entry for cipher suite 1");
      for (const entry of entries) await checkEntry(entry);
    }]),
  );
}

/** Returns the number of tests that passed, and a description of each failure. */
export async function runSuite(suite, readVectors) {
  const tests = {
    vectors: vectorTests(readVectors),
    rules: ruleTests,
    keys: keyTests,
    groups: groupTests,
    properties: propertyTests,
  };
  const report = { passed: 0, failures: [] };
  for (const [name, test] of Object.entries(tests[suite])) {
    try {
      await test();
      report.passed++;
    } catch (error) {
      report.failures.push(`${name}: ${error.message}\n${error.stack}`);
    }
  }
  return report;
}
