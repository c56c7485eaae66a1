/// Arithmetic on times that others supply, which must not overflow.
enum Milliseconds {
    static let hour = 3_600_000
    static let day = 24 * hour

    /// The result is a valid count.
    static func sum(_ time: Int, _ duration: Int) -> Int { clamped(clamped(time) + clamped(duration)) }

    static func between(_ start: Int, and end: Int) -> Int { clamped(end) - clamped(start) }

    /// Also true if `start` is that far ahead, so that a clock which was wrong postpones nothing for long.
    static func havePassed(_ duration: Int, since start: Int, now: Int) -> Bool {
        abs(between(start, and: now)) >= duration
    }

    private static func clamped(_ value: Int) -> Int { min(max(value, 0), JSON.largestCount) }
}
