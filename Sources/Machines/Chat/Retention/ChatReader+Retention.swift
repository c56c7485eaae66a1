import Model
import Vocabulary

extension ChatReader {
    /// Conversations with a message stamped before `before`, at most `limit`, and else the oldest message's time.
    func beyondRetention(
        before: Timestamp, limit: Int
    ) -> (conversations: [ConversationID], next: Timestamp?) {
        var conversations: [ConversationID] = []
        for pair in view.pairs(in: Tables.allOldestMessages, limit: limit) {
            guard let oldest = Tables.oldestMessage(of: pair.key) else { continue }
            if oldest.at >= before { return (conversations, oldest.at) }
            conversations.append(oldest.conversation)
        }
        return (conversations, nil)
    }

    /// Messages whose time is over at `now`, at most `limit`; and when the next one's will be.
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
