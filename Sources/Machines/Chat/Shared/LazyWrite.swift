import Vocabulary

/// When to write bookkeeping that only saves a later leader some work. It joins its partition's next entry, and gets one of
/// its own if none comes for half a minute.
struct LazyWrite: Sendable {
    static let patienceMilliseconds: UInt64 = 30_000
    /// A busy partition writes it only this often, so that later changes replace earlier ones.
    private static let spacingMilliseconds: UInt64 = 1_000

    private var earliest = Tick.zero
    /// `nil` while nothing is known to wait.
    private var deadline: Tick?

    func mayJoin(now: Tick) -> Bool { now >= earliest }

    /// Call this with every tick.
    mutating func isDue(now: Tick, isWaiting: Bool) -> Bool {
        deadline = isWaiting ? deadline ?? now + Self.patienceMilliseconds : nil
        return deadline.map { $0 <= now } ?? false
    }

    /// For how many milliseconds `isDue` need not be called while something waits.
    func pause(now: Tick) -> UInt64 { deadline?.since(now) ?? Self.spacingMilliseconds }

    /// Joins the very next entry, and waits for one only until `latest`.
    mutating func hurry(by latest: Tick) {
        earliest = .zero
        deadline = min(deadline ?? latest, latest)
    }

    mutating func written(now: Tick) {
        earliest = now + Self.spacingMilliseconds
        deadline = nil
    }
}
