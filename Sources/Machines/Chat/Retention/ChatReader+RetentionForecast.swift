import Model
import Vocabulary

/// How much a retention period would delete.
package struct RetentionForecast: Hashable, Sendable, Codable {
    package var messages = 0
    package var conversations = 0

    package init() {}

    package mutating func add(_ other: RetentionForecast) {
        messages += other.messages
        conversations += other.conversations
    }
}

extension ChatReader {
    private static var forecastPageRows: Int { 1_024 }

    /// The messages of one conversation that are older than `cutoff`.
    package func retentionForecast(of id: ConversationID, before cutoff: Timestamp) -> RetentionForecast {
        var forecast = RetentionForecast()
        guard let record = view.conversation(id) else { return forecast }
        forecast.messages = lastMessage(in: id, record, before: cutoff)?.seq.distance(after: record.gone) ?? 0
        forecast.conversations = forecast.messages > 0 ? 1 : 0
        return forecast
    }

    /// The forecast for all conversations without their own period. This reads a few rows of each, so do not
    /// call it on an event loop.
    package func retentionForecast(before cutoff: Timestamp) -> RetentionForecast {
        var forecast = RetentionForecast()
        let exempt = Set(view.groupRetentions().map(\.group))
        var range = KeyRange(
            lower: Tables.allOldestMessages.lower,
            upper: Tables.oldestMessage(cutoff, ConversationID(high: 0, low: 0)))
        while case let pairs = view.pairs(in: range, limit: Self.forecastPageRows), let last = pairs.last {
            for pair in pairs {
                guard let id = Tables.oldestMessage(of: pair.key)?.conversation, !exempt.contains(id) else {
                    continue
                }
                forecast.add(retentionForecast(of: id, before: cutoff))
            }
            range.lower = last.key + [0]
        }
        return forecast
    }

    /// Whether the partition still has messages that are old enough to be erased.
    package func hasMessagesToErase(_ horizon: ErasureHorizon, retentionMilliseconds: UInt64) -> Bool {
        guard let now = horizon.provenTime else { return false }
        if !expired(at: now, limit: 1).places.isEmpty { return true }
        var retention = RetentionMachine(milliseconds: retentionMilliseconds, sizes: .usual)
        retention.beginIfDue(horizon)
        while retention.canContinue {
            if retention.step(at: now, sweeps: false, reader: self) != nil { return true }
        }
        return view.pairs(in: Tables.allSweeps).compactMap { Tables.conversation(atEndOf: $0.key) }
            .contains { hasEntriesToErase(in: $0) }
    }

    /// Whether the encryption log still has entries of removed messages, which a step has left to the sweep.
    private func hasEntriesToErase(in id: ConversationID) -> Bool {
        guard let record = view.conversation(id), let gone = record.encryption?.gone else { return false }
        let range = Tables.encryption(.encryptionLog, id, after: record.keysGone ?? gone)
        guard let pair = view.pairs(in: range, limit: 1).first else { return false }
        let entry: EncryptionEntry = view.decoded(pair)
        return entry.head < record.gone
    }

    /// The last stored message that was sent before `cutoff`. `countedTime` never decreases, and usually few
    /// messages are that old. So the search takes growing strides from the oldest one, and then halves them.
    func lastMessage(in id: ConversationID, _ record: ConversationRecord, before cutoff: Timestamp)
        -> MessageRecord?
    {
        var (low, high) = (record.gone.raw, record.head.raw)
        var found: MessageRecord?
        while low < high {
            let probe = min(low + (low - record.gone.raw) + 1, (low + high + 1) / 2)
            let message = view.message(id, Seq(probe), hash60: record.hash60)
            if let message, record.countedTime(of: message) < cutoff {
                (low, found) = (probe, message)
            } else {
                high = probe - 1
            }
        }
        return found
    }
}
