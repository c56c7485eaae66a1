import Vocabulary

/// A delay over the last ten seconds, in milliseconds. Neither figure is raised by a single spike.
struct Delay: Hashable, Sendable {
    /// Reached in at least four of those seconds that are over. This is the evidence against a node.
    var lasting: UInt32
    /// Reached in three, or in all if fewer were measured. It rises sooner, so a slowness that begins everywhere at once
    /// is seen as shared before any node is blamed for it.
    var recent: UInt32

    static let zero = Delay(lasting: 0, recent: 0)
}

/// Keeps the longest and the shortest sample of each of the last ten seconds.
struct DelayGauge: Sendable {
    private static let seconds: UInt64 = 10

    private var slots: [(second: UInt64, shortest: UInt32, longest: UInt32)] = []

    /// The shortest sample of the last second that had one.
    var latest: UInt32? { slots.last?.shortest }

    mutating func add(_ milliseconds: UInt64, now: Tick) {
        let (second, sample) = (now.raw / 1_000, UInt32(clamping: milliseconds))
        if let last = slots.last, last.second >= second {
            slots[slots.count - 1] = (last.second, min(last.shortest, sample), max(last.longest, sample))
        } else {
            slots.removeAll { $0.second + Self.seconds <= second }
            slots.append((second, sample, sample))
        }
    }

    /// `nil` without samples from two seconds.
    ///
    /// - Parameter distanceMax: up to this much of what all samples of a second have in common does not count.
    func delay(distanceMax: UInt32 = 0, now: Tick) -> Delay? {
        let second = now.raw / 1_000
        let peaks = slots.filter { $0.second + Self.seconds > second }
            .map { (delay: $0.longest - min($0.shortest, distanceMax), isOver: $0.second < second) }
            .sorted { $0.delay > $1.delay }
        guard peaks.count >= 2 else { return nil }
        // With the current second, four could be reached in little more than two, before the others have reported three.
        let lasting = peaks.lazy.filter(\.isOver).dropFirst(3).first
        return Delay(lasting: lasting?.delay ?? 0, recent: peaks[min(2, peaks.count - 1)].delay)
    }
}
