import assert from "node:assert/strict";
import { verdictOnMissed } from "../../Sources/Web/sdk/e2ee/core/entitlement.js";
import { founded, reduce } from "../../Sources/Web/sdk/e2ee/core/group-state.js";

const GROUP = founded(["ann", "bob", "cat"], 0);
const commit = (state, author, epoch, seq, decisions, more) =>
  reduce(state, "bob", { type: "commit", generation: 1, epoch, seq, author, decisions, ...more });
const withDeferred = (seq) => commit(GROUP, "ann", 2, seq, { admit: ["max"] }, { account: "new", isHeld: true });
const afterRestore = (state, seq) => reduce(state, "bob", { type: "restored", seq });

/** Whether the user is a member only once Bob accepts the held keys. */
const isDeferred = (state, user) => {
  assert.equal(state.members.has(user), false);
  return reduce(state, "bob", { type: "resolved", isAccepted: true }).members.has(user);
};

/** Whether Bob would give Max the key of a message, if the server claimed that Max has missed everything. */
function isGiven(state, sealedIn, waiting) {
  const range = { user_id: "max", joined_seq: 0, delivered_seq: 0 };
  const member = { range, admittedAt: state.members.get("max"), admittedIn: state.admittedIn.get("max") };
  const known = { inUse: { key: "key of max" }, firstIn: { generation: 1, epoch: 1 } };
  const verdict = verdictOnMissed({ seq: 5, sealedIn, waiting, isSealedHere: true }, { ...member, ...known });
  assert.notEqual(verdict, "ask");
  return verdict === "give";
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
  "a log without decisions": reduce(founded(["bob", "max"], 0), "bob", {
    type: "entered",
    generation: 1,
    epoch: 4,
    leafLinks: [],
  }),
  "a false seq of the commit": commit(GROUP, "ann", 4, 0, { admit: ["max"] }),
};
for (const [lie, state] of Object.entries(EARLY_ADMISSIONS)) {
  Deno.test(`${lie} gives a newcomer no earlier message`, () => {
    assert.equal(isGiven(state, { generation: 1, epoch: 3 }), false);
    assert.equal(isGiven(state, undefined), false, "only the server names the generation of a shared key");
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
  const departed = (state, seq) => reduce(state, "bob", { type: "departed", user_ids: ["max"], wasRemoved: true, seq });
  assert.equal(isDeferred(departed(withDeferred(10), 9), "max"), true);
  assert.equal(isDeferred(departed(withDeferred(10), 11), "max"), false);
  assert.equal(isDeferred(departed(afterRestore(withDeferred(10), 5), 6), "max"), false);
});
