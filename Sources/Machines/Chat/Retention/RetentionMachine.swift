import Model
import Vocabulary

/// Runs on a partition's leader, and proposes the removal of messages beyond the retention period, in
/// batches. It reads the state only when one may be due. A group's own period overrides the cluster's.
package struct RetentionMachine: Sendable {
    /// The most conversations in one batch, and the most messages of each.
    private static let batchMax = 16
    private static let step = 32
    /// The longest time between scans, because a slow clock may stamp a new message with an old date.
    private static let scanMilliseconds: Int64 = 60_000

    /// How long messages are kept; zero means forever.
    private(set) var milliseconds: Int64
    /// When to scan for expired messages next; `nil` while no retention period applies in this partition.
    private var scanAt: Timestamp? = .zero
    private var isProposed = false

    package init(milliseconds: UInt64) { self.milliseconds = Int64(clamping: milliseconds) }

    func millisecondsUntilDue(_ horizon: ErasureHorizon) -> UInt64 {
        scanAt.map(horizon.milliseconds) ?? .max
    }

    mutating func setPeriod(milliseconds: UInt64) {
        self.milliseconds = Int64(clamping: milliseconds)
        scheduleScan()
    }

    /// Call when a group's period may have changed.
    mutating func scheduleScan() { scanAt = .zero }

    /// Returns the next batch. Call this periodically.
    package mutating func poll<View: StateView>(
        _ horizon: ErasureHorizon, reader: ChatReader<View>
    ) -> Command? {
        guard !isProposed, let due = scanAt, horizon.hasPassed(due), let now = horizon.provenTime else {
            return nil
        }
        func propose(_ conversations: [ConversationID], before: Timestamp) -> Command {
            isProposed = true
            var command = RetentionCommand(before: before, conversations: conversations, step: Self.step)
            command.keepsCommits = true
            return .retention(command)
        }
        let periods = reader.view.groupRetentions()
        var looks: [Timestamp] = []
        for (group, period) in periods where period > 0 {
            let before = Timestamp(now.milliseconds - period)
            let oldest = reader.oldestTime(in: group)
            if let oldest, oldest < before { return propose([group], before: before) }
            looks.append(Self.nextScan(oldest: oldest, period: period, now: now))
        }
        if milliseconds > 0 {
            let before = Timestamp(now.milliseconds - milliseconds)
            let (conversations, next) = reader.beyondRetention(
                before: before, limit: Self.batchMax, except: Set(periods.map { $0.group }))
            if !conversations.isEmpty { return propose(conversations, before: before) }
            looks.append(Self.nextScan(oldest: next, period: milliseconds, now: now))
        }
        scanAt = looks.min()
        return nil
    }

    /// Call when the batch was applied, or could not be proposed.
    package mutating func done() { isProposed = false }

    private static func nextScan(oldest: Timestamp?, period: Int64, now: Timestamp) -> Timestamp {
        let due = oldest.map { $0.milliseconds + period + 1 } ?? .max
        return Timestamp(min(due, now.milliseconds + min(scanMilliseconds, period)))
    }
}
