import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import PeerFrames
import PeerProtocol
import PortSecurity
import Vocabulary

/// Receives frames and events from the peers' connections. Called on the event loop of the connection.
package protocol PeerTransportDelegate: AnyObject, Sendable {
    /// The frames of one read in order, from a member that has proven its identity.
    func received(_ frames: [PeerFrame], from node: NodeID)
    /// Handles a peer's control request. The closure may be called once, on any thread, at any time.
    func receivedRequest(
        _ request: ControlRequest, from node: NodeID,
        respond: @escaping @Sendable (ControlResponse) -> Void)
    /// A new connection is open. Frames that were sent earlier may be lost.
    func linkOpened(to node: NodeID)
    func linkClosed(to node: NodeID)
    /// The node's host refused the connection, because nothing listens on the port.
    func portRefused(by node: NodeID)
    /// A peer that knows the cluster key has refused this node.
    func refused(by node: NodeID, _ refusal: HandshakeRefusal)
    /// Whether the node has left the cluster for good or was declared dead, according to the cluster's metadata.
    func isRemoved(_ node: NodeID) -> Bool
    /// A caller has claimed, without proof, to be a member of a cluster, while this node is in `ClusterID.forming`.
    func calledWhileForming(byMemberAt address: String)
}

extension PeerTransportDelegate {
    package func calledWhileForming(byMemberAt address: String) {}
}

