import Vocabulary

/// The time during which a shard was running, which Raft's timeouts are measured in.
///
/// A shard that gets no CPU hears nothing either. If that counted as its peers' silence, it would give up its leaderships and
/// start elections just when it is least able to. Safety does not depend on this clock (rule Q1).
struct RunningClock {
    /// A shard ticks at least every 100 ms, and its sockets are read between two ticks. What exceeds this gap is left out,
    /// however often the shard was called meanwhile.
    static let gapMillisecondsMax: UInt64 = 200

    private(set) var now: Tick
    private var last: Tick
    private var sinceTick: UInt64 = 0

    init(now: Tick) {
        self.now = now
        last = now
    }

    mutating func advance(to tick: Tick) {
        let counted = min(tick.since(last), Self.gapMillisecondsMax - sinceTick)
        now = now + counted
        sinceTick += counted
        last = max(last, tick)
    }

    mutating func ticked() { sinceTick = 0 }
}
