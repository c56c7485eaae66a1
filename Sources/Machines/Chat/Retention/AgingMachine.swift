import Model
import Vocabulary

/// Runs a partition's age-based work on its leader: disappearing messages, retention, and the correction of
/// the dates that both depend on.
///
/// Erasure runs in rounds. `poll` begins one, and `continueErasing` takes its further steps.
struct AgingMachine: Sendable {
    var expiry: ExpiryMachine
    var retention: RetentionMachine
    var review: DateReview
    private var redates: RedateMachine
    private let sizes: Sizes
    /// The last step used up its budget, so more is waiting.
    private(set) var isBehind = false

    init(retentionMilliseconds: UInt64, sizes: Sizes) {
        self.sizes = sizes
        expiry = ExpiryMachine(sizes: sizes)
        retention = RetentionMachine(milliseconds: retentionMilliseconds, sizes: sizes)
        review = DateReview(sizes: sizes)
        redates = RedateMachine(sizes: sizes)
    }

    /// Returns the commands that are due. Call this about once a second.
    mutating func poll<View: StateView>(now: Moment, reader: ChatReader<View>) -> [Command] {
        expiry.beginIfDue(now.horizon)
        retention.beginIfDue(now.horizon)
        guard now.trust != .disputed else { return [] }
        let corrections = [review.poll(now: now, reader: reader), redates.poll(now: now, reader: reader)]
        return erase(now: now, reader: reader) + corrections.compactMap { $0 }
    }

    /// Whether `continueErasing` has work. The commands of earlier feature levels are too costly to follow
    /// each other at once.
    func canContinue(now: Moment) -> Bool {
        (expiry.canContinue || retention.canContinue) && now.featureLevel >= FeatureLevel.boundedWork
            && now.horizon.provenTime != nil
    }

    mutating func continueErasing<View: StateView>(now: Moment, reader: ChatReader<View>) -> [Command] {
        canContinue(now: now) ? erase(now: now, reader: reader) : []
    }

    private mutating func erase<View: StateView>(now: Moment, reader: ChatReader<View>) -> [Command] {
        guard let time = now.horizon.provenTime else { return [] }
        if review.hasEarlyDates(reader) {
            expiry.endRound()
            retention.endRound()
            return []
        }
        let isBounded = now.featureLevel >= FeatureLevel.boundedWork
        let steps = [
            expiry.step(at: time, reader: reader),
            retention.step(at: time, sweeps: isBounded, reader: reader),
        ]
        return steps.compactMap { $0 }.map { work in
            isBounded
                ? .eraseByAge(AgeErasure(work, rowsMax: sizes.agingRows, bytesMax: sizes.agingBytes))
                : Self.unboundedCommand(for: work)
        }
    }

    /// The command for a cluster below `FeatureLevel.boundedWork`.
    private static func unboundedCommand(for work: AgeErasure.Work) -> Command {
        switch work {
        case .timers(let command): return .expireMessages(command)
        case .retention(let cuts):
            let before = cuts[0].before
            var command = RetentionCommand(
                before: before,
                conversations: cuts.prefix { $0.before == before }.prefix(16).map(\.conversation),
                step: 32)
            command.keepsCommits = true
            return .retention(command)
        case .sweep: preconditionFailure("a sweep needs feature level \(FeatureLevel.boundedWork)")
        }
    }

    mutating func applied(_ outcome: AgeErasureOutcome, now: Moment) {
        isBehind = outcome.isFull
        if case .timers = outcome.work { return expiry.done(madeProgress: outcome.madeProgress) }
        retention.done(madeProgress: outcome.madeProgress)
        for (id, members) in outcome.swept { retention.rest(id, members: members, now: now.horizon) }
    }

    mutating func refused(_ work: AgeErasure.Work) {
        if case .timers = work {
            expiry.done(madeProgress: false)
        } else {
            retention.done(madeProgress: false)
        }
    }

    func millisecondsUntilDue(now: Moment) -> UInt64 {
        if review.isDue(now) { return 0 }
        return min(
            expiry.millisecondsUntilDue(now.horizon), retention.millisecondsUntilDue(now.horizon),
            redates.millisecondsUntilDue(now: now))
    }

    /// Call when the clock has jumped or has been proven.
    mutating func timeChanged() {
        redates = RedateMachine(sizes: sizes)
        datesChanged()
    }

    mutating func datesChanged() {
        expiry.scheduleScan()
        retention.scheduleScan()
        review.applied()
    }
}

extension Sizes {
    /// The most rows that one step of erasure by age touches, and the most bytes of messages that it reads.
    var agingRows: Int { size(1_024, tiny: 8...48) }
    var agingBytes: Int { size(1 << 20, tiny: 200...2_000) }
    /// The most conversations, and the most disappearing messages, that the leader looks at for one step.
    var agingConversations: Int { size(128) }
    var agingTimers: Int { size(256) }
    /// The most steps in one poll of an event loop that follow a full one.
    var agingStepsPerPoll: Int { size(2, tiny: 1...2) }
}