/// The TCP links between nodes. Each node dials every other, and sends on the link that it dialled.
///
/// Sending never blocks: frames for one peer are queued in its outbox, and written once per loop turn. Frames
/// are lost when the link breaks, which `linkClosed` reports. Raft, the router and the fan-out therefore
/// retransmit their frames. Their long frames may also be dropped when a peer reads too slowly
/// (`PeerOutbox`).
package final class PeerTransport: Sendable {
    private struct State {
        var identity: PeerIdentity
        var links: [NodeID: PeerLink] = [:]
        /// The latest known process of each node, and its open connections to this node.
        var boots: BootLedger
        var activities: [NodeID: [LinkActivity]] = [:]
        /// For each node, the last process that was refused because of its identity. Shown to operators.
        var fenced: [NodeID: FencedStart] = [:]
        var listener: LastingSocket?
        var accepted: [ObjectIdentifier: any Channel] = [:]
        var unauthenticated = UnauthenticatedSockets()
        var isStopped = false
        var refusals = RefusalLogThrottle()
        var acceptJoin: @Sendable (any Channel) throws -> Void = { _ in
            throw ChannelError.operationUnsupported
        }

        /// Records a refused process, but only of a known node, which bounds the table's size.
        mutating func fence(_ hello: Hello, _ refusal: HandshakeRefusal) {
            guard hello.node != identity.node, boots.stamps[hello.node] != nil else { return }
            fenced[hello.node] = FencedStart(stamp: hello.stamp, reason: refusal.reason)
        }

        /// Clears the record once that process is admitted. A normal restart is refused at first, too, while
        /// the previous process's connections still count as open.
        mutating func unfence(_ hello: Hello) {
            if fenced[hello.node]?.stamp == hello.stamp { fenced[hello.node] = nil }
        }
    }

    private let state: NIOLockedValueBox<State>
    private let group: any EventLoopGroup
    private let outboxBytesMax: Int
    /// `nil` if connections are not encrypted.
    private let security: PortSecurity?
    private let memory: (any AdmissionStore)?
    /// How long a stranger may take to prove that it has the key.
    let handshakeTimeout: TimeAmount
    let addressBook: AddressBook
    let logger: Logger
    package let framesSent = PeerFrameCounts()
    private let delegateBox = NIOLockedValueBox<(any PeerTransportDelegate)?>(nil)

    /// - Parameter memory: persists which processes were admitted; with `nil`, that is kept only in memory.
    package init(
        identity: PeerIdentity, group: any EventLoopGroup, outboxBytesMax: Int, security: PortSecurity? = nil,
        memory: (any AdmissionStore)? = nil, handshakeTime: TimeAmount = .seconds(5),
        addressBook: AddressBook = .shared, logger: Logger
    ) {
        self.addressBook = addressBook
        self.handshakeTimeout = handshakeTime
        self.security = security
        self.memory = memory
        state = NIOLockedValueBox(State(identity: identity, boots: BootLedger(memory?.stamps ?? [:])))
        self.group = group
        self.outboxBytesMax = outboxBytesMax
        self.logger = logger
    }

    package var identity: PeerIdentity { state.withLockedValue { $0.identity } }
    var delegate: (any PeerTransportDelegate)? { delegateBox.withLockedValue { $0 } }

    package func setDelegate(_ delegate: any PeerTransportDelegate) {
        delegateBox.withLockedValue { $0 = delegate }
    }

    /// Sets the cluster ID for new connections, after the node has joined a cluster.
    package func setCluster(_ cluster: ClusterID) {
        state.withLockedValue { $0.identity.cluster = cluster }
    }

    /// Uses other gossip keys for new connections. Open ones stay.
    package func setKeys(_ keys: [[UInt8]]) {
        precondition(!keys.isEmpty, "a node has at least one gossip key")
        state.withLockedValue { $0.identity.keys = keys }
    }

    /// Opens the peer port (TCP).
    package func listen(host: String, port: Int) async throws {
        let channel = try await bootstrap().bind(host: host, port: port).get()
        let listener = LastingSocket(channel) { [logger] in
            logger.warning("\($0)", metadata: ["net.address": "\(host):\(port)"])
        } bind: {
            self.bootstrap().bind(to: $0)
        }
        state.withLockedValue { $0.listener = listener }
    }

    private func bootstrap() -> ServerBootstrap {
        ServerBootstrap(group: group)
            .serverChannelInitializer(LastingSocket.pauseWhenExhausted)
            .serverChannelOption(.backlog, value: 256)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.maxMessagesPerRead, value: 16)
            .childChannelOption(
                .recvAllocator,
                value: AdaptiveRecvByteBufferAllocator(minimum: 4_096, initial: 65_536, maximum: 1 << 20)
            )
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    self.track(channel)
                    try channel.pipeline.syncOperations.addHandler(PeerPortSelector(transport: self))
                }
            }
    }

    /// Sets the handler for `martlet join`. It is called on the event loop with an empty pipeline, after the
    /// preamble, and must close the connection in time. The connection counts towards the limit for
    /// unauthenticated ones.
    package func onJoin(_ accept: @escaping @Sendable (any Channel) throws -> Void) {
        state.withLockedValue { $0.acceptJoin = accept }
    }

    func acceptJoin(_ channel: any Channel) throws { try state.withLockedValue { $0 }.acceptJoin(channel) }

    func acceptPeer(_ channel: any Channel) throws {
        // Avoids counting the channel twice: `PeerAcceptingHandler` adds it again.
        state.withLockedValue { $0.unauthenticated.remove(channel) }
        try security?.secure(accepted: channel)
        let frames = PeerFrameHandler()
        try channel.pipeline.syncOperations.addHandlers([
            frames, PeerAcceptingHandler(transport: self, frames: frames),
        ])
    }

    /// The listening port, which the system may have chosen.
    package var localPort: Int? { listeningChannel?.localAddress?.port }

    var listeningChannel: (any Channel)? { state.withLockedValue { $0.listener }?.channel }

    private func track(_ channel: any Channel) {
        let key = ObjectIdentifier(channel)
        state.withLockedValue { $0.accepted[key] = channel }
        channel.closeFuture.whenComplete { _ in
            self.state.withLockedValue { state in
                state.accepted[key] = nil
                state.unauthenticated.remove(channel)
            }
        }
    }

    /// Counts an accepted socket as unauthenticated. Closes one of those if there are too many.
    func markUnauthenticated(_ channel: any Channel) {
        let address = channel.remoteAddress?.ipAddress ?? ""
        let surplus = state.withLockedValue { $0.unauthenticated.add(channel, from: address) }
        surplus?.close(promise: nil)
    }

    func markAuthenticated(_ channel: any Channel) {
        state.withLockedValue { $0.unauthenticated.remove(channel) }
    }

    /// Adds TLS to a connection that this node has opened, if the peer port uses it.
    func secure(dialled channel: any Channel) throws { try security?.secure(dialled: channel) }

    /// Keeps a connection to `node` open. If the address changes, connects again at once.
    package func connect(to node: NodeID, at address: PeerAddress) {
        let link: PeerLink? = state.withLockedValue { state in
            guard node != state.identity.node, !state.isStopped else { return nil }
            if let link = state.links[node] { return link }
            let link = PeerLink(
                node: node, address: address, loop: group.next(), transport: self, bytesMax: outboxBytesMax)
            state.links[node] = link
            return link
        }
        link?.dial(at: address)
    }

    /// Closes the connection to a node that was removed permanently.
    package func disconnect(from node: NodeID) {
        state.withLockedValue { $0.links.removeValue(forKey: node) }?.stop()
    }

    package func send(_ frame: PeerFrame, to node: NodeID) {
        state.withLockedValue { $0.links[node] }?.send(frame)
    }

    /// Sends several frames with one link lookup and one wake-up of the event loop.
    package func send(_ frames: [PeerFrame], to node: NodeID) {
        guard let link = state.withLockedValue({ $0.links[node] }) else { return }
        link.send(frames)
    }

    package func broadcast(_ frame: PeerFrame) {
        for link in state.withLockedValue({ Array($0.links.values) }) { link.send(frame) }
    }

    package func isOpen(to node: NodeID) -> Bool {
        state.withLockedValue { $0.links[node] }?.isOpen ?? false
    }

    /// The state of each peer's connections. Call it regularly, because it also starts the lookups that test DNS.
    package func linkStates() -> [NodeID: PeerLinkState] {
        let (links, pulses) = state.withLockedValue { ($0.links, $0.activities) }
        let failing = addressBook.check(links.values.map { $0.host })
        return links.mapValues { link in
            PeerLinkState(
                isSending: link.isOpen,
                isReceiving: pulses[link.node]?.contains { $0.isOpenLink && $0.isFresh } ?? false,
                connections: link.connections, isNameFailing: failing.contains(link.host))
        }
    }

    /// The bytes that senders with backpressure may still queue per peer, up to a quarter of the outbox.
    package func sendCapacities() -> [NodeID: Int] {
        state.withLockedValue { $0.links }.mapValues { max(0, outboxBytesMax / 4 - $0.queuedBytes) }
    }

    /// The bytes that may still be queued for one peer; zero while its link is down.
    package func sendCapacity(for node: NodeID) -> Int {
        guard let link = state.withLockedValue({ $0.links[node] }), link.isOpen else { return 0 }
        return max(0, outboxBytesMax / 4 - link.queuedBytes)
    }

    package func queuedBytes() -> [NodeID: Int] {
        state.withLockedValue { $0.links }.mapValues { $0.queuedBytes }
    }

    package func stop() {
        let (links, listener, accepted) = state.withLockedValue { state in
            state.isStopped = true
            defer { state.links = [:] }
            return (Array(state.links.values), state.listener, Array(state.accepted.values))
        }
        for link in links { link.stop() }
        listener?.close()
        for channel in accepted { channel.close(promise: nil) }
    }

    /// Stops, and returns when the port can be opened again.
    package func stopAndWait() async {
        stop()
        try? await listeningChannel?.closeFuture.get()
    }

    /// Admits only one of two processes with the same identity (rule M4). The older one is refused
    /// permanently. A newer one is refused while the known process is still connected, because it must then
    /// be running from a copy of the data directory.
    func admit(_ hello: Hello, activity pulse: LinkActivity) -> HandshakeRefusal? {
        if delegate?.isRemoved(hello.node) == true { return .removed }
        let refusal: HandshakeRefusal? = state.withLockedValue { state in
            if hello.node == state.identity.node { return .duplicateNode }
            let known = state.boots.stamps[hello.node]
            let isConnected = state.activities[hello.node]?.contains(where: \.isFresh) ?? false
            if let refusal = state.boots.admit(hello.node, stamp: hello.stamp, isConnected: isConnected) {
                return refusal
            }
            if known != hello.stamp { state.activities[hello.node] = [] }
            // A handshake without a target node may be relayed, so it is no proof of liveness.
            if !PeerHandshake.isForAnyNode(hello) { state.activities[hello.node, default: []].append(pulse) }
            state.unfence(hello)
            return nil
        }
        // A node may dial itself, for example through a DNS name that several nodes share.
        let isOwn = hello.node == identity.node && hello.bootNonce == identity.bootNonce
        if let refusal, !isOwn, refusal == .duplicateNode || refusal == .staleBoot {
            let isNews = state.withLockedValue { state in
                state.fence(hello, refusal)
                return state.refusals.shouldLog("fenced \(hello.node) \(hello.stamp)", now: .now())
            }
            if isNews {
                logger.critical(
                    "Rejected a node whose data directory was copied or rolled back",
                    metadata: ["peer.node": "\(hello.node)", "peer.boot_epoch": "\(hello.bootEpoch)"])
            }
        }
        return refusal
    }

    /// Persists a peer's admission, and then calls `body` on the event loop; with `false` if the write
    /// failed. Nothing is stored about a node that has not joined yet, because it has no votes or entries to
    /// lose.
    func persistAdmission(of hello: Hello, on loop: any EventLoop, _ body: @escaping @Sendable (Bool) -> Void)
    {
        guard let memory, hello.cluster != .none, memory.stamps[hello.node] != hello.stamp else {
            return body(true)
        }
        memory.persist(hello.stamp, of: hello.node) { isKept in loop.execute { body(isKept) } }
    }

    /// Logs a refusal, by this node or another one, unless the same was logged shortly before.
    func logRefusal(_ text: String, peer who: String, refusal: HandshakeRefusal) {
        let isNews = state.withLockedValue {
            $0.refusals.shouldLog("\(text) \(who) \(refusal.reason)", now: .now())
        }
        guard isNews else { return }
        logger.warning("\(text)", metadata: ["peer.name": "\(who)", "peer.reason": "\(refusal.reason)"])
    }

    /// Logs an event of a connection, unless the same was logged shortly before.
    func logWarning(_ text: String, peer who: String) {
        guard state.withLockedValue({ $0.refusals.shouldLog("\(text) \(who)", now: .now()) }) else { return }
        logger.warning("\(text)", metadata: ["peer.node": "\(who)"])
    }

    /// Persists that a peer has admitted this process, and then calls `body` on the event loop.
    func persistOwnAdmission(on loop: any EventLoop, _ body: @escaping @Sendable (Bool) -> Void) {
        guard let memory, identity.cluster != .none else { return body(true) }
        memory.persistOwnAdmission { isKept in loop.execute { body(isKept) } }
    }

    func connectionClosed(_ pulse: LinkActivity, of node: NodeID) {
        state.withLockedValue { state in
            state.activities[node]?.removeAll { $0 === pulse }
        }
    }
}

/// A process that was refused because another one with the same identity is known.
package struct FencedStart: Hashable, Sendable {
    package var stamp: BootStamp
    package var reason: String

    package var bootEpoch: UInt32 { stamp.epoch }
}

extension PeerTransport {
    /// The last known boot epoch of this node and of every other node that it has admitted.
    package var bootEpochs: [NodeID: UInt32] {
        state.withLockedValue { state in
            var epochs = state.boots.stamps.mapValues(\.epoch)
            epochs[state.identity.node] = state.identity.bootEpoch
            return epochs
        }
    }

    package var fencedStarts: [NodeID: FencedStart] { state.withLockedValue { $0.fenced } }
}
