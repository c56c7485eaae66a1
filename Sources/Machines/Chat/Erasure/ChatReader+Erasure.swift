import Vocabulary

extension ChatReader {
    /// What conversations have yet to forget of erased users.
    package func erasures(limit: Int) -> [(user: UserID, conversation: ConversationID)] {
        view.pairs(in: Tables.allErasures, limit: limit).compactMap { pair in
            Tables.conversation(atEndOf: pair.key).map { (Tables.user(ofErasure: pair.key), $0) }
        }
    }

    /// Whether the account was erased.
    package func isErased(_ user: UserID) -> Bool { view.user(user)?.erased != nil }
}
