import assert from "node:assert/strict";
import {
  afterCommit,
  afterDeparture,
  afterRestore,
  founded,
  inEpoch,
  isDeferred,
} from "../../Sources/Web/sdk/e2ee/core/group-state.js";
import { wasMissed } from "../../Sources/Web/sdk/e2ee/core/entitlement.js";

const GROUP = founded(["ann", "bob", "cat"], 0);
const commit = (state, author, epoch, seq, decisions, more) =>
  afterCommit(state, "bob", { generation: 1, epoch, seq, author, decisions, ...more });
const withDeferred = (seq) => commit(GROUP, "ann", 2, seq, { admit: ["max"] }, { awaitedKey: "new" });

/** Whether Bob would give Max the key of a message, if the server claimed that Max has missed everything. */
function isGiven(state, key, waiting) {
  const range = { user_id: "max", joined_seq: 0, delivered_seq: 0 };
  const member = { range, admittedAt: state.members.get("max"), admittedIn: state.admittedIn.get("max"), received: [] };
  return wasMissed({ seq: 5, message_id: "00000000-0000-8000-8000-000000000005" }, { key, waiting }, member);
}

const EARLY_ADMISSIONS = {
  "a false restore": afterRestore(commit(GROUP, "ann", 4, 10, { admit: ["max"] }), 0),
  "an invite in a false epoch": commit(
    commit(GROUP, undefined, 2, 0, undefined, { invited: { user: "max", key: "link" }, isEpochClaimed: true }),
    "ann",
    4,
    0,
    { keep: ["max"] },
  ),
  "a log without decisions": inEpoch(founded(["bob", "max"], 0), { generation: 1, epoch: 4 }),
  "a false seq of the commit": commit(GROUP, "ann", 4, 0, { admit: ["max"] }),
};
for (const [lie, state] of Object.entries(EARLY_ADMISSIONS)) {
  Deno.test(`${lie} gives a newcomer no earlier message`, () => {
    assert.equal(isGiven(state, { generation: 1, epoch: 3 }), false);
    assert.equal(isGiven(state, { generation: 9 }), false, "only the server names the generation of a shared key");
    assert.equal(isGiven(state, { generation: 1, epoch: 3 }, ["max"]), true);
    assert.equal(isGiven(state, { generation: 1, epoch: 4 }), true);
    assert.equal(isGiven(state, { generation: 2, epoch: 1 }), true);
  });
}

Deno.test("a removal overrides a deferred admission, whatever seq it is given", () => {
  assert.equal(isDeferred(withDeferred(10), "max"), true);
  assert.equal(isDeferred(commit(withDeferred(10), "cat", 3, 1, { remove: ["max"] }), "max"), false);
});

Deno.test("a departure overrides only an earlier deferred admission", () => {
  const departed = (state, seq) => afterDeparture(state, { user_ids: ["max"], wasRemoved: true, seq });
  assert.equal(isDeferred(departed(withDeferred(10), 9), "max"), true);
  assert.equal(isDeferred(departed(withDeferred(10), 11), "max"), false);
  assert.equal(isDeferred(departed(afterRestore(withDeferred(10), 5), 6), "max"), false);
});
