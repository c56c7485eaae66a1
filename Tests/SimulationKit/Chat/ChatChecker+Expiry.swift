import Chat
import Model
import Vocabulary

/// Checks rule B2: no expired message reaches a client, and erasure takes only expired ones.
extension ChatChecker {
    /// The longest time from reading a message to its arrival, including a paused node and skewed clocks.
    private static let deliveryMilliseconds: Int64 = 60_000

    /// Fails if the message had expired when it was read.
    ///
    /// - Parameter connection: the device's connection; `nil` for an outgoing event.
    func checkNotExpired(_ seq: Seq, of id: ConversationID, on connection: UInt64?) {
        // Nodes cannot know the time while all clocks are behind.
        guard checksTimestamps, !times.clockWasBehind, let known = ledger[id],
            let message = known.message(seq)
        else { return }
        let isAfterDowntime = connection ?? 0 > times.lastConnectionBeforeDowntime
        let readAt = wall - Self.deliveryMilliseconds - (isAfterDowntime ? 0 : times.downtime)
        let hasPeriod = period(of: id) > 0 && !isRecent(times.periodWasUnknownAt)
        let ends = [
            message.expiresAt?.milliseconds,
            hasPeriod ? known.countedTime(of: message).milliseconds + period(of: id) : nil,
        ]
        if let end = ends.compactMap(\.self).min(), end < readAt {
            fail("\(seq) of \(id) reaches a client \(wall - end) ms after it expired (B2)")
        }
    }

    /// Whether a message may be shown as a tombstone before it is deleted.
    func mayHaveDisappeared(_ message: ChatLedger.Message) -> Bool {
        message.expiresAt.map { mayHavePassed($0.milliseconds) } ?? false
    }

    /// Whether a clock that was wrongly ahead may have withheld for good what this command wrote.
    func mayHaveBeenWithheld(command: Int, in id: ConversationID) -> Bool {
        period(of: id) > 0 && command <= times.commandsWhenLastAhead
    }

    /// Whether the backend and bots may never get this message's event.
    func maySkipEvent(_ seq: Seq, of id: ConversationID) -> Bool {
        guard let message = ledger[id]?.message(seq) else { return false }
        return mayHide(seq, of: id) || mayHaveBeenWithheld(command: message.command, in: id)
    }

    /// Applies a step of erasure by age to the ledger. Only the outcome knows how far the budget reached.
    func erased(_ command: Command, _ outcome: CommandOutcome) {
        switch (command, outcome) {
        case (.expireMessages, .messagesExpired(let changes)): expired(changes)
        case (.eraseByAge(let step), .erasedByAge(let outcome)):
            expired(outcome.changes)
            guard case .retention(let cuts) = step.work else { return }
            for place in outcome.gone {
                let id = place.conversation
                let count = place.seq.distance(after: ledger[id]?.gone ?? .zero)
                let before = cuts.first { $0.conversation == id }?.before ?? .zero
                let same = RetentionCommand(before: before, conversations: [id], step: count)
                checkTrueAge(.retention(same))
                ledger.committed(same)
                checkTimes(.retention(same), .forgotten([], messages: count))
                if ledger[id]?.gone != place.seq {
                    fail("\(place.seq) of \(id) is erased, and has not expired")
                }
            }
        default: break
        }
    }

    private func expired(_ changes: [ConversationChange]) {
        for update in changes.flatMap(\.updates) {
            let id = update.conversation
            guard let known = ledger[id], var message = known.message(update.seq),
                let lifetime = message.lifetime
            else { return fail("\(update.seq) of \(id) disappears without a timer") }
            if checksTimestamps, let age = times.sentAt[id]?[update.seq].map({ wall - $0 }),
                age + Self.clockSkewMilliseconds < lifetime
            {
                fail("\(id) \(update.seq) disappears at an age of \(age) ms, not \(lifetime) (Y7)")
            }
            message.fate = message.fate.after(.deleteForEveryone, by: message.sender)
            message.headAtFirstChange = message.headAtFirstChange ?? known.head
            ledger.conversations[id]?.messages[Int(update.seq.raw) - 1] = message
            ledger.conversations[id]?.rev = update.rev
        }
    }
}

extension ChatLedger {
    /// Restarts the timers that a correction of dates names.
    mutating func restartTimers(_ command: RedateCommand) {
        for place in command.expiries {
            guard let message = conversations[place.conversation]?.message(place.seq),
                let old = message.expiresAt, let new = message.lifetime.map({ command.at.advanced(by: $0) })
            else { continue }
            conversations[place.conversation]?.messages[Int(place.seq.raw) - 1].expiresAt =
                command.step == nil ? min(old, new) : max(old, new)
        }
    }
}

extension ChatReader {
    /// Reads what is stored, whatever its age.
    var hidingNothing: ChatReader<UnexpiredView<View>> {
        hiding(ExpiryFilter(Moment(tick: .zero, wall: .zero), retentionMilliseconds: 0))
    }
}
