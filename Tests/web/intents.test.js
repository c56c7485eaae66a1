// What Bob has chosen for a group: whom it admits, what his next commit says, and when a choice ends.

import assert from "node:assert/strict";
import { MEMBERS_MAX } from "../../Sources/Web/sdk/e2ee/core/group-state.js";
import {
  admissionOf,
  chosenSetting,
  decisionsDue,
  remaining,
  timeAfter,
} from "../../Sources/Web/sdk/e2ee/core/intents.js";
import { commit, DAY, departed, entered, held, joins, keyOf, link, stateAfter } from "./group-events.js";
import { numbered, pure, table } from "./table.js";

const ADMITTING = { admitting: [["max", 0, 5]] }, REMOVING = { removing: ["cat"] };
const OWN = link("own", "bob"), OPENING = { opening: [OWN] }, ENDING = { ending: [keyOf("one")] };
const ann = (decisions) => commit("ann", decisions), own = (decisions) => commit("bob", decisions, { isOwn: true });
const OPEN = ann({ links: [link("one")] }), REMOVE = { remove: ["cat"] };
const complete = (intents) => ({ admitting: [], ...intents });

table("admission", {
  "the server's list admits nobody": [stateAfter([]), {}, 0, ["bob cat", "max", ""]],
  "without a state, only the user reads": [undefined, {}, 0, ["bob", "cat max", ""]],
  "the user's choice admits": [stateAfter([]), ADMITTING, DAY, ["bob cat max", "", "max"]],
  "an old choice does not": [stateAfter([]), ADMITTING, 7 * DAY, ["bob cat", "max", ""]],
  "a removal counts before its commit": [stateAfter([]), REMOVING, 0, ["bob", "cat max", ""]],
  "it overrides a choice": [stateAfter([]), { ...ADMITTING, removing: ["max"] }, 0, ["bob cat", "max", ""]],
}, (state, intents, now, expected) => {
  const situation = { self: "bob", intents: complete(intents), members: ["bob", "cat", "max"], now };
  const { admitted, waiting, chosen } = pure(admissionOf)(state, situation);
  assert.deepEqual([admitted, waiting, chosen].map((users) => users.join(" ")), expected);
});

const STAYS = true, ENDS = false;

table("intent", {
  "an admission is carried": [ADMITTING, own({ admit: ["max"] }), ENDS],
  "an admission is left out": [ADMITTING, own({}), STAYS],
  "an admission is overtaken by a removal": [ADMITTING, ann({ remove: ["max"] }), ENDS],
  "also by a restated one": [ADMITTING, ann({ all: true, remove: ["max"] }), ENDS],
  "but not by a stranger's": [ADMITTING, commit("eve", { remove: ["max"] }), STAYS],
  "an admission is overtaken by a departure": [ADMITTING, departed("max", false, 6), ENDS],
  "but not by an earlier one": [ADMITTING, departed("max", false, 4), STAYS],
  "or by somebody else's": [ADMITTING, departed("cat", false, 6), STAYS],
  "a removal is carried": [REMOVING, own(REMOVE), ENDS],
  "the server's word does not end a removal": [REMOVING, departed("cat", true), STAYS],
  "nor does a commit that lacks it": [REMOVING, own({}), STAYS],
  "a link is carried": [OPENING, own({ links: [OWN] }), ENDS],
  "a link is overtaken by a removal": [OPENING, ann(REMOVE), ENDS],
  "also by a reported one": [OPENING, departed("cat", true), ENDS],
  "a link is overtaken by its revocation": [OPENING, ann({ invites: [OWN.key] }), ENDS],
  "a link outlasts somebody's leaving": [OPENING, departed("cat", false), STAYS],
  "another member cannot carry a link": [OPENING, ann({ links: [OWN] }), STAYS],
  "a revocation is carried": [ENDING, own({ invites: [keyOf("one")] }), ENDS],
  "but not by another member": [ENDING, commit("ann", { invites: [keyOf("one")] }), STAYS],
  ...Object.fromEntries(["timer", "history"].flatMap((name) => [
    [`the ${name} is carried`, [{ [name]: DAY }, own({ [name]: DAY }), ENDS]],
    [`the ${name} outlasts a decision without a time`, [{ [name]: DAY }, ann({ [name]: 0 }), STAYS]],
    [`the ${name} outlasts the user's earlier choice`, [{ [name]: DAY }, own({ [name]: 0 }), STAYS]],
    [`the ${name} outlasts a restatement`, [{ [name]: DAY }, ann({ ["known_" + name]: 0 }), STAYS]],
    [`the ${name} outlasts a held key's choice`, [{ [name]: DAY }, held("ann", { [name]: 0 }), STAYS]],
  ])),
}, (intents, event, stays) => {
  const [[name, value]] = Object.entries(intents), ended = Array.isArray(value) ? [] : undefined;
  const after = pure(remaining)(complete(intents), { self: "bob", before: stateAfter([]), event });
  assert.deepEqual(after[name], stays ? value : ended);
});

