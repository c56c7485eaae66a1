/// How much time should be between two turns of an event loop: the longer its thread has to wait for a core, the more.
///
/// A turn costs much before it does any work: the thread is woken, and what it needs is no longer in the processor's
/// caches. When cores are scarce, fewer turns with more work in each leave more for everybody, at the price of
/// some milliseconds (ADR 0024). When they are not, a pause would only cost time, so there is none.
struct LoopPace: Sendable {
    /// Between two looks at how long the thread had to wait.
    static let lookNanoseconds: UInt64 = 100_000_000
    /// The part of the time that a thread may wait for a core without any pause.
    private static let waitingFree = 0.015
    private static let spacingPerWaiting = 250_000_000.0
    /// Shorter pauses do not pay.
    private static let spacingMin = 200_000.0
    /// Single looks vary widely, so they count as much as their part of this time.
    private static let memoryNanoseconds = 1_000_000_000.0
    /// A look counts no higher, so that one busy moment causes no pauses, and they end soon after the load.
    private static let waitingMax = 0.15
    private static let waitingCrowded = 0.14

    private let spacingMax: Double
    /// Nanoseconds from the end of one turn to the end of the next.
    private(set) var spacing: UInt64 = 0
    /// At the last look, the thread had waited so long that work in the background should give way.
    private(set) var isCrowded = false
    /// If several nodes share the host, their loops take turns in a fixed order (ADR 0025). Two that woke together would
    /// just miss each other's frames, every time.
    var place: (index: Int, count: Int)?
    private var turnEnd: UInt64 = 0
    private var waitingShare = 0.0
    private var last: (at: UInt64, waited: UInt64)?

    /// - Parameter spacingMax: nanoseconds.
    init(spacingMax: UInt64) { self.spacingMax = Double(spacingMax) }

    func isDue(at now: UInt64) -> Bool { last.map { now >= $0.at + Self.lookNanoseconds } ?? true }

    /// - Parameter waited: nanoseconds since the thread's start that it was ready, but had no core.
    mutating func look(at now: UInt64, waited: UInt64) {
        defer { last = (now, waited) }
        guard let last, now > last.at, waited >= last.waited else { return }
        let elapsed = Double(now - last.at)
        let share = min(Self.waitingMax, Double(waited - last.waited) / elapsed)
        waitingShare += (share - waitingShare) * min(1, elapsed / Self.memoryNanoseconds)
        isCrowded = max(share, waitingShare) >= Self.waitingCrowded
        let wanted = min((waitingShare - Self.waitingFree) * Self.spacingPerWaiting, spacingMax)
        spacing = wanted < Self.spacingMin ? 0 : UInt64(wanted)
        // An order only holds if all have the same spacing.
        if place != nil, spacing > 0, wanted >= spacingMax / 2 { spacing = UInt64(spacingMax) }
    }

    /// A turn's work is done: for how many nanoseconds to pause before the next one.
    mutating func pause(at now: UInt64) -> UInt64 {
        let end = max(now, inOrder(turnEnd + spacing))
        turnEnd = end
        return end - now
    }

    /// The last time of this loop's place that is not later. All processes of a host have the same clock.
    private func inOrder(_ time: UInt64) -> UInt64 {
        guard let place, spacing > 0, spacing == UInt64(spacingMax) else { return time }
        let offset = spacing * UInt64(place.index) / UInt64(place.count)
        return time - (time - offset) % spacing
    }
}
