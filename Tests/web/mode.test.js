// Whether a message leaves encrypted, for every combination of facts.

import assert from "node:assert/strict";
import { modeOf } from "../../Sources/Web/sdk/e2ee/core/mode.js";
import { combinations, table } from "./table.js";

const BOTH = [false, true], ENGINES = ["open", "missing", "failing"];
const ALL = combinations({
  needsConsent: BOTH,
  isEncrypted: BOTH,
  isAllowed: BOTH,
  startsNew: BOTH,
  engine: ENGINES,
  canStart: BOTH,
});
const UNDECIDED = { isEncrypted: false, isAllowed: false }, WANTED = { ...UNDECIDED, startsNew: true };

/** The facts that a row leaves out make no difference. The modes are those without and with `needsConsent`. */
const ROWS = {
  "an encrypted conversation stays so": [{ isEncrypted: true }, "encrypt", "encrypt"],
  "the account has chosen plaintext": [{ isEncrypted: false, isAllowed: true }, "plain", "plain"],
  "a new conversation starts encrypted": [{ ...WANTED, engine: "open", canStart: true }, "encrypt", "encrypt"],
  "the server denies that it can start": [{ ...WANTED, engine: "open", canStart: false }, "plain", "ask"],
  "the engine fails to load": [{ ...WANTED, engine: "failing" }, "wait", "wait"],
  "there is no engine": [{ ...WANTED, engine: "missing" }, "plain", "ask"],
  "the application starts no encryption": [{ ...UNDECIDED, startsNew: false }, "plain", "ask"],
};
const matches = (facts, given) => Object.entries(given).every(([name, value]) => facts[name] === value);

table("mode", ROWS, (given, withoutConsent, withConsent) => {
  for (const facts of ALL.filter((facts) => matches(facts, given))) {
    assert.equal(modeOf(facts), facts.needsConsent ? withConsent : withoutConsent, JSON.stringify(facts));
  }
});

Deno.test("mode: exactly one row covers each combination", () => {
  for (const facts of ALL) assert.equal(Object.values(ROWS).filter(([given]) => matches(facts, given)).length, 1);
});

Deno.test("mode: where consent is needed, nothing else produces plaintext", () => {
  for (const facts of ALL.filter(({ needsConsent, isAllowed }) => needsConsent && !isAllowed)) {
    assert.notEqual(modeOf(facts), "plain", JSON.stringify(facts));
  }
});
