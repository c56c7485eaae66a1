import Codec
import Model
import Vocabulary

/// Turns the rows of a backup into the state that a new cluster begins with.
///
/// Each partition was read at a moment of its own, so a user's rows may be ahead of a conversation, or behind it: the
/// conversation is right. And whatever happened after the backup is gone, but devices may know it: every counter that they
/// compare goes on above it (see `RestoreNumber`).
///
/// The caller takes each stage through all partitions before it begins the next one.
package struct Restoration: Sendable {
    package enum Stage: CaseIterable, Sendable {
        case users, keys, keyPackages, privacy, conversations, inboxes
    }

    /// How far a stage has come in one partition.
    package struct Progress: Sendable {
        /// Where the next step begins; `nil` when the stage is through.
        package var next: [UInt8]?
        /// What users are to know of the conversations of this step, by their partitions; hand them to `take`.
        package var updates: [PartitionID: [InboxUpdate]] = [:]
    }

    private static let rowsPerStep = 256
    /// Conversations forget an erased user within this time.
    private static let erasureMilliseconds: Int64 = 24 * 3_600_000

    private let number: RestoreNumber
    private let partitionCount: Int
    private let begun: Timestamp

    /// - Parameter begun: when the backup was begun.
    package init(number: RestoreNumber, partitionCount: Int, begun: Timestamp) {
        self.number = number
        self.partitionCount = partitionCount
        self.begun = begun
    }

    /// Takes some rows of a partition further.
    package func step<Base: StateView>(
        _ stage: Stage, from key: [UInt8]?, in transaction: inout StateTransaction<Base>
    ) -> Progress {
        if stage == .users, key == nil { transaction.set(Tables.restore, number.encoded()) }
        var range = stage.range
        if let key { range.lower = key }
        let pairs = transaction.pairs(
            from: range.lower, to: range.upper, limit: Self.rowsPerStep, bytesMax: 1 << 20, reverse: false)
        var progress = Progress(next: pairs.last.map { $0.key + [0] })
        for pair in pairs {
            switch stage {
            case .users: restoreUser(pair.key, in: &transaction)
            case .keys: restoreKeys(pair, in: &transaction)
            case .keyPackages: transaction.remove(pair.key)
            case .privacy: restorePrivacy(pair, in: &transaction)
            case .conversations: restoreConversation(pair.key, in: &transaction, &progress.updates)
            case .inboxes: removeIfLost(pair.key, in: &transaction)
            }
        }
        return progress
    }

    // MARK: Users

    private func restoreUser<Base>(_ key: [UInt8], in transaction: inout StateTransaction<Base>) {
        let user = Tables.user(ofUser: key)
        guard var record = transaction.user(user) else { return }
        record.inboxVersion = max(record.inboxVersion, number.floor())
        transaction.put(user, record)
        // A conversation that had forgotten the user may be back from before that.
        guard let erased = record.erased, erased.since(begun) > -Self.erasureMilliseconds else { return }
        for pair in transaction.pairs(in: Tables.inbox(user, after: nil)) {
            if let id = Tables.conversation(atEndOf: pair.key) {
                transaction.set(Tables.erasure(user, id), [])
            }
        }
    }

    /// One-time keys may have been handed out since; devices upload new ones when they hear that there are none.
    private func restoreKeys<Base>(_ pair: StatePair, in transaction: inout StateTransaction<Base>) {
        guard pair.key.first == Tables.Table.deviceKeys.rawValue else { return transaction.remove(pair.key) }
        var record: DeviceKeysRecord = transaction.decoded(pair)
        record.oneTimePrekeys = 0
        transaction.set(pair.key, record.encoded())
    }

    /// Tells all conversations again what the user chose: some may be back from before they heard of it.
    private func restorePrivacy<Base>(_ pair: StatePair, in transaction: inout StateTransaction<Base>) {
        let user = UserID(unchecked: String(decoding: pair.key.dropFirst(), as: UTF8.self))
        guard var record = transaction.privacy(user) else { return }
        record.version = max(record.version, number.floor(Rev.self).raw) + 1
        transaction.put(user, record)
        transaction.put(
            FlagsDue(mark: FlagsMark(user: user, conversation: nil, version: record.version), peer: nil))
    }

    // MARK: Conversations

    private func restoreConversation<Base>(
        _ key: [UInt8], in transaction: inout StateTransaction<Base>,
        _ updates: inout [PartitionID: [InboxUpdate]]
    ) {
        guard let id = Tables.conversation(atEndOf: key), var record = transaction.conversation(id) else {
            return
        }
        let rows = inboxRows(of: id, record, transaction)
        record.restores.append(RestoreMark(number: number, through: record.head))
        record.rev = max(record.rev, number.floor())
        transaction.closeGeneration(of: id, &record, after: number)
        transaction.put(id, record)
        for var row in rows {
            row.row.restores = record.restores
            updates[.of(row.user, count: partitionCount), default: []].append(row)
        }
    }

    /// What a new leader would tell the members' partitions.
    private func inboxRows<View: StateView>(
        of id: ConversationID, _ record: ConversationRecord, _ view: View
    ) -> [InboxUpdate] {
        let last = view.message(id, record.head, hash60: record.hash60)
        var change = ConversationChange(
            id, record, message: last, members: view.members(of: id, record), audience: .none)
        if record.isHeadGone { change.showsNothing(of: record) }
        var fanout = FanoutMachine(partitionCount: partitionCount)
        fanout.committed(change, roster: nil)
        return fanout.takeItems(now: .zero).flatMap { item in
            item.targets.map { InboxUpdate(user: $0.user, row: InboxRow(item, $0)) }
        }
    }

    /// Brings users' rows in line with their conversations.
    package func take<Base: StateView>(
        _ updates: [InboxUpdate], in transaction: inout StateTransaction<Base>
    ) {
        for update in updates {
            let id = update.row.conversation
            let before = transaction.inboxRow(update.user, id)
            if let before, before.rev > update.row.rev, transaction.user(update.user)?.erased == nil {
                var row = update.row
                row.settings = before.settings
                if row.lastAt == .zero { row.lastAt = before.lastAt }
                _ = transaction.store(row, over: before, of: update.user)
            } else {
                _ = transaction.apply([update])
            }
            guard var row = transaction.inboxRow(update.user, id) else { continue }
            row.restores = update.row.restores.map {
                RestoreMark(number: $0.number, through: min($0.through, row.head))
            }
            transaction.put(update.user, row)
            transaction.limit(update.user, id, to: row.head)
        }
    }

    /// A row of a conversation that began after its partition was read.
    private func removeIfLost<Base>(_ key: [UInt8], in transaction: inout StateTransaction<Base>) {
        guard let (user, _) = Tables.user(ofKey: key), let id = Tables.conversation(atEndOf: key),
            let row = transaction.inboxRow(user, id), row.restores.last?.number != number
        else { return }
        for key in [
            key, Tables.inboxVersion(user, row.version), Tables.activity(user, row.place),
            Tables.positions(user, id), Tables.pushOutbox(user, id), Tables.flagsDue(user, id),
            Tables.erasure(user, id),
        ] where transaction.value(of: key) != nil {
            transaction.remove(key)
        }
    }
}

