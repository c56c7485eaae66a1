import Codec
import Model
import Vocabulary

/// Indexes reactions and annotations by their users, so that an erasure need not read other people's messages.
extension StateTransaction {
    /// - Parameter kind: `nil` for a reaction.
    mutating func indexMark(of user: UserID, on message: MessageRecord, _ kind: AnnotationKind?) {
        if stepRows != nil { set(Tables.markByUser(message.conversation, user, message.seq, kind), []) }
    }

    /// Removes the row only if it exists, because even removing a missing row changes the state's digest.
    mutating func unindexMark(of user: UserID, on message: MessageRecord, _ kind: AnnotationKind?) {
        let key = Tables.markByUser(message.conversation, user, message.seq, kind)
        if value(of: key) != nil { remove(key) }
    }

    /// Indexes some more of the marks from before `SweepCommand.begin`.
    mutating func indexMarks() {
        guard let rows = stepRows, !areMarksIndexed else { return }
        let next = sweep(Tables.allMarks, from: progress(of: .marks)?.next ?? [], limit: rows) {
            state, pair in
            if let key = state.indexKey(ofMark: pair) { state.set(key, []) }
            return 1
        }
        put(IndexProgress(next: next), of: .marks)
    }

    private func indexKey(ofMark pair: StatePair) -> [UInt8]? {
        guard let id = Tables.conversation(atEndOf: Array(pair.key.prefix(17))),
            let seq = Tables.seq(atEndOf: Array(pair.key.prefix(25)))
        else { return nil }
        if pair.key.first == Tables.Table.annotations.rawValue {
            let annotation = (decoded(pair) as AnnotationRecord).annotation
            return Tables.markByUser(id, annotation.user, seq, annotation.content.kind)
        }
        if (decoded(pair) as MessageMark).emoji.isEmpty { return nil }
        return Tables.markUser(atEndOf: pair.key).map { Tables.markByUser(id, $0, seq, nil) }
    }
}

extension StateView {
    var hasMarks: Bool { Tables.allMarks.contains { !pairs(in: $0, limit: 1).isEmpty } }

    var areMarksIndexed: Bool { progress(of: .marks).map { $0.next == nil } ?? false }
}

extension Tables {
    fileprivate static let allMarks = [Table.messageMarks, .annotations].map {
        KeyRange(prefix: [$0.rawValue])
    }

    static func marks(in id: ConversationID, by user: UserID) -> KeyRange {
        KeyRange(prefix: key(.marksByUser, id) + user.text.utf8 + [0])
    }

    static func markByUser(_ id: ConversationID, _ user: UserID, _ seq: Seq, _ kind: AnnotationKind?)
        -> [UInt8]
    {
        var writer = ByteWriter(capacity: 96)
        writer.raw(marks(in: id, by: user).lower)
        writer.u64BigEndian(seq.raw)
        if let kind { writer.raw(kind.text.utf8) }
        return writer.bytes
    }
}
