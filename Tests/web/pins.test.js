// Which account key counts as a contact's, and when the user is told.

import assert from "node:assert/strict";
import {
  nextPin,
  pinUnder,
  putInUse,
  shownKey,
  standingOf,
  standingToDecide,
} from "../../Sources/Web/sdk/e2ee/core/pins.js";
import { assertFields, numbered, pure, table } from "./table.js";

const met = (key, now = 0) => ({ type: "met", key, now }), listed = (key, now = 0) => ({ type: "listed", key, now });
const acknowledged = (key) => ({ type: "acknowledged", key }), CONTRADICTED = { type: "contradicted" };
const verified = (key, at = 10) => ({ type: "decided", verification: { key, isVerified: true, at } });
const accepted = (key, at = 20) => ({ type: "decided", verification: { key, isVerified: false, at } });
const elsewhere = ({ verification } = {}) => ({ type: "synchronized", verification, account: "own" });
const pinAfter = (events) => events.reduce((pin, event) => pure(nextPin)(pin, event), undefined);

const CHANGED = [met("A"), listed("B")], HELD = [verified("A"), listed("B")];

/** Such as "B verified", or "held for B" if nothing may be encrypted. */
function outcome(pin) {
  if (pin.offered) return "held for " + pin.offered;
  return pin.key + (pin.isVerified ? " verified" : "") + (pin.isUnconfirmed ? " unconfirmed" : "");
}

table("pin", {
  "the first key needs no notice": [[listed("A")], "A"],
  "a key that is only met replaces nothing": [[met("A"), met("B")], "A"],
  "the same key changes nothing": [[verified("A"), listed("A")], "A verified"],
  "an unverified contact's new key counts at once": [CHANGED, "B unconfirmed"],
  "its notice is acknowledged": [[...CHANGED, acknowledged("B")], "B"],
  "acknowledging one key does not cover the next": [[...CHANGED, listed("C"), acknowledged("B")], "C unconfirmed"],
  "a verified contact's new key is held": [HELD, "held for B"],
  "acknowledging does not accept it": [[...HELD, acknowledged("A"), acknowledged("B")], "held for B"],
  "neither does a further key": [[...HELD, listed("C")], "held for C"],
  "the directory cannot take the change back": [[...HELD, listed("A")], "held for A"],
  "accepting is not verifying": [[...HELD, accepted("B")], "B"],
  "the new key is verified": [[...HELD, verified("B", 20)], "B verified"],
  "a replaced key does not return by itself": [[...CHANGED, listed("A")], "held for A"],
  "nor after several changes": [[...CHANGED, listed("C"), listed("A")], "held for A"],
  "nor after a decision": [[...HELD, accepted("B"), listed("A")], "held for A"],
  "nor does one that was only held": [[...HELD, listed("C"), accepted("C"), listed("B")], "held for B"],
  "the user can bring it back": [[...CHANGED, listed("A"), accepted("A"), listed("A")], "A"],
  "an unverified contact goes on when the replay ends": [[...CHANGED, listed("A"), listed("B")], "B unconfirmed"],
  "a message under another key ends a verification": [[verified("A"), CONTRADICTED], "held for A"],
  "it keeps a held key": [[...HELD, CONTRADICTED], "held for B"],
  "it does not stop an unverified contact": [[met("A"), CONTRADICTED], "A"],
  "a verification follows the account": [[elsewhere(verified("A")), listed("B")], "held for B"],
  "so does an acceptance": [
    [...HELD, elsewhere({ verification: { ...accepted("B").verification, earlier: ["A"] } })],
    "B",
  ],
  "unless its device never saw the verified key": [[...HELD, elsewhere(accepted("B"))], "held for B"],
  "an earlier decision is not replayed": [[...HELD, accepted("B"), elsewhere(verified("A"))], "B"],
  "nor is the same one": [[...HELD, elsewhere(verified("A"))], "held for B"],
  "nor across a change": [[accepted("A"), listed("B"), elsewhere(verified("A", 10))], "B unconfirmed"],
  "a late verification of the old key holds the new one": [[...CHANGED, elsewhere(verified("A"))], "held for B"],
  "a late acceptance does not restore the old key": [[...CHANGED, elsewhere(accepted("A"))], "B unconfirmed"],
  "nor does a verification from before it": [[...CHANGED, listed("A"), elsewhere(verified("A"))], "held for A"],
  "a verification from before the pinned key holds that": [[met("B", 15), elsewhere(verified("A"))], "held for B"],
  "also after its key was listed": [[met("B", 15), listed("A", 16), elsewhere(verified("A"))], "held for A"],
  "unless its device had seen both keys": [
    [met("B", 15), listed("A", 16), elsewhere({ verification: { ...verified("A").verification, earlier: ["B"] } })],
    "A verified",
  ],
  "but not of the only key seen": [[met("A", 15), elsewhere(verified("A"))], "A verified"],
  "a withheld archive removes nothing": [[verified("A"), elsewhere()], "A verified"],
}, (events, expected) => assert.equal(outcome(pinAfter(events)), expected));

