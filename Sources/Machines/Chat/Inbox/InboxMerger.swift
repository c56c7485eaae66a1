import Model
import Vocabulary

/// Merges the inbox rows that conversations send to one partition, and proposes them one batch at a time.
/// Queries see merged rows at once, but conversations get an acknowledgement only after the commit.
///
/// Rows are held for a few seconds, so that a message, its `delivered` and its `read` make one write. An
/// urgent row flushes them all, at most twice a second. A new conversation ignores even that limit, because a
/// privacy check may soon depend on whether its users are contacts.
package struct InboxMerger: Sendable {
    package static let holdMilliseconds: UInt64 = 5_000
    /// The shortest time between two batches. It varies by partition, so that they do not all write at once.
    package var intervalMilliseconds: UInt64 { (batchesInARow < Self.busyBatches ? 500 : 800) - shortening }
    /// After this many consecutive batches, the interval grows.
    private static let busyBatches = 4
    /// Rows are not delayed for a conversation with more items than this (a message and its two receipts),
    /// because each further item would repeat all unacknowledged events.
    private static let heldItemsMax = 3
    /// An item with more recipients than this is not delayed, because it justifies a log entry by itself.
    private static let heldTargetsMax = 2

    private let batchRowsMax: Int
    private var waiting: [ConversationID: Rows] = [:]
    /// Rows that are proposed, but not committed yet.
    private var inFlight: [ConversationID: Rows] = [:]
    private var nextBatchAt: Tick = .zero
    /// When the oldest waiting row arrived; `nil` if the rows are not held.
    private var heldSince: Tick?
    private let shortening: UInt64
    private let beat: SharedBeat
    private var batchesInARow = 0
    private var byUser: [UserID: Set<ConversationID>] = [:]

    private struct Rows: Sendable {
        var rows: [UserID: InboxRow] = [:]
        var partition: PartitionID
        /// The rev to acknowledge when all rows are committed.
        var rev: Rev = .zero
        /// When the oldest of these rows arrived.
        var since: Tick
        var items = 0

        /// Calls `added` for each user who had no row here.
        mutating func merge(_ item: FanoutItem, added: (UserID) -> Void) {
            rev = max(rev, item.rev)
            items += 1
            for target in item.targets {
                if let place = rows.index(forKey: target.user) {
                    rows.values[place].merge(InboxRow(item, target))
                } else {
                    rows[target.user] = InboxRow(item, target)
                    added(target.user)
                }
            }
        }
    }

    package init(partition: PartitionID = PartitionID(0), sizes: Sizes = .usual) {
        batchRowsMax = sizes.inboxBatchRows
        shortening = UInt64(partition.raw) * 37 % 128
        beat = SharedBeat(partition)
    }

    package var isEmpty: Bool { waiting.isEmpty && inFlight.isEmpty }

    /// Whether the commit of the item's rows may be delayed, provided that none of them is urgent.
    func couldHold(_ item: FanoutItem) -> Bool {
        (waiting.isEmpty || heldSince != nil) && item.targets.count <= Self.heldTargetsMax
            && waiting[item.conversation]?.items ?? 0 < Self.heldItemsMax
    }

    /// Adds the rows of one item.
    ///
    /// - Parameter isHeld: nothing waits for their commit. Check `couldHold` first.
    package mutating func merge(_ item: FanoutItem, now: Tick, isHeld: Bool = false) {
        heldSince = isHeld ? heldSince ?? now : nil
        waiting[item.conversation, default: Rows(partition: item.partition, since: now)].merge(item) {
            byUser[$0, default: []].insert(item.conversation)
        }
        if item.messages.first?.seq == Seq(1) { nextBatchAt = .zero }
    }

    /// Makes the waiting rows due at once.
    mutating func hurry() { (heldSince, nextBatchAt) = (nil, .zero) }

    /// How many rows of one user are not committed yet.
    func count(of user: UserID) -> Int { byUser[user]?.count ?? 0 }

    /// The rows of one user that are not committed yet, ordered by conversation.
    package func rows(of user: UserID) -> [InboxRow] {
        guard let conversations = byUser[user] else { return [] }
        return conversations.sorted().compactMap { row(of: user, in: $0) }
    }

    /// One row, if it is not committed yet.
    package func row(of user: UserID, in conversation: ConversationID) -> InboxRow? {
        let newer = waiting[conversation]?.rows[user]
        guard var row = inFlight[conversation]?.rows[user] else { return newer }
        if let newer { row.merge(newer) }
        return row
    }

    /// The user's stored row, with the changes that are not committed yet.
    func row<View: StateView>(of user: UserID, in conversation: ConversationID, over reader: ChatReader<View>)
        -> InboxRow?
    {
        let pending = row(of: user, in: conversation)
        guard var row = reader.inboxRow(user, conversation) else { return pending }
        if let pending { row.merge(pending) }
        return row
    }

    /// The rows to write now, oldest first; `nil` if none are due or a batch is in flight.
    ///
    /// - Parameter early: also takes held rows that are due within this many milliseconds.
    package mutating func takeBatch(now: Tick, early: UInt64 = 0) -> [InboxUpdate]? {
        guard now >= nextBatchAt, millisecondsUntilDue(now: now) <= early else { return nil }
        heldSince = nil
        batchesInARow = now < nextBatchAt + intervalMilliseconds ? batchesInARow + 1 : 0
        nextBatchAt = now + intervalMilliseconds
        let oldest = waiting.map { (since: $0.value.since, id: $0.key) }
            .sorted { ($0.since, $0.id) < ($1.since, $1.id) }
        var updates: [InboxUpdate] = []
        for (_, id) in oldest where updates.count < batchRowsMax {
            guard let rows = waiting.removeValue(forKey: id) else { continue }
            updates += rows.rows.map { InboxUpdate(user: $0.key, row: $0.value) }
            inFlight[id] = rows
        }
        // Rows that did not fit are due as soon as this batch is committed.
        if !waiting.isEmpty { nextBatchAt = now }
        // Sorted by user, so that each user's own record is read only once when the batch is applied.
        return updates.sorted { ($0.user, $0.row.conversation) < ($1.user, $1.row.conversation) }
    }

    /// Schedules a busy partition's next batch two `SharedBeat`s ahead. Call this after taking a batch.
    mutating func joinBeat(now: Tick) {
        guard batchesInARow >= Self.busyBatches, waiting.isEmpty else { return }
        nextBatchAt = beat.next(after: beat.next(after: now))
    }

    /// Milliseconds until `takeBatch` returns rows, if no item arrives.
    func millisecondsUntilDue(now: Tick) -> UInt64 {
        guard inFlight.isEmpty, !waiting.isEmpty else { return .max }
        return max(nextBatchAt, heldSince.map { $0 + (Self.holdMilliseconds - shortening) } ?? .zero).since(
            now)
    }

    /// Handles the batch's commit. Returns the acknowledgements for its conversations.
    package mutating func committed() -> [FanoutAck] {
        let done = inFlight
        inFlight = [:]
        for (id, rows) in done {
            for user in rows.rows.keys where waiting[id]?.rows[user] == nil {
                byUser[user]?.remove(id)
                if byUser[user]?.isEmpty == true { byUser[user] = nil }
            }
        }
        return done.keys.sorted().compactMap { id in
            done[id].map { FanoutAck(partition: $0.partition, conversation: id, rev: $0.rev) }
        }
    }

    /// Requeues the rows of a batch that could not be proposed.
    package mutating func refused() {
        let back = inFlight
        inFlight = [:]
        nextBatchAt = .zero
        heldSince = nil
        for (id, rows) in back {
            var merged = rows
            if let newer = waiting[id] {
                merged.rev = max(merged.rev, newer.rev)
                for (user, row) in newer.rows {
                    merged.rows[user]?.merge(row)
                    if merged.rows[user] == nil { merged.rows[user] = row }
                }
            }
            waiting[id] = merged
        }
    }
}

extension InboxRow {
    /// The row for one target. A former member's row shows the departure, but nothing later. It has no
    /// preview, because it would not get later changes to that message.
    init(_ item: FanoutItem, _ target: FanoutItem.Target) {
        self.init(
            conversation: item.conversation, kind: item.kind, peer: item.peer(of: target.user),
            title: item.title, head: target.head, rev: item.rev,
            lastAt: target.isMember ? item.lastAt : .zero,
            preview: target.isMember && !target.isHeadHidden ? item.preview : "",
            headOrdinal: target.isMember ? item.headOrdinal : .zero, markOrdinal: target.markOrdinal,
            read: target.read, memberEpoch: item.memberEpoch, isMember: target.isMember, version: .zero)
        previewRev = target.isMember ? item.previewRev : item.rev
        cleared = target.cleared
    }
}

extension FanoutItem {
    /// The other user of a direct conversation. In a conversation with oneself, the same user.
    func peer(of user: UserID) -> UserID? {
        pair.first { $0 != user } ?? pair.first
    }
}

extension Sizes {
    /// A batch takes no further conversation once it has this many rows.
    var inboxBatchRows: Int { size(4_096, tiny: 4...16) }
}
