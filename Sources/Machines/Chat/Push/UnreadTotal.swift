import Codec
import Model
import Vocabulary

/// The unread messages of a user's unmuted conversations, which a notification shows as its badge.
///
/// `Command.countUnread` starts it, and every change of an inbox row then updates it. A mute ends without a command, so
/// the total is valid only until then, and is counted again when it is next needed.
struct UnreadTotal: Hashable, Sendable {
    private(set) var count: UInt64 = 0
    /// Conversations that were muted at this time are left out.
    let since: Timestamp
    /// When the total becomes invalid: the earliest expiry of a mute that hides unread messages.
    private var until: Timestamp?
    /// While a long inbox is being counted: the last conversation counted so far.
    var countedThrough: ConversationID?

    init(since: Timestamp) { self.since = since }

    func isValid(at time: Timestamp) -> Bool { time >= since && until.map { time < $0 } ?? true }

    mutating func replace(_ before: InboxRow?, by row: InboxRow) {
        if let countedThrough, row.conversation > countedThrough { return }
        count += UInt64(row.badge(at: since))
        count -= min(count, UInt64(before?.badge(at: since) ?? 0))
        if row.unread > 0, let end = row.settings.mutedUntil, end > since { until = min(until ?? end, end) }
    }
}

extension UnreadTotal: BinaryCodable {
    func write(into writer: inout ByteWriter) { writer.write(count, since, until, countedThrough) }
    init(from reader: inout ByteReader) throws(DecodingFailure) {
        count = try reader.read()
        since = try reader.read()
        until = try reader.read()
        countedThrough = try reader.read()
    }
}

extension InboxRow {
    fileprivate func badge(at time: Timestamp) -> Int { isListed && !settings.isMuted(at: time) ? unread : 0 }
}

extension StateTransaction {
    /// Counts the next rows, unless the total is complete and valid. Returns whether rows are left.
    mutating func countUnread(of id: UserID, at time: Timestamp) -> Bool {
        guard var record = user(id), record.erased == nil else { return false }
        var total = UnreadTotal(since: time)
        if let stored = record.unread, stored.isValid(at: time) {
            guard stored.countedThrough != nil else { return false }
            total = stored
        }
        let limit = stepRows ?? ChatRules.unreadRowsMax
        let rows = inboxRows(of: id, after: total.countedThrough.take(), limit: limit)
        for row in rows { total.replace(nil, by: row) }
        if rows.count == limit { total.countedThrough = rows.last?.conversation }
        record.unread = total
        put(id, record)
        return total.countedThrough != nil
    }
}

extension ChatReader {
    /// The badge from the stored total; `nil` if that must be counted first.
    func storedBadge(of user: UserID, pending: [InboxRow], at time: Timestamp) -> Int? {
        guard let total = view.user(user)?.unread, total.countedThrough == nil, total.isValid(at: time) else {
            return nil
        }
        return pending.reduce(Int(clamping: total.count)) { sum, update in
            guard let stored = inboxRow(user, update.conversation) else {
                return sum + update.badge(at: time)
            }
            return sum + stored.merged(with: update).badge(at: time) - stored.badge(at: time)
        }
    }

    /// The badge from the latest 1,000 conversations, and how many rows were read.
    package func badge(of user: UserID, pending: [InboxRow], at time: Timestamp) -> (unread: Int, rows: Int) {
        let page = conversations(ConversationsQuery(user: user, before: nil, limit: 1_000), pending: pending)
        return (page.rows.reduce(0) { $0 + $1.badge(at: time) }, page.rows.count)
    }
}

extension ChatRules {
    /// The most inbox rows that one command from before `SweepCommand.begin` counts.
    static let unreadRowsMax = 500
}
