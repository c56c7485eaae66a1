import Admin
import Consensus
import Foundation
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import NodeConfig
import Observability
import PeerFrames
import PeerProtocol
import PeerTransport
import Sealing
import ServiceLifecycle
import Storage
import UnixSignals
import Vocabulary

/// Runs one node as a process, from its configuration to its end.
package enum NodeProcess {
    /// Creates a cluster in an unused data directory, once (rule M6). Returns when that is durable.
    package static func initialise(configuration: NodeConfiguration, expectNodes: Int) throws {
        let secrets = try configuration.secrets()
        try refuseBesideACluster(configuration, secrets: secrets)
        _ = try ClusterFormer.form(configuration, expectNodes: expectNodes)
    }

    /// Makes `init` fail if a seed belongs to a cluster already.
    static func refuseBesideACluster(_ configuration: NodeConfiguration, secrets: NodeSecrets) throws {
        let key = try gossipKeys(secrets).first
        guard !configuration.seeds.isEmpty else { return }
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        defer { group.shutdownGracefully { _ in } }
        var generator = SystemRandomNumberGenerator()
        let identity = PeerIdentity(
            cluster: .none, node: NodeID(high: generator.next(), low: generator.next()), bootEpoch: 1,
            bootNonce: generator.next(), keys: [key.bytes])
        let transport = PeerTransport(
            identity: identity, group: group, outboxBytesMax: 1 << 20,
            security: try NodeSecurity(configuration.tls).peer, logger: Logger(label: "martlet.init"))
        for seed in configuration.seeds {
            let address = PeerAddress(host: seed.host, port: seed.port)
            do {
                let reply = try transport.call(
                    .fullSync([]), at: address, on: group.next(), timeout: .seconds(2)
                ).wait()
                throw NodeFailure.clusterAnswers(seed: "\(seed)", cluster: "\(reply.cluster)")
            } catch PeerCallFailure.timedOut(.some(let cluster)), PeerCallFailure.closed(.some(let cluster)) {
                // A member of a cluster proves that it has the key, but does not accept a node without a cluster.
                throw NodeFailure.clusterAnswers(seed: "\(seed)", cluster: "\(cluster)")
            } catch is PeerCallFailure {
                // The seed is down, does not answer or has another key. That is no reason to refuse.
                continue
            }
        }
    }

    /// A key file is optional only with `insecure: true`.
    static func gossipKeys(_ secrets: NodeSecrets) throws -> GossipKeyRing {
        guard let contents = secrets.gossipKeyFile else { return GossipKeyRing(.insecure) }
        do {
            return try GossipKeyRing(fileContents: contents)
        } catch {
            throw NodeFailure.badGossipKey("\(error)")
        }
    }

    /// Runs until SIGTERM or SIGINT. The first signal moves clients and leaderships away and then stops the node, the
    /// second one stops it at once. SIGHUP reloads gossip keys, certificates and the identity provider's keys.
    package static func run(configuration: NodeConfiguration) async throws {
        let logger = Logger(label: "martlet")
        // Signals wait in this sequence until the node can act on them.
        let signals = await UnixSignalsSequence(trapping: .sigterm, .sigint, .sighup)
        if let manager = ServiceManager() {
            // An invalid file must fail the start. The files are read again below, because certbot's hook reloads only
            // a service that has started, and may replace them until then.
            _ = try await NodeCredentials(configuration)
            if !manager.reportStarted() { logger.warning("cannot tell systemd that the node has started") }
        }
        let credentials = try await NodeCredentials(configuration)
        for warning in configuration.warnings + credentials.secrets.warnings { logger.warning("\(warning)") }
        let assembly = try NodeAssembly(
            configuration: configuration, credentials: credentials, logger: logger)
        let service = Task { try await assembly.run() }
        let watcher = Task {
            var count = 0
            for await signal in signals {
                if signal == .sighup {
                    await assembly.reloadKeys()
                    continue
                }
                count += 1
                if count == 1 {
                    logger.notice("draining; send a second signal to stop immediately")
                    Task {
                        await assembly.drain()
                        service.cancel()
                    }
                } else {
                    service.cancel()
                    // Closing may hang if the disk is stuck. Everything acknowledged is durable already.
                    Task {
                        try await Task.sleep(for: .seconds(5))
                        ProcessLog.exit(.success)
                    }
                }
            }
        }
        defer { watcher.cancel() }
        do {
            try await service.value
        } catch is CancellationError {}
        await assembly.stop()
        logger.notice("stopped")
    }
}

/// Why a node cannot start.
package enum NodeFailure: ProcessEnding {
    case clusterAnswers(seed: String, cluster: String)
    case badGossipKey(String)
    case noCluster(String)
    case storageCorrupt(String)
    /// The log, the state or the identity is missing. Perhaps their disk is just not mounted.
    case storageMissing(String)
    /// The data is intact, but only a newer build can read it.
    case newerData(String)
    case cannotListen(String)
    case directory(DataDirectoryFailure)
    /// Another process runs with this node's identity.
    case fenced(String)
    /// No seed accepts this node.
    case refused(String)
    /// The node has left the cluster for good.
    case removed
    case notDamaged(String)

    package var exit: ProcessExit {
        switch self {
        case .storageCorrupt, .storageMissing: .storageCorrupt
        case .badGossipKey, .newerData: .badConfiguration
        case .directory(let failure): failure.exit
        case .noCluster, .clusterAnswers, .cannotListen, .fenced, .refused, .removed, .notDamaged: .failed
        }
    }

    package var description: String {
        switch self {
        case .clusterAnswers(let seed, let cluster):
            "the seed \(seed) already belongs to cluster \(cluster); run 'martlet node' to join it, or stop that cluster before creating or restoring another"
        case .badGossipKey(let reason): "cluster.gossip_key_file: \(reason)"
        case .noCluster(let directory):
            "\(directory) does not belong to a cluster: run 'martlet init' once to form one, set cluster.expect_nodes, or configure seeds to join one"
        case .storageCorrupt(let reason):
            """
            storage corrupt: \(reason)
            The node cannot rejoin with this data. Run 'martlet rebuild' with its configuration and start it again; \
            it joins as a new node. Then run 'martlet replace' for the old one.
            """
        case .storageMissing(let reason):
            """
            storage missing: \(reason).
            If the data is on a separate disk, mount that disk and start again. If it is lost, run 'martlet rebuild' with \
            this node's configuration and start it again; it joins as a new node. Then run 'martlet replace' for the old one.
            """
        case .newerData(let reason):
            "the data directory was written by a newer release; start that release or a later one: \(reason)"
        case .notDamaged(let directory):
            "\(directory) is not known to be damaged; use --force to move it aside anyway"
        case .cannotListen(let reason): reason
        case .directory(let failure): failure.description
        case .fenced(let reason):
            """
            this node is fenced off: \(reason).
            Its data directory was copied, or restored from an old copy. Only one of the two may run, and the cluster \
            keeps the other. To add a node, start it with an empty data directory. If the directory was restored, run \
            'martlet rebuild --force' and start: it joins as a new node. Then replace the old one ('martlet replace').
            """
        case .refused(let reason): "every reachable seed rejected this node: \(reason)"
        case .removed:
            """
            this node has left the cluster permanently: its peers report that \(HandshakeRefusal.removed.reason).
            To join as a new node, start with an empty data directory.
            """
        }
    }
}
