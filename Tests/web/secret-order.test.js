// Which of the account's secrets a device uses, and which archive keys it stores under each.

import assert from "node:assert/strict";
import {
  isFormer,
  keysForNext,
  mayPublish,
  needsRepair,
  nextSecrets,
  NO_SECRETS,
  offeredSecret,
  openingKeys,
  planSuccession,
  sealableKeys,
  seeksSuccessor,
  standingOf,
  usable,
} from "../../Sources/Web/sdk/e2ee/core/secrets.js";
import { Random, seeds } from "./random.js";
import { numbered, pure, table } from "./table.js";

/** The secret "A" has the account key "A" and the archive key "a". */
const secret = (name) => ({ bytes: new Uint8Array(0), account: name, archive: name.toLowerCase() });
const SUCCESSION = { parcels: [], revoked: [] };

const made = (name, replacing, succession) => ({ type: "made", next: { secret: secret(name), replacing, succession } });
const PUBLISHED = { type: "published" }, CONFIRMED = { type: "confirmed" };
const EXPOSED = { type: "exposed" }, REFUSED = { type: "refused" };
const own = (name, replacing) => [made(name, replacing), PUBLISHED];
const listed = (name) => ({ type: "listed", listed: name });
const entered = (name, listed = name, more = {}) => ({ type: "entered", secret: secret(name), listed, ...more });
const handedDown = (names, listed = names.at(-1)) => ({
  type: "succeeded",
  chain: [...names].map((name) => ({ secret: secret(name), revoked: [] })),
  hasFarewell: false,
  listed,
});
const farewell = (listed) => ({ ...handedDown("", listed), hasFarewell: true });
const backup = (keys) => ({ type: "backup", keys: [...keys] });

const step = pure(nextSecrets);
/** The device has made "A" itself. */
const after = (events) => [...own("A"), ...events].flat().reduce((state, event) => step(state, event), NO_SECRETS);

table("the secret in use", {
  "is the first one": [[], "A"],
  "stays until the server lists the next": [[made("B", "A")], "A"],
  "stays if the server refuses the next": [[made("B", "A"), REFUSED, PUBLISHED], "A"],
  "is the next one then": [own("B", "A"), "B"],
  "stays if the server only lists another key": [[listed("X"), handedDown("", "X")], "A"],
  "is none once its replacement is proven": [[farewell("X")], undefined],
  "is none while a successor waits": [[handedDown("B")], undefined],
  "is the successor once that is confirmed": [[handedDown("BC"), CONFIRMED], "C"],
  "is the successor once that is entered": [[handedDown("B"), entered("B")], "B"],
  "is no successor that the server does not list": [[handedDown("B", "X"), CONFIRMED], undefined],
  "is no successor that the server has since replaced": [[handedDown("B"), handedDown("", "X"), CONFIRMED], undefined],
  "is no successor that has a successor": [[handedDown("BC"), handedDown("B"), CONFIRMED], undefined],
  "is no former one that a thief hands down": [[own("B", "A"), handedDown("A"), CONFIRMED], undefined],
  "is a listed one that the user enters": [[entered("B")], "B"],
  "is no other one that the user enters": [[entered("B", "A")], "A"],
  "is none if that one is its successor": [[entered("B", "A", { marker: ["a"] })], undefined],
  "is not the replaced one, if that is listed and entered": [[farewell("X"), entered("A")], undefined],
  "is not one in its own backup": [[backup("z"), entered("Z")], "A"],
  "is none if the server knows it": [[EXPOSED], undefined],
  "also if it is entered again": [[EXPOSED, entered("A")], undefined],
  "also if it came from an exposed copy": [[entered("B", "B", { isExposed: true })], undefined],
  "which confirms no successor": [[handedDown("B"), entered("B", "B", { isExposed: true })], undefined],
  "is the replacement of an exposed one": [[EXPOSED, own("B", "A")], "B"],
  "is none that another device has overtaken": [[made("B", "A", SUCCESSION), listed("X"), PUBLISHED], "A"],
}, (events, expected) => assert.equal(usable(after(events))?.account, expected));

table("an entered secret", {
  "is current if it is listed": [[], "B", "B", "current"],
  "also the present one": [[], "A", "A", "current"],
  "is unknown otherwise": [[], "B", "A", "unknown"],
  "is former if this device has replaced it": [own("B", "A"), "A", "B", "former"],
  "or a key that it knew only from the server": [own("B", "X"), "X", "B", "former"],
  "or has skipped it": [[handedDown("BC"), CONFIRMED], "B", "C", "former"],
  "or has replaced it while it waited": [[handedDown("B"), own("C", "X")], "B", "C", "former"],
  "or a later secret's marker has it": [[entered("C", "A", { marker: ["b"] })], "B", "A", "former"],
  "even if that secret was refused": [[{ type: "marker", keys: ["b"] }], "B", "A", "former"],
  "or it was overtaken": [[made("B", "A", SUCCESSION), listed("X")], "B", "X", "former"],
  "is restored if the server lists a former one": [own("B", "A"), "A", "A", "restored"],
  "but not if this device has nothing to put in its place": [[own("B", "A"), farewell("X")], "A", "A", "former"],
}, (events, name, key, expected) => assert.equal(standingOf(after(events), secret(name), key), expected));