extension Restoration.Stage {
    fileprivate var range: KeyRange {
        switch self {
        case .users: KeyRange(prefix: [Tables.Table.users.rawValue])
        case .keys:
            // The keys of devices, the one-time keys and what was handed out lie side by side.
            KeyRange(lower: [Tables.Table.deviceKeys.rawValue], upper: [Tables.Table.keyFetches.rawValue + 1])
        case .keyPackages: KeyRange(prefix: [Tables.Table.keyPackages.rawValue])
        case .privacy: KeyRange(prefix: [Tables.Table.privacy.rawValue])
        case .conversations: KeyRange(prefix: [Tables.Table.conversations.rawValue])
        case .inboxes: KeyRange(prefix: [Tables.Table.inbox.rawValue])
        }
    }
}

extension StateTransaction {
    /// Nobody has more of a conversation than there is.
    fileprivate mutating func limit(_ user: UserID, _ id: ConversationID, to head: Seq) {
        if var positions = positions(user, id), positions.limit(to: head) {
            set(Tables.positions(user, id), positions.encoded())
        }
        guard var outbox = pushOutbox(user, id), max(outbox.through, outbox.shown) > head else { return }
        outbox.through = min(outbox.through, head)
        outbox.shown = min(outbox.shown, head)
        set(Tables.pushOutbox(user, id), outbox.encoded())
    }
}
