import Vocabulary

/// One change of the replicated chat state, as a partition's log stores it.
///
/// The command contains everything that is needed to apply it. The leader adds times, limits and digests, so that
/// every replica computes the same result (rule A1).
package indirect enum Command: Hashable, Sendable {
    // On the conversation's partition.
    case sendMessage(SendCommand)
    case receipts(ReceiptBatch)
    case changeGroup(GroupCommand)
    /// Records that all partitions of the members have acknowledged these conversations up to these revs.
    case fanoutProgress([FanoutMark])
    case changeMessage(MessageChangeCommand)
    case expireMessages(ExpiryCommand)
    case setDisappearing(DisappearingRequest, at: Timestamp)
    case webhook(WebhookCommand)

    // On the user's partition.
    case ensureUsers([UserID], at: Timestamp)
    case registerDevice(RegisterDevice)
    /// Updates inbox rows. `dropsIndexes` removes the indexes of small inboxes; only entries from before
    /// feature level 9 lack it.
    case inboxBatch([InboxUpdate], dropsIndexes: Bool = false)
    case deviceAcks(DeviceAckBatch)
    case lastSeen([LastSeenMark])
    /// Records presence changes. Leaders propose it instead of `lastSeen` since version 0.3.0.
    case attendance(PresenceChanges)
    case account(AccountCommand)
    /// Records which notifications have been sent or cleared.
    case pushed([PushedMark])
    case privacy(PrivacyCommand)
    /// Applied on the conversation's partition.
    case memberFlags([MemberFlagsUpdate])
    case eraseMember(EraseMemberCommand)
    case clear(ClearCommand)
    case retention(RetentionCommand)
    case eraseByAge(AgeErasure)
    case redate(RedateCommand)
    case media(MediaCommand)
    case admin(AdminCommand)
    case encryption(EncryptionChange, at: Timestamp)
    case call(CallCommand)
    case index(IndexCommand)
    case sweep(SweepCommand)
    case restore(RestoreStep)
    /// Starts or continues a user's total of unread messages.
    case countUnread(UserID, at: Timestamp)
}
