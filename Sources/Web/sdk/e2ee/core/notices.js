// What a user must be told about a conversation's security. A notice is pending until the user acknowledges it.

/** @import { StoredNotice } from "./types.d.ts" */

const NOTICES_MAX = 100, PENDING_OF_KIND_MAX = 16, USERS_MAX = 8_192;

/** @param {string[]} one @param {string[]} other */
const union = (one, other) => [...new Set([...one, ...other])];

/** A flood of notices must not push a pending one out. @param {StoredNotice[]} notices @param {StoredNotice} notice */
export function withNotice(notices, notice) {
  const added = { ...notice, id: (notices.at(-1)?.id ?? 0) + 1 };
  const alike = notices.filter(({ kind, pending }) => pending && kind === notice.kind);
  // A device that has been away can meet several keys of one user before anybody looks.
  const twin = alike.find(({ kind, seq, user_ids }) =>
    (seq === notice.seq || kind === "keys_changed") && String(user_ids) === String(notice.user_ids)
  );
  const overflow = alike.length >= PENDING_OF_KIND_MAX ? alike.at(-1) : undefined;
  const merged = notice.pending ? twin ?? overflow : undefined;
  if (merged) {
    added.user_ids = union(merged.user_ids, notice.user_ids).slice(-USERS_MAX);
    added.keys = [...merged.keys ?? [], ...notice.keys ?? []].slice(-NOTICES_MAX);
  }
  const dropped = merged ?? (notices.length >= NOTICES_MAX ? notices.find(({ pending }) => !pending) : undefined);
  return [...notices.filter((each) => each !== dropped), added];
}

/** @param {StoredNotice[]} notices @param {(notice: StoredNotice) => unknown} isChosen */
export const acknowledged = (notices, isChosen) =>
  notices.map((notice) => notice.pending && isChosen(notice) ? { ...notice, pending: undefined } : notice);

/** After a restore, a notice stands where the chat now ends. Additions that it has undone need none. @param {StoredNotice[]} notices @param {number} end */
export const rewound = (notices, end) =>
  notices.filter(({ kind, seq, pending }) => seq <= end || pending || kind !== "readers_added")
    .map((notice) => ({ ...notice, seq: Math.min(notice.seq, end) }));

/** The form that applications get. @param {StoredNotice} notice */
export const shown = ({ keys: _keys, pending, ...notice }) => pending ? { ...notice, pending } : notice;
