// Which earlier messages Max may be given the keys of.

import assert from "node:assert/strict";
import {
  HISTORY_MAX,
  historyAllowed,
  historySeqs,
  verdictOnHistory,
  verdictOnMissed,
} from "../../Sources/Web/sdk/e2ee/core/entitlement.js";
import { combinations, pure, table } from "./table.js";

const epoch = (epoch, generation = 1) => ({ generation, epoch });
const newKeySince = (since) => ({ inUse: { key: "new", since, isChanged: true } });

/** This device has been in the group since epoch 2, and saw Max admitted at seq 1,000, in epoch 4. */
const max = ({ range, ...known } = {}) => ({
  range: { user_id: "max", first_seq: 1, joined_seq: 1_000, delivered_seq: 0, ...range },
  admittedAt: 1_000,
  admittedIn: epoch(4),
  inUse: { key: "first" },
  firstIn: epoch(2),
  ...known,
});
const MESSAGE = { seq: 1_100, sealedIn: epoch(6), isSealedHere: true, isWitnessed: true, isNamed: true };
const DELIVERED = { range: { delivered_seq: 1_100 } };
const ANN = { admittedIn: epoch(1), inUse: { key: "ann" } };

table("missed message", {
  "it was meant for this key": [{}, {}, "give"],
  "it is from before the admission": [{ seq: 1_000 }, { range: { joined_seq: 0 } }, "keep"],
  "its epoch is, whatever its seq": [{ sealedIn: epoch(3) }, {}, "keep"],
  "its epoch is the admission's": [{ sealedIn: epoch(4) }, {}, "give"],
  "its epoch is unknown": [{ sealedIn: undefined }, {}, "keep"],
  "its sender knew that Max was waiting": [{ sealedIn: epoch(3), waiting: ["max"] }, {}, "give"],
  "somebody else was waiting": [{ sealedIn: epoch(3), waiting: ["eve"] }, {}, "keep"],
  "Max has lost its key": [{}, DELIVERED, "give"],
  "he had received it with earlier keys": [{}, { ...DELIVERED, ...newKeySince(epoch(7)) }, "keep"],
  "a later device cannot tell": [{ isSealedHere: false }, { ...DELIVERED, firstIn: epoch(7) }, "leave"],
  "nor whether he still waits": [{ isSealedHere: false, waiting: ["max"] }, DELIVERED, "again"],
  "the key has changed since": [{}, newKeySince(epoch(7)), "ask"],
  "the key has changed in a later generation": [{}, newKeySince(epoch(1, 2)), "ask"],
  "the key has changed while Max was waiting": [{ waiting: ["max"] }, newKeySince(epoch(7)), "ask"],
  "it was meant for the changed key": [{}, newKeySince(epoch(6)), "give"],
  "it is from before this device's time": [{}, { firstIn: epoch(7) }, "ask"],
  "another device has sent it": [{ isSealedHere: false }, {}, "again"],
  "this device has it only from the archive": [{ isSealedHere: false, isWitnessed: false }, {}, "ask"],
  "and Max has asked for others": [{ isSealedHere: false, isNamed: false }, {}, "keep"],
  "the archive says that Max was waiting": [{ isSealedHere: false, waiting: ["max"] }, {}, "give"],
  "but his key has changed": [{ isSealedHere: false, waiting: ["max"] }, newKeySince(epoch(7)), "ask"],
  "before the message": [{ isSealedHere: false, waiting: ["max"] }, newKeySince(epoch(1)), "ask"],
  "a direct conversation needs no admission": [{ sealedIn: epoch(3) }, { admittedIn: undefined }, "give"],
  "there, an unknown epoch needs agreement": [{ sealedIn: undefined }, { admittedIn: undefined }, "ask"],
}, (message, known, verdict) => assert.equal(pure(verdictOnMissed)({ ...MESSAGE, ...message }, max(known)), verdict));

