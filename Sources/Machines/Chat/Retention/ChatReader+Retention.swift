import Model
import Vocabulary

extension ChatReader {
    func oldestTime(in id: ConversationID) -> Timestamp? {
        guard let record = view.conversation(id),
            let oldest = view.message(id, record.gone.next, hash60: record.hash60)
        else { return nil }
        return record.countedTime(of: oldest)
    }

    /// Up to `limit` messages that have expired at `now`, and when the next one expires.
    package func expired(
        at now: Timestamp, limit: Int
    ) -> (places: [ExpiryCommand.Place], next: Timestamp?) {
        var places: [ExpiryCommand.Place] = []
        for pair in view.pairs(in: Tables.allExpiries, limit: limit + 1) {
            guard let expiry = Tables.expiry(of: pair.key) else { continue }
            if expiry.at > now || places.count == limit { return (places, expiry.at) }
            places.append(expiry.place)
        }
        return (places, nil)
    }
}
