import Chat
import ClientProtocol
import ClientSession
import Model
import PeerFrames
import Shard
import Vocabulary

/// Output from a node to a device.
enum DeviceBound {
    case text([UInt8])
    /// Closes the socket with this code, after all earlier frames.
    case close(UInt16)
    case response(UInt64, OperationResponse)
}

/// The recipient of an operation's result.
enum Completion {
    /// A new socket, which waits for its user to be created.
    case opening(UInt64)
    case session(UInt64, OperationToken)
    case nobody
    /// The result goes to the local partition leader that made this request.
    case errand(PartitionRequest)
    case call(connection: UInt64, UInt64)
    case gateway((OperationResponse) -> Void)
    /// A push job, which waits for its messages.
    case push(UInt64)
    /// A push job that waits to learn which of these messages' senders its user has blocked.
    case pushSights(UInt64, [MessageRecord])
}

/// One socket of this node and its session.
struct Socket {
    let connection: UInt64
    var machine: ClientSession
    var isOpen = false
    var isReading = true
    /// Frames that arrived while reading was paused.
    var unread: [[UInt8]] = []
    var transport = DeviceTransport.webSocket
    /// The events of a long poll, and when it responds at the latest.
    var poll: (batch: PollBatch, deadline: Tick)?
}

extension ChatShell {
    /// Accepts a device's connection. Its session opens once the user is stored.
    func connect(
        _ connection: UInt64, user: UserID, device: DeviceID, cursor: SyncCursor?,
        transport: DeviceTransport = .webSocket
    ) {
        lastSocket += 1
        let number = bootEpoch << 32 | lastSocket
        let identity = SessionIdentity(
            user: user, device: device, session: SessionKey(node: node, number: number), isServer: false,
            expires: Tick(1 << 50))
        sockets[number] = Socket(
            connection: connection,
            machine: ClientSession(identity: identity, cursor: cursor, rules: rules, now: now.tick))
        sockets[number]?.transport = transport
        perform(.user(user, .write(.ensure)), .opening(number))
    }

    func number(of connection: UInt64) -> UInt64? {
        sockets.first { $0.value.connection == connection }?.key
    }

    func received(_ text: [UInt8], on connection: UInt64) {
        guard let number = number(of: connection), sockets[number]?.isOpen == true else { return }
        if sockets[number]?.isReading == false {
            sockets[number]?.unread.append(text)
            return
        }
        step(number) { $0.received(text, now: now.tick, out: &$1) }
        step(number) { $0.settle(now: now.tick, out: &$1) }
    }

    /// Performs a REST request. The response carries the same ticket.
    func call(_ operation: Operation, ticket: UInt64, on connection: UInt64) {
        perform(operation, .call(connection: connection, ticket))
    }

    func disconnected(_ connection: UInt64) {
        guard let number = number(of: connection) else { return }
        if sockets[number]?.isOpen == true { step(number) { $0.closed(now: now.tick, out: &$1) } }
        detach(number)
    }

    func writabilityChanged(_ isWritable: Bool, on connection: UInt64) {
        guard let number = number(of: connection), sockets[number]?.isOpen == true else { return }
        step(number) { $0.writabilityChanged(isWritable, now: now.tick, out: &$1) }
    }

    private func detach(_ number: UInt64) {
        sockets[number] = nil
        clients.detach(number, now: now.tick, view: self)
    }

    // MARK: Sessions

    func step(_ number: UInt64, _ fact: (inout ClientSession, inout [SessionDirective]) -> Void) {
        // Removing the socket from the dictionary avoids copy-on-write.
        guard var socket = sockets.removeValue(forKey: number) else { return }
        var out: [SessionDirective] = []
        fact(&socket.machine, &out)
        sockets[number] = socket
        for directive in out { carryOut(directive, of: number) }
    }

    private func carryOut(_ directive: SessionDirective, of number: UInt64) {
        guard let socket = sockets[number] else { return }
        switch directive {
        case .write(let text) where socket.poll != nil:
            sockets[number]?.poll?.batch.add(text)
            if sockets[number]?.poll?.batch.isFull == true {
                writabilityChanged(false, on: socket.connection)
            }
        case .refuse where socket.poll != nil: break
        case .write(let text): toDevices.append((socket.connection, .text(text)))
        case .refuse(let refused): toDevices.append((socket.connection, .text(refused.frame)))
        case .perform(let operation, let token):
            guard let refusal = gatewayRefusal(of: operation, token, on: socket) else {
                return perform(operation, .session(number, token))
            }
            step(number) { $0.finished(token, .refused(refusal), now: now.tick, out: &$1) }
        case .performAndForget(.user(_, .write(.closeSession))) where losesCloses && number.isMultiple(of: 2):
            break
        case .performAndForget(let operation): perform(operation, .nobody)
        case .read(let reads):
            sockets[number]?.isReading = reads
            if reads { resumeReading(number) }
        case .foreground(let isForeground):
            clients.update(number, isForeground: isForeground, now: now.tick, view: self)
        case .close(let code, _):
            toDevices.append((socket.connection, .close(code)))
            detach(number)
        }
    }

