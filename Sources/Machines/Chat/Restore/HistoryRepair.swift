import Codec
import Model
import Vocabulary

/// Makes a partition consistent after a damaged backup has lost some rows of its history tables.
///
/// A lost message becomes a tombstone, so that seqs have no gaps. No update announces that: devices keep their copies.
package enum HistoryRepair {
    private static let pageRows = 1_024

    package static func conversations(in view: some StateView) -> [ConversationID] {
        view.pairs(in: KeyRange(prefix: [Tables.Table.conversations.rawValue]))
            .compactMap { Tables.conversation(atEndOf: $0.key) }
    }

    /// Returns the number of lost messages.
    package static func repair<Base>(_ id: ConversationID, in state: inout StateTransaction<Base>) -> Int {
        guard var record = state.conversation(id), record.head > .zero else { return 0 }
        let lost = Set(
            (record.gone.next.raw..<record.head.next.raw).lazy.map { Seq($0) }
                .filter { [base = state.base] in base.value(of: Tables.message(id, $0)) == nil })
        if !lost.isEmpty {
            replace(lost, of: id, &record, in: &state)
            state.put(id, record)
        }
        relink(id, record, in: &state)
        // Rebuilds lost deduplication rows without their digest, so a retried send gets a conflict instead of
        // being stored twice.
        for seq in (record.gone.next.raw..<record.head.next.raw).lazy.map({ Seq($0) }) {
            guard let message = state.base.message(id, seq, hash60: record.hash60), message.type != .system
            else { continue }
            let key = Tables.dedup(id, message.sender, message.clientMessageID)
            if state.value(of: key) == nil { state.set(key, DedupRecord(seq: seq, digest: 0).encoded()) }
        }
        return lost.count
    }

    /// Repairs the expiry and retention indexes, whose keys contain times that the tombstones do not have.
    /// Call this after repairing all conversations.
    package static func repairQueues<Base>(in state: inout StateTransaction<Base>) {
        let view = state.base
        forEach(in: Tables.allExpiries, of: view) { pair in
            guard let (at, place) = Tables.expiry(of: pair.key),
                let record = view.conversation(place.conversation),
                view.message(place.conversation, place.seq, hash60: record.hash60)?.amendments.expiresAt != at
            else { return }
            state.remove(pair.key)
        }
        forEach(in: Tables.allOldestMessages, of: view) { pair in
            guard let (at, id) = Tables.oldestMessage(of: pair.key),
                let time = ChatReader(view).oldestTime(in: id), time != at
            else { return }
            state.remove(pair.key)
            state.set(Tables.oldestMessage(time, id), [])
        }
    }

    private static func replace<Base>(
        _ lost: Set<Seq>, of id: ConversationID, _ record: inout ConversationRecord,
        in state: inout StateTransaction<Base>
    ) {
        let view = state.base
        let origins = origins(of: lost, in: id, view)
        // Leading tombstones take the time of the next message, so that retention does not remove them early.
        let all = KeyRange(lower: Tables.message(id, .zero), upper: Tables.message(id, record.head.next))
        let first = view.pairs(in: all, limit: 1).first.flatMap { Tables.seq(atEndOf: $0.key) }
            .flatMap { view.message(id, $0, hash60: record.hash60) }
        for seq in lost.sorted() {
            let before = state.message(id, seq.previous, hash60: record.hash60)
            let sender = origins[seq]?.sender ?? record.pair.first ?? .operator
            var message = MessageRecord(
                conversation: id, seq: seq, ordinal: before?.ordinal ?? record.goneOrdinal,
                messageID: record.messageID(seq), sender: sender, senderDevice: nil,
                recipient: record.kind == .group
                    ? .group(id) : .user(record.pair.first { $0 != sender } ?? sender),
                clientMessageID: origins[seq]?.id ?? ClientMessageID(unchecked: "lost-\(seq.raw)"),
                type: record.encryption == nil ? .text : .encrypted, content: "",
                timestamp: (before ?? first)?.timestamp ?? record.lastTimestamp, clientTimestamp: nil)
            message.amendments.isAnnotated = !view.pairs(in: Tables.annotations(id, seq), limit: 1).isEmpty
            state.forgetAnnotations(of: message)
            message.becomeTombstone(at: message.timestamp)
            state.set(Tables.message(id, seq), StoredMessage.bytes(of: message))
            for pair in view.pairs(in: Tables.earlierMessages(id, seq)) { state.remove(pair.key) }
            for (user, _) in view.marks(of: id, seq) {
                state.remove(Tables.messageMark(id, seq, user))
                state.unindexMark(of: user, on: message, nil)
            }
            record.unpin(seq)
        }
        forEach(in: Tables.changes(id, after: .zero), of: view) { pair in
            let change: ChangeRecord = view.decoded(pair)
            // Drops the change records of lost messages, except deletions, which offline devices still need.
            if lost.contains(change.seq), ![.deleted, .expired].contains(change.kind) {
                state.remove(pair.key)
            }
        }
    }

    /// The senders of lost messages, where the deduplication table still has them.
    private static func origins(of lost: Set<Seq>, in id: ConversationID, _ view: some StateView)
        -> [Seq: (sender: UserID, id: ClientMessageID)]
    {
        var prefix = Tables.start(.dedup, 16)
        prefix.identity(id)
        var origins: [Seq: (sender: UserID, id: ClientMessageID)] = [:]
        forEach(in: KeyRange(prefix: prefix.bytes), of: view) { pair in
            let row: DedupRecord = view.decoded(pair)
            var reader = ByteReader(pair.key.dropFirst(prefix.count))
            guard lost.contains(row.seq), let sender = try? UserID(from: &reader) else { return }
            origins[row.seq] = (
                sender, ClientMessageID(unchecked: String(decoding: reader.rest(), as: UTF8.self))
            )
        }
        return origins
    }

    /// Recomputes lost hash chain links. They match the originals only if their messages are unchanged.
    private static func relink<Base>(
        _ id: ConversationID, _ record: ConversationRecord, in state: inout StateTransaction<Base>
    ) {
        var previous = Base.chainStart(of: id)
        for seq in (max(1, record.gone.raw)...record.head.raw).lazy.map({ Seq($0) }) {
            if let link: ChainRecord = state.record(Tables.chain(id, seq)) {
                previous = link.value
                continue
            }
            // Without its message, a link gets a placeholder. Retention keeps one such link, for the last
            // removed message.
            let link =
                state.message(id, seq, hash60: record.hash60).map { ChainRecord($0, after: previous) }
                ?? ChainRecord(placeholder: seq == record.head ? record.chain : previous)
            state.set(Tables.chain(id, seq), link.encoded())
            previous = link.value
        }
    }

    private static func forEach(in range: KeyRange, of view: some StateView, _ body: (StatePair) -> Void) {
        var rest = range
        while case let page = view.pairs(in: rest, limit: pageRows), let last = page.last {
            page.forEach(body)
            rest.lower = last.key + [0]
        }
    }
}

extension ChainRecord {
    fileprivate init(placeholder: [UInt8]) { (contentHash, value) = (placeholder, placeholder) }
}
