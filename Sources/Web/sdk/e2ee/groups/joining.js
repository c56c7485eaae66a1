// What a device checks about a group that it has not followed: who is in it, and who of them is admitted.

import { utf8 } from "../../../mls/bytes.js";
import { authorship, catchUp } from "./decisions.js";
import { encode } from "../base/encoding.js";
import { parseProofs } from "./proofs.js";
import { expect, VIEW } from "../base/responses.js";
import { isBefore } from "../core/epochs.js";
import { founded } from "../core/group-state.js";
import { lookUp } from "../identity/directory.js";
import { rosterAtJoin } from "./roster.js";

/** @import { Session } from "./session.js" */
/** @import { Changes, LoggedCommit, Roster } from "../types.d.ts" */

/** The MLS group ID. @param {Session} session @param {number} generation */
export const groupID = ({ id }, generation) => utf8(`${id}/${generation}`);

/** The commits that have proofs, and the end of the log. @param {Session} session @returns {Promise<{ commits: LoggedCommit[], position: number }>} */
export async function readProofs(session) {
  /** @type {LoggedCommit[]} */
  const commits = [];
  for (let after = 0;; after = commits[commits.length - 1].position) {
    const { entries, has_more, position } = await expect(VIEW, session.get("/proofs", { after }));
    for (const entry of entries) commits.push({ ...entry, proofs: parseProofs(entry.proofs) });
    if (!has_more || !(entries.at(-1)?.position > after)) return { commits, position };
  }
}

/** @param {Session} session @param {LoggedCommit} commit */
export const welcomesDevice = ({ parts }, { welcome, proofs }) =>
  welcome && proofs?.devices?.some((proof) => proof.signature_key === parts.identity.key);

/** The commits that led to an epoch. @param {LoggedCommit[]} commits @param {number} generation @param {number} epoch */
export const commitsBefore = (commits, generation, epoch) =>
  commits.filter((commit) => isBefore(commit, { generation, epoch }));

/**
 * The roster of the group that a welcome or a group info describes; undefined if it is invalid.
 * @type {(session: Session, generation: number, changes: Changes, commits: LoggedCommit[]) => Promise<Roster | undefined>}
 */
export async function rosterOf(session, generation, { added, extensions }, commits) {
  // An extension could require what honest devices do not support.
  if (extensions?.length) return undefined;
  const own = commits.filter((commit) => commit.generation === generation);
  return await rosterAtJoin(session.place(generation), added, own, (users) => lookUp(session.parts.host, users));
}

/**
 * The state on joining a group. A device that knows nothing of a group without signed decisions takes it as it is.
 * @param {Session} session
 * @param {{ generation: number, changes: Changes, roster: Roster, commits: LoggedCommit[], seq: number }} group
 * @param {boolean} isWelcomed The member who made the welcome vouches for the group. Any joiner can make a group info.
 */
export async function stateAtJoin(session, { generation, changes, roster, commits, seq }, isWelcomed) {
  const state = await catchUp(session, commits, { leaves: changes.added, roster }) ?? founded(roster.users.keys(), seq);
  if (!isWelcomed) return state;
  const origin = await authorship(session, roster.devices.get(encode(changes.committer.signatureKey)));
  // Anybody can certify another's leaf as their own, so a device that knows signed decisions relies only on those.
  const vouched = session.state?.at ? [session.place().self] : [...roster.users.keys()];
  const facts = { generation, epoch: changes.epoch, seq, ...origin, vouched };
  return session.fold(state, { type: "commit", ...facts });
}
