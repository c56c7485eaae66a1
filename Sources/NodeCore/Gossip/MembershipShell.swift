import Codec
import Logging
import Membership
import NIOConcurrencyHelpers
import NIOCore
import PeerProtocol
import PeerTransport
import Sealing
import Vocabulary

/// Sends a gossip request over TCP to the peer port at `host:port`. Calls back once, on any thread, with the
/// response, or with `nil` if there is none.
package typealias GossipExchangeTransport =
    @Sendable (_ address: String, _ request: [UInt8], _ respond: @escaping @Sendable ([UInt8]?) -> Void) ->
    Void

/// Runs this node's `SWIM` machine, with its UDP port, its timer and its TCP exchanges.
///
/// It lives on one event loop from `start` to `stop`. Its view of the members may lag behind other nodes'.
package actor MembershipShell {
    private let loop: any EventLoop
    private nonisolated let executor: any SerialExecutor
    package nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    private let exchangeTransport: GossipExchangeTransport
    private let onChange: @Sendable (MemberRecord, MemberStatus?) -> Void
    private let onSuperseded: @Sendable () -> Void
    private let onRoundTrip: @Sendable (UInt64) -> Void
    private let logger: Logger
    private nonisolated let view: NIOLockedValueBox<MembershipView>

    private var machine: SWIM
    private var socket: GossipSocket?
    private var timer: RepeatedTask?
    private var isMuted = false
    private var roundTrips: [NodeID: Double] = [:]
    private var reportedRoundTrip: UInt64 = 0
    private var withoutUDP: Set<NodeID> = []
    /// The latest ping of the current probe. Its time is more precise than the machine's ticks.
    private var pinged: (sequence: UInt32, at: NIODeadline)?

    private static let tick = TimeAmount.milliseconds(50)

    /// - Parameters:
    ///   - own: this node, alive, in the first incarnation of its boot epoch.
    ///   - seeds: the peer addresses through which to join.
    ///   - onSuperseded: called on the loop when another process turns out to run with this identity (rule
    ///   M4).
    ///   - onRoundTrip: called on the loop when the round-trip time to the most distant zone changes, in
    ///   milliseconds.
    ///   - onChange: called on the loop for every change of another member, with its record and its previous
    ///   status, or `nil` if it is new. An unchanged status means that the member has updated its own record.
    package init(
        own: MemberRecord, seeds: [String], settings: SWIMSettings = SWIMSettings(), on loop: any EventLoop,
        exchangeTransport: @escaping GossipExchangeTransport, logger: Logger,
        onSuperseded: @escaping @Sendable () -> Void,
        onRoundTrip: @escaping @Sendable (UInt64) -> Void,
        onChange: @escaping @Sendable (MemberRecord, MemberStatus?) -> Void
    ) {
        self.loop = loop
        executor = loop.executor
        self.exchangeTransport = exchangeTransport
        self.onChange = onChange
        self.onSuperseded = onSuperseded
        self.onRoundTrip = onRoundTrip
        self.logger = logger
        var random = SystemRandomNumberGenerator()
        machine = SWIM(own: own, seeds: seeds, settings: settings, seed: random.next())
        view = NIOLockedValueBox(MembershipView(members: [MemberView(record: own)]))
    }

    /// All known members, this node included, ordered by id. May be called from any thread.
    package nonisolated var members: [MemberView] { view.withLockedValue { $0.members } }

    /// Totals since the start. May be called from any thread.
    package nonisolated var counters: MembershipCounters { view.withLockedValue { $0.counters } }

    /// Opens the UDP port and starts; throws if the port cannot be opened.
    package func start(host: String, port: Int, sealer: GossipSealer) async throws {
        precondition(socket == nil, "gossip was started twice")
        let warn: @Sendable (String) -> Void = { [logger] in
            logger.warning("\($0)", metadata: ["net.address": "\(host):\(port) (UDP)"])
        }
        socket = try await GossipSocket.bind(host: host, port: port, sealer: sealer, on: loop, warn: warn) {
            [weak self] datagram, address in
            self?.assumeIsolated { $0.receive(datagram, from: address) }
        }
        execute(machine.start(now: .now))
        timer = loop.scheduleRepeatedTask(initialDelay: Self.tick, delay: Self.tick) { [weak self] _ in
            self?.assumeIsolated { shell in shell.execute(shell.machine.tick(now: .now)) }
        }
    }

    /// Uses other keys for datagrams from now on.
    package func rekey(_ sealer: GossipSealer) { socket?.rekey(sealer) }

    /// Updates this node's record, and gossips it to all members.
    package func describe(number: UInt32? = nil, addresses: MemberAddresses? = nil) {
        machine.updateOwnRecord(number: number, addresses: addresses)
        publish()
    }

    /// Sets the stored addresses of the members, which are tried beside the seeds.
    package func setMemberAddresses(_ addresses: [String]) { machine.setMemberAddresses(addresses) }

    /// Whether the node waits for a member to admit it.
    package var isWaitingForAdmission: Bool { isMuted }

    /// Stops or resumes sending datagrams. Peers can reject a copied node's connections, but not its
    /// datagrams (rule M4).
    package func setMuted(_ isMuted: Bool) {
        if self.isMuted, !isMuted { announceNewReport() }
        self.isMuted = isMuted
    }

    /// Makes the other members fetch this node's `MemberReport` again.
    package func announceNewReport() {
        machine.announceNewReport()
        publish()
    }

    /// Responds to a gossip request over TCP; `nil` if it is malformed or meant for another node.
    package func handleExchange(_ bytes: [UInt8]) -> [UInt8]? {
        guard let request = try? GossipExchange(decoding: bytes) else { return nil }
        let (response, directives) = machine.exchangeReceived(request, now: .now)
        execute(directives)
        return response?.encoded()
    }

    /// A callback form of `handleExchange`, for callers without a task. The callback runs on the loop.
    package nonisolated func handleExchange(
        _ bytes: [UInt8], respond: @escaping @Sendable ([UInt8]?) -> Void
    ) {
        loop.execute { respond(self.assumeIsolated { $0.handleExchange(bytes) }) }
    }

    /// Call this, from any thread, when the TCP connection to a member breaks.
    package nonisolated func linkBroken(to node: NodeID) {
        loop.execute { self.assumeIsolated { $0.execute($0.machine.linkBroken(to: node, now: .now)) } }
    }

    /// Call this, from any thread, when a member's peer port refuses a connection.
    package nonisolated func portRefused(by node: NodeID) {
        loop.execute { self.assumeIsolated { $0.execute($0.machine.portRefused(by: node, now: .now)) } }
    }

    /// Announces that this node is leaving. Wait half a second before `stop`, so that the gossip can spread.
    package func leave() {
        execute(machine.leave(now: .now))
        publish()
    }

    /// Stops the timer and closes the port. Without `leave`, other nodes must detect this as a failure.
    package func stop() async {
        timer?.cancel()
        timer = nil
        let socket = socket
        self.socket = nil
        await socket?.close()
    }

    private func receive(_ datagram: GossipDatagram, from address: String) {
        execute(machine.datagramReceived(datagram, from: address, now: .now))
    }

    private func execute(_ directives: [SWIMDirective]) {
        if directives.isEmpty { return }
        for directive in directives {
            switch directive {
            case .send(let datagram, let address): send(datagram, to: address)
            case .exchange(let request, let address): exchange(request, with: address)
            case .memberChanged(let record, let was): changed(record, was: was)
            case .roundTrip(let node, let sequence, let milliseconds):
                noteRoundTrip(of: node, sequence: sequence, milliseconds: milliseconds)
            case .superseded(let other):
                logger.critical(
                    "A newer process has started with this node's identity.",
                    metadata: ["node.peer": "\(other.addresses.peer)"])
                onSuperseded()
            }
        }
        publish()
    }

    private func send(_ datagram: GossipDatagram, to address: String) {
        if isMuted { return }
        if case .ping(let sequence, _?) = datagram.body { pinged = (sequence, .now()) }
        socket?.send(datagram, to: address)
    }

    private func exchange(_ request: GossipExchange, with address: String) {
        exchangeTransport(address, request.encoded()) { [weak self] bytes in
            guard let self, let bytes, let response = try? GossipExchange(decoding: bytes) else { return }
            self.loop.execute {
                self.assumeIsolated { $0.execute($0.machine.exchangeResponseReceived(response, now: .now)) }
            }
        }
    }

    private func changed(_ record: MemberRecord, was: MemberStatus?) {
        if was != record.status {
            // Log suspicions only at debug level, because they come and go on a lossy network.
            let isTransient = record.status == .suspect || was == .suspect && record.status == .alive
            logger.log(
                level: isTransient ? .debug : record.status == .dead ? .warning : .info,
                record.status == .dead ? "member is not responding" : "member status changed",
                metadata: [
                    "node.id": "\(record.node)", "node.name": "\(record.name)",
                    "gossip.status": "\(record.status)", "gossip.was": "\(was.map { "\($0)" } ?? "unknown")",
                ])
        }
        publish(record)
        onChange(record, was)
    }

    private func noteRoundTrip(of node: NodeID, sequence: UInt32, milliseconds: UInt64) {
        var sample = Double(milliseconds)
        if let pinged, pinged.sequence == sequence {
            sample = Double((NIODeadline.now() - pinged.at).nanoseconds) / 1_000_000
        }
        // Smooth the round trip with a weight of 1/8, as TCP does (RFC 6298).
        roundTrips[node] = roundTrips[node].map { $0 + (sample - $0) / 8 } ?? sample
        if let record = machine.record(of: node) { publish(record) }
    }

    /// Updates the view in place: copying every member after each datagram would be too slow in a large cluster.
    private func publish(_ record: MemberRecord) {
        let roundTrip = record.node == machine.own.node ? 0 : roundTrips[record.node]
        var member = MemberView(record: record, roundTripMilliseconds: roundTrip)
        member.isUDPFailing = withoutUDP.contains(record.node)
        view.withLockedValue { $0.set(member) }
    }

    private func publish() {
        if view.withLockedValue({ $0.members.count }) > machine.recordCount {
            // The machine has forgotten members that died long ago.
            roundTrips = roundTrips.filter { machine.record(of: $0.key) != nil }
            view.withLockedValue { $0.members.removeAll { machine.record(of: $0.record.node) == nil } }
        }
        publish(machine.own)
        let before = withoutUDP
        withoutUDP = machine.membersWithoutUDP
        for node in before.symmetricDifference(withoutUDP) {
            if let record = machine.record(of: node) { publish(record) }
        }
        let counters = MembershipCounters(
            machine: machine.counters, socket: socket?.counters ?? GossipSocketCounters(),
            localHealthMultiplier: machine.localHealthMultiplier)
        view.withLockedValue { $0.counters = counters }
        if machine.roundTripMilliseconds != reportedRoundTrip {
            reportedRoundTrip = machine.roundTripMilliseconds
            onRoundTrip(reportedRoundTrip)
        }
    }
}

extension Tick {
    /// Monotonic milliseconds of this process.
    fileprivate static var now: Tick { Tick(NIODeadline.now().uptimeNanoseconds / 1_000_000) }
}
