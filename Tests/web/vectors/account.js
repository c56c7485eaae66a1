// The vectors' account, with just enough of a server and a device for the client's code to run.

import { decode } from "../../../Sources/Web/sdk/e2ee/base/encoding.js";
import { derive } from "../../../Sources/Web/sdk/e2ee/identity/secret-record.js";
import { vectors } from "./files.js";

export const DERIVED = vectors("derivations"), SEALED = vectors("sealing"), STATEMENTS = vectors("statements");
export const secret = decode(DERIVED.secret), archiveKey = decode(DERIVED.archive_key);

const { user_id, account_key } = DERIVED, now = () => 1_800_000_000_000;

/** Its archive has these records, by ID. */
export const hostWith = (records = {}) => ({
  user_id,
  clock: { now },
  serverTime: now,
  emit() {},
  since() {},
  request: (_method, _path, { ids }) =>
    Promise.resolve({ records: ids.filter((id) => id in records).map((id) => ({ id, data: records[id] })) }),
});

export const identity = {
  proof: { account_key },
  accountKey: account_key,
  unlocked: () => ({ secret }),
  derive: (from, purpose) => derive(user_id, from, purpose),
  archiveKeys: () => [archiveKey],
  listing: () => ({}),
  reload() {},
};

export const vaultWith = (values = {}) => ({ get: (names) => Promise.resolve(names.map((name) => values[name])) });
