import Model
import PeerFrames
import Vocabulary

/// A session whose socket is on this node.
package struct AttachedSession: Hashable, Sendable {
    package var user: UserID
    package var device: DeviceID
    package var key: SessionKey
    package var isForeground = true

    package init(user: UserID, device: DeviceID, key: SessionKey) {
        self.user = user
        self.device = device
        self.key = key
    }

    var checksum: UInt64 { LeaseChecksum.of(session: key.number, isForeground: isForeground) }
}

/// The sessions of one event loop, by the Raft group of their user's partition, and when to refresh them.
struct AttachedSessions: Sendable {
    /// The shortest time between two refreshes.
    private static let refreshSoonMilliseconds: UInt64 = 1_000

    private var sessions: [UInt64: (session: AttachedSession, group: RaftGroupID)] = [:]
    private var byGroup: [RaftGroupID: Set<UInt64>] = [:]
    /// Groups to refresh. `nextSoon` is the earliest time for that.
    private var soon: Set<RaftGroupID> = []
    private var nextSoon: Tick = .zero

    var toRenew = SessionBacklog()
    var toRefresh = SessionBacklog()
    var toWatch = SessionBacklog()
    /// The change of each group's `LeaseChecksum` that has not been passed to `LeaseHolder` yet.
    var changes: [RaftGroupID: UInt64] = [:]

    var groups: [RaftGroupID] { byGroup.keys.sorted() }

    subscript(_ number: UInt64) -> AttachedSession? { sessions[number]?.session }

    func has(_ group: RaftGroupID) -> Bool { byGroup[group] != nil }

    func numbers(in group: RaftGroupID) -> Set<UInt64> { byGroup[group] ?? [] }

    mutating func nextToRenew(_ count: Int) -> SessionBacklog.Part? {
        toRenew.next(count) { [byGroup] in byGroup[$0]?.sorted() ?? [] }
    }

    mutating func nextToRefresh(_ count: Int) -> SessionBacklog.Part? {
        toRefresh.next(count) { [byGroup] in byGroup[$0]?.sorted() ?? [] }
    }

    mutating func attach(_ session: AttachedSession, _ group: RaftGroupID) {
        detach(session.key.number)
        sessions[session.key.number] = (session, group)
        byGroup[group, default: []].insert(session.key.number)
        changes[group, default: 0] ^= session.checksum
    }

    mutating func detach(_ number: UInt64) {
        guard let (session, group) = sessions.removeValue(forKey: number) else { return }
        changes[group, default: 0] ^= session.checksum
        byGroup[group]?.remove(number)
        if byGroup[group]?.isEmpty == true { byGroup[group] = nil }
    }

    mutating func update(_ number: UInt64, isForeground: Bool) {
        guard let (old, group) = sessions[number] else { return }
        var session = old
        session.isForeground = isForeground
        attach(session, group)
    }

    func refresh(of number: UInt64) -> SessionRefresh? {
        self[number].map {
            SessionRefresh(user: $0.user, device: $0.device, session: $0.key, foreground: $0.isForeground)
        }
    }

    /// Refreshes the sessions of these groups at the next tick, but not within a second of the last such refresh.
    mutating func refreshSoon(_ groups: [RaftGroupID]) { soon.formUnion(groups) }

    mutating func takeDue(_ now: Tick) -> [RaftGroupID] {
        guard !soon.isEmpty, nextSoon <= now else { return [] }
        defer { soon = [] }
        nextSoon = now + Self.refreshSoonMilliseconds
        return soon.sorted()
    }
}

/// Keeps this node's sessions registered with the leaders of their users' partitions, and their presence
/// watches with the leaders of the watched users. Leases keep both alive, so they are resent only
/// when a leader may have lost them.
extension NodeHost {
    /// The overhead of one request, counted in sessions.
    private static let requestCost = 2

    /// Adds a session. Call this before it is opened.
    package mutating func attach(_ session: AttachedSession, view: some HostView) {
        sessions.attach(session, view.group(of: session.user))
        updateLeases(view)
    }

    /// Removes a session whose socket has closed, and ends its watches.
    package mutating func detach(_ session: UInt64, now: Tick, view: some HostView) {
        sessions.detach(session)
        sendWatches(watches.end(session), now: now, view: view)
    }

    /// Handles a session that moved to the foreground or background, or whose client went silent. Notifies
    /// its leader at once, to keep the user's presence current.
    package mutating func update(_ session: UInt64, isForeground: Bool, now: Tick, view: some HostView) {
        sessions.update(session, isForeground: isForeground)
        updateLeases(view)
        guard let refresh = sessions.refresh(of: session) else { return }
        sendToLeader(
            of: view.group(of: refresh.user), request: .refreshSessions([refresh]), then: .sessionsRefreshed,
            now: now, view: view)
    }

    private mutating func sendToLeader(
        of group: RaftGroupID, request: BatchRequest.Write, then step: Step = .ignoreResponse, now: Tick,
        view: some HostView
    ) {
        submit(.batch(group.partition, .write(request)), then: step, now: now, view: view)
    }

