import ClientProtocol
import Model
import Vocabulary

/// Acknowledges edits and other changes that follow a conversation's last message. No `delivered` receipt
/// covers them, so every connection without a cursor would otherwise fetch them again.
extension ClientSession {
    /// Handles a `confirm` frame: the device has stored everything before the cursor. This acknowledges no
    /// message (guarantee G6).
    mutating func confirm(_ cursor: SyncCursor, ref: String?, out: inout [SessionDirective]) {
        if isSynced {
            for mark in cursor.marks where feeds[mark.conversation]?.confirm(mark.position) == true {
                isCursorDirty = true
                noteAck(mark.conversation)
            }
            flushAcks(out: &out)
            // The version of an unfinished catch-up is true only together with the rest of its cursor.
            if cursor.start == nil { confirm(min(cursor.version, cursorVersion), out: &out) }
        }
        if let ref { out.append(.write(ServerFrame.ok(ref: ref))) }
    }

    /// Stores the confirmed inbox version. A session that resumed from a cursor skips this, because it may
    /// not have seen all unacknowledged messages.
    private mutating func confirm(_ version: InboxVersion, out: inout [SessionDirective]) {
        guard !isResumed, version > confirmedVersion, !feeds.values.contains(where: \.awaitsDelivered)
        else { return }
        confirmedVersion = version
        out.append(
            .performAndForget(.user(identity.user, .write(.confirmVersion(identity.session, version)))))
    }

    /// Acknowledges changes that the device already knew, such as its own `read`. The acknowledgement is sent
    /// with that of the next message, or when the session ends.
    mutating func acknowledgeKnownChanges(in conversation: ConversationID, out: inout [SessionDirective]) {
        guard feeds[conversation]?.acknowledgeKnownChanges() == true else { return }
        noteAck(conversation, isUrgent: false)
        if unflushedAcks.count >= rules.waitingAcksMax { flushAcks(out: &out) }
    }
}