Deno.test("no claim of the server gets a changed key anything without agreement", () => {
  const seqs = [0, 1, 999, 1_000, 1_100, 2 ** 40], ranges = { first_seq: seqs, joined_seq: seqs, delivered_seq: seqs };
  for (const { seq, admittedAt, ...range } of combinations({ ...ranges, seq: seqs, admittedAt: seqs })) {
    const member = max({ range, admittedAt, ...newKeySince(epoch(7)) });
    assert.notEqual(verdictOnMissed({ ...MESSAGE, seq, waiting: ["max"] }, member), "give");
    assert.notEqual(verdictOnHistory(epoch(3), { ...member, admitter: ANN }, 100), "give");
  }
});

const ALL = Number.MAX_SAFE_INTEGER, LATE = { admittedAt: 50_000, range: { joined_seq: 50_000 } };

table("the seqs of history", {
  "all of it": [{}, ALL, Infinity, [999, 1]],
  "the last 100": [{ range: { first_seq: 900 } }, 100, Infinity, [999, 900]],
  "no more than the setting, with 50 for the time until admission": [{}, 100, Infinity, [999, 850]],
  "nothing after the admission": [{ range: { joined_seq: 5_000 } }, ALL, Infinity, [1_000, 1]],
  "an older part": [{}, ALL, 500, [499, 1]],
  "one request is limited": [LATE, ALL, Infinity, [49_999, 50_000 - HISTORY_MAX]],
  "a part beyond the setting": [{}, 100, 500, undefined],
  "a false date of joining": [{ range: { joined_seq: 500 } }, 100, Infinity, undefined],
  "the server shows none either": [{ range: { first_seq: 1_000 } }, 0, Infinity, undefined],
}, (known, allowed, before, expected) => {
  const [newest, oldest] = pure(historySeqs)(max(known), allowed, before);
  assert.deepEqual(newest < oldest ? undefined : [newest, oldest], expected);
});

const sponsored = (account) => ({ admittedIn: { ...epoch(4), account }, admitter: undefined });

table("a message of the history", {
  "goes to somebody whose admitter could read it": [{}, epoch(3), "give"],
  "not under a changed key": [newKeySince(epoch(3)), epoch(3), "ask"],
  "or one that is newer than the admission": [{ inUse: { key: "new", since: epoch(5) } }, epoch(3), "ask"],
  "not if this device did not see the admission": [{ firstIn: epoch(4) }, epoch(3), "ask"],
  "or only the server dates it": [{ admittedIn: undefined }, epoch(3), "ask"],
  "not if the admitter has new keys since": [{ admitter: { ...ANN, ...newKeySince(epoch(4)) } }, epoch(3), "ask"],
  "or came later": [{ admitter: { ...ANN, admittedIn: epoch(4) } }, epoch(3), "ask"],
  "or had another key": [{ admittedIn: { ...epoch(4), account: "made up" } }, epoch(3), "ask"],
  "or is unknown": [{ admitter: {} }, epoch(3), "ask"],
  "not from the archive": [{}, undefined, "ask"],
  "unless this user has admitted them": [sponsored("own"), undefined, "give"],
  "with the present key": [sponsored("earlier"), undefined, "ask"],
}, (known, witnessedIn, verdict) => {
  const member = max({ admittedIn: { ...epoch(4), account: "ann" }, admitter: ANN, ...known });
  assert.equal(pure(verdictOnHistory)(witnessedIn, member, ALL, "own"), verdict);
  assert.equal(verdictOnHistory(witnessedIn, member, 0, "own"), "ask", "only the server says that there is history");
});

table("history setting", {
  "missing": [undefined, 0],
  "none": [{ history: "none", history_last: 5 }, 0],
  "all": [{ history: "all" }, ALL],
  "the last 25": [{ history: "last", history_last: 25 }, 25],
  "no number": [{ history: "last" }, 0],
  "a negative number": [{ history: "last", history_last: -1 }, 0],
  "a string": [{ history: "last", history_last: "25" }, 0],
  "infinity": [{ history: "last", history_last: Infinity }, 0],
}, (settings, allowed) => assert.equal(historyAllowed(settings), allowed));
