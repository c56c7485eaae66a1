import NIOCore

/// The connection, ledgers and timers of one ``MartletClient``, all on one event loop.
///
/// ``SendLedger``, ``ReceiptLedger`` and ``Backoff`` make the decisions. It lives from `start`, through any
/// number of connections, until `close` or until the server ends it.
final class ClientCore {
    enum Phase {
        /// Before `start`, between two attempts, or suspended.
        case waiting
        /// Waiting for this attempt's token.
        case authorizing(attempt: UInt64)
        /// Dialling, or upgraded and not welcomed yet.
        case connecting(RawConnection)
        /// Welcomed: sends may be written.
        case live(RawConnection)
        case closed(ClientError)
    }

    /// The parts of the client that live outside the event loop.
    struct Context: Sendable {
        /// `nil` if the tokens come from `Options.token`.
        let credentials: Credentials?
        let status: ClientStatus
        let transport: APITransport
        var nodes: NodeList { transport.nodes }
        let updates: UpdateQueue
        let profiles: ProfileCache
        /// The position in the store, used unless the options name a cursor.
        let storedCursor: String?
        let storedRestoreNumber: UInt16?
        /// Whether `connect` returns without a connection, because the user is known.
        let canStartOffline: Bool
        /// Deletes the data of a device that was removed, and returns the number of unsent messages among it.
        let erase: @Sendable (ClientError) async throws -> Int
        /// Closes the outbox, which reports what it loses, and then ends the updates.
        let onEnd: @Sendable (ClientError) -> Void
    }

    let options: MartletClient.Options
    let context: Context
    let loop: NIOIsolatedEventLoop
    var phase = Phase.waiting
    var sends = SendLedger()
    var receipts = ReceiptLedger()
    var receiptsDue: NIODeadline?
    /// How many rounds of receipts in a row were refused.
    var receiptRefusals = 0
    var sendPromises: [SendLedger.Ref: EventLoopPromise<Sent>] = [:]
    var requests: [String: Waiter<String>] = [:]
    var wake: (at: NIODeadline, task: Scheduled<Void>)?
    var cursor: String?
    var confirmations = ConfirmLedger()
    var restores: RestoreWatch
    /// The highest seq passed to the app in each conversation, to drop duplicates after a reconnect.
    var deliveredSeqs: [String: UInt64] = [:]
    /// The users whose presence is subscribed on every connection.
    var watched: Set<String> = []
    var lastTyping: (conversationID: String, at: NIODeadline)?

    var backoff: Backoff
    var random = SystemRandomNumberGenerator()
    var firstWelcome: Waiter<Void>?
    var isSuspended = false
    var isDialDelayed = false
    var nodeWatch: NodeWatch
    var lastReceivedAt = NIODeadline.now()
    var pings: RepeatedTask?
    /// The endpoint of the current or the last attempt.
    var dialled: Endpoint?
    var attempts: UInt64 = 0
    var attemptTimer: Scheduled<Void>?
    let startedAt = NIODeadline.now()
    /// Why each address failed before the first `welcome`.
    var failures: [String: String] = [:]
    /// When a node last refused the connection with `overloaded`.
    var overloadedAt: NIODeadline?
    /// The code of the last frame, if that was an error.
    var lastErrorCode: String?
    var hasMetOtherCluster = false
    /// Before the first `welcome`, a proxy's refusal may mean that the address is wrong.
    var wasRefusedByProxy = false
    var storedNodes: Set<String> = []

    var token: AccessToken?
    var rejectedToken: String?
    /// How many unexpired tokens in a row were rejected.
    var rejections = 0
    var renewalTimer: Scheduled<Void>?
    /// The connection with the previous token. It stays open until its successor is welcomed, so the user stays online.
    var superseded: RawConnection?
    /// A connection that is kept only until its receipts are confirmed.
    var departing: (connection: RawConnection, timer: Scheduled<Void>, done: EventLoopPromise<Void>)?

    var engine: EncryptionEngine?
    var lanes = FrameLanes()
    /// The task that reports the latest connection to the engine. That connection's frames wait for it.
    var lastSignal: Task<Void, Never>?
    /// By conversation: the last seq before a missing key, and the receipts that wait for that key.
    var receiptLimits: [String: UInt64] = [:]
    var heldReceipts: [String: [Receipt.Status: UInt64]] = [:]

    let events: EventStream.Producer.Source
    var areEventsWanted = true
    var hasEventStreamRoom = true
    var hasConsumer = true
    var eventsPastDemand = 0

    init(
        options: MartletClient.Options, context: Context, eventLoop: any EventLoop,
        events: EventStream.Producer.Source
    ) {
        self.options = options
        self.context = context
        loop = eventLoop.assumeIsolated()
        self.events = events
        cursor = options.cursor ?? context.storedCursor
        restores = RestoreWatch(storedNumber: context.storedRestoreNumber)
        nodeWatch = NodeWatch(failoverDelay: options.failoverDelay)
        backoff = Backoff(
            endpoints: context.nodes.all, firstMilliseconds: options.backoffFirst.milliseconds,
            longestMilliseconds: options.backoffLongest.milliseconds)
    }

