import Model
import Vocabulary

/// The users of a partition that this node leads: their sessions, pending inbox rows and other bookkeeping.
///
/// It lives for one leadership. Nodes register their sessions again with every new leader.
package struct UserPartition<Home: MachineHome>: Sendable {
    let home: Home
    let limits: Limits
    var users: [UserID: Home.User] = [:]
    var rounds: UserRounds
    var inbox: InboxMerger
    var delayedOpens: [DelayedOpen] = []
    var leased = LeasedSets()
    var acks: AckMerger
    var attendance: AttendanceMachine
    var snapshots = MemberSnapshots()
    var privacy: PrivacyMachine
    var push: PushMachine
    var updates: UpdatePushes
    var callPushes: CallPushes
    var board: PresenceBoard
    /// Users whose creation is in flight, each with the token of the first request for it.
    private var ensuring: [UserID: UInt64] = [:]
    var erasure: ErasureMachine
    var autoJoins: AutoJoinMachine
    var names: NameIndexMachine
    private var links = PendingLinks()
    /// Limits sign-in attempts from addresses that the user has never signed in from.
    var unknownAddressAttempts = RecentAttempts<UserID>(perMinute: 5, keysMax: 10_000)
    var keys = KeyBudget()
    var positionsWrite = LazyWrite()
    var lastSeenWrite = LazyWrite()
    private var nextExpiry: Tick = .zero
    private var nextQueries: Tick = .zero

    package init(
        partition: PartitionID, partitionCount: Int, limits: Limits, push rules: PushMachine.Rules, home: Home
    ) {
        attendance = AttendanceMachine(partition: partition, count: partitionCount)
        self.home = home
        inbox = InboxMerger(partition: partition, sizes: limits.sizes)
        acks = AckMerger(sizes: limits.sizes)
        rounds = UserRounds(sizes: limits.sizes)
        erasure = ErasureMachine(sizes: limits.sizes)
        autoJoins = AutoJoinMachine(sizes: limits.sizes)
        names = NameIndexMachine(sizes: limits.sizes)
        push = PushMachine(partition: partition, rules: rules, sizes: limits.sizes)
        updates = UpdatePushes(partition: partition, rules: rules)
        callPushes = CallPushes(partition: partition, rules: rules)
        self.limits = limits
        privacy = PrivacyMachine(limits: limits)
        board = PresenceBoard(limits: limits)
    }

    /// Resumes work that the previous leader may have left unfinished. Call it once all entries of earlier
    /// terms are applied.
    package mutating func started<View: StateView>(_ reader: ChatReader<View>, now: Moment) {
        privacy.started(reader)
        autoJoins.resume(reader)
        push.resume(reader, now: now.tick)
        board.started(now: now.tick)
        attendance.started(after: reader.view.latestLeadership, now: now.wall)
    }

    /// Milliseconds until `tick` has work, if no event arrives.
    func millisecondsUntilDue(now: Tick) -> UInt64 {
        guard privacy.isQuiet, erasure.isQuiet, autoJoins.isQuiet, names.isDone else { return 0 }
        guard updates.isIdle, delayedOpens.isEmpty else { return 0 }
        let writes = min(
            inbox.millisecondsUntilDue(now: now),
            acks.hasPositions ? positionsWrite.millisecondsUntilDue(now: now) : .max)
        let isQuiet = snapshots.isEmpty && !attendance.mustPropose && !acks.hasLastSeen
        return min(
            writes, push.millisecondsUntilDue(now: now),
            min(rounds.millisecondsUntilDue, board.millisecondsUntilDue), isQuiet ? .max : 1_000)
    }

    /// Whether there are sessions or presence watches, which the loss of a node could end.
    var hasSessionsOrWatches: Bool { !users.isEmpty || board.watcherCount > 0 }

    package var userCount: Int { users.count }
    package var pushCount: Int { push.count }
    package var sessionCount: Int { users.values.reduce(0) { $0 + $1.sessionCount } }

    /// Serves a read about one user. The caller must have confirmed the leadership (rule Q1).
    package mutating func handle<View: StateView>(
        _ token: UInt64, _ query: UserRequest.Read, of user: UserID, now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        let result: OperationResponse
        switch query {
        case .openSession(let request): return open(token, request: request, now: now, reader: reader)
        case .conversations(let query): result = list(query, of: user, filter: nil, reader: reader)
        case .devices:
            let known = reader.user(user)?.devices.map(\.id) ?? []
            let connected = users[user]?.devices(known: known)
            result = .devices(connected ?? known.map { DeviceLocation(device: $0, node: nil) })
        case .account(let query): result = respond(to: query, of: user, now: now, reader: reader)
        case .privacy(let query): result = .privacy(reader.respond(to: query, of: user))
        case .link(let query): result = links.respond(to: query, now: now.tick)
        }
        return [.respond(token, result)]
    }

    package mutating func handle<View: StateView>(
        _ token: UInt64, _ request: UserRequest.Write, of user: UserID, now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        switch request {
        case .ensure: return ensure(token, user: user, now: now, reader: reader)
        case .closeSession(let session):
            let directives = users[user]?.closeSession(session, now: now) ?? []
            // The device may reconnect without a cursor, and must not get acknowledged messages again.
            if acks.hasAdvanced(user) { positionsWrite.hurry(by: now.tick + Self.closingMilliseconds) }
            return [.respond(token, .ok)] + cancelOpens(of: session) + absorbBookkeeping(directives)
        case .deviceAcks(let batch):
            for ack in batch { acks.acknowledge(ack) }
            return [.respond(token, .ok)]
        case .confirmVersion(let session, let version):
            // Ignore an ended session, whose device ID may have been reused, and a version ahead of the
            // inbox, which must come from another restore of the cluster.
            if let device = users[user]?.registrations.first(where: { $0.session == session })?.device,
                version <= reader.user(user)?.inboxVersion ?? .zero
            {
                acks.recordVersion(DeviceVersion(user: user, device: device, version: version))
            }
            return [.respond(token, .ok)]
        case .account(let change):
            return reader.cancelResetLink(before: change, of: user, now: now)
                + propose(token: token, change: change, of: user, now: now)
        case .fetchKeys(let id, let person):
            return fetchKeys(token: token, id: id, of: user, by: person, now: now, reader: reader)
        case .privacy(let change): return privacy.propose(token, change, of: user, now: now)
        case .link(let change): return [.respond(token, links.apply(change, now: now))]
        }
    }

    package func response<View: StateView>(
        to query: BatchRequest.Read, now: Moment, reader: ChatReader<View>
    ) -> OperationResponse {
        switch query {
        case .usersExist(let users): .usersExist(users.map { reader.userExists($0) })
        case .mayAdd(let actor, let queried): .mayAdd(queried.map { reader.mayAdd($0, by: actor) })
        case .presence(_, let queried): .presence(queried.map { presence(of: $0, now: now, reader: reader) })
        case .presenceOf(let queries, let viewer):
            .presence(
                queries.map {
                    reader.visiblePresence(
                        presence(of: $0.user, now: now, reader: reader), to: viewer, sight: $0.sight)
                })
        case .people(let request): reader.respond(to: request)
        case .list(let query): list(query, now: now, reader: reader)
        }
    }

    package mutating func watch<View: StateView>(
        _ token: UInt64, _ watches: [PresenceWatch], now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        let states = states(now: now, reader: reader)
        return [.respond(token, .ok)] + board.watch(watches, now: now.tick, states: states, reader: reader)
    }

    private mutating func ensure<View: StateView>(
        _ token: UInt64, user: UserID, now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        if reader.isSignedUp(user) { return [.respond(token, .refused(.wrongIssuer))] }
        if reader.view.isSuspended(user) { return [.respond(token, .refused(.suspended))] }
        if reader.userExists(user) { return [.respond(token, .ok)] }
        if reader.isErased(user) { return [.respond(token, .refused(.accountErased))] }
        if let earlier = ensuring[user] { return [.share(token, with: earlier)] }
        ensuring[user] = token
        return [.propose(.ensureUsers([user], at: now.wall), for: [token])]
    }

    package var hasPendingFlags: Bool { privacy.hasCopies }

    /// The privacy flags to send to conversations now. Call it after every batch of outcomes.
    package mutating func takePendingFlags<View: StateView>(
        now: Tick, reader: ChatReader<View>
    ) -> [MemberFlagsUpdate] { privacy.takeCopies(now: now, reader: reader) }

    /// Records that conversations have committed these privacy flags.
    package mutating func delivered(_ updates: [MemberFlagsUpdate]) -> [ChatDirective] {
        privacy.delivered(updates)
    }

    /// Handles the outcome of an applied command. `tokens` are the requests that waited for it.
    package mutating func applied<View: StateView>(
        _ outcome: CommandOutcome, for tokens: [UInt64], now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        switch outcome {
        case .usersEnsured(let ensured):
            for user in ensured { ensuring[user] = nil }
            return tokens.map { .respond($0, .ok) }
        case .deviceRegistered(let user, let device, let evicted):
            acks.forget(evicted, of: user)
            let pending = inbox.rows(of: user)
            let positions = positions(of: user, reader)
            let directives = users[user]?.deviceRegistered(
                device, evicted: evicted, now: now, reader: reader, pending: pending,
                positions: positions)
            return absorbBookkeeping(directives ?? [])
        case .inbox(let rows):
            erasure.rowsWritten()
            let pushes = rows.flatMap { row in users[row.user]?.committed(row) ?? [] }
            for row in rows {
                privacy.enqueue(row.flagsDue)
                push.note(
                    row.pushes.map { PushKey(user: row.user, conversation: $0) }, now: now.tick,
                    reader: reader)
            }
            let acknowledgements = inbox.committed().map { ChatDirective.acknowledge($0) }
            return pushes.merged + acknowledgements + openDelayed(now: now, reader: reader)
        case .deviceAcks:
            acks.committed()
            return []
        case .account(let outcome):
            return applied(outcome, for: tokens.first, now, reader)
                + (outcome.profile.map { broadcast($0, reader: reader) } ?? [])
        case .encryption(let outcome):
            if let user = outcome.userWithNewNote {
                return (users[user]?.pushEvent(.keyNote) ?? []).merged
            }
            guard let user = outcome.userWithNewKeys else { return [] }
            return users[user]?.devicesChanged() ?? []
        case .admin(let result):
            names.ended(tokens)
            return tokens.map { .respond($0, result) }
        case .privacy(let outcome):
            privacy.resumeIfNeeded(for: outcome.command, reader: reader)
            return privacyChanged(outcome, for: tokens.first, now: now)
        case .swept(let command):
            if case .account = command { erasure.scheduleScan() }
            return []
        case .pushed(let marks, let left):
            push.applied(marks, left: left, now: now.tick, reader: reader)
            return []
        case .unreadCounted(let user, let hasMore): return hasMore ? push.countUnread(of: user, now: now) : []
        case .message, .receipts, .group, .fanoutProgressed, .lastSeen, .messageChanged, .messagesExpired,
            .disappearingSet, .memberFlags, .memberErased, .cleared, .webhook, .forgotten, .redated, .media,
            .erasedByAge, .call, .index, .restore:
            return []
        }
    }

    private mutating func privacyChanged(
        _ outcome: PrivacyOutcome, for token: UInt64?, now: Moment
    ) -> [ChatDirective] {
        var directives = privacy.applied(
            outcome, for: token, pending: outcome.user.map { inbox.rows(of: $0) } ?? [], now: now)
        if outcome.isChange, let user = outcome.user {
            board.changed(user)
            directives += (users[user]?.pushEvent(.privacyChanged) ?? []).merged
        }
        return directives
    }

    /// Handles a command that could not be appended to the log. Returns the tokens of the sessions that
    /// waited for it to register their device.
    package mutating func refused(_ command: Command, now: Tick) -> [UInt64] {
        switch command {
        case .ensureUsers(let users, _): for user in users { ensuring[user] = nil }
        case .registerDevice(let registration):
            return users[registration.user]?.refused(registration.device) ?? []
        case .inboxBatch: inbox.refused()
        case .deviceAcks(let batch): acks.refused(batch)
        case .lastSeen(let marks): for mark in marks { acks.recordLastSeen(mark) }
        case .attendance(let command):
            for mark in command.online + command.offline { acks.recordLastSeen(mark) }
            attendance.refused()
        case .privacy(let command): privacy.refused(command)
        case .pushed(let marks): push.refused(marks, now: now)
        case .account(let command): names.refused(command)
        case .sweep: break
        case .admin(let command): if let command = command.accountCommand { names.refused(command) }
        case .media, .sendMessage, .receipts, .changeGroup, .changeMessage, .setDisappearing,
            .memberFlags,
            .eraseMember, .clear, .webhook, .encryption, .expireMessages, .retention, .eraseByAge, .redate,
            .fanoutProgress, .countUnread, .call, .index, .restore:
            break
        }
        return []
    }

    /// Runs due work; call it about every 50 ms.
    ///
    /// - Parameter isQuiet: whether a user's quiet hours are on. The shell handles time zones.
    package mutating func tick<View: StateView>(
        now: Moment, reader: ChatReader<View>, isQuiet: (QuietHours, Timestamp) -> Bool
    ) -> [ChatDirective] {
        var directives = openDelayed(now: now, reader: reader)
        if board.isDue(now.tick) {
            directives += board.tick(now: now.tick, states: states(now: now, reader: reader), reader: reader)
        }
        directives += takePushes(now: now, reader: reader, isQuiet: isQuiet)
        if now.tick >= nextQueries {
            nextQueries = now.tick + 1_000
            directives += snapshots.tick(now: now.tick).map { .queryMembers($0) }
        }
        if now.tick >= nextExpiry {
            nextExpiry = now.tick + 1_000
            directives += erasure.poll(now: now.tick, reader: reader)
            directives += autoJoins.poll(now: now.tick, membersMax: limits.groupMembersMax, reader: reader)
            directives += privacy.tick(now: now.tick)
            callPushes.expire(now: now.tick)
        }
        directives += names.poll(now: now, reader: reader)
        return directives + expireSomeSessions(now: now)
    }

    /// Handles a conversation's response to `ChatDirective.eraseMember`.
    package mutating func erased(
        _ request: EraseMemberRequest, _ result: OperationResponse, now: Moment
    ) -> [ChatDirective] {
        erasure.handleResponse(to: request, result: result, now: now)
    }

    /// Merges the bookkeeping directives into this partition's pending state, and returns the others.
    mutating func absorbBookkeeping(_ directives: [ChatDirective]) -> [ChatDirective] {
        directives.filter { directive in
            switch directive {
            case .recordLastSeen(let mark):
                acks.recordLastSeen(mark)
                return false
            case .recordDeviceVersion(let version):
                acks.recordVersion(version)
                return false
            case .presenceChanged(let user):
                board.changed(user)
                return false
            case .sessionToggled(let node, let checksum):
                leased.toggle(checksum, of: node)
                return false
            case .propose, .respond, .share, .push, .acknowledge, .queryMembers, .notify, .typing,
                .eraseMember,
                .autoJoin, .calls, .feedIndex:
                return true
            }
        }
    }
}
