import ClientProtocol
import Model
import Vocabulary

/// The protocol machine of one client connection: welcome, catch-up, live messages, sends, receipts and
/// heartbeats.
///
/// Its methods take events and append directives to `out`. Sockets, clocks, routing to leaders and the user's
/// rate limit across connections are handled elsewhere.
package struct ClientSession: Sendable {
    package let identity: SessionIdentity
    let rules: SessionRules

    /// The kind of a request in flight, which determines how its response is handled.
    enum Pending: Sendable {
        case open
        case send(ref: String?, ClientMessageID, isOwn: Bool, ClientSend.Place)
        case history(ref: String?)
        case receipt(ref: String?, Receipt?)
        case catchUp(ConversationID)
        case presence([UserID])
        indirect case call(ref: String?, joining: CallFrame.SeatID?)
        case nothing
    }

    /// Whether the leader of the user's partition knows this session.
    enum Registration: Sendable {
        case none
        case opening
        /// The session must register again, but a registration is still in progress.
        case openingAgain
        /// More changed rows follow. They are requested once the session has begun with those that it knows.
        case listing
        case open
        /// The registration was refused and is tried again later.
        case retrying(at: Tick)
        case closed
    }

    var registration = Registration.none
    var pending: [(token: OperationToken, what: Pending)] = []
    private var lastToken: UInt64 = 0

    var feeds: [ConversationID: ConversationFeed] = [:]
    /// Maps the placement hashes of message IDs to conversations, so that a receipt by ID needs no lookup.
    var conversations: [UInt64: ConversationID] = [:]
    var catchUpQueue: [CatchUpStep] = []
    /// The conversations that are queued, being read, or waiting for a retry.
    var gaps: [ConversationID: Gap] = [:]
    var catchUpsRunning = 0
    /// Conversations to read again, and when.
    var retries: [(at: Tick, conversation: ConversationID)] = []

    /// Whether the leader of the user's partition has ever registered this session.
    var wasOpened = false
    var unsynced: Set<ConversationID> = []
    var isSynced = false
    /// Every change up to this inbox version has been written, or waits in `gaps`, `catchUpQueue` or
    /// `heldSettings`.
    var version = InboxVersion.zero
    /// The version of the cursor that opened the session, or the older one that a restore went back to.
    var openingVersion: InboxVersion
    /// Set while the session catches up in the order of inbox versions.
    var start: SyncCursor.Start?
    /// The frames that the first catch-up has written since its last cursor.
    var framesSinceCursor = 0
    /// The latest inbox version that was pushed. It counts once the session has all pushes.
    var nextVersion = InboxVersion.zero
    /// The inbox version up to which the device has confirmed everything.
    var confirmedVersion = InboxVersion.zero
    /// Whether the session began at a cursor's position instead of the device's stored one.
    let isResumed: Bool
    var openingCursor: SyncCursor?
    /// `nil` for a device without a cursor, because it has nothing to discard.
    var restoreState: RestoreState?
    /// The inbox version reached so far, while the leader lists the changed rows in several parts.
    var listed: InboxVersion?
    var isCursorDirty = false
    var cursorDue = Tick.zero

    var unflushedAcks: [ConversationID] = []
    /// Whether any of `unflushedAcks` covers a message or change that was new to the device.
    var hasUrgentAck = false
    var unflushedReceipts: [Receipt] = []
    var flushDue: Tick?
    var flushedAt: Tick?
    /// When `delivered` receipts were last sent.
    var deliveredAt: Tick?
    /// Consecutive batches of `delivered` receipts without a pause.
    var deliveredInARow: UInt8 = 0

    var watched: [WatchedUser] = []
    var presenceDue: Tick?
    var presenceRetryAt: Tick?
    var presenceWrittenAt: Tick?
    var typingBucket: TokenBucket

    var calls = SessionCalls()

    var sendCount: UInt64 = 0
    /// The conversations in which a refused send has not been repeated yet.
    var retryQueues: [ConversationID: RetryQueue] = [:]
    var retryQueuesDue: Tick?

    /// Set once the session has stopped reading in order to close.
    var pendingClose: PendingClose?
    /// The total `Pending.weight` of the requests in flight, and of the parked sends.
    var inFlight = 0
    /// Frames that arrived before the socket stopped reading.
    var held = HeldFrames()
    var isReading = true
    var unwritableSince: Tick?
    /// The client was sent `resync`, and has not caught up yet.
    var isResyncing = false
    /// While the socket is unwritable: the latest settings frame of each conversation.
    var heldSettings: [ConversationID: [UInt8]] = [:]

    /// The version of each conversation's settings that the client was last given.
    var settingsVersions: [ConversationID: InboxVersion] = [:]
    var lastActivityAt: Tick
    var isAway = false
    var isForeground = true
    var sendBucket: TokenBucket
    var frameBucket: TokenBucket
    /// The cost of the frames that have not been charged to the budget of all the user's connections yet.
    var unsharedCost = 0
    /// That budget is exhausted until this time.
    var framesRefusedUntil = Tick.zero
    /// How many more refusals a client may cause before it is disconnected.
    var refusalBucket: TokenBucket

    package init(identity: SessionIdentity, cursor: SyncCursor?, rules: SessionRules, now: Tick) {
        self.identity = identity
        self.rules = rules
        openingCursor = cursor
        isResumed = cursor?.hasPosition == true
        openingVersion = cursor?.version ?? .zero
        start = cursor?.start
        restoreState = cursor.map { RestoreState(restoreNumber: $0.restore) }
        lastActivityAt = now
        sendBucket = TokenBucket(burst: rules.limits.sendBurst, now: now)
        typingBucket = TokenBucket(burst: rules.typingBurst, now: now)
        frameBucket = TokenBucket(burst: rules.limits.frameBurst, now: now)
        refusalBucket = TokenBucket(burst: rules.refusalBurst, now: now)
    }

    var isClosed: Bool {
        if case .closed = registration { return true }
        return false
    }

    /// Sends the welcome and registers the session. Call it once the socket is open and the user exists.
    ///
    /// - Parameter nodes: where the client can connect if this node fails.
    package mutating func opened(
        now: Tick, serverTime: Timestamp, nodes: [String] = [], cluster: ClusterID? = nil,
        takesFrames: Bool = true,
        out: inout [SessionDirective]
    ) {
        var welcome = ServerFrame.Welcome(
            user: identity.user, device: identity.device, session: identity.session,
            heartbeatMilliseconds: rules.limits.heartbeatMilliseconds, serverTime: serverTime,
            nodes: nodes, cluster: cluster)
        welcome.acceptsConfirm = takesFrames
        out.append(.write(ServerFrame.welcome(welcome)))
        for mark in openingCursor?.marks ?? [] {
            // The server does not store unacknowledged positions, so every later cursor must repeat them.
            feeds[mark.conversation] = ConversationFeed(
                position: mark.position, acked: .start, bounds: rules.feedBounds)
        }
        version = openingVersion
        nextVersion = version
        register(isRenewal: false, out: &out)
    }

    func openSession(isRenewal: Bool) -> OpenSession {
        var cursor = openingCursor
        if let listed {
            cursor = SyncCursor(version: listed, marks: cursor?.marks ?? [], start: start)
        } else if wasOpened {
            cursor = SyncCursor(version: version, marks: self.cursor.marks, start: start)
        }
        return OpenSession(
            user: identity.user, device: identity.device, session: identity.session,
            cursor: cursor, isRenewal: isRenewal,
            foreground: isForeground, boundSince: identity.boundSince)
    }

    mutating func register(isRenewal: Bool, out: inout [SessionDirective]) {
        registration = .opening
        perform(.openSession(openSession(isRenewal: isRenewal)), .open, out: &out)
    }

    /// Registers again, because the user's partition has a new leader or has dropped this session.
    package mutating func renew(out: inout [SessionDirective]) {
        if Mutant.plants(.renewalForgotten) { return }
        switch registration {
        case .open, .listing: register(isRenewal: true, out: &out)
        case .retrying: register(isRenewal: wasOpened, out: &out)
        case .opening: registration = .openingAgain
        case .none, .openingAgain, .closed: break
        }
    }

    /// Flushes receipts and ends the session, because its socket has closed or is about to.
    package mutating func closed(now: Tick, out: inout [SessionDirective]) {
        guard !isClosed else { return }
        flush(now: now, out: &out)
        end(out: &out)
    }

    /// Closes the session with a code. No directive follows.
    package mutating func close(code: UInt16, reason: String, now: Tick, out: inout [SessionDirective]) {
        guard !isClosed else { return }
        flush(now: now, out: &out)
        if code == CloseCode.revoked { leaveCall(out: &out) }
        end(out: &out)
        out.append(.close(code: code, reason: reason))
    }

    private mutating func end(out: inout [SessionDirective]) {
        if case .none = registration {
        } else {
            out.append(.performAndForget(.user(identity.user, .write(.closeSession(identity.session)))))
        }
        registration = .closed
    }

    /// Tells the client that this node is going out of service.
    package mutating func drain(
        deadlineMilliseconds: UInt64, reconnectTo: [String], out: inout [SessionDirective]
    ) {
        guard !isClosed else { return }
        out.append(
            .write(ServerFrame.draining(deadlineMilliseconds: deadlineMilliseconds, reconnectTo: reconnectTo))
        )
    }

    mutating func perform(_ operation: Operation, _ what: Pending, out: inout [SessionDirective]) {
        lastToken += 1
        let token = OperationToken(lastToken)
        inFlight += what.weight(limits: rules.limits)
        pending.append((token, what))
        out.append(.perform(operation, token))
    }

    /// Reads from the socket only while the window has room and the client reads its responses.
    mutating func updateReading(out: inout [SessionDirective]) {
        let reads = pendingClose == nil && hasRoom && held.isEmpty
        guard reads != isReading else { return }
        isReading = reads
        out.append(.read(reads))
    }

    mutating func updateForeground(now: Tick, out: inout [SessionDirective]) {
        let counts = !isAway && now.since(lastActivityAt) < rules.limits.presenceMilliseconds
        guard counts != isForeground else { return }
        isForeground = counts
        out.append(.foreground(counts))
    }
}