table(
  "chosen timer",
  {
    "it counts before its commit": [[], DAY],
    "and outranks an earlier decision": [[ann({ at: 9, timer: 0 })], DAY],
    "a later decision overtakes it": [[ann({ at: 11, timer: 0 })], undefined],
    "but not under a held key": [[held("ann", { at: 11, timer: 0 })], DAY],
  },
  (events, expected) => assert.equal(chosenSetting({ timer: DAY, timerAt: 10 }, stateAfter(events), "timer"), expected),
);

function due(state, { intents, ...more }) {
  const members = new Set(state.members.keys());
  const defaults = { listed: members, present: members, chosen: [], arriving: [], accounts: new Map(), leafKeys: [] };
  const situation = { self: "bob", generation: state.generation, intents: complete(intents), ...defaults, ...more };
  const { at: _, ...decisions } = pure(decisionsDue)(state, { ...situation, now: 1_000 });
  return decisions;
}

table("next commit", {
  "nothing": [[OPEN], {}, {}],
  "the server's list adds nobody": [[], { listed: new Set(["ann", "bob", "cat", "max"]) }, {}],
  "a member whom the server omits stays": [[], { listed: new Set(["bob"]) }, {}],
  "an admission": [[], { chosen: ["max"] }, { admit: ["max"] }],
  "a return after a removal": [[departed("cat", true)], { chosen: ["cat"] }, { admit: ["cat"] }],
  "somebody who came by a link": [[OPEN, joins("max", "one")], {}, { keep: ["max"] }],
  "a return by a link is no admission": [
    [OPEN, ann({ leave: ["cat"] }), joins("cat", "one")],
    {},
    { keep: ["cat"], rejoined: ["cat"] },
  ],
  "a reported leaving": [[OPEN, departed("cat", false)], {}, { leave: ["cat"] }],
  "a reported removal": [[OPEN, departed("cat", true)], {}, { ...REMOVE, invites: [keyOf("one")] }],
  "a removal ends every link": [
    [OPEN],
    { intents: { ...REMOVING, ...OPENING }, leafKeys: [keyOf("leaf")] },
    { ...REMOVE, invites: ["leaf", "one", "own"].map(keyOf) },
  ],
  "a new link": [[], { intents: OPENING }, { links: [OWN] }],
  "a link that has ended": [[ann({ invites: [OWN.key] })], { intents: OPENING }, {}],
  "a revocation": [[OPEN], { intents: ENDING }, { invites: [keyOf("one")] }],
  "a link whose maker has new keys": [[OPEN], { accounts: new Map([["ann", "new"]]) }, { invites: [keyOf("one")] }],
  "settings that are turned off": [[], { intents: { timer: 0, history: 0 } }, { timer: 0, history: 0 }],
  "a new generation restates everything": [
    [OPEN, ann({ ...REMOVE, links: [link("two")], timer: DAY, history: 0 }), entered(2)],
    {},
    {
      all: true,
      keep: ["ann", "bob"],
      ...REMOVE,
      invites: [keyOf("one")],
      ended_tags: ["one"],
      known_links: [{ ...link("two"), at: 3 }],
      known_timer: DAY,
      timer_at: 3,
      known_history: 0,
      history_at: 3,
    },
  ],
}, (events, situation, decisions) => {
  const state = stateAfter(events);
  assert.deepEqual(due(state, situation), decisions);
  const event = { ...own(decisions), generation: state.generation }, intents = complete(situation.intents);
  if (!Object.keys(decisions).length) return;
  const after = { ...situation, intents: remaining(intents, { self: "bob", before: state, event }), chosen: [] };
  assert.deepEqual(due(stateAfter([event], state), after), {}, "one commit says all");
});

Deno.test("next commit: a member's invented users leave it small, and room for a real one", () => {
  const invented = { admit: numbered("user", MEMBERS_MAX), remove: numbered("gone", MEMBERS_MAX) };
  const flood = commit("cat", { ...invented, invites: numbered("key", 1_000).map(keyOf) });
  const state = stateAfter([flood, entered(2)]), listed = new Set(["ann", "bob", "cat", "max"]);
  const decisions = due(state, { listed, present: listed, chosen: ["max"] });
  for (const [name, list] of Object.entries(decisions)) assert.ok(!(list.length > 512), name);
  const { members } = stateAfter([own(decisions)], state);
  assert.ok([...listed].every((user) => members.has(user)));
});

Deno.test("time: commits without decisions do not advance it", () => {
  assert.equal(stateAfter([ann({ at: DAY, timer: 0 }), ann({}), ann({})]).at, DAY);
});

Deno.test("time: a slow clock's decisions also count on an earlier release, which has counted such commits", () => {
  let [signer, earlier] = [DAY, DAY + 50].map((at) => ({ ...stateAfter([]), at }));
  for (const decisions of [REMOVE, { admit: ["cat"] }]) {
    const event = ann({ ...decisions, at: timeAfter(signer, 0) });
    [signer, earlier] = [signer, earlier].map((state) => stateAfter([event], state));
  }
  assert.deepEqual([signer.members.has("cat"), earlier.members.has("cat")], [true, true]);
});
