// Reads the records that the releases b561689 and caa1f614 stored.

import { compareEpochs } from "../core/epochs.js";
import { founded, reduce } from "../core/group-state.js";

/** @import { Vault } from "../base/vault.js" */
/** @import { GroupState, KeyInUse, Pin } from "../core/types.d.ts" */
/** @import { Group, Head, Json, Roster } from "../types.d.ts" */

const UPGRADED = "upgraded store";
/** Set if message records exist outside blocks. */
export const HAS_SINGLE_RECORDS = "has single records";

/** Runs once for each store, and deletes nothing. @param {Vault} vault @param {string} recordPrefix That of the account's choices. */
export async function upgradeStore(vault, recordPrefix) {
  if ((await vault.get([UPGRADED]))[0]) return;
  const verifications = new Map(
    (await vault.list("verification ", 100_000)).map((
      [name, { verification: choice, account }],
    ) => [name, { choice, account }]),
  );
  // b561689 kept a verification only in the pin.
  for (const [name, { key, isVerified, decidedAt }] of await vault.list("pin ", 100_000)) {
    const choice = { key, isVerified, at: 1 };
    if (isVerified && decidedAt === undefined) {
      verifications.set("verification " + name.slice(4), { choice, account: "" });
    }
  }
  const isUsed = (await vault.list("conversation ", 1)).length > 0;
  await vault.write([
    ...[...verifications].map(([name, entry]) => /** @type {[string, Json]} */ ([recordPrefix + name, entry])),
    [HAS_SINGLE_RECORDS, isUsed],
    [UPGRADED, true],
  ]);
}

/** They replace a verified key at once, and set `needsApproval`. @param {Json} stored @returns {Pin | undefined} */
export function upgradedPin(stored) {
  if (!stored?.needsApproval) return stored;
  const { needsApproval: _, key, former = [], isUnconfirmed = true, offered, decidedAt } = stored;
  if (offered) return { ...stored, needsApproval: undefined };
  const accepted = isUnconfirmed ? former.at(-1) ?? key : key;
  const earlier = former.filter((/** @type {string} */ each) => each !== accepted);
  return { key: accepted, offered: key, isVerified: true, former: earlier, decidedAt };
}

/** @param {Json} stored @param {string} self @returns {GroupState | undefined} */
export function upgradedState(stored, self) {
  if (!stored) return undefined;
  const { deferred = [], awaited, ...rest } = stored;
  // One of their tabs has advanced the state, but not the one that is awaited.
  const isCurrent = awaited && compareEpochs(awaited.state, stored) >= 0;
  /** @type {GroupState} */
  let state = { ...founded([], 0), ...rest, awaited: isCurrent ? awaited : undefined };
  for (const { awaitedKey: account, ...facts } of deferred) {
    state = reduce(state, self, { ...facts, type: "commit", account, isHeld: true });
  }
  return state;
}

/** b561689 keeps only the roster. @type {(self: string, head: Head, roster: Roster | undefined, state: GroupState | undefined) => GroupState | undefined} */
export function stateWithRoster(self, { generation, epoch, afterSeq: seq, distrusted }, roster, state) {
  if (!roster || state && compareEpochs(state, { generation, epoch }) >= 0) return state;
  const vouched = [...roster.users.keys()].filter((user) => !distrusted.includes(user));
  const facts = { generation, epoch, seq, author: self, vouched, isMissed: true };
  return reduce(state ?? founded([], seq), self, { type: "commit", ...facts });
}

/** @param {Head} head @param {{ self: string, group?: Group, roster?: Roster }} epoch @returns {Head} */
export function upgradedHead(head, { self, group, roster }) {
  const { generation, epoch, afterSeq, invites, opening = [] } = head, account = roster?.users.get(self) ?? "";
  return {
    ...head,
    joinedSeq: head.joinedSeq ?? (group && afterSeq),
    firstIn: head.firstIn ?? head.joinedIn ?? (roster && { generation, epoch }),
    isInherited: head.isInherited || !head.firstIn && !!roster,
    // b561689 accepted a ReInit proposal, which ends the group.
    isBroken: head.isBroken || group?.epochState.isClosed,
    // They sign no links, and keep the keys of their own.
    ...roster && invites.length > 0 &&
      { invites: [], opening: [...opening, ...invites.map((key) => ({ key, tag: "", by: self, account }))] },
  };
}

/** They keep no keys in use. The notices say which of the roster's have replaced another. @param {Head} head @param {Roster | undefined} roster @returns {Map<string, KeyInUse>} */
export function keysOfRoster({ generation, epoch, notices }, roster) {
  return new Map([...roster?.users ?? []].map(([user, key]) => {
    const isChanged = notices.some(({ kind, user_ids }) => kind === "keys_changed" && user_ids.includes(user));
    return [user, { key, isChanged, since: isChanged ? { generation, epoch: epoch + 1 } : undefined }];
  }));
}

/** The history setting that caa1f614 last saw announced, for a group in which nobody has signed one. @param {Vault} vault @param {string} id @returns {Promise<number | undefined>} */
export const observedHistory = async (vault, id) => (await vault.get(["history " + id]))[0]?.allowed;
