// Every reason to reject an input. The numbers are sections of RFC 9420. Tests/mls requires a test for each rule.

/** The rules, grouped by the error code that callers act on. */
export const RULES = /** @type {const} */ ({
  malformed: {
    truncated: "The data ends too early",
    trailing_bytes: "Bytes follow the end of the data",
    length_prefix: "A length is not in its shortest valid form (2.1.2)",
    optional_flag: "An optional value is neither absent nor present (2.1.1)",
    unknown_type: "A type field has an unknown value",
    wire_format: "This kind of message is not expected here",
    padding: "The padding is not zero (6.3.1)",
  },
  too_large: {
    input_size: "The data exceeds the size limit",
    list_size: "A list has too many entries",
    leaf_size: "A leaf node exceeds the size limit",
    group_size: "The group has too many members",
    pending_count: "Too many proposals are waiting for a commit",
    psk_count: "The commit has too many pre-shared keys",
    epoch_range: "The epoch number is too large",
  },
  unsupported: {
    version: "Only MLS 1.0 is supported",
    cipher_suite: "Only cipher suite 1 is supported",
    welcome_resumption: "Reinitialized and branched groups are not supported (11.2, 11.3)",
  },
  invalid: {
    public_key: "An encryption key is not a usable X25519 key (RFC 9180, 7.1.4)",
    decryption: "The ciphertext does not decrypt",
    group_id: "The message belongs to another group (6)",
    public_application: "An application message is not encrypted (6)",
    membership_tag: "The membership tag is wrong (6.2)",
    sender_blank: "The sender is not a member (6.1, 6.3.2)",
    sender_external: "The external sender is not listed in the group (12.1.8.1)",
    external_content: "An external sender may not send this content (12.1.8)",
    new_member_proposal: "A new member may only propose to be added (6.1)",
    new_member_commit: "A new member's commit needs a path (12.4.3.2)",
    message_signature: "The message's signature is wrong (6.1)",
    duplicate_extension: "An extension appears twice in a list (13.4)",
    leaf_source: "The leaf node has the wrong source (7.3)",
    leaf_signature: "The leaf node's signature is wrong (7.3)",
    leaf_suite: "The leaf node does not list the group's version and cipher suite (7.2, 11.1)",
    leaf_extension: "The leaf node does not list its own extension (7.3)",
    leaf_key_unchanged: "The new leaf node keeps the old encryption key (7.3, 12.4.2)",
    identity_changed: "The new leaf node has another credential (5.3.1, 12.2)",
    lifetime_length: "The leaf node's lifetime is too long (7.2)",
    credential_support: "A member does not support a credential type in use (7.3)",
    required_capabilities: "A member is missing a required capability (7.3, 12.1.7)",
    context_extension: "A member does not support an extension of the group (13.4)",
    duplicate_signature_key: "Two members have the same signature key (7.3)",
    duplicate_encryption_key: "Two nodes have the same encryption key (7.3, 12.4.3.1)",
    duplicate_identity: "Two members have the same credential (12.2)",
    key_package_signature: "The key package's signature is wrong (10.1)",
    key_package_keys: "The key package's init key is also its encryption key (10.1)",
    key_package_extension: "The key package does not list its own extension (10)",
    remove_blank: "The leaf to remove is not a member (12.1.3)",
    psk_nonce: "The pre-shared key's nonce has the wrong length (12.1.4)",
    psk_usage: "The pre-shared key is meant for another operation (12.1.4)",
    reinit_version: "The reinitialization lowers the version (12.1.5)",
    external_init: "Only an external commit may contain an ExternalInit (12.2)",
    committer_update: "The commit contains the committer's own update (12.2)",
    committer_remove: "The commit removes the committer (12.2)",
    leaf_conflict: "Several proposals update or remove one leaf (12.2)",
    duplicate_psk: "A pre-shared key appears twice (12.2)",
    duplicate_context_extensions: "Several proposals replace the group's extensions (12.2)",
    reinit_alone: "A reinitialization is combined with other proposals (12.2)",
    external_init_count: "An external commit needs exactly one ExternalInit (12.2)",
    external_remove_count: "An external commit removes several members (12.2)",
    external_proposal_type: "An external commit may not contain this proposal (12.2)",
    external_reference: "An external commit refers to a proposal (12.4.3.2)",
    path_required: "The commit needs a path (12.4)",
    path_length: "The path has the wrong number of nodes (7.6)",
    path_ciphertexts: "A path node has the wrong number of ciphertexts (7.6)",
    path_key_reused: "A key of the path is already in the tree (12.4.2)",
    path_parent_hash: "The committer's parent hash is wrong (7.9.2)",
    path_secret: "The path secret does not match the tree's keys (7.5, 12.4.3.1)",
    confirmation_tag: "The commit's confirmation tag is wrong (12.4.2)",
    tree_end: "The tree is empty or ends with a blank node (12.4.3.3)",
    tree_node_type: "A node has the wrong type for its position (12.4.3.3)",
    tree_hash: "The tree does not match the group's tree hash (12.4.3.1)",
    tree_parent_hash: "A parent node is not parent-hash valid (7.9.2)",
    unmerged_order: "Unmerged leaves are not in increasing order (7.1)",
    unmerged_leaf: "An unmerged leaf is blank or not below its parent (12.4.3.1)",
    unmerged_between: "An intermediate node does not list an unmerged leaf (12.4.3.1)",
    group_info_signer: "The group info's signer is not a member (12.4.3.1)",
    group_info_signature: "The group info's signature is wrong (12.4.3)",
    group_unexpected: "The group info belongs to another group",
    group_duplicate: "This device is already in a group with this ID (12.4.3)",
    external_pub: "The group info does not allow external commits (12.4.3.2)",
    welcome_leaf: "The tree does not contain the key package's leaf (12.4.3.1)",
    welcome_confirmation: "The welcome's confirmation tag is wrong (12.4.3.1)",
  },
  expired: { lifetime: "The key package has expired or is not yet valid (7.3)" },
  refused: { policy: "The application refused the change (5.3.1)" },
  stale_epoch: { past_epoch: "The message belongs to an earlier epoch (12.4.2)" },
  future_epoch: { later_epoch: "The message belongs to a later epoch (12.4.2)" },
  own_message: { own_message: "This device sent the message" },
  replay: {
    key_used: "The message's key was already used or discarded (9.2)",
    proposal_repeated: "The proposal was already received",
  },
  missing: {
    generation_gap: "Too many messages of this sender are missing (15.3)",
    proposal_unknown: "The commit refers to an unknown proposal (12.4)",
    psk_unknown: "A pre-shared key is not available (12.4.2)",
    path_private_key: "This device has no key that opens the path (7.5)",
    tree_absent: "The ratchet tree was not provided (12.4.3.3)",
    welcome_recipient: "The welcome is not for any of these key packages (12.4.3.1)",
  },
  commit_required: {
    proposals_pending: "Commit the pending proposals before sending (12.4)",
    ratchet_exhausted: "Commit before sending more messages (15.2)",
  },
  closed: { reinitialized: "The group was closed for reinitialization (12.4.2)" },
  bad_state: {
    state_format: "The saved state has an unknown format",
    state_mismatch: "The two parts of the saved state belong to different epochs or members",
  },
  bad_argument: { argument: "An argument is invalid" },
  no_webcrypto: { webcrypto: "Encryption needs HTTPS and a browser that supports X25519 and Ed25519" },
});

/** @typedef {keyof typeof RULES} ErrorCode */
/** @typedef {{[Code in ErrorCode]: keyof (typeof RULES)[Code]}[ErrorCode]} Rule */

const DESCRIPTIONS = Object.fromEntries(
  Object.entries(RULES).flatMap(([code, rules]) => Object.entries(rules).map(([rule, text]) => [rule, { code, text }])),
);

/** `code` says how to react, and `rule` names the check that failed. Messages never contain secrets. */
export class MlsError extends Error {
  /**
   * @param {Rule} rule
   * @param {string} [detail]
   */
  constructor(rule, detail) {
    const { code, text } = DESCRIPTIONS[rule];
    super(detail ? `${text}: ${detail}.` : `${text}.`);
    this.name = "MlsError";
    this.code = /** @type {ErrorCode} */ (code);
    this.rule = rule;
  }
}

/**
 * @param {unknown} condition
 * @param {Rule} rule
 * @param {string} [detail]
 * @returns {asserts condition}
 */
export function check(condition, rule, detail) {
  if (!condition) throw new MlsError(rule, detail);
}
