import Model
import PeerFrames
import Vocabulary

/// The sessions of this partition's users: opening them, keeping them alive, and computing the users' presence.
extension UserPartition {
    /// A request to open a session that waits for the commit of its user's inbox rows.
    struct DelayedOpen: Sendable {
        var token: UInt64
        var request: OpenSession
        var deadline: Tick
    }

    private static var openDelayMillisecondsMax: UInt64 { 1_000 }

    /// A cursor needs a mark for each uncommitted row, or the device gets the row's messages again with every
    /// poll. So more rows than that are committed first (rule B1).
    mutating func open<View: StateView>(
        _ token: UInt64, request: OpenSession, now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        guard hasManyUncommittedRows(request.user) else {
            return openNow(token, request: request, now: now, reader: reader)
        }
        inbox.hurry()
        delayedOpens.append(
            DelayedOpen(token: token, request: request, deadline: now.tick + Self.openDelayMillisecondsMax))
        return []
    }

    private func hasManyUncommittedRows(_ user: UserID) -> Bool {
        inbox.count(of: user) > limits.sizes.recentMarks
    }

    /// Opens the sessions that need not wait any longer. Call this after every commit of inbox rows.
    mutating func openDelayed<View: StateView>(now: Moment, reader: ChatReader<View>) -> [ChatDirective] {
        var directives: [ChatDirective] = []
        for delayed in exchange(&delayedOpens, with: []) {
            if now.tick < delayed.deadline, hasManyUncommittedRows(delayed.request.user) {
                delayedOpens.append(delayed)
            } else {
                directives += openNow(delayed.token, request: delayed.request, now: now, reader: reader)
            }
        }
        return directives
    }

    /// Refuses the delayed requests of a session that has ended.
    mutating func cancelOpens(of session: SessionKey) -> [ChatDirective] {
        let ended = delayedOpens.filter { $0.request.session == session }
        delayedOpens.removeAll { $0.request.session == session }
        return ended.map { .respond($0.token, .refused(UserMachine.sessionEnded)) }
    }

    private mutating func openNow<View: StateView>(
        _ token: UInt64, request: OpenSession, now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        let user = request.user
        let pending = inbox.rows(of: user)
        let positions = positions(of: user, reader)
        let (home, limits) = (home, limits)
        if users[user] == nil { rounds.add(user) }
        let directives = users[user, default: home.makeUser(user, limits: limits)].openSession(
            token, request, now: now, reader: reader, pending: pending, positions: positions)
        return absorbBookkeeping(directives)
    }

    mutating func refresh(
        _ token: UInt64, sessions refreshes: [SessionRefresh], now: Moment
    ) -> [ChatDirective] {
        var unknown: [SessionKey] = []
        for refresh in refreshes {
            let done = users[refresh.user]?.refreshSession(refresh, now: now)
            if done?.isKnown != true { unknown.append(refresh.session) }
            _ = absorbBookkeeping(done?.1 ?? [])
        }
        return [.respond(token, .unknownSessions(unknown))]
    }

    /// Extends a node's sessions and its watches, each only if the claim's checksum matches.
    mutating func confirm(_ claim: LeaseClaim, of node: NodeID, now: Tick) -> LeaseTable.Agreement {
        // Backdate by one renewal interval, so that users go offline in time even if their node dies now.
        let time = Tick(now.since(Tick(limits.leaseRenewalMilliseconds)))
        return (
            leased.confirm(claim.sessions, of: node, at: time),
            board.confirm(claim.watches, of: node, at: time)
        )
    }

    /// The command that records when users were last online, if one is due.
    mutating func takeLastSeen(_ now: Moment) -> Command? {
        let marks = acks.takeLastSeen(now: now.wall)
        var (online, offline) = ([LastSeenMark](), [LastSeenMark]())
        for mark in marks {
            if users[mark.user]?.isOnline == true {
                online.append(mark)
            } else {
                offline.append(mark)
            }
        }
        return attendance.take(online: online, offline: offline, hasUsers: !users.isEmpty, now: now)
            .map { .attendance($0) }
    }

    func states<View: StateView>(now: Moment, reader: ChatReader<View>) -> PresenceBoard.States {
        let (users, acks, since) = (users, acks, attendance.since)
        return { user in
            let committed = acks.lastSeen(user) ?? reader.lastSeen(user, under: since)
            var state =
                users[user]?.presence(lastSeen: committed)
                ?? PresenceState(user: user, online: false, lastSeen: committed)
            // A leader with a wrong clock may have stored a last-seen time in the future (rule H11).
            if now.canDetectFutureDates, state.lastSeen?.isWrong(at: now.wall) == true {
                state.lastSeen = state.online ? now.wall : nil
            }
            return state
        }
    }

    func presence<View: StateView>(of user: UserID, now: Moment, reader: ChatReader<View>)
        -> PresenceState
    {
        states(now: now, reader: reader)(user)
    }

    /// Ends sessions that no refresh or lease has kept alive. Checks some of the users with each call.
    mutating func expireSomeSessions(now: Moment) -> [ChatDirective] {
        var directives: [ChatDirective] = []
        for user in rounds.next() {
            let ended = users[user]?.expireSessions(now: now, leased: leased)
            directives += absorbBookkeeping(ended ?? [])
            guard users[user]?.isIdle == true else { continue }
            users[user] = nil
            rounds.remove(user)
        }
        return directives
    }

    /// Drops the sessions and watches of a node that failed or may have missed pushes.
    package mutating func lost(_ node: NodeID, now: Moment) {
        for user in rounds.all { _ = absorbBookkeeping(users[user]?.dropSessions(on: node, now: now) ?? []) }
        board.lost(node)
    }

    // The closures returned below must not capture `self`, or every change would copy all users.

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