    mutating func tickSessions(now: Tick, view: some HostView) {
        sessions.toRefresh.add(sessions.takeDue(now))
        drainBacklog(now: now, view: view)
        let renewals = view.withLeases { [renewalMilliseconds] in
            $0.takeRenewals(every: renewalMilliseconds, now: now, view: view)
        }
        out += renewals.map { .lease($0.renewal, to: $0.node) }
    }

    /// Passes checksum changes to `LeaseHolder`. Call this after every change of sessions or watches.
    private mutating func updateLeases(_ view: some HostView) {
        let changes = (exchange(&sessions.changes, with: [:]), exchange(&watches.changes, with: [:]))
        view.withLeases { $0.change(sessions: changes.0, watches: changes.1) }
    }

    /// Handles a node's response to a renewal, or its notice that it dropped this node's sessions. The shell
    /// must call this on every event loop.
    package mutating func receive(_ frame: LeaseFrame, from node: NodeID, view: some HostView) {
        switch frame {
        case .renewal: break
        case .resendClaims: view.withLeases { $0.resendAllClaims(to: node) }
        case .dropped(let groups):
            for group in groups { registerAgain(with: group) }
            router.responsesLost(of: groups, from: node)
        case .differs(let ofSessions, let ofWatches):
            sessions.toRefresh.add(ofSessions.filter(sessions.has))
            sessions.toWatch.add(ofWatches.filter(watches.has))
        }
    }

    /// Queues the group's sessions and watches for a leader that knows none of them.
    mutating func registerAgain(with group: RaftGroupID) {
        if sessions.has(group) { sessions.toRenew.add([group]) }
        if watches.has(group) { sessions.toWatch.add([group]) }
    }

    /// Resends sessions and watches to the leaders on `node`, which may have dropped them.
    mutating func resendRegistrations(to node: NodeID, view: some HostView) {
        view.withLeases { $0.resendAllClaims(to: node) }
        sessions.refreshSoon(sessions.groups.filter { view.leader(of: $0) == node })
        sessions.toWatch.add(watches.groups.filter { view.leader(of: $0) == node })
    }

    /// Whether `drainBacklog` should be called again, as soon as other work has had its turn.
    package var hasBacklog: Bool {
        !(sessions.toRenew.isEmpty && sessions.toRefresh.isEmpty && sessions.toWatch.isEmpty)
    }

    /// Sends the next portion of renewals, refreshes and watches, in that order. `tick` does this too.
    package mutating func drainBacklog(now: Tick, view: some HostView) {
        var left = sessionsPerTurnMax
        while left > 0, let part = sessions.nextToRenew(left) {
            left -= part.sessions.count + Self.requestCost
            for number in part.sessions where sessions[number] != nil { out.append(.renew(session: number)) }
        }
        while left > 0, let part = sessions.nextToRefresh(left) {
            left -= part.sessions.count + Self.requestCost
            let refreshes = part.sessions.compactMap { sessions.refresh(of: $0) }
            if !refreshes.isEmpty {
                sendToLeader(
                    of: part.group, request: .refreshSessions(refreshes), then: .sessionsRefreshed, now: now,
                    view: view)
            }
        }
        while left > 0, let part = sessions.toWatch.next(left, sessions: watches.sessions) {
            let repeated = watches.repeated(of: part.group, by: part.sessions)
            left -= repeated.count + Self.requestCost
            if !repeated.isEmpty {
                sendToLeader(of: part.group, request: .watchPresence(repeated), now: now, view: view)
            }
        }
    }

    // MARK: Watches

    /// Starts or ends a session's presence subscription. The states arrive as pushes. The response says
    /// whether every leader was reached.
    mutating func subscribe(
        _ subscription: PresenceSubscription, operationID: UInt64, now: Tick, view: some HostView
    ) {
        if subscription.isEnd {
            let number = subscription.session.number
            sendWatches(watches.end(number, subscription.users), now: now, view: view)
            return out.append(.complete(operationID, .ok))
        }
        let lookupID = watches.beginLookup(for: subscription)
        let sights = Operation.privacy(subscription.viewer, .sights(of: subscription.users))
        submit(
            sights,
            then: .subscriptionLookup(
                subscription: subscription, lookupID: lookupID, operationID: operationID),
            now: now, view: view)
    }

    mutating func continueSubscription(
        _ subscription: PresenceSubscription, response: OperationResponse, lookupID: UInt64,
        operationID: UInt64, now: Tick, view: some HostView
    ) {
        var sights: [PresenceVisibility]?
        if case .privacy(.sights(let found)) = response, found.count == subscription.users.count {
            sights = found
        }
        let isAttached = sessions[subscription.session.number] != nil
        let batches = watches.finishLookup(
            lookupID, subscription: subscription, sights: isAttached ? sights : nil,
            partitions: view.partitionCount)
        updateLeases(view)
        guard sights != nil else { return out.append(.complete(operationID, response.asRefusal)) }
        scatter(
            .watches,
            parts: batches.map {
                (users: [], operation: .batch($0.group.partition, .write(.watchPresence($0.watches))))
            },
            operationID: operationID, now: now, view: view)
    }

    private mutating func sendWatches(_ batches: [PresenceWatches.Batch], now: Tick, view: some HostView) {
        updateLeases(view)
        for batch in batches {
            sendToLeader(of: batch.group, request: .watchPresence(batch.watches), now: now, view: view)
        }
    }
}
