import Codec
import Model
import Vocabulary

/// A state without expired messages. Every read for a client requires one, so it cannot forget the filter
/// (rule B2).
package protocol ClientView: StateView {
    associatedtype Stored: StateView
    /// The state with the expired messages that are not erased yet.
    var stored: Stored { get }
}

/// Shows the state as it will be once the expired messages are erased.
///
/// A conversation's `gone` covers all messages beyond its retention period, and the row of an expired message
/// is a tombstone. Reactions, annotations and changes are reached only through their message.
package struct UnexpiredView<Stored: StateView>: ClientView {
    package let stored: Stored
    let filter: ExpiryFilter

    package func value(of key: [UInt8]) -> [UInt8]? {
        stored.value(of: key).map { filtered([StatePair(key: key, value: $0)])[0].value }
    }

    package func pairs(from lower: [UInt8], to upper: [UInt8], limit: Int, reverse: Bool) -> [StatePair] {
        filtered(stored.pairs(from: lower, to: upper, limit: limit, reverse: reverse))
    }

    package func pairs(
        from lower: [UInt8], to upper: [UInt8], limit: Int, bytesMax: Int, reverse: Bool
    ) -> [StatePair] {
        filtered(stored.pairs(from: lower, to: upper, limit: limit, bytesMax: bytesMax, reverse: reverse))
    }

    package func pairs(
        from lower: [UInt8], to upper: [UInt8], limit: Int, removedMax: Int, reverse: Bool
    ) -> [StatePair]? {
        stored.pairs(from: lower, to: upper, limit: limit, removedMax: removedMax, reverse: reverse)
            .map(filtered)
    }

    package func unreadable(_ row: UnreadableRow) -> Never { stored.unreadable(row) }

    /// - Parameter rows: rows of one table. Messages must also be of one conversation.
    private func filtered(_ rows: [StatePair]) -> [StatePair] {
        guard let key = rows.first?.key, !Mutant.plants(.expiredShown) else { return rows }
        switch key.first {
        case Tables.Table.conversations.rawValue: return rows.map(conversationRow)
        case Tables.Table.messages.rawValue: return messageRows(rows)
        default: return rows
        }
    }

    private func conversationRow(_ row: StatePair) -> StatePair {
        let isGroup = stored.decoded(row, ConversationRecord.kind(in:)) == .group
        guard let id = Tables.conversation(atEndOf: row.key),
            let cutoff = filter.cutoff(of: id, isGroup: isGroup, in: stored)
        else { return row }
        var record: ConversationRecord = stored.decoded(row)
        let reader = ChatReader(stored)
        guard var last = reader.lastMessage(in: id, record, before: cutoff) else { return row }
        let doubt = filter.firstDoubtfulDate(in: stored)
        if record.countedTime(of: last) >= doubt {
            guard let certain = reader.lastMessage(in: id, record, before: doubt) else { return row }
            last = certain
        }
        record.forget(upTo: last)
        return StatePair(key: row.key, value: record.encoded(capacity: 256))
    }

    private func messageRows(_ rows: [StatePair]) -> [StatePair] {
        guard let id = Tables.conversation(atEndOf: Array(rows[0].key.dropLast(8))) else { return rows }
        let isGroup = stored.decoded(rows[0], StoredMessage.dates(in:)).isGroup
        let cutoff = filter.cutoff(of: id, isGroup: isGroup, in: stored) ?? Timestamp(.min)
        lazy var doubt = filter.firstDoubtfulDate(in: stored)
        lazy var conversation = stored.conversation(id)
        var rows = rows
        for (index, row) in rows.enumerated() {
            let dates = stored.decoded(row, StoredMessage.dates(in:))
            let expiredAt = dates.expiresAt.flatMap { $0 <= filter.now.wall ? $0 : nil }
            guard expiredAt != nil || dates.sentAt < cutoff, dates.sentAt < doubt, let record = conversation
            else { continue }
            var message = stored.message(row, of: id, hash60: record.hash60)
            guard expiredAt != nil || record.countedTime(of: message) < cutoff else { continue }
            message.becomeTombstone(at: expiredAt ?? filter.now.wall)
            // A tombstone makes devices delete the message's key, so that needs the same proof as erasure.
            if message.type == .encrypted, expiredAt.map(filter.now.horizon.hasPassed) != true {
                message.amendments.deletedAt = nil
                message.amendments.expiresAt = dates.expiresAt
            }
            rows[index].value = StoredMessage.bytes(of: message)
        }
        return rows
    }
}

extension MessageRecord {
    /// An encrypted message that has expired by an unproven clock. It has no content, and pages leave it out.
    var isWithheld: Bool { type == .encrypted && content.isEmpty && amendments.deletedAt == nil }
    /// Whether the message is deleted or withheld.
    var isBlank: Bool { amendments.deletedAt != nil || isWithheld }
}

extension ChatReader {
    /// The reader for everything that reaches a client.
    package func hiding(_ filter: ExpiryFilter) -> ChatReader<UnexpiredView<View>> {
        ChatReader<UnexpiredView<View>>(UnexpiredView(stored: view, filter: filter))
    }
}

extension ChatReader where View: ClientView {
    /// The refusal that a request about this message would get after its erasure; `nil` unless it is hidden.
    /// Applying a command cannot check this, because the log does not have the retention period.
    ///
    /// - Parameter acceptsTombstone: the request also works on a deleted message.
    func refusalIfExpired(_ id: MessageID, for user: UserID, acceptsTombstone: Bool) -> Refusal? {
        let shown = message(id, for: user)
        guard shown.map({ $0.isBlank && !acceptsTombstone }) ?? true,
            let stored = ChatReader<View.Stored>(view.stored).message(id, for: user)
        else { return nil }
        return shown == nil ? .noSuchMessage : stored.isBlank ? nil : .messageGone
    }
}
