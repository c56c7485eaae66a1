import Codec
import Model
import Vocabulary

extension ChatReader {
    package func settings(of user: UserID) -> UserSettings { view.privacy(user)?.settings ?? UserSettings() }

    package func respond(to query: PrivacyQuery, of user: UserID) -> PrivacyResponse {
        switch query {
        case .settings: .settings(settings(of: user))
        case .blocks(let after, let limit): .blocks(blocks(of: user, after: after, limit: limit))
        case .sights(let users): .sights(sights(of: users, for: user))
        }
    }

    package func isBlocked(_ peer: UserID, by user: UserID) -> Bool {
        guard let record = view.privacy(user), record.blockCount > 0 else { return false }
        return view.isBlocked(peer, by: user)
    }

    package func hasBlocks(_ user: UserID) -> Bool { view.privacy(user)?.blockCount ?? 0 > 0 }

    package func blocks(of user: UserID, after: UserID?, limit: Int) -> BlocksPage {
        let pairs = view.pairs(in: Tables.blocks(user, after: after), limit: limit + 1)
        let blocks = pairs.prefix(limit).map { pair in
            view.decoded(pair) { (bytes) throws(DecodingFailure) in
                guard let user = Tables.user(ofKey: pair.key)?.rest else { throw .truncated }
                return BlocksPage.Block(
                    user: UserID(unchecked: String(decoding: user, as: UTF8.self)),
                    at: try Timestamp(decoding: bytes))
            }
        }
        return BlocksPage(blocks: blocks, hasMore: pairs.count > limit)
    }

    package func flags(of user: UserID, toward peer: UserID) -> MemberFlags {
        view.flags(of: user, toward: peer)
    }

    /// Whether the conversation already stores this version of the member's privacy flags, or a newer one.
    package func hasFlags(_ update: MemberFlagsUpdate) -> Bool {
        let known: UInt64?
        if let record = view.conversation(update.conversation) {
            known = record.sides.first { $0.user == update.user }?.flags.version
        } else {
            known = view.flagsAhead(update.user, of: update.conversation)?.version
        }
        return known ?? 0 >= update.flags.version
    }

    /// The flag updates that conversations have not confirmed yet.
    func flagsDue(in range: KeyRange = Tables.allFlagsDue, limit: Int = .max) -> [FlagsDue] {
        view.pairs(in: range, limit: limit).map { pair in
            view.decoded(pair) { (_) throws(DecodingFailure) in try Self.flagsDue(pair) }
        }
    }

    private static func flagsDue(_ pair: StatePair) throws(DecodingFailure) -> FlagsDue {
        guard let (user, rest) = Tables.user(ofKey: pair.key) else { throw .truncated }
        var value = ByteReader(pair.value)
        var key = ByteReader(rest)
        let id: ConversationID = try key.read()
        let mark = FlagsMark(user: user, conversation: id == .zero ? nil : id, version: try value.read())
        return FlagsDue(mark: mark, peer: try value.read())
    }

    /// A page of a user's direct conversations and their peers, ordered by conversation ID.
    package func directConversations(
        of user: UserID, after: ConversationID?, limit: Int
    ) -> (found: [(id: ConversationID, peer: UserID)], last: ConversationID?) {
        let all = KeyRange(prefix: Tables.inboxPrefix(user))
        let lower = after.map { Tables.inbox(user, $0) + [0] } ?? all.lower
        let pairs = view.pairs(from: lower, to: all.upper, limit: limit, reverse: false)
        let ids = pairs.compactMap { Tables.conversation(atEndOf: $0.key) }
        let found = ids.compactMap { id -> (ConversationID, UserID)? in
            guard let row = view.inboxRow(user, id), row.kind == .direct, let peer = row.peer else {
                return nil
            }
            return (id, peer)
        }
        return (found, pairs.count < limit ? nil : ids.last)
    }
}
