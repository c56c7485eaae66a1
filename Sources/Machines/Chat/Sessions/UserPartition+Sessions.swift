import Model
import Vocabulary

/// The sessions of this partition's users: opening them, keeping them alive, and computing the users' presence.
extension UserPartition {
    mutating func open<View: StateView>(
        _ token: UInt64, _ request: OpenSession, _ now: Moment, _ reader: ChatReader<View>
    ) -> [ChatDirective] {
        let user = request.user
        let pending = inbox.rows(of: user)
        let positions = positions(of: user, reader)
        let (home, limits) = (home, limits)
        if users[user] == nil { rounds.add(user) }
        let directives = users[user, default: home.house(UserMachine(user: user, limits: limits))].change {
            $0.open(token, request, now: now, reader: reader, pending: pending, positions: positions)
        }
        return lazily(directives)
    }

    mutating func refresh(
        _ token: UInt64, _ refreshes: [SessionRefresh], _ now: Moment
    ) -> [ChatDirective] {
        var unknown: [SessionKey] = []
        for refresh in refreshes {
            let done = users[refresh.user]?.change { $0.refresh(refresh, now: now) }
            if done?.isKnown != true { unknown.append(refresh.session) }
            _ = lazily(done?.1 ?? [])
        }
        return [.reply(token, .unknownSessions(unknown))]
    }

    func states<View: StateView>(_ reader: ChatReader<View>) -> PresenceBoard.States {
        let (users, acks) = (users, acks)
        return { user in
            let committed = acks.lastSeen(user) ?? reader.lastSeen(user)
            return users[user]?.read { $0.presence(lastSeen: committed) }
                ?? PresenceState(user: user, online: false, lastSeen: committed)
        }
    }

    func presence<View: StateView>(of user: UserID, _ reader: ChatReader<View>) -> PresenceState {
        let committed = acks.lastSeen(user) ?? reader.lastSeen(user)
        return users[user]?.read { $0.presence(lastSeen: committed) }
            ?? PresenceState(user: user, online: false, lastSeen: committed)
    }

    /// Ends sessions that were not refreshed in time. Checks some of the users with each call.
    mutating func expireSome(_ now: Moment) -> [ChatDirective] {
        var directives: [ChatDirective] = []
        for user in rounds.next() {
            directives += lazily(users[user]?.change { $0.expire(now: now) } ?? [])
            guard users[user]?.read({ $0.isIdle }) == true else { continue }
            users[user] = nil
            rounds.remove(user)
        }
        return directives
    }

    /// A node has failed, or pushes to it were lost. Its sessions must register again.
    package mutating func lost(_ node: NodeID, now: Moment) {
        for user in rounds.all { _ = lazily(users[user]?.change { $0.lost(node, now: now) } ?? []) }
        board.lost(node)
    }

    // The closures capture only what they read, never `self`. A copy of `self` would make every change copy all
    // users.

    func positions<View: StateView>(
        of user: UserID, _ reader: ChatReader<View>
    ) -> UserMachine.Positions {
        Self.positions(of: user, acks, reader)
    }

    static func positions<View: StateView>(
        of user: UserID, _ acks: AckMerger, _ reader: ChatReader<View>
    ) -> UserMachine.Positions {
        { device, conversation in
            acks.position(
                of: device, of: user, in: conversation,
                committed: reader.position(of: device, of: user, in: conversation))
        }
    }
}