table("the archive keys that open records, and those in the backup", {
  "after replacing a secret": [[own("B", "A"), own("C", "B")], "cab", "ab"],
  "after confirming successors": [[handedDown("BC"), CONFIRMED], "cab", "ab"],
  "an entered secret may be older than the device's": [[entered("B")], "ba", ""],
  "it keeps what its own backup has": [[entered("B"), backup("z")], "baz", "z"],
  "also if the server loses the backup": [[entered("B"), backup("z"), backup("")], "baz", "z"],
  "its successor gets no more than that": [[entered("B"), backup("z"), handedDown("C"), CONFIRMED], "cazb", "zb"],
  "a secret of the device's own gets all": [[entered("B"), backup("z"), own("C", "B")], "cazb", "azb"],
  "another code may be a later one": [[entered("Y", "A", { marker: ["x"] })], "axy", ""],
  "unless this device has replaced it": [[own("B", "Y"), entered("Y", "B", { marker: ["x"] })], "baxy", "axy"],
}, (events, opening, sealable) => {
  const state = after(events);
  assert.deepEqual([openingKeys(state).join(""), sealableKeys(state).join("")], [opening, sealable]);
});

Deno.test("a new secret's backup has the present one, its backup and what was offered", () => {
  assert.deepEqual(keysForNext(after([own("B", "A"), handedDown("C")]), ["z"]), [..."azcb"]);
});

Deno.test("a flood in the backup pushes out no proof of a replacement", () => {
  const floods = numbered("round", 5).map((round) => backup(numbered(round + " ", 200)));
  const state = after([entered("B"), backup("z"), floods]);
  assert.ok(isFormer(state, secret("A")) && isFormer(state, secret("Z")));
  assert.equal(state.earlier.length, 201);
});

table("a secret may take the place of", {
  "none": [[], "A", undefined, true],
  "itself": [[], "A", "A", true],
  "one that this device has replaced": [own("B", "A"), "B", "A", true],
  "a restored one that the user has entered": [[backup("z"), entered("Z")], "A", "Z", true],
  "the one that it was made for": [[made("B", "X")], "B", "X", true],
  "not another device's": [[made("B", "A")], "B", "X", false],
  "not one that only the next secret is to replace": [[made("B", "X")], "A", "X", false],
}, (events, name, key, expected) => assert.equal(mayPublish(after(events), secret(name), key), expected));

table("a device looks for a successor", {
  "of an unknown key": [[], "X", true],
  "not of its own": [[], "A", false],
  "not of none": [[], undefined, false],
  "not of a replaced one": [own("B", "A"), "A", false],
  "not of the offered one": [[handedDown("B")], "B", false],
}, (events, key, expected) => assert.equal(seeksSuccessor(after(events), key), expected));

const DEVICES = [{ device_id: "laptop", account: "A" }, { device_id: "phone", account: "A", isRevoked: true }];

table("a sign-out's new secret", {
  "goes to the other devices": [[], "A", false, ["laptop"]],
  "goes to none if the account has another secret": [[], "X", true, []],
  "or this one is known to be replaced": [[farewell("X")], "A", true, []],
  "but not in the background": [[], "X", false, undefined],
  "waits for the one that is on its way": [[made("B", "A")], "A", true, undefined],
}, (events, key, isSigningOut, expected) => {
  const plan = pure(planSuccession)(after(events), { devices: DEVICES, listed: key, isSigningOut });
  assert.deepEqual(plan?.heirs.map(({ device_id }) => device_id), expected);
});

table("an exposed secret needs repair", {
  "while it is listed": [[EXPOSED], "A", true],
  "also after a refusal": [[EXPOSED, made("B", "A"), REFUSED], "A", true],
  "not if another device has replaced it": [[EXPOSED], "X", false],
  "not twice": [[EXPOSED, made("B", "A")], "A", false],
}, (events, key, expected) => assert.equal(needsRepair(after(events), key), expected));

/** Any event that a server and a thief can cause. Only the secrets that the device makes are always new. */
function anyEvent(random, state, names) {
  const any = () => random.pick(names), some = () => Array.from({ length: random.below(3) }, any);
  const keys = () => some().map((name) => name.toLowerCase());
  const fresh = () => names[names.push("N" + names.length) - 1];
  const successors = () => {
    const event = { ...handedDown(some(), any()), hasFarewell: !random.below(4) };
    return seeksSuccessor(state, event.listed) ? event : listed(event.listed);
  };
  return random.pick([
    () => made(fresh(), any(), random.pick([SUCCESSION, undefined])),
    () => random.pick([PUBLISHED, PUBLISHED, CONFIRMED, CONFIRMED, REFUSED, EXPOSED]),
    () => listed(any()),
    () => entered(any()),
    () => entered(any(), any(), { marker: keys() }),
    () => backup(keys()),
    successors,
    successors,
  ])();
}

Deno.test("in any order of events, a replaced secret never returns, and none arrives without the user", () => {
  for (const seed of seeds(2_000)) {
    const random = new Random(seed), names = [..."ABCDEF"], replaced = new Set(), events = [];
    for (let state = after([]); events.length < 30;) {
      const event = anyEvent(random, state, names), next = nextSecrets(state, event), name = next.present.account;
      const story = `seed ${seed}: ${JSON.stringify(events.push(event) && events)}`;
      if (name !== state.present.account) {
        const chosen = { published: state.next?.secret, confirmed: offeredSecret(state), entered: event.secret };
        assert.equal(name, chosen[event.type]?.account, story);
        // Nobody else knows a secret that is still on its way, so no claim about it counts.
        if (event.type === "published") replaced.delete(name);
      }
      assert.ok(!replaced.has(usable(next)?.account), story);
      for (const each of names) if (isFormer(next, secret(each))) replaced.add(each);
      state = next;
    }
  }
});
