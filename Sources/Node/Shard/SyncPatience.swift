import Vocabulary

/// How long log batches that nobody waits for may wait for one whose sync they can share (ADR 0025).
///
/// Only while the loops pause. With cores to spare, every follower syncs at once, and the quickest decides.
struct SyncPatience: Sendable {
    private static let turns: UInt64 = 3
    /// The wait ends with the next turn after this time, or with the shard's next tick. A commit loses as much if the
    /// follower that it counts on is slow.
    private static let millisecondsMax: UInt64 = 10

    private var milliseconds: UInt64 = 0
    /// When the oldest batch that waits must be written.
    private var end: Tick?

    var isWaiting: Bool { end != nil }

    /// - Parameter turnSpacing: nanoseconds.
    mutating func follow(turnSpacing: UInt64) {
        milliseconds = min(Self.turns * turnSpacing / 1_000_000, Self.millisecondsMax)
    }

    /// Whether the next batch may wait. If not, it takes all earlier ones along.
    mutating func mayWait(isAwaited: Bool, now: Tick) -> Bool {
        end = isAwaited || milliseconds == 0 ? nil : end ?? now + milliseconds
        return isWaiting
    }

    /// True once, when the batches that wait must be written.
    mutating func isOver(now: Tick) -> Bool {
        guard let end, now >= end else { return false }
        self.end = nil
        return true
    }
}
