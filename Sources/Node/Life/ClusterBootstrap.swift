import Codec
import Logging
import Membership
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import NodeConfig
import NodeCore
import PeerFrames
import PeerProtocol
import PeerTransport
import PortSecurity
import Vocabulary

/// `cluster.expect_nodes`: runs a `FounderElection` over the peer port, until this empty node may form the cluster or
/// finds one to join. Waiting nodes use the pseudo cluster `ClusterID.forming`, and prove the gossip key as members do.
final class ClusterBootstrap: PeerTransportDelegate {
    enum Decision {
        case form
        case join(through: [PeerAddress])
    }

    private static let roundInterval = Duration.milliseconds(300)
    private static let reminderMilliseconds: UInt64 = 30_000

    private let configuration: NodeConfiguration
    private let election: NIOLockedValueBox<FounderElection>
    /// Listening and calling use different node IDs, because a node is usually its own seed and calls itself.
    private let listener: PeerTransport
    private let caller: PeerTransport
    private let loop: any EventLoop
    private let clock: NodeClock
    private let logger: Logger

    init(
        configuration: NodeConfiguration, expectedNodes: Int, keys: [[UInt8]], security: PortSecurity?,
        loop: any EventLoop, clock: NodeClock, logger: Logger
    ) {
        func transport() -> PeerTransport {
            let node = NodeID(high: .random(in: 1 ... .max), low: .random(in: 0 ... .max))
            return PeerTransport(
                identity: PeerIdentity(cluster: .forming, node: node, bootEpoch: 1, bootNonce: 0, keys: keys),
                group: loop, outboxBytesMax: 1 << 20, security: security, logger: logger)
        }
        (listener, caller) = (transport(), transport())
        election = NIOLockedValueBox(
            FounderElection(candidate: caller.identity.node, expectedNodes: expectedNodes, now: clock.tick()))
        self.configuration = configuration
        self.loop = loop
        self.clock = clock
        self.logger = logger
    }

    /// Runs the election, and closes the peer port again before it returns.
    ///
    /// - Parameter onWait: called with the reason for waiting.
    func run(onWait: (String) -> Void) async throws -> Decision {
        let address = configuration.listen.peer
        listener.setDelegate(self)
        try await ListeningSockets.open(address, key: "listen.peer") {
            try await listener.listen(host: address.host, port: address.port)
        }
        var logged = (reason: "", at: Tick.zero)
        while true {
            let seeds = try await SeedResolver.expand(configuration.seeds)
            let responses = await poll(seeds)
            let now = clock.tick()
            switch election.withLockedValue({ $0.finishRound(responses, now: now) }) {
            case .form:
                await listener.stopAndWait()
                return .form
            case .join(let members):
                await listener.stopAndWait()
                return .join(through: members.compactMap(PeerAddress.init))
            case .wait(let reason):
                onWait(reason)
                if reason != logged.reason || now.since(logged.at) >= Self.reminderMilliseconds {
                    logger.notice("\(reason)")
                    logged = (reason, now)
                }
            }
            try await Task.sleep(for: Self.roundInterval)
        }
    }

    /// The settings that are fixed when the cluster forms. They are sent after the ballot, in this order.
    private var settings: [(key: String, value: UInt32)] {
        [
            ("cluster.partitions", UInt32(configuration.cluster.partitions)),
            ("cluster.replication_factor", UInt32(configuration.cluster.replicationFactor)),
        ]
    }

    private func poll(_ seeds: [PeerAddress]) async -> [String: FounderElection.Response] {
        await withTaskGroup(of: (String, FounderElection.Response).self) { tasks in
            for seed in seeds { tasks.addTask { (seed.description, await self.poll(seed)) } }
            return await tasks.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    private func poll(_ seed: PeerAddress) async -> FounderElection.Response {
        do {
            let reply = try await caller.call(.fullSync([]), at: seed, on: loop).get()
            guard case .fullSync(let bytes) = reply.response else { return .silent("unexpected response") }
            var reader = ByteReader(bytes)
            let ballot = try FounderElection.Ballot(candidate: reader.read(), supports: reader.read())
            for setting in settings {
                let theirs = try reader.u32()
                if theirs != setting.value {
                    return .disagrees("\(setting.key) is \(setting.value) here, but \(theirs)")
                }
            }
            return .waiting(ballot)
        } catch PeerCallFailure.refused(.wrongCluster) {
            return .member
        } catch PeerCallFailure.unreachable {
            return .silent("unreachable, or not started with cluster.expect_nodes")
        } catch PeerCallFailure.refused(let refusal), PeerCallFailure.unproven(let refusal) {
            return .silent((refusal == .wrongCluster ? .badProof : refusal).reason)
        } catch {
            return .silent("\(error)")
        }
    }

    // MARK: PeerTransportDelegate

    func receivedRequest(
        _ request: ControlRequest, from node: NodeID,
        respond: @escaping @Sendable (ControlResponse) -> Void
    ) {
        let ballot = election.withLockedValue { election in
            election.polled(by: node, now: clock.tick())
            return election.ballot
        }
        var writer = ByteWriter()
        writer.write(ballot.candidate, ballot.supports)
        for setting in settings { writer.u32(setting.value) }
        respond(.fullSync(writer.bytes))
    }

    func calledWhileForming(byMemberAt address: String) {
        election.withLockedValue { $0.contactedByMember(at: address, now: clock.tick()) }
    }

    func received(_ frames: [PeerFrame], from node: NodeID) {}
    func linkOpened(to node: NodeID) {}
    func linkClosed(to node: NodeID) {}
    func portRefused(by node: NodeID) {}
    func refused(by node: NodeID, _ refusal: HandshakeRefusal) {}
    func isRemoved(_ node: NodeID) -> Bool { false }
}
