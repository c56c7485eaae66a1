import Chat
import Consensus
import Model
import PeerProtocol
import Vocabulary

/// The true times of events, independent of the nodes' clocks.
struct TimeLedger {
    var downtime: Int64 = 0
    /// Whether all clocks were wrong at some point. Dates may then be wrong too, until the end of the run.
    var hasWrongDates = false
    var clockWasAheadAt: UInt64?
    /// The ledger's command count when a clock was last wrongly ahead.
    var commandsWhenLastAhead = 0
    var clockWasBehind = false
    /// When a node last did not know the retention period yet.
    var periodWasUnknownAt: UInt64?
    var lastConnectionBeforeDowntime: UInt64 = 0
    /// The true time at which an entry first reached a log.
    var appendedAt: [[UInt8]: Int64] = [:]
    /// The true time at which each message first reached a log.
    var sentAt: [ConversationID: [Seq: Int64]] = [:]

    var hasJumped: Bool { hasWrongDates || downtime > 0 }
}

/// Checks rule Y7: no message is erased before its true age reaches the longest configured period.
extension ChatChecker {
    /// The largest difference between two correct clocks.
    static let clockSkewMilliseconds: Int64 = 11_000
    /// A page may have been computed this long before it arrives.
    private static let pageMicroseconds: UInt64 = 10_000_000

    /// Whether deadlines, such as the one for edits, can be checked. False once a clock may have jumped past
    /// them.
    var judgesDeadlines: Bool { checksTimestamps && !times.hasJumped }

    func appended(_ entries: some Sequence<LogEntry>) {
        for entry in entries {
            guard case .command(let bytes) = entry.payload, times.appendedAt[bytes] == nil else { continue }
            times.appendedAt[bytes] = wall
        }
    }

    func noteTrueTime(of outcome: CommandOutcome, in entry: [UInt8]) {
        guard case .message(let sent) = outcome, let message = sent.change?.message else { return }
        times.sentAt[message.conversation, default: [:]][message.seq] = times.appendedAt[entry]
    }

    /// Call this before the ledger applies the command.
    func checkTrueAge(_ command: Command) {
        guard checksTimestamps, case .retention(let command) = command else { return }
        for id in command.conversations {
            guard let known = ledger[id] else { continue }
            let erased = known.messages.dropFirst(Int(known.gone.raw)).prefix(command.step)
                .prefix { known.countedTime(of: $0) < command.before }
            for message in erased {
                guard let age = times.sentAt[id]?[message.seq].map({ wall - $0 }),
                    age + Self.clockSkewMilliseconds < period(of: id)
                else { continue }
                return fail(
                    "\(id) \(message.seq) is erased at an age of \(age) ms, not \(period(of: id)) (Y7)")
            }
        }
    }

    /// Whether a read may omit a stored message: it has expired, or a clock was recently ahead.
    func mayHide(_ seq: Seq, of id: ConversationID) -> Bool {
        guard period(of: id) > 0, let known = ledger[id], let message = known.message(seq) else {
            return false
        }
        return mayHavePassed(known.countedTime(of: message).milliseconds + period(of: id))
    }

    /// Whether the node that served a read may have taken this time for past.
    func mayHavePassed(_ time: Int64) -> Bool {
        wall + Self.clockSkewMilliseconds > time || isRecent(times.clockWasAheadAt) || !checksTimestamps
    }

    /// Whether a page that arrives now may have been computed at that virtual time.
    func isRecent(_ time: UInt64?) -> Bool { time.map { now - $0 < Self.pageMicroseconds } ?? false }

    func noteClockAhead(at time: UInt64) {
        times.clockWasAheadAt = time
        times.commandsWhenLastAhead = ledger.commands
    }

    /// Returns a conversation that is still listed with a date in the future.
    ///
    /// - Parameter isJudged: whether the conversation's group knows the time.
    func uncorrectedDate(where isJudged: (ConversationID) -> Bool) -> String? {
        guard checksTimestamps, times.hasWrongDates else { return nil }
        let latest = wall + 2 * PeerClocks.toleranceMilliseconds
        return ledger.conversations.filter { _, known in
            known.messages.last.map { known.countedTime(of: $0).milliseconds > latest } ?? false
        }.keys.filter(isJudged).min().map { "\($0) keeps a date in the future (Y7)" }
    }

    func period(of id: ConversationID) -> Int64 {
        Int64(ledger.provisions.retentions[id] ?? retention)
    }
}
