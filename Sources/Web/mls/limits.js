/** Limits on untrusted input and on the size of a group's state. */
export const LIMITS = Object.freeze({
  /** An encoded message or ratchet tree. */
  messageBytes: 16 * 1024 * 1024,
  /** An encoded leaf node, including its credential and extensions. */
  leafBytes: 8192,
  /** Leaves in a tree, blank ones included. */
  leaves: 4096,
  /** Entries in one list of extensions or of external senders. */
  extensions: 64,
  /** Entries in one list of capabilities. */
  capabilities: 256,
  /** Proposals in one commit. */
  proposals: 8192,
  /** Proposals that wait for a commit. */
  pendingProposals: 1024,
  /** Pre-shared keys in one commit or welcome. */
  psks: 64,
  /** Epochs whose resumption PSK is kept. */
  resumptionEpochs: 8,
  /** Messages that one sender's ratchet may skip at once. */
  generationGap: 10_000,
  /** Keys of skipped messages that one ratchet keeps. */
  skippedKeys: 32,
  /** The total lifetime of a key package. */
  lifetimeSeconds: 400 * 86_400,
});
