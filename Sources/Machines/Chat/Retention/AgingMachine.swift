import Model
import Vocabulary

/// Runs a partition's age-based work on its leader: disappearing messages, retention, and the correction of
/// the dates that both depend on.
struct AgingMachine: Sendable {
    var expiry = ExpiryMachine()
    var retention: RetentionMachine
    var review = DateReview()
    private var redates = RedateMachine()

    init(retentionMilliseconds: UInt64) { retention = RetentionMachine(milliseconds: retentionMilliseconds) }

    /// Returns the commands that are due. Call this about once a second.
    mutating func poll<View: StateView>(now: Moment, reader: ChatReader<View>) -> [Command] {
        guard now.trust != .disputed else { return [] }
        let corrections = [review.poll(now: now, reader: reader), redates.poll(now: now, reader: reader)]
        if review.hasEarlyDates(reader) { return corrections.compactMap { $0 } }
        let erasures = [
            expiry.poll(now.horizon, reader: reader),
            retention.poll(now.horizon, reader: reader),
        ]
        return (erasures + corrections).compactMap { $0 }
    }

    func millisecondsUntilDue(now: Moment) -> UInt64 {
        if review.isDue(now) { return 0 }
        return min(
            expiry.millisecondsUntilDue(now.horizon), retention.millisecondsUntilDue(now.horizon),
            redates.millisecondsUntilDue(now: now))
    }

    /// Call when the clock has jumped or has been proven.
    mutating func timeChanged() {
        redates = RedateMachine()
        datesChanged()
    }

    mutating func datesChanged() {
        expiry.scheduleScan()
        retention.scheduleScan()
        review.applied()
    }
}
