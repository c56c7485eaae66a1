// Invite links, proofs, rosters, decisions and the reducer.

import assert from "node:assert/strict";
import { signatureKeyPair } from "../../../Sources/Web/mls/mls.js";
import { decode } from "../../../Sources/Web/sdk/e2ee/base/encoding.js";
import { INVITES_EXTENSION, verify } from "../../../Sources/Web/sdk/e2ee/base/signatures.js";
import { reduce } from "../../../Sources/Web/sdk/e2ee/core/group-state.js";
import { decisionsDue } from "../../../Sources/Web/sdk/e2ee/core/intents.js";
import { boundDecisions, signDecisions } from "../../../Sources/Web/sdk/e2ee/groups/decisions.js";
import { Invites } from "../../../Sources/Web/sdk/e2ee/groups/invites.js";
import * as rosters from "../../../Sources/Web/sdk/e2ee/groups/roster.js";
import { assertFields } from "../table.js";
import { DERIVED, hostWith, identity, STATEMENTS } from "./account.js";
import { cases, clientState, comparable, inClientForm, vectors } from "./files.js";

const ROSTERS = vectors("rosters"), DECISIONS = vectors("decisions"), REDUCER = vectors("reducer");

cases("invite link", DERIVED.invites, async ({ conversation_id: id, code, salt, version, secret, key, tag }) => {
  const deadInvites = DERIVED.invites.filter((each) => each.salt === salt && each.version < version).map(({ key }) =>
    key
  );
  // Another device of the account has chosen the salt.
  const links = salt ? [{ tag, salt, account: identity.accountKey }] : [];
  const session = { id, state: { links, deadInvites }, head: {}, amend: (head) => session.head = head, save() {} };
  const conversations = { readyIfLocked() {}, transact: (_, work) => work(session) };
  assert.equal(await new Invites({ host: hostWith(), identity }, conversations).secretFor({ id }, code), secret);
  assertFields(session.head.opening[0], { key, tag });
});

/** `sign` gets the statement's keys, its group and its fields, and returns the client's signature. */
function checkStatement(name, sign) {
  Deno.test("statement: " + name, async () => {
    const { fields, seed, key, label, content } = STATEMENTS[name];
    const place = { id: fields.conversation_id, generation: fields.generation };
    const { signature } = await sign(await signatureKeyPair(decode(seed)), place, fields);
    assert.ok(await verify(key, label, JSON.parse(content), signature));
  });
}

checkStatement("absent", (keys, place, { epoch, users }) => rosters.proveAbsent(keys, place, epoch, users));
checkStatement("invite", rosters.proveInvite);
checkStatement("decisions", async (keys, place, { epoch, user_id, text }) => {
  const { proof, authenticatedData } = await signDecisions(keys, { user_id }, place, epoch, JSON.parse(text));
  assert.equal(new TextDecoder().decode(authenticatedData), STATEMENTS.decisions.authenticated_data);
  return proof;
});

const leaf = (key) => ({ signatureKey: decode(key) });
const listed = (roster) => roster ? { devices: [...roster.devices.values()], users: [...roster.users] } : null;

cases("roster after a commit", ROSTERS.after_commit, async (each) => {
  const { me: self, conversation_id: id, roster, invite_keys, commit, proofs, result } = { ...ROSTERS.base, ...each };
  const before = {
    devices: new Map(roster.devices.map((proof) => [proof.signature_key, proof])),
    users: new Map(roster.users),
  };
  const changes = {
    kind: commit.external ? "externalCommit" : "commit",
    epoch: 2,
    committer: leaf(commit.committer),
    added: (commit.added ?? []).map(leaf),
    removed: (commit.removed ?? []).map(leaf),
    updated: commit.new_key ? [{ before: leaf(commit.committer), after: leaf(commit.new_key) }] : [],
    extensions: commit.group_extensions ? [] : null,
  };
  const leaves = invite_keys.map((key) => ({ extensions: [{ type: INVITES_EXTENSION, data: decode(key) }] }));
  assert.deepEqual(
    listed(await rosters.rosterAfter({ id, self, generation: 1 }, before, changes, proofs, leaves)),
    result,
  );
});

cases("roster of a joiner", ROSTERS.at_join, async ({ leaves, commits, directory, result }) => {
  const place = { id: ROSTERS.base.conversation_id, self: ROSTERS.base.me, generation: 1 };
  const lookUp = (users) => new Map(users.map((user) => [user, { devices: directory }]));
  assert.deepEqual(listed(await rosters.rosterAtJoin(place, leaves.map(leaf), commits, lookUp)), result);
});

cases("received decisions", DECISIONS.received, async ({ authenticated_data, text, valid, decisions }) => {
  const bound = await boundDecisions(new TextEncoder().encode(authenticated_data), { decisions: text && { text } });
  assert.equal(bound.isValid, valid);
  if (valid) assert.deepEqual(bound.decisions, decisions);
});

cases("due decisions", DECISIONS.due, ({ state, intents = {}, situation, decisions }) => {
  const { me: self, listed, present, ...rest } = inClientForm({ ...DECISIONS.situation, ...situation, intents });
  const due = decisionsDue(clientState({ ...DECISIONS.base, ...state }), {
    ...rest,
    self,
    listed: new Set(listed),
    present: new Set(present),
  });
  assert.deepEqual(comparable(due), decisions);
});

cases("reducer", REDUCER.cases, ({ state, events, changes }) => {
  const initial = { ...REDUCER.base, ...state }, { awaited } = changes;
  const second = awaited && { keys: awaited.keys, state: { ...initial, ...awaited.state } };
  const actual = inClientForm(events).reduce(
    (before, event) => reduce(before, REDUCER.me, event),
    clientState(initial),
  );
  assert.deepEqual(comparable(actual), comparable(clientState({ ...initial, ...changes, awaited: second })));
});
