import Codec
import Model
import Vocabulary

extension StateView {
    func conversation(_ id: ConversationID) -> ConversationRecord? { record(Tables.conversation(id)) }

    /// The last seq of a conversation; `nil` if it does not exist.
    func head(of id: ConversationID) -> Seq? {
        let key = Tables.conversation(id)
        return value(of: key).map { decoded(StatePair(key: key, value: $0), ConversationRecord.head(in:)) }
    }

    /// A present or former member.
    func member(
        _ user: UserID, of id: ConversationID, _ conversation: ConversationRecord
    ) -> ConversationMember? {
        if conversation.kind == .direct { return conversation.sides.first { $0.user == user } }
        return record(Tables.member(id, user))
    }

    /// All present and former members, ordered by id.
    func members(of id: ConversationID, _ conversation: ConversationRecord) -> [ConversationMember] {
        if conversation.kind == .direct { return conversation.sides }
        return members(in: Tables.members(id), limit: .max)
    }

    /// Up to `limit` of the present and former members who are wanted, ordered by ID.
    func members(
        of id: ConversationID, _ conversation: ConversationRecord, after user: UserID?, limit: Int,
        where isWanted: (ConversationMember) -> Bool
    ) -> [ConversationMember] {
        guard conversation.kind == .direct else {
            return members(ofGroup: id, after: user, limit: limit, where: isWanted)
        }
        let sides = conversation.sides.filter { side in isWanted(side) && user.map { $0 < side.user } != false
        }
        return Array(sides.sorted { $0.user < $1.user }.prefix(limit))
    }

    func members(
        ofGroup id: ConversationID, after user: UserID?, limit: Int,
        where isWanted: (ConversationMember) -> Bool
    ) -> [ConversationMember] {
        var range = Tables.members(id)
        if let user { range.lower = Tables.member(id, user) + [0] }
        var found: [ConversationMember] = []
        var step = limit
        while found.count < limit {
            let page = members(in: range, limit: step)
            found += page.filter(isWanted)
            guard page.count == step, let last = page.last else { break }
            range.lower = Tables.member(id, last.user) + [0]
            // A small page must not take one scan for every few former members.
            step = max(limit - found.count, 64)
        }
        return Array(found.prefix(limit))
    }

    func members(in range: KeyRange, limit: Int) -> [ConversationMember] {
        pairs(in: range, limit: limit).map { decoded($0) }
    }
}

extension StateTransaction {
    mutating func put(_ id: ConversationID, _ conversation: ConversationRecord) {
        set(Tables.conversation(id), conversation.encoded(capacity: 256))
    }

    /// Stores a member of a group. The members of a direct conversation are stored with the conversation.
    mutating func put(_ member: ConversationMember, of id: ConversationID) {
        set(Tables.member(id, member.user), member.encoded())
    }
}