table("pin after the user's secret is replaced", {
  "an own decision holds": [[...HELD, accepted("B")], "B"],
  "so does a verification of the pinned key": [[met("A"), elsewhere(verified("A"))], "A verified"],
  "a key that was accepted elsewhere is held": [[...HELD, elsewhere(accepted("B"))], "held for B"],
  "so is one whose verification was taken back": [[verified("A"), elsewhere(accepted("A")), listed("B")], "held for B"],
}, (events, expected) => assert.equal(outcome(pinUnder(pinAfter(events), "next")), expected));

Deno.test("pin: no event but the user's decision makes a key verified, or replaces a verified one", () => {
  const moves = [..."ABC"].flatMap((key) => [met(key), listed(key), acknowledged(key)]).concat(
    CONTRADICTED,
    elsewhere(),
  );
  const explore = (pin, isVerified, depth) => {
    assert.equal(!!pin.isVerified, isVerified);
    assert.ok(pin.key === "A" || !isVerified);
    for (const event of depth ? moves : []) {
      const next = nextPin(pin, event);
      assert.ok(next.key === pin.key || next.isUnconfirmed, "a change needs a notice");
      assert.ok(!pin.former?.includes(next.key), "a replaced key has returned");
      explore(next, isVerified, depth - 1);
    }
  };
  explore(pinAfter([met("A")]), false, 4);
  explore(pinAfter([verified("A")]), true, 4);
});

Deno.test("pin: a flood of keys leaves it small", () => {
  assert.ok(pinAfter(numbered("key", 200).map(listed)).former.length <= 32);
});

table("standing", {
  "without a pin": [[], "A", undefined, "unknown"],
  "the pinned key": [CHANGED, "B", "A", "current"],
  "a key that was never listed": [CHANGED, "C", "C", "unknown"],
  "a verified contact's new key": [HELD, "B", "A", "held"],
  "the verified key meanwhile": [HELD, "A", "A", "current"],
  "the old key, before the conversation reaches the change": [CHANGED, "A", "A", "former"],
  "the old key after that": [CHANGED, "A", "B", "retired"],
  "the old key in a new conversation": [CHANGED, "A", undefined, "retired"],
  "the old key once the user knows of the change": [[...CHANGED, acknowledged("B")], "A", "A", "retired"],
  "the old key when the directory replays it": [[...CHANGED, listed("A")], "A", "B", "retired"],
}, (events, key, used, expected) => assert.equal(standingOf(pinAfter(events), key, used && { key: used }), expected));

table("standing to decide", {
  "a verified key": [[verified("A")], {}, "current"],
  "until the conversation reaches its held successor": [HELD, {}, "current"],
  "not after that": [HELD, { offered: "B" }, "retired"],
  "nor if the directory goes back to it": [[...HELD, listed("A")], { offered: "A" }, "retired"],
  "unless the user verifies it again": [[...HELD, verified("A", 20)], { offered: "B" }, "current"],
}, (events, inUse, expected) => {
  assert.equal(standingToDecide("current", pinAfter(events), { key: "A", ...inUse }), expected);
});

table("shown key", {
  "a verified key": [[verified("A")], "A", ["A", true, false]],
  "the directory hides it": [[verified("A")], undefined, ["A", true, false]],
  "the directory has another": [[verified("A")], "B", ["B", false, true]],
  "a lookup does not hide the key that reads": [[met("A")], "B", ["A", false, false]],
  "a held key": [HELD, undefined, ["B", false, true]],
  "the directory has gone back": [HELD, "A", ["A", false, true]],
  "a contradicted key": [[verified("A"), CONTRADICTED], "A", ["A", false, true]],
}, (events, listedKey, [key, verified, changed]) => {
  assert.deepEqual(pure(shownKey)(pinAfter(events), listedKey), { key, verified, changed });
});

const NEXT = { generation: 1, epoch: 5 }, USES_A = { key: "A" }, TOLD_OF_B = { key: "A", offered: "B" };

table("key in use", {
  "a first key": [undefined, [met("A")], false, { key: "A", since: undefined }],
  "the same key": [USES_A, [met("A")], false, USES_A],
  "a change": [USES_A, CHANGED, true, { key: "B", since: NEXT, isChanged: true }],
  "a change is told once": [{ key: "B", since: NEXT }, CHANGED, false, { key: "B", since: NEXT }],
  "a change that was acknowledged in another chat": [USES_A, [...CHANGED, acknowledged("B")], true, { since: NEXT }],
  "a change that another device has decided": [USES_A, [met("A"), elsewhere(accepted("B"))], true, { since: NEXT }],
  "a new chat before the acknowledgement": [undefined, CHANGED, true, { key: "B", since: NEXT }],
  "a new chat after it": [undefined, [...CHANGED, acknowledged("B")], false, { key: "B", since: NEXT }],
  "a held key is told, and not used": [USES_A, HELD, true, TOLD_OF_B],
  "also in a new chat": [undefined, HELD, true, TOLD_OF_B],
  "a held key is told once": [TOLD_OF_B, HELD, false, TOLD_OF_B],
  "accepting it needs no second notice": [TOLD_OF_B, [...HELD, accepted("B")], false, { key: "B", since: NEXT }],
  "accepting another one does": [TOLD_OF_B, [...HELD, accepted("C")], true, { key: "C", isChanged: true }],
}, (before, events, isNews, expected) => {
  const result = pure(putInUse)(before, pinAfter(events), NEXT);
  assert.equal(result.isNews, isNews);
  assertFields(result.inUse, expected);
});
