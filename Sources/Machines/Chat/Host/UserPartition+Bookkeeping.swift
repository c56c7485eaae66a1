import Model
import Vocabulary

/// Bookkeeping commands are those that no request waits for. They join the partition's next log entry, or
/// share a new entry when the first of them is due.
extension UserPartition {
    /// How long a disconnected device's positions may wait to share a log entry.
    static var closingMilliseconds: UInt64 { 150 }

    mutating func isBookkeepingDue(now: Tick) -> Bool {
        let hasPositions = positionsWrite.isDue(now: now, isWaiting: acks.hasUnwritten)
        let hasSeen = lastSeenWrite.isDue(now: now, isWaiting: acks.hasLastSeen)
        return hasPositions || hasSeen || inbox.millisecondsUntilDue(now: now) == 0
            || push.marks.millisecondsUntilDue(now: now) == 0
            || attendance.isDue(hasUsers: !users.isEmpty, now: now)
    }

    /// Adds commands for finished push jobs, inbox rows due soon, device positions and last-seen times.
    mutating func takeBookkeeping(now: Moment, isForced: Bool, into commands: inout [Command]) {
        if let command = push.marks.takeCommand() { commands.append(command) }
        let early = InboxMerger.holdMilliseconds / (isForced ? 1 : 2)
        if let updates = inbox.takeBatch(now: now.tick, early: early) {
            commands.append(.inboxBatch(updates, dropsIndexes: true))
            // Inbox batches are aligned with receipts, on the `SharedBeat`.
            inbox.joinBeat(now: now.tick)
        }
        if isForced || positionsWrite.mayJoin(now: now.tick), let command = acks.takePositions(now: now.wall)
        {
            commands.append(command)
            positionsWrite.written(now: now.tick)
            if acks.hasLeftoverPositions { positionsWrite.hurry(by: now.tick) }
        }
        if isForced || lastSeenWrite.mayJoin(now: now.tick) {
            if let command = takeLastSeen(now) { commands.append(command) }
            lastSeenWrite.written(now: now.tick)
        }
    }
}
