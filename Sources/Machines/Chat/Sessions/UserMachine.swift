import Model
import Vocabulary

/// One active user on its leader: the sessions of its devices, and whether it is online. Opening a session computes
/// what the device has missed, and starts the live stream in the same step, so that nothing falls in between.
///
/// Inbox rows and positions that are not committed yet are passed in as arguments.
package struct UserMachine: ActiveUser {
    package let user: UserID
    private let limits: Limits
    private(set) var sessions: [Session] = []
    /// Sessions that wait until their device is registered.
    private var opening: [Opening] = []
    var live: [ConversationID: LiveConversation] = [:]
    private var lastSeen: Timestamp?

    struct Session: Hashable, Sendable {
        var key: SessionKey
        var device: DeviceID
        var foreground: Bool
        var refreshedAt: Tick
        /// The client has just connected. False if the session was renewed after a change of leader.
        var isFresh: Bool
        /// The device's position in each conversation when the session was opened, cached on first use.
        var positions: [ConversationID: ConversationPosition]
        var openedAt: Tick
        /// The inbox version up to which the device was sent everything on connecting. Stored once the
        /// session has lasted a while.
        var shown: InboxVersion?
        /// The inbox version up to which the device already had everything on connecting.
        var covered: InboxVersion?
        /// More missed rows follow, perhaps with older settings, so do not store `shown` or `covered` yet.
        var isListing: Bool
        /// The device has discarded the messages that the restores since this one did not keep.
        var discardedSince: RestoreNumber?

        /// The directive that adds this session to its node's lease checksum, or removes it.
        var toggled: ChatDirective {
            .sessionToggled(key.node, LeaseChecksum.of(session: key.number, isForeground: foreground))
        }
    }

    private struct Opening: Sendable {
        var token: UInt64
        var request: OpenSession
    }

    package init(user: UserID, limits: Limits) {
        self.user = user
        self.limits = limits
    }

    /// The user's devices in the order of their registration, and the node of each device's latest session.
    package func devices(known: [DeviceID]) -> [DeviceLocation] {
        known.map { device in
            DeviceLocation(device: device, node: sessions.last { $0.device == device }?.key.node)
        }
    }

    package var registrations: [SessionRefresh] {
        sessions.map {
            SessionRefresh(user: user, device: $0.device, session: $0.key, foreground: $0.foreground)
        }
    }

    package var sessionCount: Int { sessions.count }
    package var isOnline: Bool { sessions.contains(where: \.foreground) }
    package var connectedDevices: Set<DeviceID> { Set(sessions.map(\.device)) }
    package var foregroundDevices: Set<DeviceID> { Set(sessions.filter(\.foreground).map(\.device)) }
    package var isIdle: Bool { sessions.isEmpty && opening.isEmpty }

    /// Returns a device's position, including changes that are not committed yet.
    package typealias Positions = @Sendable (DeviceID, ConversationID) -> ConversationPosition

    /// Opens a session. A new device is first registered in the log. Otherwise, later acknowledgements of other
    /// devices would count for this one, too.
    ///
    /// - Parameter pending: the user's rows that are not committed yet.
    package mutating func openSession<View: StateView>(
        _ token: UInt64, _ request: OpenSession, now: Moment, reader: ChatReader<View>, pending: [InboxRow],
        positions: Positions
    ) -> [ChatDirective] {
        let record = reader.user(user)
        if record?.erased != nil { return [.respond(token, .refused(.accountErased))] }
        if reader.view.isSuspended(user) { return [.respond(token, .refused(.suspended))] }
        if let issued = request.boundSince, record?.isRevoked(request.device, issued: issued) == true {
            return [.respond(token, .refused(.deviceRevoked))]
        }
        if record?.device(request.device) != nil {
            return opened(token, request, now: now, reader: reader, pending: pending, positions: positions)
        }
        // A renewal means that the device was removed during this session. Only a new connection may register
        // it again.
        if request.isRenewal { return [.respond(token, .refused(.deviceRevoked))] }
        let isProposed = opening.contains { $0.request.device == request.device }
        opening.append(Opening(token: token, request: request))
        if isProposed { return [] }
        return [
            .propose(
                .registerDevice(
                    RegisterDevice(
                        user: user, device: request.device, devicesMax: limits.devicesMax, at: now.wall)))
        ]
    }

    /// Opens the sessions that waited for a device's registration, and closes those of evicted devices.
    package mutating func deviceRegistered<View: StateView>(
        _ device: DeviceID, evicted: [DeviceID], now: Moment, reader: ChatReader<View>, pending: [InboxRow],
        positions: Positions
    ) -> [ChatDirective] {
        let ready = opening.filter { $0.request.device == device }
        opening.removeAll { $0.request.device == device }
        var directives = evicted.flatMap { end($0, reason: DeviceRemoval.sessionEnded.rawValue, now: now) }
        directives += devicesChanged()
        if reader.isErased(user) {
            return directives + ready.map { .respond($0.token, .refused(.accountErased)) }
        }
        if reader.view.isSuspended(user) {
            return directives + ready.map { .respond($0.token, .refused(.suspended)) }
        }
        for waiting in ready {
            directives += opened(
                waiting.token, waiting.request, now: now, reader: reader, pending: pending,
                positions: positions)
        }
        return directives
    }

    /// Returns the tokens of the sessions that waited for a registration that could not be proposed.
    package mutating func refused(_ device: DeviceID) -> [UInt64] {
        let waiting = opening.filter { $0.request.device == device }.map(\.token)
        opening.removeAll { $0.request.device == device }
        return waiting
    }

    private mutating func opened<View: StateView>(
        _ token: UInt64, _ request: OpenSession, now: Moment, reader: ChatReader<View>, pending: [InboxRow],
        positions: Positions
    ) -> [ChatDirective] {
        var marks: [ConversationID: ConversationPosition] = [:]
        for mark in request.cursor?.marks ?? [] { marks[mark.conversation] = mark.position }
        let kept = reader.kept(of: request)
        for kept in kept {
            guard let seq = marks[kept.conversation]?.seq else { continue }
            marks[kept.conversation]?.seq = min(seq, kept.through)
        }
        let earlier = sessions.first { $0.key == request.session }
        let discardedSince = earlier?.discardedSince ?? reader.restoreBeforeDiscarding(request)
        let missed = reader.missed(
            request, pending: pending, limit: min(limits.missedRowsMax, limits.sizes.listedRows),
            isOrdered: now.featureLevel >= FeatureLevel.boundedWork || request.cursor?.start != nil
        ) { row in
            marks[row.conversation]
                ?? positions(request.device, row.conversation).discarding(since: discardedSince, in: row)
        }
        for row in missed.rows { marks[row.row.conversation] = row.position }
        var opened = missed.opened
        opened.kept = kept
        var directives: [ChatDirective] = [.respond(token, .opened(opened))]
        let wasOnline = isOnline
        // A long list of missed rows comes in parts. A part advances the device's versions only if it follows
        // the previous part without a gap.
        func continues(_ version: InboxVersion?) -> Bool {
            request.cursor.map { $0.marks.isEmpty && $0.version == version } ?? true
        }
        let session = Session(
            key: request.session, device: request.device, foreground: request.foreground,
            refreshedAt: now.tick, isFresh: !request.isRenewal, positions: marks, openedAt: now.tick,
            shown: continues(earlier?.shown)
                ? missed.shownVersion : earlier?.shown.map { min($0, missed.coveredVersion) },
            covered: request.cursor?.hasPosition == false || continues(earlier?.covered)
                ? missed.coveredVersion : earlier?.covered.map { min($0, missed.coveredVersion) },
            isListing: missed.hasMore, discardedSince: discardedSince)
        directives += admit(session)
        // Version zero records only that the device was used.
        var covered = InboxVersion.zero
        if let version = session.covered, !missed.hasMore, version > missed.deviceVersion {
            covered = version
        }
        directives.append(
            .recordDeviceVersion(DeviceVersion(user: user, device: request.device, version: covered)))
        return directives + noteLastSeen(now: now, wasOnline: wasOnline)
    }

    /// Registers a session. The latest session of a device replaces the others (close code 4001).
    private mutating func admit(_ session: Session) -> [ChatDirective] {
        let before = sessions
        sessions.removeAll { $0.key == session.key }
        var replaced: [Session] = []
        var isReplaced = false
        for other in sessions where other.device == session.device {
            switch session.isOlder(than: other) {
            case true?: isReplaced = true
            case false?: replaced.append(other)
            case nil: break
            }
        }
        sessions.removeAll { session in replaced.contains { $0.key == session.key } }
        if isReplaced { replaced.append(session) } else { sessions.append(session) }
        let closes: [ChatDirective] = replaced.map { old in
            .push(
                old.key.node,
                SessionPush(
                    addressees: [SessionPush.Addressee(session: old.key.number, position: .start)],
                    event: .close(code: 4001, reason: "replaced")))
        }
        // Unchanged sessions are in both lists, so their checksums cancel out.
        return closes + (before + sessions).map(\.toggled)
    }

    /// Ends a session, also one that waits for its device to be registered.
    package mutating func closeSession(_ session: SessionKey, now: Moment) -> [ChatDirective] {
        let waiting = opening.filter { $0.request.session == session }
        opening.removeAll { $0.request.session == session }
        return waiting.map { .respond($0.token, .refused(Self.sessionEnded)) }
            + drop(now: now) { $0.key == session }
    }

    static let sessionEnded = Refusal(.unavailable, "the session has ended")

    /// Keeps a session alive. Returns false if it is not known here.
    package mutating func refreshSession(_ refresh: SessionRefresh, now: Moment) -> (
        isKnown: Bool, [ChatDirective]
    ) {
        guard let index = sessions.firstIndex(where: { $0.key == refresh.session }) else {
            return (false, [])
        }
        let wasOnline = isOnline
        sessions[index].refreshedAt = now.tick
        let before = sessions[index].toggled
        sessions[index].foreground = refresh.foreground
        return (
            true,
            [before, sessions[index].toggled] + confirmShownVersion(at: index, now: now)
                + noteLastSeen(now: now, wasOnline: wasOnline)
        )
    }

    /// A device without a cursor cannot confirm that it got everything when it connected. If its connection still
    /// works after a while, that counts as a confirmation.
    private mutating func confirmShownVersion(at index: Int, now: Moment) -> [ChatDirective] {
        guard let shown = sessions[index].shown, shown != sessions[index].covered, !sessions[index].isListing,
            now.tick.since(sessions[index].openedAt) >= Self.shownMilliseconds
        else { return [] }
        sessions[index].shown = nil
        return [
            .recordDeviceVersion(DeviceVersion(user: user, device: sessions[index].device, version: shown))
        ]
    }

    private static let shownMilliseconds: UInt64 = 5_000

    /// Ends sessions that were not refreshed in time. A lease that has confirmed a session counts as a refresh.
    package mutating func expireSessions(now: Moment, leased: LeasedSets) -> [ChatDirective] {
        var directives: [ChatDirective] = []
        for index in sessions.indices {
            let confirmedAt = leased.confirmedAt(sessions[index].key.node)
            guard confirmedAt > sessions[index].refreshedAt else { continue }
            sessions[index].refreshedAt = confirmedAt
            directives +=
                confirmShownVersion(at: index, now: now) + noteLastSeen(now: now, wasOnline: isOnline)
        }
        let longest = limits.presenceMilliseconds
        return directives + drop(now: now) { now.tick.since($0.refreshedAt) >= longest }
    }

    /// Drops the sessions on a node that failed or may have missed pushes. They must register again.
    package mutating func dropSessions(on node: NodeID, now: Moment) -> [ChatDirective] {
        drop(now: now) { $0.key.node == node }
    }

    mutating func drop(now: Moment, where isGone: (Session) -> Bool) -> [ChatDirective] {
        // Fast path: this is called for every user, and most have no session to drop.
        guard sessions.contains(where: isGone) else { return [] }
        let wasOnline = isOnline
        let used = Set(sessions.filter(isGone).map(\.device)).sorted().map {
            ChatDirective.recordDeviceVersion(DeviceVersion(user: user, device: $0, version: .zero))
        }
        let removed = sessions.filter(isGone).map(\.toggled)
        sessions.removeAll(where: isGone)
        if sessions.isEmpty { live = [:] }
        return used + removed + (wasOnline && !isOnline ? noteLastSeen(now: now, wasOnline: true) : [])
    }

    /// Tracks when the user was last online, and records it when the user goes online or offline.
    private mutating func noteLastSeen(now: Moment, wasOnline: Bool) -> [ChatDirective] {
        guard isOnline || wasOnline else { return [] }
        lastSeen = now.wall
        guard isOnline != wasOnline else { return [] }
        return [.presenceChanged(user), .recordLastSeen(LastSeenMark(user: user, at: now.wall))]
    }

    /// Whether the user is online, or else since when it is offline.
    package func presence(lastSeen committed: Timestamp?) -> PresenceState {
        PresenceState(user: user, online: isOnline, lastSeen: lastSeen ?? committed)
    }

    /// Caches the positions of devices that have discarded messages after a restore, because those depend on
    /// the conversation's row.
    mutating func positionDiscardingSessions(
        in conversation: ConversationID, row: () -> InboxRow?, positions: Positions
    ) {
        for index in sessions.indices {
            guard let life = sessions[index].discardedSince, sessions[index].positions[conversation] == nil
            else { continue }
            let stored = positions(sessions[index].device, conversation)
            sessions[index].positions[conversation] = stored.discarding(since: life, in: row())
        }
    }

    /// The position of a session's device when the session was opened, cached on first use.
    mutating func position(
        ofSession session: Int, in conversation: ConversationID, positions: Positions
    ) -> ConversationPosition {
        if let known = sessions[session].positions[conversation] { return known }
        let position = positions(sessions[session].device, conversation)
        sessions[session].positions[conversation] = position
        return position
    }
}

extension UserMachine.Session {
    /// Whether `other`, a session of the same device, is newer. If that is unknown (`nil`), both stay open,
    /// and the device harmlessly gets everything twice.
    fileprivate func isOlder(than other: Self) -> Bool? {
        if isFresh { return false }
        if key.node == other.key.node { return key.number < other.key.number }
        return other.isFresh ? true : nil
    }
}
