import Model
import Vocabulary

/// Runs on a partition's leader, and chooses the expired disappearing messages to delete, one step at a time.
/// It reads the state only when one may be due.
struct ExpiryMachine: Sendable {
    private let sizes: Sizes
    /// The earliest possible expiry. It starts at zero, so that the first poll reads the state.
    private var dueAt: Timestamp? = .zero
    /// When the running round began. It leaves later expiries to the next, so that they share its steps.
    private var roundAt: Timestamp?
    private var isProposed = false

    init(sizes: Sizes) { self.sizes = sizes }

    var canContinue: Bool { roundAt != nil && !isProposed }

    /// Call for each committed message.
    mutating func note(_ message: MessageRecord?) {
        guard let expiresAt = message?.amendments.expiresAt else { return }
        dueAt = dueAt.map { min($0, expiresAt) } ?? expiresAt
    }

    /// Call when a message may be due earlier than before.
    mutating func scheduleScan() { dueAt = .zero }

    func millisecondsUntilDue(_ horizon: ErasureHorizon) -> UInt64 { dueAt.map(horizon.milliseconds) ?? .max }

    mutating func beginIfDue(_ horizon: ErasureHorizon) {
        if let due = dueAt, horizon.hasPassed(due) { roundAt = horizon.provenTime }
    }

    /// Returns the round's next step, or ends the round.
    mutating func step<View: StateView>(at provenTime: Timestamp, reader: ChatReader<View>) -> AgeErasure
        .Work?
    {
        guard !isProposed, let now = roundAt.map({ min($0, provenTime) }) else { return nil }
        let (places, next) = reader.expired(at: now, limit: sizes.agingTimers)
        if places.isEmpty {
            (roundAt, dueAt) = (nil, next)
            return nil
        }
        isProposed = true
        return .timers(ExpiryCommand(at: now, places: places))
    }

    /// Call when the step was applied, or could not be proposed.
    mutating func done(madeProgress: Bool = true) {
        isProposed = false
        if !madeProgress { endRound() }
    }

    /// Leaves the remaining work to the next round.
    mutating func endRound() { roundAt = nil }
}
