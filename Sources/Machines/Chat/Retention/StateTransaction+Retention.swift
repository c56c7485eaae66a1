import Codec
import Model
import Vocabulary

/// The operator's retention. Removes the oldest messages of a conversation and everything that belongs to them. Their
/// seqs are never used again. The value of the hash chain at the last removed message is kept, because the next
/// message continues it.
///
/// Leaders propose a `RetentionCommand` only below `FeatureLevel.boundedWork`, and an `AgeErasure` from then on.
extension StateTransaction {
    mutating func apply(_ command: RetentionCommand) -> CommandOutcome {
        var count = 0
        let changes = command.conversations.compactMap { forgetOldest(of: $0, command, count: &count) }
        return .forgotten(changes, messages: count)
    }

    private mutating func forgetOldest(
        of id: ConversationID, _ command: RetentionCommand, count: inout Int
    ) -> ConversationChange? {
        guard var record = conversation(id) else { return nil }
        let (old, next) = oldest(of: id, record, command)
        if old.isEmpty { return nil }
        count += old.count
        for message in old { forget(message, marks: marks(of: id, message.seq)) }
        advanceGone(of: id, &record, over: old, next: next)
        var budget = AgingBudget.unlimited
        forgetEncryptionEntries(of: id, &record, keepsCommits: command.keepsCommits, &budget)
        let change = inboxChange(for: id, record: &record)
        put(id, record)
        return change
    }

    /// Records that the oldest messages were removed. `next` is when the first remaining one was sent.
    mutating func advanceGone(
        of id: ConversationID, _ record: inout ConversationRecord, over old: [MessageRecord], next: Timestamp?
    ) {
        guard let first = old.first, let last = old.last else { return }
        for seq in max(record.gone.raw, 1)..<last.seq.raw { remove(Tables.chain(id, Seq(seq))) }
        remove(Tables.oldestMessage(record.countedTime(of: first), id))
        if let next { set(Tables.oldestMessage(next, id), []) }
        record.forget(upTo: last)
    }

    /// The messages to remove, and when the next one was sent.
    private func oldest(
        of id: ConversationID, _ record: ConversationRecord, _ command: RetentionCommand
    ) -> (old: [MessageRecord], next: Timestamp?) {
        var old: [MessageRecord] = []
        let range = KeyRange(
            lower: Tables.message(id, record.gone.next), upper: Tables.message(id, record.head.next))
        for pair in pairs(in: range, limit: max(command.step, 1) + 1) {
            let message = message(pair, of: id, hash60: record.hash60)
            // Counted times never decrease within a conversation, so stop at the first message that is too
            // recent.
            let sentAt = record.countedTime(of: message)
            if sentAt >= command.before || old.count == max(command.step, 1) { return (old, sentAt) }
            old.append(message)
        }
        return (old, nil)
    }

    mutating func forget(_ message: MessageRecord, marks: [(user: UserID, mark: MessageMark)]) {
        let id = message.conversation
        forgetAmendments(of: message)
        forgetAnnotations(of: message)
        release(message.media)
        for (user, mark) in marks {
            forgetChanges(of: mark, in: id)
            remove(Tables.messageMark(id, message.seq, user))
            unindexMark(of: user, on: message, nil)
        }
        if let expiresAt = message.amendments.expiresAt { remove(Tables.expiry(expiresAt, id, message.seq)) }
        remove(Tables.dedup(id, message.sender, message.clientMessageID))
        remove(Tables.message(id, message.seq))
    }

    mutating func forgetChanges(of mark: MessageMark, in id: ConversationID) {
        if mark.reactionRev > .zero { remove(Tables.change(id, mark.reactionRev)) }
        if mark.hiddenRev > .zero { remove(Tables.change(id, mark.hiddenRev)) }
    }

    /// Updates the members' inbox rows: removed messages no longer count as unread, their receipt times are
    /// deleted, and a removed last message has no preview. Returns `nil` if no row changes.
    private mutating func inboxChange(
        for id: ConversationID, record: inout ConversationRecord
    ) -> ConversationChange? {
        var changed: [ConversationMember] = []
        for var member in members(of: id, record) {
            for status in [ReceiptStatus.delivered, .read] {
                let range = KeyRange(
                    lower: Tables.receiptTime(id, member.user, status, .zero),
                    upper: Tables.receiptTime(id, member.user, status, record.gone.next))
                for pair in pairs(in: range) { remove(pair.key) }
            }
            guard member.isMember, member.markOrdinal < record.goneOrdinal else { continue }
            if Mutant.plants(.goneStillUnread) { continue }
            member.markOrdinal = record.goneOrdinal
            store(member, of: id, in: &record)
            changed.append(member)
        }
        let isPreview = record.isHeadGone
        if changed.isEmpty && !isPreview { return nil }
        record.rev = record.rev.next
        if isPreview { record.previewRev = record.rev }
        markDirty(id, &record)
        var change = ConversationChange(
            id, record, members: isPreview && record.kind == .direct ? record.sides : changed,
            audience: isPreview ? .everyone : .none)
        if isPreview { change.clearPreview(of: record) }
        return change
    }
}

extension ConversationChange {
    /// Clears the inbox preview without moving the conversation in the list.
    mutating func clearPreview(of record: ConversationRecord) {
        preview = ""
        previewRev = record.previewRev
        lastAt = record.lastTimestamp
    }
}
