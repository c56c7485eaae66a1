import Model
import Vocabulary

extension ChatReader {
    package func inboxRow(_ user: UserID, _ conversation: ConversationID) -> InboxRow? {
        view.inboxRow(user, conversation)
    }

    /// One page of the conversation list: pinned rows first, then by latest activity. `pending` rows are
    /// merged into the committed ones.
    package func conversations(_ query: ConversationsQuery, pending: [InboxRow]) -> ConversationsPage {
        guard query.limit > 0 else { return ConversationsPage(rows: [], hasMore: false) }
        // Each pending row can displace at most one committed row, so this limit is always enough.
        let ids = listed(query.user, before: query.before, limit: query.limit + pending.count + 1)
        var rows: [InboxRow] = []
        let pendingIDs = Set(pending.map(\.conversation))
        for id in ids where !pendingIDs.contains(id) {
            if let row = view.inboxRow(query.user, id) { rows.append(row) }
        }
        for row in pending {
            let merged = view.inboxRow(query.user, row.conversation).map { $0.merged(with: row) } ?? row
            if merged.isListed, merged.isBefore(query.before) { rows.append(merged) }
        }
        rows.sort { $1.place < $0.place }
        return ConversationsPage(
            rows: Array(rows.prefix(query.limit)), hasMore: rows.count > query.limit)
    }

    /// Finds the conversations in which a device is behind. A long list comes in parts, and the last part
    /// includes the `pending` rows.
    ///
    /// - Parameters:
    ///   - limit: the most changed rows to read (rule H12).
    ///   - isOrdered: whether the result may name the version of each row.
    ///   - position: returns the device's position, preferring its cursor's marks.
    package func missed(
        _ open: OpenSession, pending: [InboxRow], limit: Int = .max, isOrdered: Bool = false,
        position: (InboxRow) -> ConversationPosition
    ) -> MissedRows {
        guard let user = view.user(open.user) else { return MissedRows() }
        let stored = user.device(open.device)?.version ?? .zero
        let resumed: InboxVersion = open.cursor.flatMap { $0.hasPosition ? $0.version : nil } ?? stored
        let after = open.cursor?.start?.rewound(after: RestoreNumber(of: user.inboxVersion)) ?? resumed
        var (candidates, last) = changedRows(of: open.user, after: after, limit: limit)
        let version = last ?? user.inboxVersion
        var result = MissedRows(
            deviceVersion: stored, version: version, coveredVersion: version, hasMore: last != nil)
        if isOrdered { result.restore = RestoreNumber(of: user.inboxVersion) }
        // When a long list is fetched in parts, the cursor is ahead of the device and could hide older
        // settings that it is missing. So send all settings; the session skips those that the device has.
        let known = open.cursor?.start?.version ?? (open.isRenewal && limit < .max ? .zero : after)
        result.settings = candidates.filter { $0.settings.version > known }
        if Mutant.plants(.settingsNotShown) { result.settings = [] }
        var committed: [ConversationID: ConversationPosition] = [:]
        for row in candidates { committed[row.conversation] = row.position }
        let marked = open.cursor?.marks.map(\.conversation) ?? []
        for id in marked where committed[id] == nil {
            // A later row waits for its own part.
            guard let row = view.inboxRow(open.user, id), row.version <= after else { continue }
            candidates.append(row)
            committed[id] = row.position
        }
        let pending = result.hasMore ? [] : pending
        // The session must know which of its marks still stand for uncommitted changes.
        let stillMarked = isOrdered ? Set(pending.map(\.conversation)).intersection(marked) : []
        for row in candidates.merging(pending, committed: { view.inboxRow(open.user, $0) }) {
            let current = position(row)
            if current.covers(row.position) {
                guard stillMarked.contains(row.conversation) else { continue }
            } else if row.version > .zero {
                result.coveredVersion = min(result.coveredVersion, row.version.previous)
            }
            let missesCommitted = committed[row.conversation].map { !current.covers($0) } ?? false
            let since = missesCommitted ? row.version.previous : version
            result.rows.append(MissedRows.Row(row: row, position: current, since: isOrdered ? since : .zero))
        }
        result.rows.sort {
            ($0.since, $0.row.lastAt, $0.row.conversation) < ($1.since, $1.row.lastAt, $1.row.conversation)
        }
        let complete = result.coveredVersion
        result.shownVersion = complete
        for row in result.settings {
            // These settings wait behind the messages of an earlier row, which can take long.
            if isOrdered, row.version > complete {
                result.shownVersion = min(result.shownVersion, row.settings.version.previous)
            }
            result.coveredVersion = min(result.coveredVersion, row.settings.version.previous)
        }
        return result
    }

    /// Rows in the order of their versions, and the version of the last one if there are more.
    private func changedRows(
        of user: UserID, after version: InboxVersion, limit: Int
    ) -> (rows: [InboxRow], last: InboxVersion?) {
        let pairs = versions(of: user, after: version, limit: limit)
        let rows = pairs.compactMap { pair in
            Tables.conversation(atEndOf: pair.value).flatMap { view.inboxRow(user, $0) }
        }
        return (rows, pairs.count < limit ? nil : pairs.last.map { Tables.inboxVersion(ofKey: $0.key) })
    }
}

/// The inbox rows in which a device is behind, in the order of `SessionOpened.missed`.
package struct MissedRows: Hashable, Sendable {
    package struct Row: Hashable, Sendable {
        package var row: InboxRow
        package var position: ConversationPosition
        package var since: InboxVersion
    }
    /// The version that is stored for the device.
    package var deviceVersion: InboxVersion = .zero
    /// The user's inbox version that `rows` is complete up to.
    package var version: InboxVersion = .zero
    /// The device is up to date with all rows up to this version.
    package var coveredVersion: InboxVersion = .zero
    /// The value of `coveredVersion` once the device has received the `settings` that precede all `rows`.
    package var shownVersion: InboxVersion = .zero
    package var rows: [Row] = []
    /// Rows whose settings the device may not have.
    package var settings: [InboxRow] = []
    /// More rows changed after `version`.
    package var hasMore = false
    /// `SessionOpened.restore`.
    package var restore: RestoreNumber?

    package var opened: SessionOpened {
        var opened = SessionOpened(
            version: version,
            missed: rows.map {
                SessionOpened.Missed(
                    conversation: $0.row.conversation, position: $0.position, head: $0.row.position,
                    since: $0.since)
            },
            settings: settings, hasMore: hasMore)
        opened.restore = restore
        return opened
    }
}

extension InboxRow {
    func merged(with update: InboxRow) -> InboxRow {
        var row = self
        row.merge(update)
        return row
    }

    fileprivate func isBefore(_ cursor: ConversationsCursor?) -> Bool {
        guard let cursor else { return true }
        return place < cursor
    }
}

extension [InboxRow] {
    /// Merges pending rows into these committed ones, giving one row per conversation.
    fileprivate func merging(_ pending: [InboxRow], committed: (ConversationID) -> InboxRow?) -> [InboxRow] {
        if pending.isEmpty { return self }
        var updates: [ConversationID: InboxRow] = [:]
        for row in pending { updates[row.conversation] = row }
        var rows = map { row in
            updates.removeValue(forKey: row.conversation).map { row.merged(with: $0) } ?? row
        }
        for row in pending where updates[row.conversation] != nil {
            rows.append(committed(row.conversation).map { $0.merged(with: row) } ?? row)
        }
        return rows
    }
}
