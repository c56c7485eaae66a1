import Vocabulary

/// The time during which a shard was running, which Raft's timeouts are measured in.
///
/// A shard that gets no CPU hears nothing either. If that counted as its peers' silence, it would give up its leaderships and
/// start elections just when it is least able to. Safety does not depend on this clock (rule Q1).
struct RunningClock {
    /// The timer calls a shard at least every 100 ms. What exceeds this gap is left out.
    static let gapMillisecondsMax: UInt64 = 200

    private(set) var now: Tick
    private var last: Tick

    init(now: Tick) {
        self.now = now
        last = now
    }

    mutating func advance(to tick: Tick) {
        now = now + min(tick.since(last), Self.gapMillisecondsMax)
        last = max(last, tick)
    }
}
