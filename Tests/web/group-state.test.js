// A group's readers, links, timer and history setting, as Bob's device computes them.

import assert from "node:assert/strict";
import { founded, LINKS_MAX, MEMBERS_MAX } from "../../Sources/Web/sdk/e2ee/core/group-state.js";
import {
  agreed,
  commit,
  DAY,
  departed,
  entered,
  held,
  joins,
  keyOf,
  link,
  resolved,
  stateAfter,
} from "./group-events.js";
import { assertFields, numbered, table } from "./table.js";

const ALL = "ann bob cat", WITH_MAX = "ann bob cat max", WITHOUT_CAT = "ann bob";
const ADMIT = { admit: ["max"] }, REMOVE = { remove: ["cat"] }, LEAVE = { leave: ["cat"] };
const ann = (decisions, facts) => commit("ann", decisions, facts);
const OPEN = ann({ links: [link("one")] }), REVOKE = ann({ invites: [keyOf("one")] });
const LEAF = { ...link("one"), tag: "" };

table("readers", {
  "a member admits": [[ann(ADMIT)], WITH_MAX],
  "a stranger does not": [[commit("max", ADMIT)], ALL],
  "nor does an unknown key": [[commit(undefined, ADMIT, { added: ["max"], vouched: ["max"] })], ALL],
  "nor does a removed member": [[ann(REMOVE), commit("cat", { admit: ["cat", "max"] })], WITHOUT_CAT],
  "a stranger removes nobody": [[commit("max", REMOVE)], ALL],
  "adding a device admits nobody": [[ann({}, { added: ["max"] })], ALL],
  "unless the client signs no decisions": [[ann(undefined, { added: ["max"] })], WITH_MAX],
  "an invalid ID is ignored": [[ann({ admit: ["", "a b", "x".repeat(65), "max"] })], WITH_MAX],
  "a removal wins within a commit": [[ann({ ...REMOVE, admit: ["cat"], keep: ["cat"] })], WITHOUT_CAT],
  "keeping overrides no removal": [[ann(REMOVE), ann({ keep: ["cat"] }, { vouched: ["cat"] })], WITHOUT_CAT],
  "admitting does": [[ann(REMOVE), ann({ admit: ["cat"] })], ALL],
  "a removal outlasts the generation": [[ann(REMOVE), entered(2), ann({ all: true, keep: ["cat"] })], WITHOUT_CAT],
  "and a restore": [[ann(REMOVE), { type: "restored", seq: 0 }, ann({ keep: ["cat"] })], WITHOUT_CAT],
  "the server can take a reader out": [[departed("cat", false)], WITHOUT_CAT],
  "but not by an old event": [[ann(ADMIT), departed("max", true, 9)], WITH_MAX],
  "an admission from before a departure is void": [[departed("cat", true, 11), ann({ admit: ["cat"] })], WITHOUT_CAT],
  "a held key admits nobody": [[held("ann", { ...ADMIT, keep: ["max"] }, { vouched: ["max"] })], ALL],
  "nor by adding a device": [[held("ann", undefined, { added: ["max"] })], ALL],
  "until it is accepted": [[held("ann", ADMIT), resolved(true)], WITH_MAX],
  "a withdrawn key's admission is gone": [[held("ann", ADMIT), resolved(false), resolved(true)], ALL],
  "nor does its removal outlast it": [[held("ann", REMOVE), resolved(false)], ALL],
  "an accepted key's does": [[held("ann", REMOVE), resolved(true)], WITHOUT_CAT],
  "accepting keeps what came since": [[held("ann", ADMIT), ann(REMOVE), resolved(true)], "ann bob max"],
  "whom a held key has admitted cannot decide yet": [[held("ann", ADMIT), commit("max", { admit: ["eve"] })], ALL],
  "who removes everybody leaves each able to let the others in": [
    [commit("cat", { remove: ["ann", "bob", "cat"] })],
    "bob",
  ],
  "also by leaving later": [[commit("cat", { remove: ["ann", "bob"] }), departed("cat", false, 11)], "bob"],
}, (events, members) => assertFields(agreed(stateAfter(events)), { members }));

