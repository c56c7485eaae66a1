import Model
import Vocabulary

extension ChatReader {
    /// Conversations whose oldest message counts as sent after `time`, at most `limit`.
    func conversationsBegun(after time: Timestamp, limit: Int) -> [ConversationID] {
        let all = Tables.allOldestMessages
        let range = KeyRange(
            lower: Tables.oldestMessage(time, ConversationID(high: 0, low: 0)), upper: all.upper)
        return view.pairs(in: range, limit: limit).compactMap {
            Tables.oldestMessage(of: $0.key)?.conversation
        }
    }

    /// Checks up to `limit` disappearing messages that are still there at `now`, from `key` on.
    ///
    /// - Returns: the messages that would stay too long, because their date is in the future, and the key to go on
    ///   from; `nil` at the end.
    func misdatedExpiries(
        from key: [UInt8]?, at now: Timestamp, limit: Int
    ) -> (places: [ExpiryCommand.Place], next: [UInt8]?) {
        let lower = key ?? Tables.expiry(now, ConversationID(high: 0, low: 0), .zero)
        let pairs = view.pairs(
            in: KeyRange(lower: lower, upper: Tables.allExpiries.upper), limit: limit + 1)
        let places = pairs.prefix(limit).compactMap { pair -> ExpiryCommand.Place? in
            guard let (at, place) = Tables.expiry(of: pair.key),
                let record = view.conversation(place.conversation),
                let message = view.message(place.conversation, place.seq, hash60: record.hash60),
                let lasts = message.expiresInMilliseconds
            else { return nil }
            let latest = now.advanced(by: lasts).advanced(by: ChatRules.clockToleranceMilliseconds)
            return at > latest ? place : nil
        }
        return (places, pairs.count > limit ? pairs.last?.key : nil)
    }
}
