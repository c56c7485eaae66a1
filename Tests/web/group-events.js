// Events of a group with Ann, Bob and Cat, for the tests of the encryption core.

import { founded, reduce } from "../../Sources/Web/sdk/e2ee/core/group-state.js";
import { pure } from "./table.js";

export const DAY = 86_400_000;

export const keyOf = (name) => name.padEnd(42, "_") + "A";

export const link = (name, by = "ann") => ({ key: keyOf(name), tag: name, by, account: keyOf(by) });

export function commit(author, decisions, facts) {
  const account = author && keyOf(author);
  return { type: "commit", generation: 1, epoch: 2, seq: 10, author, account, decisions, ...facts };
}

/** A commit under a key that the user has yet to accept. */
export const held = (author, decisions, facts) => commit(author, decisions, { isHeld: true, ...facts });

export const joins = (user, name) => commit(undefined, undefined, { invited: { user, key: keyOf(name) } });

export const entered = (generation, leafLinks = []) => ({ type: "entered", generation, epoch: 1, leafLinks });

export const departed = (user, wasRemoved, seq = 10) => ({ type: "departed", user_ids: [user], wasRemoved, seq });

export const resolved = (isAccepted) => ({ type: "resolved", isAccepted });

const FOUNDED = [commit("ann", { all: true }), entered(1)].reduce(
  (state, event) => reduce(state, "bob", event),
  founded(["ann", "bob", "cat"], 0),
);

/** Bob's state. */
export const stateAfter = (events, state = FOUNDED) =>
  events.reduce((state, event) => pure(reduce)(state, "bob", event), state);

/** What all devices must agree on. */
export const agreed = ({ members, links, timer, history }) => (
  { members: [...members.keys()].sort().join(" "), links: links.map(({ tag }) => tag).join(" "), timer, history }
);
