import Vocabulary

extension ChatReader {
    /// Pending erasures: the conversations that have yet to remove an erased user's data.
    package func erasures(
        after last: (user: UserID, conversation: ConversationID)? = nil, limit: Int
    ) -> [(user: UserID, conversation: ConversationID)] {
        let start = last.map { Tables.erasure($0.user, $0.conversation) + [0] } ?? []
        return view.pairs(in: Tables.allErasures.from(start), limit: limit).compactMap { pair in
            Tables.conversation(atEndOf: pair.key).map { (Tables.user(ofErasure: pair.key), $0) }
        }
    }

    /// Some rows that exist until the erasures of this partition's users are complete.
    package var unfinishedErasures: [StatePair] {
        [Tables.allAccountSweeps, Tables.allErasures].flatMap { view.pairs(in: $0, limit: 64) }
    }

    /// Some rows that change with every step that this partition's conversations take for an erasure.
    package var erasureProgress: [StatePair] { view.pairs(in: Tables.allMemberSweeps, limit: 64) }

    package func isErased(_ user: UserID) -> Bool { view.user(user)?.erased != nil }
}

extension StateView {
    /// The next erased account that still has rows to remove.
    func sweptAccount(after user: UserID?) -> UserID? {
        let range = Tables.allAccountSweeps.from(user.map { Tables.accountSweep($0) + [0] } ?? [])
        return pairs(in: range, limit: 1).first.flatMap { Tables.user(ofKey: $0.key)?.user }
    }
}
