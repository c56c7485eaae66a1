import Model
import Vocabulary

/// Runs on a partition's leader, and chooses the messages beyond the retention period to remove, one step at a
/// time. It reads the state only when one may be due. A group's own period overrides the cluster's.
///
/// A round pages through the groups with their own period, then the other conversations, and then the sweeps
/// that follow a removal.
struct RetentionMachine: Sendable {
    private struct Round: Sendable {
        /// The round leaves later expiries to the next, so that it ends even in a busy chat.
        var now: Timestamp
        /// Where the next page begins. Its table tells the phase.
        var key = Tables.allGroupRetentions.lower
    }

    /// The longest time between scans, because a slow clock may stamp a new message with an old date.
    private static let scanMilliseconds: Int64 = 60_000
    /// The pause between two sweeps of a group, because a sweep's cost grows with the members.
    private static let restMillisecondsPerMember = 30

    private let sizes: Sizes
    /// How long messages are kept; zero means forever.
    private(set) var milliseconds: Int64
    /// When to begin the next round; `nil` while no retention period applies in this partition.
    private var scanAt: Timestamp? = .zero
    private var round: Round?
    private var isProposed = false
    /// When each recently swept conversation may be swept again.
    private var resting: [ConversationID: Timestamp] = [:]

    init(milliseconds: UInt64, sizes: Sizes) {
        self.milliseconds = Int64(clamping: milliseconds)
        self.sizes = sizes
    }

    var canContinue: Bool { round != nil && !isProposed }

    func millisecondsUntilDue(_ horizon: ErasureHorizon) -> UInt64 {
        round != nil ? 0 : scanAt.map(horizon.milliseconds) ?? .max
    }

    mutating func setPeriod(milliseconds: UInt64) {
        self.milliseconds = Int64(clamping: milliseconds)
        scheduleScan()
    }

    /// Call when a group's period may have changed.
    mutating func scheduleScan() { scanAt = .zero }

    mutating func beginIfDue(_ horizon: ErasureHorizon) {
        guard round == nil, let due = scanAt, horizon.hasPassed(due), let now = horizon.provenTime else {
            return
        }
        (round, scanAt) = (Round(now: now), nil)
        resting = resting.filter { $0.value > now && $0.value.since(now) <= Self.scanMilliseconds }
    }

    /// Returns the round's next step. Without one, it has read a page without work, or ended the round.
    mutating func step<View: StateView>(
        at provenTime: Timestamp, sweeps: Bool, reader: ChatReader<View>
    ) -> AgeErasure.Work? {
        guard !isProposed, let now = round.map({ min($0.now, provenTime) }) else { return nil }
        let work =
            groupsToCut(now, reader) ?? othersToCut(now, reader) ?? conversationsToSweep(if: sweeps, reader)
        isProposed = work != nil
        return work
    }

    /// Call when the step was applied, or could not be proposed.
    mutating func done(madeProgress: Bool = true) {
        isProposed = false
        if !madeProgress { endRound() }
    }

    /// Leaves the remaining work to the next round.
    mutating func endRound() {
        if round.take() != nil { scheduleScan() }
    }

    /// Call when a conversation's sweep has finished.
    mutating func rest(_ id: ConversationID, members: Int, now: ErasureHorizon) {
        let pause = UInt64(members * Self.restMillisecondsPerMember)
        // Rounds are a second apart anyway.
        if pause > 1_000 {
            resting[id] = now.provenTime?.advanced(by: min(pause, UInt64(Self.scanMilliseconds)))
        }
    }

    private mutating func groupsToCut<View>(_ now: Timestamp, _ reader: ChatReader<View>) -> AgeErasure.Work?
    {
        guard let page = page(of: Tables.allGroupRetentions, reader) else { return nil }
        var cuts: [AgeErasure.Cut] = []
        for pair in page {
            let stored: UInt64 = reader.view.decoded(pair)
            let period = Int64(clamping: stored)
            guard period > 0, let id = Tables.conversation(atEndOf: pair.key) else { continue }
            let (before, oldest) = (Timestamp(now.milliseconds - period), reader.oldestTime(in: id))
            guard let oldest, oldest < before else {
                expect(oldest: oldest, period: period, now: now)
                continue
            }
            if cuts.isEmpty { round?.key = pair.key }
            cuts.append(AgeErasure.Cut(conversation: id, before: before))
        }
        if !cuts.isEmpty { return .retention(cuts) }
        let next = key(after: page) ?? Tables.allOldestMessages.lower
        round?.key = next
        return nil
    }

    private mutating func othersToCut<View>(_ now: Timestamp, _ reader: ChatReader<View>) -> AgeErasure.Work?
    {
        if milliseconds == 0, isIn(Tables.allOldestMessages) { round?.key = Tables.allSweeps.lower }
        guard let page = page(of: Tables.allOldestMessages, reader) else { return nil }
        let before = Timestamp(now.milliseconds - milliseconds)
        var cuts: [AgeErasure.Cut] = []
        var firstKept: Timestamp?
        for pair in page {
            guard let (at, id) = Tables.oldestMessage(of: pair.key),
                reader.view.value(of: Tables.groupRetention(id)) == nil
            else { continue }
            guard at < before else {
                firstKept = at
                break
            }
            if cuts.isEmpty { round?.key = pair.key }
            cuts.append(AgeErasure.Cut(conversation: id, before: before))
        }
        if !cuts.isEmpty { return .retention(cuts) }
        if firstKept == nil, let next = key(after: page) {
            round?.key = next
        } else {
            expect(oldest: firstKept, period: milliseconds, now: now)
            round?.key = Tables.allSweeps.lower
        }
        return nil
    }

    private mutating func conversationsToSweep<View>(
        if sweeps: Bool, _ reader: ChatReader<View>
    ) -> AgeErasure.Work? {
        if !sweeps, isIn(Tables.allSweeps) { round = nil }
        guard let page = page(of: Tables.allSweeps, reader) else { return nil }
        var due: [ConversationID] = []
        for id in page.compactMap({ Tables.conversation(atEndOf: $0.key) }) {
            if let end = resting[id] { scan(by: end) } else { due.append(id) }
        }
        if let next = due.first.map(Tables.sweep) ?? key(after: page) {
            round?.key = next
        } else {
            round = nil
        }
        return due.isEmpty ? nil : .sweep(due)
    }

    private func isIn(_ table: KeyRange) -> Bool { round.map { table.contains($0.key) } ?? false }

    /// `nil` unless the round is in this table.
    private func page<View>(of table: KeyRange, _ reader: ChatReader<View>) -> [StatePair]? {
        guard let key = round?.key, isIn(table) else { return nil }
        return reader.view.pairs(
            in: KeyRange(lower: key, upper: table.upper), limit: sizes.agingConversations)
    }

    /// `nil` after the table's last page.
    private func key(after page: [StatePair]) -> [UInt8]? {
        page.count < sizes.agingConversations ? nil : page.last.map { $0.key + [0] }
    }

    private mutating func expect(oldest: Timestamp?, period: Int64, now: Timestamp) {
        let due = oldest.map { $0.milliseconds + period + 1 } ?? .max
        scan(by: Timestamp(min(due, now.milliseconds + min(Self.scanMilliseconds, period))))
    }

    private mutating func scan(by time: Timestamp) { scanAt = min(scanAt ?? time, time) }
}
