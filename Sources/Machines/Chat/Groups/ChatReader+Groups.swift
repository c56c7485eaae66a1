import Model
import Vocabulary

extension ChatReader {
    package func group(_ query: GroupQuery) -> Result<GroupQueryResponse, Refusal> {
        guard let record = view.conversation(query.group), record.kind == .group,
            let profile = view.groupProfile(query.group)
        else { return .failure(.noSuchConversation) }
        // A webhook may list the members, because the gateway needs them to resolve its mentions.
        var bot: ConversationMember?
        if case .members = query.subject { bot = view.poster(query.actor, in: query.group, record) }
        guard let actor = bot ?? view.member(query.actor, of: query.group, record), actor.isMember else {
            guard case .invite(let secret) = query.subject else { return .failure(.notMember) }
            if view.hasJoinRequest(query.actor, query.group) { return .success(.invites([])) }
            return .success(.invites(view.invite(secret, query.group).map { [$0] } ?? []))
        }
        switch query.subject {
        case .description: return .success(.description(description(query.group, record, profile, actor)))
        case .members(let after, let limit):
            let (members, hasMore) = members(query.group, after: after, limit: limit)
            return .success(.members(members, hasMore: hasMore))
        case .requests(let after, let limit):
            guard actor.isAdmin else { return .failure(.adminsOnly) }
            let requests = view.joinRequests(query.group, after: after, limit: limit + 1)
            return .success(.requests(Array(requests.prefix(limit)), hasMore: requests.count > limit))
        case .invites:
            guard record.settings.allows(actor, in: record.settings.addMembers) else {
                return .failure(.mayNotAdd)
            }
            return .success(.invites(view.invites(query.group)))
        // A member who retries a join needs no invite.
        case .invite: return .success(.invites([]))
        }
    }

    private func description(
        _ id: ConversationID, _ record: ConversationRecord, _ profile: GroupProfile,
        _ actor: ConversationMember
    ) -> GroupDescription {
        let (members, hasMore) = members(id, after: nil, limit: Self.describedMembers)
        var description = GroupDescription(
            group: id, name: record.name, description: profile.description, settings: record.settings,
            head: record.head, memberEpoch: record.memberEpoch, memberCount: record.memberCount,
            createdAt: profile.createdAt, creator: profile.creator, isClosed: record.isClosed,
            role: actor.role, members: members, hasMoreMembers: hasMore)
        description.data = profile.data
        return description
    }

    private static var describedMembers: Int { 100 }

    /// A page of the current members, ordered by ID.
    func members(
        _ id: ConversationID, after user: UserID?, limit: Int
    ) -> ([GroupMember], hasMore: Bool) {
        let found = view.members(ofGroup: id, after: user, limit: limit + 1, where: \.isMember).map {
            GroupMember(user: $0.user, role: $0.role, joinedSeq: $0.joinedSeq)
        }
        return (Array(found.prefix(limit)), found.count > limit)
    }

    /// Whether `actor` may add `user` to a group without an invite. Runs on `user`'s partition.
    package func mayAdd(_ user: UserID, by actor: UserID) -> MemberResult {
        guard userExists(user) else { return .notFound }
        if isBlocked(actor, by: user) { return .blocked }
        return view.admits(settings(of: user).groupAdd, actor, of: user) ? .added : .inviteNeeded
    }
}

extension GroupSettings {
    func allows(_ member: ConversationMember, in audience: GroupAudience) -> Bool {
        member.isMember && (audience == .all || member.isAdmin)
    }
}
