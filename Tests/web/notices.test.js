// Security notices stay until the user acknowledges them.

import assert from "node:assert/strict";
import { acknowledged, rewound, shown, withNotice } from "../../Sources/Web/sdk/e2ee/core/notices.js";
import { numbered, pure, table } from "./table.js";

const notice = (kind, user, pending, seq = 10) => ({ kind, user_ids: [user], keys: [[user, "key"]], seq, pending });
const listOf = (notices) => notices.reduce((list, each) => withNotice(list, each), []);
const BOB = notice("keys_changed", "bob", true), USERS = numbered("user", 500);

table("notices outlast a flood", {
  "of acknowledged ones": ["keys_changed", undefined],
  "of their own kind": ["keys_changed", true],
  "of another kind": ["readers_added", true],
}, (kind, isPending) => {
  const notices = listOf([BOB, ...USERS.map((user) => notice(kind, user, isPending))]);
  const named = notices.filter(({ pending }) => pending).flatMap(({ user_ids }) => user_ids);
  assert.deepEqual(named, ["bob", ...isPending ? USERS : []]);
  assert.deepEqual([notices[0], notices.at(-1).id], [{ ...BOB, id: 1 }, 501]);
  assert.ok(notices.length <= 100 && notices.every(({ keys }) => keys.length <= 100));
  pure(withNotice)(notices, BOB);
});

Deno.test("notices: acknowledging ends only the chosen ones, and keeps them in the chat", () => {
  const before = listOf([BOB, notice("keys_changed", "cat", true)]), after = acknowledged(before, ({ id }) => id === 2);
  assert.deepEqual([before, after].map((list) => list.map(({ pending }) => !!pending)), [[true, true], [true, false]]);
});

table("notices after a restore to seq 5", {
  "a pending one moves to the end": [BOB, [[5, true]]],
  "so does a pending addition": [notice("readers_added", "max", true), [[5, true]]],
  "so does an acknowledged change of keys": [notice("keys_changed", "bob"), [[5, undefined]]],
  "an undone addition goes": [notice("readers_added", "max"), []],
  "an earlier addition stays": [notice("readers_added", "max", undefined, 5), [[5, undefined]]],
  "an earlier one keeps its place": [{ ...BOB, seq: 3 }, [[3, true]]],
}, (each, expected) => assert.deepEqual(pure(rewound)([each], 5).map(({ seq, pending }) => [seq, pending]), expected));

Deno.test("notices: applications get no keys", () => {
  const expected = { kind: "keys_changed", user_ids: ["bob"], seq: 10 };
  assert.deepEqual([shown(BOB), shown({ ...BOB, pending: undefined })], [{ ...expected, pending: true }, expected]);
});

Deno.test("notices: a user's keys have one pending notice, at the latest place", () => {
  const changed = (seq, user) => ({
    kind: "keys_changed",
    user_ids: [user],
    keys: [[user, "k" + seq]],
    seq,
    pending: true,
  });
  const notices = [changed(2, "cat"), changed(5, "dan"), changed(8, "cat")].reduce(withNotice, []);
  assert.deepEqual(notices.map(({ seq, keys }) => [seq, keys.length]), [[5, 1], [8, 2]]);
});
