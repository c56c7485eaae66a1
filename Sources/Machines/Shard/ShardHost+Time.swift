import Chat
import Consensus
import Snapshots
import Vocabulary

/// When a shard is called next: often while something is under way that time brings on, else with the heartbeats.
struct ShardTimer {
    static let busyMilliseconds: UInt64 = 20
    static let quietMilliseconds: UInt64 = 100

    var next = Tick.zero
    /// Nothing is under way: the next call comes late.
    var isQuiet = false
    /// When to do what is done ten times a second, and once a second.
    var nextRound = Tick.zero
    var nextSecond = Tick.zero
    var lastTick = Tick.zero
    /// Led groups whose time has not been updated in this second.
    var toRefresh: ArraySlice<RaftGroupID> = []
}

extension ShardHost {
    /// When to call `tick`. Any turn can change it.
    package var nextTick: Tick { timer.next }

    /// Does what is due. Hand in what has arrived first, or heartbeats that wait would count as silence.
    package mutating func tick() {
        running.ticked()
        raft.rooms = ports.rooms
        let logAge = ports.logAge
        raft.tick(now: running.now, walAge: logAge)
        tendHealth(logAge: logAge)
        tickLeaders()
        snapshotsOut.resumeAll(now: now)
        continueHandover()
        tendLogs()
        if now >= timer.nextRound {
            timer.nextRound = now + 100
            startDelayed()
            driveConfigurations()
            coordinate()
            if let current = raft.configuration(of: .metadata) { ports.observe(.metadataGroup(current)) }
        }
        if now >= timer.nextSecond {
            timer.nextSecond = now + 1_000
            lookAround()
        }
        refreshSome(after: now.since(timer.lastTick))
        timer.lastTick = now
        timer.isQuiet = true
        timer.next = now + ShardTimer.quietMilliseconds
    }

    /// The next tick comes sooner if something is under way.
    mutating func hurry() {
        guard timer.isQuiet, isBusy else { return }
        timer.isQuiet = false
        timer.next = min(timer.next, now + ShardTimer.busyMilliseconds)
    }

    private var isBusy: Bool {
        raft.isBusy || partitions.isDue(by: now + ShardTimer.quietMilliseconds) || !snapshotsOut.isEmpty
            || !handover.isOver || logs.isBusy
    }

    /// What no event tells of.
    private mutating func lookAround() {
        if timer.toRefresh.isEmpty { timer.toRefresh = partitions.groups[...] }
        snapshotsOut.expire(raft: &raft, now: now)
        updateInbox { [now] in $0.tick(now: now) }
        watchMoves()
        flushIfNeeded()
        guard settings.index == 0 else { return }
        balanceLeaders()
        compareClocks()
    }

    /// Each led group has its turn once a second. Thousands at once would hold up this loop.
    private mutating func refreshSome(after milliseconds: UInt64) {
        guard !timer.toRefresh.isEmpty else { return }
        // All are done in 0.8 s, with ticks up to 120 ms apart. A later one does not make up for its delay.
        let share = partitions.groups.count * Int(min(milliseconds, 120)) / 800
        let some = timer.toRefresh.prefix(max(64, share + 1))
        timer.toRefresh = timer.toRefresh.dropFirst(some.count)
        updateTimes(of: some)
    }
}
