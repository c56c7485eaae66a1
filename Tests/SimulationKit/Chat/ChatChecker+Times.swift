import Chat
import Model
import Vocabulary

/// Checks rule H11: despite one wrong clock, messages have correct timestamps and are deleted on time.
extension ChatChecker {
    /// The longest time from a leader's timestamp to the first apply, including elections.
    private static let delayMilliseconds: Int64 = 600_000

    var wall: Int64 { Simulation.epoch + Int64(now / 1_000) + times.downtime }

    func checkTimes(_ command: Command, _ outcome: CommandOutcome) {
        guard checksTimestamps else { return }
        if !times.hasWrongDates, case .message(let sent) = outcome, let message = sent.change?.message {
            // After downtime, compare with the send time: an entry may be applied long after it was appended.
            let appendedAt = times.downtime > 0 ? times.sentAt[message.conversation]?[message.seq] : nil
            let late = message.timestamp.milliseconds - (appendedAt ?? wall)
            if late > Self.clockSkewMilliseconds || late < -Self.delayMilliseconds {
                fail("\(message.conversation) \(message.seq) is stamped \(late) ms after its time (H11)")
            }
        }
        guard case .retention(let command) = command else { return }
        for id in command.conversations {
            let period = ledger.provisions.retentions[id] ?? retention
            if period == 0 { fail("\(id) has no retention period, and messages are deleted") }
            let early = command.before.milliseconds + Int64(period) - wall
            if early > Self.clockSkewMilliseconds { fail("messages are deleted \(early) ms early (H11)") }
        }
    }

    /// Returns a message that retention should have deleted long ago.
    ///
    /// - Parameter isJudged: whether to check the conversation, which requires that its Raft group knows the
    ///   time.
    func overdueMessage(retention: UInt64, where isJudged: (ConversationID) -> Bool) -> String? {
        guard retention > 0, checksTimestamps else { return nil }
        let oldest = wall - 2 * Int64(retention) - Self.clockSkewMilliseconds
        for (id, known) in ledger.conversations.sorted(by: { $0.key < $1.key }) {
            guard let message = known.message(known.gone.next) else { continue }
            if known.countedTime(of: message).milliseconds < oldest, isJudged(id) {
                return "\(id) keeps \(message.seq), whose time is over"
            }
        }
        return nil
    }
}