table("invites", {
  "a link admits": [[OPEN, joins("max", "one")], WITH_MAX, "one"],
  "a member who left can return": [[OPEN, ann(LEAVE), joins("cat", "one")], ALL, "one"],
  "a revoked link admits nobody": [[OPEN, REVOKE, joins("max", "one")], ALL, ""],
  "revoking spares the others": [[OPEN, ann({ links: [link("two")] }), REVOKE], ALL, "two"],
  "it cannot be opened again": [[OPEN, REVOKE, OPEN, ann({ known_links: [link("one")] }), entered(2, [LEAF])], ALL, ""],
  "a removal ends all links": [[OPEN, ann(REMOVE), joins("max", "one")], WITHOUT_CAT, ""],
  "but no later ones, whatever its time": [[ann({ ...REMOVE, at: 2 ** 53 - 1 }), OPEN], WITHOUT_CAT, "one"],
  "also in later generations": [[OPEN, ann(REMOVE), entered(2, [LEAF]), joins("max", "one")], WITHOUT_CAT, ""],
  "also those in leaves": [[entered(1, [LEAF]), ann(REMOVE), joins("max", "one")], WITHOUT_CAT, ""],
  "also if only the server reports it": [[OPEN, departed("cat", true), joins("max", "one")], WITHOUT_CAT, ""],
  "a restated removal spares later links": [[ann(REMOVE), OPEN, ann(REMOVE)], WITHOUT_CAT, "one"],
  "a removed member cannot use a later link": [[ann(REMOVE), OPEN, joins("cat", "one")], WITHOUT_CAT, "one"],
  "not even if said to have left": [[ann(REMOVE), ann(LEAVE), OPEN, joins("cat", "one")], WITHOUT_CAT, "one"],
  "a stranger opens none": [[commit("max", { links: [link("one", "max")] })], ALL, ""],
  "a stranger ends none": [[OPEN, commit("max", { invites: [keyOf("one")] })], ALL, "one"],
  "nobody opens one in another's name": [
    [commit("cat", { links: [link("one")], known_links: [link("two")] })],
    ALL,
    "",
  ],
  "or under another key": [[ann({ links: [link("one")] }, { account: keyOf("other") })], ALL, ""],
  "a malformed one is ignored": [[ann({ links: [{ ...link("one"), key: "short" }, link("x".repeat(23))] })], ALL, ""],
  "a held key opens none": [[held("ann", { links: [link("one")] })], ALL, ""],
  "an accepted key has ended one": [[OPEN, held("ann", { invites: [keyOf("one")] }), resolved(true)], ALL, ""],
}, (events, members, links) => assertFields(agreed(stateAfter(events)), { members, links }));

const SET = ann({ timer: 7 * DAY, history: 100 });

table("settings", {
  "none is signed at first": [[], 0, undefined],
  "a member sets them": [[SET], 7 * DAY, 100],
  "a member loosens them": [[SET, commit("cat", { timer: 0, history: 500 })], 0, 500],
  "a stranger does not": [[SET, commit("max", { timer: 0, history: 500 })], 7 * DAY, 100],
  "they outlast other commits and generations": [[SET, ann(REMOVE), entered(2), ann({ all: true })], 7 * DAY, 100],
  "restating does not loosen them": [[SET, ann({ known_timer: 90 * DAY, known_history: 500 })], 7 * DAY, 100],
  "or turn the timer off": [[SET, ann({ known_timer: 0 })], 7 * DAY, 100],
  "restating can tighten them": [[SET, ann({ known_timer: DAY, known_history: 0 })], DAY, 0],
  "a held key does not loosen them": [[SET, held("ann", { timer: 0, history: 500 })], 7 * DAY, 100],
  "until it is accepted": [[SET, held("ann", { timer: 0, history: 500 }), resolved(true)], 0, 500],
  "a rejected key leaves no trace": [[SET, held("ann", { timer: DAY, history: 0 }), resolved(false)], 7 * DAY, 100],
}, (events, timer, history) => assertFields(stateAfter(events), { timer, history }));

Deno.test("limits: a full group keeps its members, and departures make room in the same commit", () => {
  const invented = numbered("user", MEMBERS_MAX), full = stateAfter([commit("cat", { admit: invented })]);
  assert.deepEqual([full.members.size, full.members.has("ann")], [MEMBERS_MAX, true]);
  assert.ok(stateAfter([ann({ ...ADMIT, leave: ["user0"] })], full).members.has("max"));
  assert.equal(founded([...invented, "max"], 0).members.size, MEMBERS_MAX);
});

Deno.test("limits: a link that makes room for a newer one has ended", () => {
  const state = stateAfter([OPEN, ann({ links: numbered("link", LINKS_MAX).map((name) => link(name)) })]);
  assert.deepEqual([state.links.length, state.endedTags], [LINKS_MAX, ["one"]]);
  assertFields(agreed(stateAfter([joins("max", "one")], state)), { members: ALL });
});