    func start(_ welcome: Waiter<Void>) {
        firstWelcome = welcome
        dial()
    }

    // MARK: What callers ask for

    func send(
        _ ref: SendLedger.Ref, frame: ByteBuffer, to recipient: Recipient, timeout: TimeAmount,
        outlastsOverload: Bool, response: EventLoopPromise<Sent>
    ) {
        if case .closed(let error) = phase {
            response.fail(error)
            return
        }
        sendPromises[ref] = response
        lastTyping = nil
        let deadline = NIODeadline.now() + timeout
        sends.add(
            ref, frame: frame, to: recipient, deadline: deadline.uptimeNanoseconds,
            extra: outlastsOverload ? UInt64(timeout.nanoseconds) : nil)
        pump()
        if !areEventsWanted { adjustReading() }
    }

    /// Forgets a send whose caller was cancelled. It may still be committed.
    func cancel(_ ref: SendLedger.Ref) {
        guard sends.remove(ref) else { return }
        sendPromises.removeValue(forKey: ref)?.fail(CancellationError())
    }

    func mark(_ status: Receipt.Status, conversationID: String, upTo seq: UInt64, messageID: String? = nil) {
        var surviving = restores.receiptSeq(seq, in: conversationID, messageID: messageID)
        if let limit = receiptLimits[conversationID], surviving > limit {
            heldReceipts[conversationID, default: [:]].merge([status: surviving], uniquingKeysWith: max)
            surviving = limit
        }
        guard surviving > 0 else { return }
        receipts.mark(status, conversationID: conversationID, upTo: surviving)
        if receiptsDue == nil { receiptsDue = .now() + options.receiptDelay }
        scheduleWake()
    }

    func cursorHandled() {
        confirmations.handled()
        pump()
    }

    /// Writes an ephemeral frame, such as a typing notice. Without a connection, it is dropped instead of
    /// queued.
    func sendVolatile(_ frame: ByteBuffer) {
        guard case .live(let connection) = phase else { return }
        connection.send(frame)
        connection.flush()
    }

    func watch(_ userIDs: [String]) {
        watched.formUnion(userIDs)
        sendVolatile(FrameText.presence(subscribe: true, userIDs: userIDs))
    }

    /// Reports typing at most every three seconds.
    func typed(in conversationID: String) {
        if let last = lastTyping, last.conversationID == conversationID, .now() < last.at + .seconds(3) {
            return
        }
        lastTyping = (conversationID, .now())
        sendVolatile(FrameText.typing(conversationID: conversationID, hasStarted: true))
    }

    func close() { finish(ClientError(.closed, "the client was closed")) }

    // MARK: Sends and receipts

    /// Writes the frames that are due, and sets the timer for the rest.
    func pump() {
        let now = NIODeadline.now()
        for ref in sends.expire(now: now.uptimeNanoseconds) {
            sendPromises.removeValue(forKey: ref)?.fail(
                ClientError(
                    .outcomeUnknown,
                    "timed out waiting for an acknowledgement; the message may have been sent"))
        }
        if case .live(let connection) = phase {
            for frame in sends.due(now: now.uptimeNanoseconds) { connection.send(frame) }
            if let due = receiptsDue, due <= now, !restores.holdsReceipts {
                receiptsDue = nil
                for frame in receipts.due() { connection.send(frame) }
            }
            if let due = confirmationDue, due <= now, let frame = confirmations.take(now: now) {
                connection.send(frame)
            }
            watchSends(on: connection, now: now)
            connection.flush()
        }
        scheduleWake()
    }

    /// The server accepts a cursor only for acknowledged messages, so receipts are written first.
    private var confirmationDue: NIODeadline? { receiptsDue == nil ? confirmations.due : nil }

    func scheduleWake() {
        var next = sends.nextWake.map { NIODeadline.uptimeNanoseconds($0) }
        if let due = receiptsDue, !restores.holdsReceipts, case .live = phase { next = min(next ?? due, due) }
        if let due = confirmationDue, case .live = phase { next = min(next ?? due, due) }
        if let due = nodeWatch.deadline, case .live = phase { next = min(next ?? due, due) }
        guard let next else { return }
        if let wake, wake.at <= next { return }
        wake?.task.cancel()
        let task = loop.scheduleTask(deadline: next) {
            self.wake = nil
            self.pump()
        }
        wake = (next, task)
    }

    func settle(_ ref: SendLedger.Ref, _ result: Result<Sent, ClientError>) {
        sendPromises.removeValue(forKey: ref)?.completeWith(result.mapError { $0 as any Error })
    }
}

extension TimeAmount {
    fileprivate var milliseconds: UInt64 { UInt64(Swift.max(0, nanoseconds / 1_000_000)) }
}
