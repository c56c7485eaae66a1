import Chat
import Consensus
import Shard
import Vocabulary

/// Faults that affect all clocks together, which no majority can detect (rule Y7).
struct SharedClocks {
    /// How long a clock must be steady before a node trusts it. Real nodes wait an hour.
    static let steadyMilliseconds: Int64 = 25_000
    /// Limits the clock errors per run, so that together they last less than `steadyMilliseconds`, even
    /// though agreeing on each jump takes seconds.
    static let errorsMax = 2
    static let errorMicroseconds: ClosedRange<UInt64> = 500_000...8_000_000

    /// The common error of all clocks, in milliseconds.
    var error: Int64 = 0
    var errors = 0
    /// Milliseconds for which all machines were off. Virtual time does not include them.
    var downtime: Int64 = 0
}

extension Simulation {
    private static let day: Int64 = 86_400_000

    var trueTime: Timestamp { Timestamp(Int64(now / 1_000) + Self.epoch + sharedClocks.downtime) }

    func setAllClocksWrong() {
        guard sharedClocks.error == 0, sharedClocks.errors < SharedClocks.errorsMax else { return }
        let days: Int64 = [-20_000, -1_000, 1_000, 3_650].randomElement(using: &random) ?? 0
        note("all clocks are wrong by \(days) days")
        count(.sharedClockErrors)
        sharedClocks.error = days * Self.day
        sharedClocks.errors += 1
        chat.checker.times.hasWrongDates = true
        // A node may serve a history page before `noteClockAhead` next runs.
        if days > 0 { chat.checker.noteClockAhead(at: now) } else { chat.checker.times.clockWasBehind = true }
        schedule(.clocksAreRight, after: .random(in: SharedClocks.errorMicroseconds, using: &random))
    }

    /// Powers all machines off for weeks. Their clock batteries may run out meanwhile.
    func switchOffForWeeks() {
        guard sharedClocks.error == 0, sharedClocks.downtime == 0 else { return }
        note("all machines are off for weeks")
        count(.longOutages)
        losePower()
        for node in nodes { node.storedTime?.savedAt = nil }
        sharedClocks.downtime = Int64.random(in: 7...400, using: &random) * Self.day
        chat.checker.times.downtime = sharedClocks.downtime
        chat.checker.times.lastConnectionBeforeDowntime = chat.lastConnection
        if random.chance(percent: 60) { setAllClocksWrong() }
    }

    /// Loads the node's `TimeProof`, like `ClockFile`. Without `hasSharedClocks`, it is the true time.
    func timeProof(of node: SimulatedNode) -> TimeProof {
        guard plan.hasSharedClocks else { return TimeProof(.init(lowerBound: trueTime), now: tick) }
        var record = node.storedTime?.record ?? (node.number == 1 ? .init(foundedAt: trueTime) : .init())
        if let savedAt = node.storedTime?.savedAt { record.advance(by: Int64(tick.since(savedAt))) }
        return TimeProof(record, now: tick, steadyMilliseconds: SharedClocks.steadyMilliseconds)
    }

    /// Call about once a second.
    func storeTime(of node: SimulatedNode) {
        guard plan.hasSharedClocks, !node.disk.isFull, !node.isStalled else { return }
        node.storedTime = (node.clocks.proof.record(at: tick), tick)
    }

    /// Tells the checker that reads may hide messages that have not really expired, or may not know the period.
    func noteClockAhead(of node: SimulatedNode) {
        let wall = wallClock(of: node)
        // Until the members agree on a time, a node uses the one that it learned at startup.
        let used = node.clocks.time(of: [node.id], wall: wall, now: tick).wall(at: tick)
        let times = [wall, used, node.clocks.settledTime(at: tick) ?? .zero]
        if times.contains(where: { $0.since(trueTime) > Self.day }) {
            chat.checker.noteClockAhead(at: now)
        }
        let filter = node.shard.partitions.expiryFilter(at: Moment(tick: tick, wall: wall))
        if filter.retentionMilliseconds != plan.chat.retention { chat.checker.times.periodWasUnknownAt = now }
    }

    /// Drops a node's logs, as an explicit compaction does.
    func purgeLogs(of node: SimulatedNode) {
        guard node.isRunning, node.swim != nil else { return }
        count(.purgedLogs)
        flushStore(of: node)
        let groups = node.replicas.keys.sorted()
        node.inputs.append(
            .dropLogs(through: Dictionary(uniqueKeysWithValues: groups.map { ($0, LogIndex(.max)) })))
        node.inputs.append(.checkpoint(groups))
    }
}
