import ClientProtocol
import Model
import Vocabulary

/// Handles devices that were used before the cluster was restored from a backup. They may have messages that the
/// cluster has lost.
extension ClientSession {
    /// The session state for a device whose cursor may predate a restore.
    struct RestoreState: Hashable, Sendable {
        /// The cluster's restore number when the device's cursor was issued.
        var restoreNumber: RestoreNumber
        /// For each conversation, the last message that the device sent before it was told to discard messages.
        var sent: [ConversationID: Seq] = [:]
        /// Conversations that the device was told to discard completely.
        var cleared: Set<ConversationID> = []
        /// Whether the `restored` frames were written. Writing them again would discard newer messages.
        var hasDiscarded = false
    }

    /// Tells the device to discard lost messages. This must precede all other frames of their conversations.
    mutating func discard(_ kept: [SessionOpened.Kept], out: inout [SessionDirective]) {
        guard restoreState?.hasDiscarded == false else { return }
        restoreState?.hasDiscarded = true
        var lost: [ConversationID: Seq] = [:]
        for kept in kept {
            let id = kept.conversation
            // Skips a conversation that `clearIfRecreated` has already cleared on the device.
            if kept.through == .zero, restoreState?.cleared.insert(id).inserted != true { continue }
            out.append(.write(ServerFrame.restored(id, upTo: kept.through)))
            // The `restored` frame also makes the device discard the messages that it sent since it
            // reconnected.
            if let sent = restoreState?.sent[id], sent > kept.through { lost[id] = sent }
            guard let feed = feeds[id], feed.written.seq > kept.through || lost[id] != nil else { continue }
            let position = ConversationPosition(seq: kept.through, rev: feed.written.rev)
            feeds[id] =
                feed.isPositioned
                ? ConversationFeed(position: position, acked: .start, bounds: rules.feedBounds) : nil
        }
        restoreState?.sent = lost
    }

    /// Redelivers the device's own messages that it was just told to discard. If the device's position is
    /// unknown, this waits for the next push.
    mutating func refetchOwnMessages() {
        for (id, seq) in (restoreState?.sent ?? [:]).sorted(by: { $0.key < $1.key }) where feeds[id] != nil {
            feeds[id]?.raise(to: ConversationPosition(seq: seq, rev: .zero))
            if !isSynced { unsynced.insert(id) }
            queueCatchUp(id)
        }
    }

    /// Whether the device has discarded this message, which it had sent itself.
    func isLost(_ record: MessageRecord) -> Bool {
        restoreState?.sent[record.conversation].map { record.seq <= $0 } ?? false
    }

    /// Makes the device discard its copy of a conversation that was lost in a restore and then recreated.
    mutating func clearIfRecreated(_ message: MessageID, in id: ConversationID, out: inout [SessionDirective])
    {
        guard let known = restoreState?.restoreNumber, Self.seq(of: message) == Seq(1),
            Self.restore(of: message) > known,
            restoreState?.cleared.insert(id).inserted == true
        else { return }
        out.append(.write(ServerFrame.restored(id, upTo: .zero)))
    }

    /// The restore number in the lowest 14 bits of the ID.
    private static func restore(of message: MessageID) -> RestoreNumber {
        RestoreNumber(UInt16(message.raw.low & UInt64(RestoreNumber.greatest.raw)))
    }
}
