import Codec
import Model
import Vocabulary

/// Reads for surveys and for the search index. They may run off the event loop that applies entries, so rows
/// can change between two reads.
extension ChatReader {
    /// The user's listed conversations: pinned ones first, then the most recently active.
    package func conversationIDs(of user: UserID, limit: Int) -> [ConversationID] {
        listed(user, before: nil, limit: limit)
    }

    /// A page of the partition's conversations, in the order of their IDs.
    package func conversationIDs(after id: ConversationID?, limit: Int) -> [ConversationID] {
        var range = KeyRange(prefix: [Tables.Table.conversations.rawValue])
        if let id { range.lower = Tables.conversation(id) + [0] }
        return view.pairs(in: range, limit: limit).compactMap { Tables.conversation(atEndOf: $0.key) }
    }

    /// Stored messages, without regard to who may see them. Returns at most 1 MB, so the result may end early.
    package func storedMessages(
        of id: ConversationID, _ record: ConversationRecord, in seqs: ClosedRange<Seq>, reverse: Bool = false
    ) -> [MessageRecord] {
        // A range read flushes the partition's recent rows to the database. Point reads do not.
        if seqs.upperBound.distance(after: seqs.lowerBound) < 4 {
            let messages = (seqs.lowerBound.raw...seqs.upperBound.raw).compactMap {
                view.message(id, Seq($0), hash60: record.hash60)
            }
            return reverse ? messages.reversed() : messages
        }
        return messages(
            id, record, in: seqs.lowerBound..<seqs.upperBound.next, limit: .max, bytesMax: 1 << 20,
            reverse: reverse)
    }

    /// Messages up to `head` that were edited, or deleted or expired, after `rev`.
    package func rewrittenMessages(
        of id: ConversationID, _ record: ConversationRecord, through head: Seq, after rev: Rev
    ) -> (edited: [Seq], deleted: [Seq]) {
        // Each new message adds one rev. If the rev grew by no more than that, nothing else has changed.
        guard record.rev.distance(after: rev) > record.head.distance(after: head) else { return ([], []) }
        var (edited, deleted): ([Seq], [Seq]) = ([], [])
        for pair in view.pairs(in: Tables.changes(id, after: rev)) {
            let change: ChangeRecord = view.decoded(pair)
            guard change.seq <= head else { continue }
            switch change.kind {
            case .edited: edited.append(change.seq)
            case .deleted, .expired: deleted.append(change.seq)
            case .hidden, .reaction, .pinned, .annotation: break
            }
        }
        return (edited, deleted)
    }
}

extension ChatReader where View: ClientView {
    /// `nil` unless the user is a member.
    ///
    /// - Parameter featureLevel: nodes below `FeatureLevel.boundedWork` cannot decode what has expired.
    package func details(
        of id: ConversationID, for user: UserID, featureLevel: UInt32 = FeatureLevel.supported
    ) -> ConversationDetails? {
        guard let record = view.conversation(id), view.member(user, of: id, record)?.isMember == true else {
            return nil
        }
        let picture = record.kind == .group ? view.groupProfile(id)?.picture?.media : nil
        var details = ConversationDetails(
            conversation: id, picture: picture, isBlocked: record.isBlocked,
            isEncrypted: record.encryption != nil)
        guard featureLevel >= FeatureLevel.boundedWork else { return details }
        let isHeadBlank = view.message(id, record.head, hash60: record.hash60)?.isBlank == true
        details.expired.previewsThrough = isHeadBlank ? record.head : record.gone
        details.expired.ordinal = record.goneOrdinal
        return details
    }
}

extension StateChanges {
    /// Calls `body` at least once for each conversation that loses text. False positives are rare.
    package func forEachRemovalOfText(_ body: (ConversationID) -> Void) {
        writes.forEachKey { key in
            guard key.count == 25 else { return }
            switch key[0] {
            case Tables.Table.changes.rawValue:
                guard case let value?? = writes[Array(key)], let change = try? ChangeRecord(decoding: value),
                    [.edited, .deleted, .expired].contains(change.kind),
                    let id = Tables.conversation(atEndOf: Array(key[1..<17]))
                else { return }
                body(id)
            case Tables.Table.oldestMessages.rawValue:
                // Any write to this row may mean that retention has removed messages.
                if let id = Tables.conversation(atEndOf: Array(key)) { body(id) }
            default: break
            }
        }
    }
}
