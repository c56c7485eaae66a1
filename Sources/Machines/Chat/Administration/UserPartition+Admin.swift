import Model
import Vocabulary

/// Operators' requests. They are handled here because only the leader knows who is connected.
extension UserPartition {
    /// The most conversations of one user that are searched for groups, and the most groups returned.
    private static var conversationsMax: Int { 4_000 }
    private static var groupsMax: Int { 1_000 }

    mutating func handle<View: StateView>(
        _ token: UInt64, _ request: AdminRequest, now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        switch request {
        case .read(let query): return [.respond(token, respond(to: query, now: now, reader: reader))]
        case .write(var change, let audit):
            // An operator's revocation also removes the device and its keys. A revocation that a restore
            // replays does not, because it may stand for a session that merely ended.
            if case .account(let user, .revokeTokens(let device)) = change,
                audit?.source != Withdrawal.auditSource
            {
                change = .account(user, .removeDevice(device))
            }
            if let refusal = reader.botRefusal(of: change) { return [.respond(token, .refused(refusal))] }
            let command = AdminCommand(change, audit: audit, at: now.wall)
            if let command = command.accountCommand { names.proposed(command, for: token) }
            return reader.cancelResetLink(before: change, audit: audit, now: now)
                + [.propose(.admin(command), for: [token])]
        }
    }

    private func respond<View: StateView>(to query: AdminQuery, now: Moment, reader: ChatReader<View>)
        -> OperationResponse
    {
        switch query {
        case .standing(let user):
            if reader.isErased(user) { return .refused(.accountErased) }
            return reader.view.isSuspended(user) ? .refused(.suspended) : .account(.done)
        case .access(let user, let device): return reader.accessResponse(of: user, on: device)
        case .invite(let code): return reader.inviteResponse(for: code)
        case .user(let user):
            return detail(of: user, now, reader).map { .admin(.user($0)) } ?? .refused(.noSuchUser)
        case .group(let id, let after, let limit):
            guard let profile = reader.view.groupProfile(id), let summary = reader.groupSummary(id, profile)
            else { return .refused(.noSuchGroup) }
            let (members, hasMore) = reader.members(id, after: after, limit: limit)
            let detail = GroupDetail(
                summary: summary, description: profile.description, members: members, hasMoreMembers: hasMore,
                hooks: reader.view.hooks(of: id))
            return .admin(.group(detail))
        case .provision(let query): return reader.provision(query)
        case .bot(let user): return reader.botSummary(user).map { .admin(.bot($0)) } ?? .refused(.noSuchBot)
        case .report(let id):
            return reader.view.report(id).map { .admin(.report($0)) } ?? .refused(.noSuchReport)
        }
    }

    func list<View: StateView>(_ query: ListQuery, now: Moment, reader: ChatReader<View>)
        -> OperationResponse
    {
        .admin(.page(reader.list(query) { summary(of: $0, now, reader) }))
    }

    private func summary<View: StateView>(of user: UserID, _ now: Moment, _ reader: ChatReader<View>)
        -> UserSummary?
    {
        guard let record = reader.user(user), let created = record.created,
            let profile = reader.profile(of: user)
        else { return nil }
        let presence = presence(of: user, now: now, reader: reader)
        let uses = record.devices.map(\.usedAt) + [presence.lastSeen].compactMap(\.self)
        var result = UserSummary(
            profile: profile, createdAt: created,
            isAccount: reader.isSignedUp(user),
            suspension: reader.view.record(Tables.suspension(user)), isOnline: presence.online,
            lastSeen: presence.online ? now.wall : uses.max(),
            mediaBytes: reader.view.number(Tables.fileBytes(user)))
        result.access = reader.access(of: user)
        return result
    }

    private func detail<View: StateView>(of user: UserID, _ now: Moment, _ reader: ChatReader<View>)
        -> UserDetail?
    {
        guard let summary = summary(of: user, now, reader) else { return nil }
        let devices = reader.devices(of: user)
        let page = reader.rows(
            of: user, after: nil, limit: Self.conversationsMax, pending: inbox.rows(of: user))
        let groups = page.rows.filter { $0.kind == .group && $0.isMember }
        return UserDetail(
            summary: summary, devices: users[user]?.connected(devices, now: now.wall) ?? devices,
            groups: groups.prefix(Self.groupsMax).map { UserGroup(group: $0.conversation, name: $0.title) },
            hasMoreGroups: page.hasMore || groups.count > Self.groupsMax,
            isSignOnLapsed: reader.view.login(user)?.signOn?.isLapsed)
    }
}

extension AdminCommand {
    var accountCommand: AccountCommand? {
        switch change {
        case .account(let user, let change), .personal(let user, let change):
            AccountCommand(user: user, change: change, at: at)
        default: nil
        }
    }
}

extension AccountQuery {
    /// Queries that check a token or an invite's creator are refused for a suspended user. The rest succeed,
    /// so that people can still write to that user.
    var isRefusedWhenSuspended: Bool {
        switch self {
        case .signedIn, .deviceToken, .devices: true
        default: false
        }
    }
}
