// Saves a group as two byte strings, so that a message rewrites only the small one. Both contain secrets.

import { equal } from "./bytes.js";
import { decode, encode, list, opaque, optional, struct, u32, u64, u8 } from "./codec.js";
import { check, MlsError } from "./errors.js";
import { LIMITS } from "./limits.js";
import { GroupContext, Proposal, RatchetTree, Sender } from "./wire.js";

/** @import { Codec } from "./codec.js" */
/** @import { Bytes, Group } from "./types.d.ts" */

const FORMAT = 1;
const MAX_NODES = 2 * LIMITS.leaves;

/** @type {Codec<number>} */
const Format = {
  read(reader) {
    check(u8.read(reader) === FORMAT, "state_format");
    return FORMAT;
  },
  write: u8.write,
};

/** @type {Codec<boolean>} */
const boolean = { read: (reader) => u8.read(reader) !== 0, write: (writer, value) => u8.write(writer, Number(value)) };

/** @type {<T>(value: Codec<T>) => Codec<Map<number, T>>} */
function indexed(value) {
  const entries = list(struct({ index: u32, value }), MAX_NODES);
  return {
    read: (reader) => new Map(entries.read(reader).map(({ index, value }) => [index, value])),
    write: (writer, map) => entries.write(writer, [...map].map(([index, value]) => ({ index, value }))),
  };
}

const KeyPair = struct({ publicKey: opaque, privateKey: opaque });
const Ratchet = struct({ generation: u32, secret: opaque, skipped: indexed(struct({ key: opaque, nonce: opaque })) });

const SavedEpochState = struct({
  format: Format,
  state: struct({
    context: GroupContext,
    confirmationTag: opaque,
    tree: struct({ nodes: RatchetTree, hashes: list(optional(opaque), MAX_NODES) }),
    leafIndex: u32,
    signatureKey: opaque,
    nodeKeys: indexed(KeyPair),
    secrets: struct({
      senderData: opaque,
      exporter: opaque,
      external: opaque,
      membership: opaque,
      authenticator: opaque,
      init: opaque,
    }),
    resumptionPsks: list(struct({ epoch: u64, secret: opaque }), LIMITS.resumptionEpochs),
    isClosed: boolean,
  }),
});

const SavedMessageState = struct({
  format: Format,
  confirmationTag: opaque,
  leafIndex: u32,
  state: struct({
    secretTree: struct({
      nodes: indexed(opaque),
      senders: indexed(struct({ handshake: Ratchet, application: Ratchet })),
    }),
    proposals: list(struct({ reference: opaque, proposal: Proposal, sender: Sender }), LIMITS.pendingProposals),
    updateKeys: list(KeyPair, LIMITS.pendingProposals),
  }),
});

/** @type {<T>(codec: Codec<T>, bytes: Bytes) => T} */
function load(codec, bytes) {
  try {
    return decode(codec, bytes, Infinity);
  } catch (error) {
    // Callers must be able to tell damaged storage from a malformed message.
    throw error instanceof MlsError ? new MlsError("state_format") : error;
  }
}

/**
 * Needed only when `group.epochState` is a different object than at the last save.
 * @type {(group: Group) => Bytes}
 */
export const saveEpochState = (group) => encode(SavedEpochState, { format: FORMAT, state: group.epochState });

/** @type {(group: Group) => Bytes} */
export const saveMessageState = ({ epochState: { confirmationTag, leafIndex }, messageState }) =>
  encode(SavedMessageState, { format: FORMAT, confirmationTag, leafIndex, state: messageState });

/**
 * `epoch` is either the saved bytes, or a loaded group of the same epoch, which avoids parsing the tree again.
 * @type {(epoch: Bytes | Group, messageState: Bytes) => Group}
 */
export function loadGroup(epoch, messageState) {
  const epochState = "epochState" in epoch ? epoch.epochState : load(SavedEpochState, epoch).state;
  const { confirmationTag, leafIndex, state } = load(SavedMessageState, messageState);
  check(equal(confirmationTag, epochState.confirmationTag) && leafIndex === epochState.leafIndex, "state_mismatch");
  return { epochState, messageState: state };
}
