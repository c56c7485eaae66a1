import Model
import Vocabulary

/// Records that a partition's leader stamps dates from a clock that is not proven, and reviews all
/// conversations once the clock is trusted again (rule Y7). The record is replicated, so any later leader
/// finishes the job.
struct DateReview: Sendable {
    private struct Scan: Sendable {
        let doubt: RedateCommand.Doubt
        /// When the scan began.
        let at: Timestamp
        /// The next key, first among the conversations and then among the expiries; `nil` after the last one.
        var next: [UInt8]?
    }

    /// A `.late` record (dates may be too late) is rewritten once the clock has advanced this far past it.
    private static let leadStepMilliseconds: UInt64 = 3_600_000

    private let batchMax: Int
    private var scan: Scan?
    /// False once the state is known to have no `datesInDoubt` record.
    private var mayHaveDoubts = true

    init(sizes: Sizes) { batchMax = sizes.dateReviewRows }

    /// Whether `poll` may have work.
    func isDue(_ now: Moment) -> Bool { mayHaveDoubts && (scan != nil || now.canDetectFutureDates) }

    /// Whether some dates may be too early. Until they are corrected, messages may look older than they are.
    func hasEarlyDates<View: StateView>(_ reader: ChatReader<View>) -> Bool {
        mayHaveDoubts && reader.view.datesInDoubt(.early) != nil
    }

    /// Returns a proposal to record that the clock is unproven, if needed before an entry dated `now`.
    mutating func record<View: StateView>(now: Moment, reader: ChatReader<View>) -> [ChatDirective] {
        guard now.standing != .proven, !Mutant.plants(.earlyDatesKept) else {
            return []
        }
        let doubt: RedateCommand.Doubt = now.standing.isBehind ? .early : .late
        // A running scan must restart: it may have passed the conversation that gets this date, or finished
        // already.
        let isScanned = scan?.doubt == doubt
        if isScanned { scan = nil }
        mayHaveDoubts = true
        let isRecorded = reader.view.datesInDoubt(doubt).map {
            doubt == .early ? $0 <= now.wall : now.wall < $0.advanced(by: Self.leadStepMilliseconds)
        }
        if isRecorded == true, !isScanned { return [] }
        return [.propose(.redate(RedateCommand(at: now.wall, step: .open(doubt))))]
    }

    /// Returns the next correction. Call this about once a second.
    mutating func poll<View: StateView>(now: Moment, reader: ChatReader<View>) -> Command? {
        guard mayHaveDoubts else { return nil }
        if let doubt = scan?.doubt, reader.view.datesInDoubt(doubt) == nil { scan = nil }
        if let since = reader.view.datesInDoubt(.early) {
            return now.standing.isBehind ? nil : postdate(since: since, now, reader).map(Command.redate)
        }
        guard let latest = reader.view.datesInDoubt(.late) else {
            // Keep checking while the clock is not proven: a `datesInDoubt` record may still be in flight.
            mayHaveDoubts = now.standing != .proven
            return nil
        }
        return now.canDetectFutureDates ? antedate(latest: latest, now, reader).map(Command.redate) : nil
    }

    /// Call if a proposal was refused. The scan restarts.
    mutating func refused() { scan = nil }

    /// Call after a `RedateCommand` was applied.
    mutating func applied() { mayHaveDoubts = true }

    private mutating func postdate<View: StateView>(
        since: Timestamp, _ now: Moment, _ reader: ChatReader<View>
    ) -> RedateCommand? {
        if scan?.doubt != .early {
            scan = Scan(doubt: .early, at: now.wall, next: Tables.allConversations.lower)
        }
        guard let at = scan?.at, let key = scan?.next else {
            return RedateCommand(at: now.wall, step: .close(.early))
        }
        var command = RedateCommand(at: at, step: .postdate(since: since))
        if key.starts(with: Tables.allConversations.lower) {
            let page = reader.conversations(from: key, limit: batchMax) { $0.lastTimestamp >= since }
            command.conversations = page.found
            // Skip messages that have expired even by the proven time; they need no correction.
            let proven = now.horizon.provenTime ?? since
            scan?.next = page.next ?? Tables.expiry(min(proven, at), ConversationID(high: 0, low: 0), .zero)
        } else {
            let page = reader.expiries(from: key, limit: batchMax) { _, message in
                message.timestamp >= since && message.timestamp < at
            }
            command.expiries = page.places
            scan?.next = page.next
        }
        return command.conversations.isEmpty && command.expiries.isEmpty ? nil : command
    }

    private mutating func antedate<View: StateView>(
        latest: Timestamp, _ now: Moment, _ reader: ChatReader<View>
    ) -> RedateCommand? {
        if scan?.doubt != .late {
            // Skip the scan if the clock was right, and only looked ahead because the machine had been off.
            let wasWrong = latest > now.wall.advanced(by: ChatRules.clockToleranceMilliseconds)
            scan = Scan(doubt: .late, at: now.wall, next: wasWrong ? Tables.allConversations.lower : nil)
        }
        guard let key = scan?.next else { return RedateCommand(at: now.wall, step: .close(.late)) }
        let page = reader.conversations(from: key, limit: batchMax) { $0.isAhead(of: now.wall) }
        scan?.next = page.next
        return page.found.isEmpty ? nil : RedateCommand(at: now.wall, conversations: page.found)
    }
}

extension Sizes {
    fileprivate var dateReviewRows: Int { size(256, tiny: 4...16) }
}
