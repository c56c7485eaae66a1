import ClientProtocol
import ClientSession
import GatewayCore
import Model
import NIOCore
import NIOHTTP1
import Vocabulary

/// Runs one client's session machine on the channel's event loop. Most connections are WebSockets; event
/// streams and long polls use the same machine with another `SessionOutlet`.
///
/// The loop calls it through `assumeIsolated`, so an idle connection needs no task and no timer. All of its
/// state can be rebuilt from the replicated state or by the client.
actor ClientConnection {
    let channel: any Channel
    let schedule: LoopSchedule
    let services: GatewayServices
    let outlet: SessionOutlet
    nonisolated let signer: TokenSigner?
    nonisolated let isBot: Bool
    private(set) var machine: ClientSession
    private var heartbeatDue = Tick.zero
    private var outbound: ByteBuffer?
    private var directives: [SessionDirective] = []
    var sends = BackendSendQueue()
    private var isRunning = false
    private var isFlushQueued = false
    /// The deadline that is queued with the loop's timer, if any.
    private var tickDue: Tick?
    private(set) var isClosing = false
    private var isAttached = false
    /// Whether the machine wants the socket to be read, and whether a long frame waits for room.
    private var input = (isWanted: true, isPaused: false)
    var unconfirmedWrites: UInt8 = 0
    var load: SessionLoad?

    nonisolated let unownedExecutor: UnownedSerialExecutor

    init(
        channel: any Channel, schedule: LoopSchedule, services: GatewayServices, identity: SessionIdentity,
        signer: TokenSigner?, cursor: SyncCursor?, outlet: SessionOutlet = .webSocket
    ) {
        self.channel = channel
        self.outlet = outlet
        self.signer = signer
        isBot = identity.user.isBotAccount
        unownedExecutor = schedule.loop.executor.asUnownedSerialExecutor()
        self.schedule = schedule
        self.services = services
        machine = ClientSession(
            identity: identity, cursor: cursor, rules: services.rules, now: GatewayClock.tick)
    }

    // MARK: - From the channel

    /// Starts the session. Call this once the socket has been handed over and the user is known to exist.
    func opened() {
        isAttached = true
        schedule.add(self)
        services.metrics.sessionOpened()
        let identity = machine.identity
        services.cluster.attach(
            SessionRegistration(
                user: identity.user, device: identity.device, session: identity.session, loop: schedule.loop,
                sink: self))
        let nodes = services.cluster.clientOrigins.map(\.webSocketURL)
        let cluster = services.cluster.clusterID
        let takesFrames = if case .webSocket = outlet { true } else { false }
        step { machine, now, out in
            machine.opened(
                now: now, serverTime: GatewayClock.wall, nodes: nodes, cluster: cluster,
                takesFrames: takesFrames, out: &out)
        }
        // The signing key may have been removed since the token was verified.
        if !services.shared.tokens.accepts(signer) { requireNewToken() }
    }

    /// Closes as if the token had expired, so the client gets a new one and keeps its encryption keys.
    func requireNewToken() { end(code: CloseCode.tokenExpired, reason: "signing key replaced") }

    func received(_ text: UnsafeBufferPointer<UInt8>) {
        guard !isClosing else { return }
        services.metrics.received(frames: 1)
        // Ignores a byte order mark, as request bodies do.
        let json = text.starts(with: "\u{FEFF}".utf8) ? UnsafeBufferPointer(rebasing: text[3...]) : text
        step { machine, now, out in
            machine.received(json, now: now, out: &out)
            let user = machine.identity.user
            machine.shareCost(now: now) { services.shared.pacing.charge(rows: $0, to: .frames(user)) }
        }
    }

    /// Runs the machine's deferred work and flushes, after all frames of one socket read.
    func readComplete() {
        step { machine, now, out in machine.settle(now: now, out: &out) }
        flush()
    }

    func heartbeatReceived() {
        step { machine, now, out in machine.noteActivity(now: now, out: &out) }
    }

    func protocolViolated() {
        step { machine, now, out in machine.violated(now: now, out: &out) }
    }

    func writabilityChanged(_ isWritable: Bool) {
        step { machine, now, out in machine.writabilityChanged(isWritable, now: now, out: &out) }
    }

    func pauseInput(_ isPaused: Bool) {
        input.isPaused = isPaused
        updateReading()
    }

    private func updateReading() {
        channel.setOption(.autoRead, value: input.isWanted && !input.isPaused).whenFailure { _ in }
    }

    func channelInactive() {
        isClosing = true
        load = nil
        guard isAttached else { return }
        isAttached = false
        endSession()
        outbound = nil
        if case .poll(let collector) = outlet { collector.timer?.cancel() }
    }

    private func endSession() {
        schedule.remove(self)
        services.metrics.sessionClosed()
        step { machine, now, out in machine.closed(now: now, out: &out) }
        services.cluster.detach(session: machine.identity.session.number)
    }

    /// Ends the session of a long poll and responds with the collected events.
    func respondToPoll() {
        guard case .poll(let collector) = outlet, isAttached else { return }
        isClosing = true
        let cursor = machine.cursorText
        isAttached = false
        endSession()
        collector.respond(cursor: cursor)
        load = nil
    }

    /// Handles the timeout of a long poll. If the client has not caught up yet, the response waits for that,
    /// but only for a few seconds.
    func pollTimedOut() {
        guard case .poll(let collector) = outlet else { return }
        collector.batch.timedOut()
        if collector.batch.isDue { return respondToPoll() }
        let wait = TimeAmount.milliseconds(Int64(PollBatch.catchUpMillisecondsMax))
        collector.timer = schedule.loop.assumeIsolated().scheduleTask(in: wait) {
            self.assumeIsolated { $0.respondToPoll() }
        }
    }

    func pong(_ payload: ByteBuffer) {
        if admitControlFrame() { writeFrame(.pong, Array(payload.readableBytesView)) }
    }

    /// Charges a ping, pong or fragment to the rate limit. Returns false if it must be ignored.
    @discardableResult func admitControlFrame() -> Bool {
        guard !isClosing else { return false }
        var isAdmitted = false
        step { machine, now, out in isAdmitted = machine.admitsControlFrame(now: now, out: &out) }
        return isAdmitted
    }

    /// Handles the client's close frame: echoes its code and closes the socket.
    func closedByClient(_ payload: ByteBuffer) {
        // The client has acknowledged our own close frame (RFC 6455, section 7.1.1).
        guard !isClosing else { return flushAndClose(within: .zero) }
        step { machine, now, out in machine.closed(now: now, out: &out) }
        isClosing = true
        writeFrame(.close, Array(payload.readableBytesView.prefix(2)))
        flushAndClose(within: .zero)
    }

    // MARK: - From the loop's timers and the server

    func timerFired(due: Tick, now: Tick) {
        // Ignores a timer that an earlier deadline has replaced.
        guard due == tickDue else { return }
        tickDue = nil
        guard isAttached else { return }
        if machine.deadline <= now {
            step { machine, now, out in machine.tick(now: now, out: &out) }
        } else {
            queueTick(horizon: now + LoopSchedule.horizonMilliseconds)
        }
    }

    func sweep(horizon: Tick) {
        if outlet.needsGeneratedHeartbeats { generateHeartbeat() }
        queueTick(horizon: horizon)
    }

    /// Generates heartbeats for event streams and long polls, whose clients cannot send frames.
    private func generateHeartbeat() {
        let now = GatewayClock.tick
        guard heartbeatDue <= now, !isClosing else { return }
        heartbeatDue = now + services.limits.heartbeatMilliseconds
        heartbeatReceived()
        guard case .events = outlet else { return }
        withOutbound { $0.writeEventComment() }
    }

    func drain(deadlineMilliseconds: UInt64, reconnectTo: [String]) {
        step { machine, _, out in
            machine.drain(deadlineMilliseconds: deadlineMilliseconds, reconnectTo: reconnectTo, out: &out)
        }
    }

    /// Closes the connection once every accepted request has its response.
    func finish(code: UInt16, reason: String) {
        step { machine, now, out in machine.finish(code: code, reason: reason, now: now, out: &out) }
    }

    func end(code: UInt16, reason: String) {
        step { machine, now, out in machine.close(code: code, reason: reason, now: now, out: &out) }
    }

    func operationFinished(_ token: OperationToken, result: OperationResponse) {
        step { machine, now, out in machine.finished(token, result, now: now, out: &out) }
    }

    // MARK: - Directives

    /// Feeds one event to the machine and executes its directives. A reentrant call only queues its
    /// directives, which the outermost call executes in order.
    func step(_ event: (inout ClientSession, Tick, inout [SessionDirective]) -> Void) {
        let now = GatewayClock.tick
        event(&machine, now, &directives)
        guard !isRunning else { return }
        isRunning = true
        repeat {
            while !directives.isEmpty {
                for directive in exchange(&directives, with: []) { execute(directive) }
            }
            if let load { balance(load) }
        } while !directives.isEmpty || load?.hasSpentRoom == true
        isRunning = false
        queueTick(horizon: now + LoopSchedule.horizonMilliseconds)
    }

    private func execute(_ directive: SessionDirective) {
        switch directive {
        case .write(let text): writeFrame(.text, text)
        case .refuse(let refused):
            services.metrics.refused(refused.refusal.code)
            if case .poll(let collector) = outlet {
                collector.refusal = refused.refusal
            } else {
                writeFrame(.text, refused.frame)
            }
        case .perform(let operation, let token): perform(operation, token)
        case .performAndForget(.user(_, .write(.closeSession))) where isPoll:
            // The device stays connected between two polls. Its session expires if no further poll arrives.
            break
        case .performAndForget(let operation):
            services.cluster.perform(operation, on: schedule.loop) { _ in }
        case .read where isPoll: break
        case .read(let reads):
            input.isWanted = reads
            updateReading()
        case .foreground(let isForeground):
            services.cluster.update(session: machine.identity.session.number, foreground: isForeground)
        case .close(let code, let reason):
            isClosing = true
            if code == CloseCode.rateLimitAbuse {
                services.shared.buckets.ban(machine.identity.user, now: GatewayClock.tick)
                // Stops reading, so further bytes stay in the kernel until the socket closes.
                input.isWanted = false
                updateReading()
            }
            if code == CloseCode.revoked { services.shared.buckets.noteSignedOut(machine.identity) }
            writeClose(code: code, reason: reason)
        }
    }

    private var isPoll: Bool {
        if case .poll = outlet { return true }
        return false
    }

    private func writeClose(code: UInt16, reason: String) {
        switch outlet {
        case .webSocket:
            writeFrame(.close, [UInt8(code >> 8), UInt8(code & 0xFF)] + reason.utf8.prefix(100))
            flushAndClose(within: .seconds(1))
        case .events:
            withOutbound { $0.writeClose(code: code, reason: reason) }
            flush()
            if load?.backlog == nil { endEventStream() }
            let channel = channel
            // Closes after a second, even if the client never reads the last event.
            schedule.loop.scheduleTask(in: .seconds(1)) { channel.close(promise: nil) }
        case .poll: respondToPoll()
        }
    }

    func endEventStream() {
        channel.writeAndFlush(HTTPServerResponsePart.end(nil)).whenComplete { [channel] _ in
            channel.close(promise: nil)
        }
    }

    // MARK: - Bytes

    private func writeFrame(_ opcode: ServerOpcode, _ payload: [UInt8]) {
        guard channel.isActive else { return }
        if opcode == .text { services.metrics.wrote(payload) }
        switch outlet {
        case .webSocket:
            withOutbound(capacity: payload.count + 4) { $0.writeServerFrame(opcode, payload) }
        case .events:
            withOutbound(capacity: payload.count + 64) { $0.writeEvent(payload) }
        case .poll(let collector):
            collector.batch.add(payload)
            // Applies backpressure. The next poll rereads the events that do not fit into this response.
            if collector.batch.isFull { writabilityChanged(false) }
            queueFlush()
        }
    }

    private func withOutbound(capacity: Int = 256, _ write: (inout ByteBuffer) -> Void) {
        if outbound == nil { outbound = channel.allocator.buffer(capacity: max(256, capacity)) }
        // The buffer is moved out and back, so that appending does not copy it.
        guard var buffer = outbound.take() else { return }
        write(&buffer)
        // Large output leaves at once. Otherwise a long message would be in memory once for each recipient.
        guard buffer.readableBytes < InFlightLimiter.freeBytes else { return transmit(buffer) }
        outbound = buffer
        queueFlush()
    }

    private func queueFlush() {
        guard !isFlushQueued else { return }
        isFlushQueued = true
        schedule.needsFlush(self)
    }

    /// Writes all output of this event-loop turn in one call.
    func flush() {
        isFlushQueued = false
        if case .poll(let collector) = outlet {
            if collector.batch.isDue { respondToPoll() }
            return
        }
        guard let buffer = outbound else { return }
        outbound = nil
        transmit(buffer)
    }

    /// Closes the socket after `delay`, which gives the client time to acknowledge the close frame.
    private func flushAndClose(within delay: TimeAmount) {
        flush()
        let channel = channel
        if delay == .zero {
            channel.close(promise: nil)
        } else {
            schedule.loop.scheduleTask(in: delay) { channel.close(promise: nil) }
        }
    }

    private func queueTick(horizon: Tick) {
        let due = machine.deadline
        guard isAttached, due <= horizon, due < tickDue ?? Tick(.max) else { return }
        tickDue = due
        schedule.needsTick(self, at: due)
    }
}

extension ClientConnection: SessionSink {
    nonisolated func receive(_ pushes: [SessionDelivery]) {
        assumeIsolated { connection in
            let hasRoom = connection.hasRoom(for: pushes)
            connection.step { machine, now, out in
                if !hasRoom { machine.writabilityChanged(false, now: now, out: &out) }
                for push in pushes {
                    machine.pushed(push.event, position: push.position, now: now, out: &out)
                }
                if !hasRoom { machine.writabilityChanged(true, now: now, out: &out) }
                machine.pushesEnded(now: now, out: &out)
            }
        }
    }

    nonisolated func renew() {
        assumeIsolated { connection in connection.step { machine, _, out in machine.renew(out: &out) } }
    }

    nonisolated func redirect(to origins: [String]) {
        assumeIsolated { $0.drain(deadlineMilliseconds: 0, reconnectTo: origins.map(\.webSocketURL)) }
    }

    nonisolated func close(code: UInt16, reason: String) {
        assumeIsolated { $0.end(code: code, reason: reason) }
    }
}
