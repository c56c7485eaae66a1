import NIOCore
import NIOPosix
import PeerFrames
import Vocabulary

/// Sends requests with large responses to one peer over a separate connection, so that chunks of files never
/// delay Raft's frames (rule H4). Connects on demand, and disconnects when idle.
///
/// Every request gets one response, so the caller controls how many responses are in flight.
package final class PeerBulkConnection: Sendable {
    /// Used only on the event loop.
    private struct State {
        var connection = Connection.closed
        var nextID: UInt64 = 1
        /// Pending requests. Those that were made while connecting are sent when the connection opens.
        var waiting: [UInt64: PendingRequest] = [:]
        var unsent: [(id: UInt64, request: ControlRequest)] = []
        var lastUsed = NIODeadline.now()
        var lastResponse = NIODeadline.distantPast
        /// The connection's socket, even during the handshake.
        var socket: (any Channel)?
    }

    private struct PendingRequest {
        var promise: EventLoopPromise<ControlResponse>
        var deadline: Scheduled<Void>

        func end(_ result: Result<ControlResponse, PeerCallFailure>) {
            deadline.cancel()
            switch result {
            case .success(let response): promise.succeed(response)
            case .failure(let failure): promise.fail(failure)
            }
        }
    }

    private enum Connection {
        case closed
        /// The number identifies the attempt, so that a late report about an earlier attempt is ignored.
        case dialling(UInt64)
        case open(UInt64, any Channel, PeerSession)

        var attempt: UInt64? {
            switch self {
            case .closed: nil
            case .dialling(let attempt), .open(let attempt, _, _): attempt
            }
        }
    }

    private static let idleTime = TimeAmount.seconds(20)

    private let node: NodeID
    private let transport: PeerTransport
    private let loop: any EventLoop
    private let state: NIOLoopBoundBox<State>

    package init(to node: NodeID, over transport: PeerTransport, on loop: any EventLoop) {
        self.node = node
        self.transport = transport
        self.loop = loop
        state = .makeBoxSendingValue(State(), eventLoop: loop)
    }

    /// Returns the response; fails with a `PeerCallFailure`.
    ///
    /// - Parameter address: the peer's current address, used if there is no connection.
    package func request(
        _ request: ControlRequest, at address: PeerAddress, timeout: TimeAmount
    ) -> EventLoopFuture<ControlResponse> {
        let promise = loop.makePromise(of: ControlResponse.self)
        loop.execute { self.begin(request, promise: promise, address: address, timeout: timeout) }
        return promise.futureResult
    }

    private func begin(
        _ request: ControlRequest, promise: EventLoopPromise<ControlResponse>, address: PeerAddress,
        timeout: TimeAmount
    ) {
        let id = state.value.nextID
        state.value.nextID += 1
        let began = NIODeadline.now()
        state.value.lastUsed = began
        let deadline = loop.assumeIsolated().scheduleTask(in: timeout) {
            guard let query = self.state.value.waiting.removeValue(forKey: id) else { return }
            // A connection whose other end has vanished never closes by itself, and would fail all later requests.
            if self.state.value.lastResponse < began, let attempt = self.state.value.connection.attempt {
                self.end(attempt, .timedOut(proven: nil))
            }
            query.end(.failure(.timedOut(proven: nil)))
        }
        state.value.waiting[id] = PendingRequest(promise: promise, deadline: deadline)
        switch state.value.connection {
        case .open(_, let channel, let session): send(.control(id: id, request), channel, session)
        case .dialling: state.value.unsent.append((id, request))
        case .closed:
            state.value.unsent.append((id, request))
            dial(address, attempt: id)
        }
    }

    private func send(_ frame: PeerFrame, _ channel: any Channel, _ session: PeerSession) {
        transport.framesSent.count(frame)
        channel.writePeerFrame(session.outgoing(frame))
    }

    private func dial(_ address: PeerAddress, attempt: UInt64) {
        state.value.connection = .dialling(attempt)
        transport.addressBook.addresses(of: address.host, on: loop).whenSuccess { known in
            guard self.state.value.connection.attempt == attempt else { return }
            self.connect(to: address, known: known, attempt: attempt)
        }
    }

    private func connect(to address: PeerAddress, known: [SocketAddress], attempt: UInt64) {
        let bound = NIOLoopBound(self, eventLoop: loop)
        ClientBootstrap(group: loop)
            .resolver(KnownAddresses(addresses: known, loop: loop))
            .connectTimeout(.seconds(2))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try bound.value.prepare(channel, attempt) }
            }
            .connect(host: address.host, port: address.port)
            .assumeIsolated()
            .whenComplete { result in
                switch result {
                case .success(let channel):
                    guard self.state.value.connection.attempt == attempt else {
                        return channel.close(promise: nil)
                    }
                    self.state.value.socket = channel
                    channel.closeFuture.assumeIsolated().whenComplete { _ in
                        self.end(attempt, .closed(proven: nil))
                    }
                case .failure(let error): self.end(attempt, .unreachable("\(error)"))
                }
            }
    }

    private func prepare(_ channel: any Channel, _ attempt: UInt64) throws {
        try transport.secure(dialled: channel)
        let frames = PeerFrameHandler()
        let handler = PeerDiallingHandler(transport: transport, frames: frames, expected: node) { event in
            self.handle(event, channel, attempt)
        }
        try channel.pipeline.syncOperations.addHandlers([frames, handler])
    }

    private func handle(_ event: PeerDiallingHandler.Event, _ channel: any Channel, _ attempt: UInt64) {
        guard state.value.connection.attempt == attempt else { return channel.close(promise: nil) }
        switch event {
        case .opened(let session):
            state.value.connection = .open(attempt, channel, session)
            let unsent = state.value.unsent
            state.value.unsent = []
            for (id, request) in unsent where state.value.waiting[id] != nil {
                send(.control(id: id, request), channel, session)
            }
            closeWhenIdle(attempt, channel)
        case .refused(let refusal, let isProven):
            end(attempt, isProven ? .refused(refusal) : .unproven(refusal))
        case .frames(let frames):
            for case .controlResponse(let id, let response) in frames {
                state.value.lastUsed = .now()
                state.value.lastResponse = .now()
                state.value.waiting.removeValue(forKey: id)?.end(.success(response))
            }
        }
    }

    private func closeWhenIdle(_ attempt: UInt64, _ channel: any Channel) {
        loop.assumeIsolated().scheduleTask(in: Self.idleTime) {
            guard self.state.value.connection.attempt == attempt else { return }
            let isIdle =
                self.state.value.waiting.isEmpty && .now() - self.state.value.lastUsed >= Self.idleTime
            if isIdle { channel.close(promise: nil) } else { self.closeWhenIdle(attempt, channel) }
        }
    }

    private func end(_ attempt: UInt64, _ failure: PeerCallFailure) {
        guard state.value.connection.attempt == attempt else { return }
        let waiting = state.value.waiting
        let socket = state.value.socket
        state.value.connection = .closed
        state.value.socket = nil
        state.value.waiting = [:]
        state.value.unsent = []
        socket?.close(promise: nil)
        for query in waiting.values { query.end(.failure(failure)) }
    }
}
