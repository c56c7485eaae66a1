import Codec
import Model
import Vocabulary

/// Turns the rows of a backup into the initial state of a new cluster.
///
/// Partitions were backed up at different times, so a user's rows may be ahead of a conversation or behind
/// it. The conversation wins. Devices may also have seen changes made after the backup, so every counter that
/// they compare continues above any value that they can have seen (see `RestoreNumber`).
///
/// The caller completes each of `stages` on all partitions before it begins the next. Every step is
/// idempotent.
package struct Restoration: Sendable {
    package static let stages = RestoreStage.allCases.filter { $0.range != nil }

    /// The stages after the loss of a quorum. Files stay where they are, and the indexes are rebuilt anyway.
    /// Inbox rows are checked for lost conversations only if all partitions are available.
    package static func stagesOfRecovery(hasAllPartitions: Bool) -> [RestoreStage] {
        stages.filter { $0 != .files && $0 != .indexes && (hasAllPartitions || $0 != .inboxes) }
    }

    /// For a partition that has no `stepRows`.
    private static let rowsPerStep = 256
    /// An erasure reaches all of the user's conversations within this time.
    private static let erasureMilliseconds: Int64 = 24 * 3_600_000

    private let settings: RestoreSettings
    private var number: RestoreNumber { settings.number }

    package init(_ settings: RestoreSettings) { self.settings = settings }

    /// Runs a stage on some rows. Pass the result's `updates` to `reconcile`, in their users' partitions.
    package func step<Base: StateView>(
        _ stage: RestoreStage, from cursor: RestoreCursor?, in transaction: inout StateTransaction<Base>
    ) -> RestoreProgress {
        guard var range = stage.range else { return RestoreProgress() }
        if stage == .users, cursor == nil { transaction.set(Tables.restore, number.encoded()) }
        if let cursor, range.contains(cursor.key) { range.lower = cursor.key }
        let rows = transaction.stepRows ?? Self.rowsPerStep
        let pairs = transaction.pairs(
            from: range.lower, to: range.upper, limit: rows, bytesMax: 1 << 20, reverse: false)
        var progress = RestoreProgress(next: pairs.last.map { RestoreCursor(key: $0.key + [0]) })
        for pair in pairs {
            switch stage {
            case .users: restoreUser(pair.key, in: &transaction)
            case .keys: restoreKeys(pair, in: &transaction)
            case .keyPackages, .indexes: transaction.remove(pair.key)
            case .privacy: restorePrivacy(pair, in: &transaction)
            case .files: restoreFile(pair, in: &transaction)
            case .members:
                let done = cursor?.key == pair.key ? cursor?.members ?? 0 : 0
                let updates = inboxUpdates(pair.key, transaction).dropFirst(done)
                let room = 4 * rows - progress.updates.count
                progress.updates += updates.prefix(room)
                guard updates.count > room else { continue }
                progress.next = RestoreCursor(key: pair.key, members: done + room)
                return progress
            case .conversations: restoreConversation(pair.key, in: &transaction)
            case .inboxes: removeIfLost(pair.key, in: &transaction)
            case .rows, .finished: break
            }
        }
        return progress
    }

    // MARK: Files

    /// Points a file's row at the new cluster's storage. The restore copies the files and leaves the old ones
    /// alone.
    private func restoreFile<Base>(_ pair: StatePair, in transaction: inout StateTransaction<Base>) {
        var file: MediaFile = transaction.decoded(pair)
        guard file.location != settings.files else { return }
        file.location = settings.files
        transaction.set(pair.key, file.encoded())
    }

    // MARK: Users

    private func restoreUser<Base>(_ key: [UInt8], in transaction: inout StateTransaction<Base>) {
        let user = Tables.user(ofUser: key)
        guard var record = transaction.user(user) else { return }
        record.inboxVersion = max(record.inboxVersion, number.floor())
        // The unread total must be recounted, because rows of lost conversations are about to be removed.
        record.unread = nil
        transaction.put(user, record)
        // Repeat a recent erasure, because some conversations may have been backed up before it reached them.
        guard let erased = record.erased, erased.since(settings.begun) > -Self.erasureMilliseconds else {
            return
        }
        if transaction.stepRows != nil { return transaction.set(Tables.accountSweep(user), []) }
        for pair in transaction.pairs(in: Tables.inbox(user, after: nil)) {
            if let id = Tables.conversation(atEndOf: pair.key) {
                transaction.set(Tables.erasure(user, id), [])
            }
        }
    }

    /// Drops one-time keys, which may have been handed out since the backup. Devices upload new ones when
    /// they find none left.
    private func restoreKeys<Base>(_ pair: StatePair, in transaction: inout StateTransaction<Base>) {
        guard pair.key.first == Tables.Table.deviceKeys.rawValue else { return transaction.remove(pair.key) }
        var record: DeviceKeysRecord = transaction.decoded(pair)
        record.oneTimePrekeys = 0
        transaction.set(pair.key, record.encoded())
    }

    /// Resends the user's privacy settings, which a conversation's backup may predate.
    private func restorePrivacy<Base>(_ pair: StatePair, in transaction: inout StateTransaction<Base>) {
        let user = UserID(unchecked: String(decoding: pair.key.dropFirst(), as: UTF8.self))
        guard var record = transaction.privacy(user) else { return }
        record.version = max(record.version, number.floor(Rev.self).raw) + 1
        transaction.put(user, record)
        transaction.put(
            FlagsDue(mark: FlagsMark(user: user, conversation: nil, version: record.version), peer: nil))
    }

    // MARK: Conversations

    private func restoreConversation<Base>(_ key: [UInt8], in transaction: inout StateTransaction<Base>) {
        guard let id = Tables.conversation(atEndOf: key), var record = transaction.conversation(id),
            record.restores.last?.number != number
        else { return }
        record.restores.append(RestoreMark(number: number, through: record.head))
        record.rev = max(record.rev, number.floor())
        transaction.closeGeneration(of: id, &record, after: number)
        transaction.put(id, record)
    }

    /// Inbox updates for a conversation's members, with the `RestoreMark` that `restoreConversation` adds.
    private func inboxUpdates<View: StateView>(_ key: [UInt8], _ view: View) -> [InboxUpdate] {
        guard let id = Tables.conversation(atEndOf: key), let record = view.conversation(id) else {
            return []
        }
        return inboxRows(of: id, record, view).map { update in
            var update = update
            update.row.restores = record.restores + [RestoreMark(number: number, through: record.head)]
            return update
        }
    }

    /// The inbox updates that a new leader would send to the members' partitions.
    private func inboxRows<View: StateView>(
        of id: ConversationID, _ record: ConversationRecord, _ view: View
    ) -> [InboxUpdate] {
        let last = view.message(id, record.head, hash60: record.hash60)
        var change = ConversationChange(
            id, record, message: last, members: view.members(of: id, record), audience: .none)
        if record.isHeadGone { change.clearPreview(of: record) }
        var fanout = FanoutMachine(partitionCount: 1)
        fanout.committed(change, roster: nil)
        return fanout.takeItems(now: .zero).flatMap { item in
            item.targets.map { InboxUpdate(user: $0.user, row: InboxRow(item, $0)) }
        }
    }

    /// Brings users' rows in line with their conversations.
    package static func reconcile<Base: StateView>(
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

    /// Removes an inbox row whose conversation was created after its partition was backed up.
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

extension RestoreStage {
    /// The rows that the stage converts.
    fileprivate var range: KeyRange? {
        switch self {
        case .rows, .finished: nil
        case .files: Tables.files(after: nil)
        case .indexes: Tables.allIndexes
        case .users: KeyRange(prefix: [Tables.Table.users.rawValue])
        case .keys:
            // The tables of device keys, one-time keys and key fetches are adjacent.
            KeyRange(lower: [Tables.Table.deviceKeys.rawValue], upper: [Tables.Table.keyFetches.rawValue + 1])
        case .keyPackages: KeyRange(prefix: [Tables.Table.keyPackages.rawValue])
        case .privacy: KeyRange(prefix: [Tables.Table.privacy.rawValue])
        case .members, .conversations: KeyRange(prefix: [Tables.Table.conversations.rawValue])
        case .inboxes: KeyRange(prefix: [Tables.Table.inbox.rawValue])
        }
    }
}

extension StateTransaction {
    /// Clamps the user's device positions and push outbox to the conversation's head.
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