    /// Ends the long polls that are due. Call this at the end of a turn, as a node does.
    func respondToPolls() {
        let due = sockets.filter { _, socket in
            socket.poll.map { $0.batch.isDue || $0.deadline <= now.tick } ?? false
        }
        for (_, socket) in due.sorted(by: { $0.key < $1.key }) {
            guard var batch = socket.poll?.batch else { continue }
            let response = batch.takeResponse(cursor: socket.machine.cursorText)
            toDevices.append((socket.connection, .text(response)))
            disconnected(socket.connection)
        }
    }

    private func resumeReading(_ number: UInt64) {
        while sockets[number]?.isReading == true, let text = sockets[number]?.unread.first {
            sockets[number]?.unread.removeFirst()
            step(number) { $0.received(text, now: now.tick, out: &$1) }
        }
    }

    func deliver(_ pushes: [SessionPush]) {
        var batches: [UInt64: [(PushedEvent, ConversationPosition)]] = [:]
        for push in pushes {
            let event = PushedEvent(push.event)
            for addressee in push.addressees {
                batches[addressee.session, default: []].append((event, addressee.position))
            }
        }
        for session in batches.keys.sorted() where sockets[session]?.isOpen == true {
            step(session) { machine, out in
                for (event, position) in batches[session] ?? [] {
                    machine.pushed(event, position: position, now: now.tick, out: &out)
                }
                machine.pushesEnded(now: now.tick, out: &out)
            }
        }
    }

    // MARK: Operations of this node's clients

    func perform(_ operation: Operation, _ completion: Completion) {
        let number = clients.nextOperationID()
        completions[number] = completion
        clients.perform(number, operation, now: now.tick, view: self)
    }

    func carryOut(_ order: NodeDirective) {
        switch order {
        case .send(let id, let place, let partition, let operation, let peer):
            post(.request(id: id, streamPosition: place, partition: partition, operation), to: peer)
        case .readLocally(let id, let group, let query):
            sendToShard(.staleRead(Caller(node: node, request: id), group, query))
        case .complete(let id, let result):
            if let completion = completions.removeValue(forKey: id) { finished(completion, result) }
        case .lease(let renewal, let peer): post(.lease(.renewal(renewal)), to: peer)
        case .renew(let session):
            if sockets[session]?.isOpen == true { step(session) { $0.renew(out: &$1) } }
        }
    }

    private func finished(_ completion: Completion, _ result: OperationResponse) {
        switch completion {
        case .opening(let number): userExists(number, result)
        case .session(let number, let token):
            step(number) { $0.finished(token, result, now: now.tick, out: &$1) }
        case .nobody: break
        case .gateway(let respond): respond(result)
        case .push(let id): readForPush(id, result)
        case .pushSights(let id, let messages): continuePush(id, messages: messages, privacyResult: result)
        case .errand(let errand): sendToShard(.responded(errand, result))
        case .call(let connection, let ticket): toDevices.append((connection, .response(ticket, result)))
        }
    }

    private func userExists(_ number: UInt64, _ result: OperationResponse) {
        guard let socket = sockets[number] else { return }
        guard result == .ok else {
            toDevices.append((socket.connection, .close(0)))
            return detach(number)
        }
        sockets[number]?.isOpen = true
        let identity = socket.machine.identity
        clients.attach(
            AttachedSession(user: identity.user, device: identity.device, key: identity.session), view: self)
        if socket.transport == .poll {
            // The device polls with `wait_ms=0`.
            var batch = PollBatch(sizes: rules.limits.sizes)
            batch.timedOut()
            sockets[number]?.poll = (batch, now.tick + PollBatch.catchUpMillisecondsMax)
        }
        let takesFrames = socket.transport == .webSocket
        step(number) { $0.opened(now: now.tick, serverTime: now.wall, takesFrames: takesFrames, out: &$1) }
    }

    func tickServing() {
        if now.tick >= nextClientTick {
            nextClientTick = now.tick + OperationRouter.tickMilliseconds
            clients.tick(now: now.tick, view: self)
        }
        for number in sockets.keys.sorted() {
            guard let socket = sockets[number], socket.isOpen, socket.machine.deadline <= now.tick else {
                continue
            }
            step(number) { $0.tick(now: now.tick, out: &$1) }
        }
    }
}
