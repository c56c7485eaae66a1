import Admin
import Chat
import ClientProtocol
import Consensus
import Foundation
import Gateway
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import NodeConfig
import NodeCore
import Observability
import Operations
import PeerProtocol
import PeerTransport
import Push
import RocksStorage
import Sealing
import SearchIndex
import Shard
import Storage
import Vocabulary

/// Assembles one node, step by step: the data directory and its identity, the cluster (which a new node joins), log
/// and state, replication, gossip, and finally the client port. The order ensures that the node sends nothing before
/// it is allowed to.
final class NodeAssembly: Sendable {
    private let configuration: NodeConfiguration
    private let secrets: NodeSecrets
    private let keys: NIOLockedValueBox<GossipKeyRing>
    /// A key reload during startup misses the parts already built, so this flag makes it run again.
    private let wasReloaded = NIOLockedValueBox(false)
    private let directory: DataDirectory
    private let logger: Logger
    private let group: MultiThreadedEventLoopGroup
    private let loops: [any EventLoop]
    private let turns: TurnMeter
    /// Gossip has its own thread. On a busy loop its acks would be late, and the node would seem dead.
    private let gossipGroup = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    private let pool = NIOThreadPool(numberOfThreads: 3)
    private let clock = NodeClock()
    private let metrics = NodeMetrics()
    private let admin: NodeAdmin
    private let running = NIOLockedValueBox<RunningNode?>(nil)
    /// The groups that `martlet recover apply` has recovered in this data directory.
    private let recoveries: RecoveryRecord
    private let security: NodeSecurity
    private let tokens: NodeTokens
    private let signOn: NodeSignOn?
    private let warnings: NodeWarnings
    private let joinResponder: JoinResponder
    private let adminAccess: AdminAccess
    /// Failures that end this node.
    private let failures: AsyncStream<NodeFailure>
    private let failureSink: AsyncStream<NodeFailure>.Continuation

    init(
        configuration: NodeConfiguration, shared: SharedSettings, credentials: NodeCredentials, logger: Logger
    ) throws {
        var configuration = configuration
        self.logger = logger
        secrets = credentials.secrets
        do {
            directory = try DataDirectory(path: configuration.dataDirectory)
            try directory.claimFormat()
            if try directory.hasUnfinishedRestore() {
                throw DataDirectoryFailure.unfinishedRestore(path: directory.path)
            }
            try directory.refuseIfExcluded()
            if let reason = directory.corruptionReason() { throw NodeFailure.storageCorrupt(reason) }
            if let reason = try directory.missingStorage() { throw NodeFailure.storageMissing(reason) }
            if !configuration.node.isNamed {
                configuration.node.name =
                    try directory.readIdentity()?.name ?? "node-" + UUID().uuidString.prefix(8).lowercased()
            }
        } catch let failure as DataDirectoryFailure {
            throw NodeFailure.directory(failure)
        }
        self.configuration = configuration
        keys = NIOLockedValueBox(credentials.gossipKeys)
        security = credentials.security
        adminAccess = AdminAccess(token: secrets.adminToken, hosts: configuration.adminHosts)
        tokens = NodeTokens(configuration, credentials, logger: logger)
        signOn = try NodeSignOn(configuration, secrets, logger: logger)
        warnings = NodeWarnings(configuration, shared, credentials, clock: clock, logger: logger)
        recoveries = try RecoveryRecord.read(directory: configuration.dataDirectory)
        (failures, failureSink) = AsyncStream.makeStream()
        let threads = configuration.shards ?? System.coreCount
        turns = TurnMeter(metrics: metrics)
        group = MultiThreadedEventLoopGroup(numberOfThreads: max(1, threads), metricsDelegate: turns)
        loops = Array(group.makeIterator())
        admin = NodeAdmin(
            name: configuration.node.name, logger: logger, metrics: metrics, clock: clock, running: running)
        joinResponder = JoinResponder(admin: admin, shared: shared)
        // A member reports itself unhealthy until its log has been read, because the log may forbid it to
        // start.
        let hasCluster = try directory.readIdentity()?.clusterID != nil
        admin.isOpening.withLockedValue { $0 = hasCluster }
    }

    /// Starts everything, then runs until the task is cancelled.
    func run() async throws {
        adminAccess.replace(cookie: try? AdminCookie(directory: directory.path))
        let server = AdminServer(
            address: configuration.listen.admin, source: admin, access: adminAccess,
            security: security.admin, group: group, logger: quietLogger(label: "martlet.admin"))
        let renewal = CertificateRenewal(tls: configuration.tls, security: security, logger: logger)
        renewal.renewIfDue()
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            if configuration.tls.peerAuthorityKey != nil { tasks.addTask { try await renewal.run() } }
            tasks.addTask {
                async let cookie: Void = self.createMissingCookie()
                try await ListeningSockets.open(self.configuration.listen.admin, key: "listen.admin") {
                    try await server.run()
                }
                try await cookie
            }
            tasks.addTask {
                try await self.start()
                try await self.runBackgroundWork()
            }
            if configuration.auth.jwksURL != nil { tasks.addTask { try await self.tokens.keepFresh() } }
            if let signOn {
                tasks.addTask {
                    try await signOn.run(on: self.loops[0]) { self.running.withLockedValue { $0 } }
                }
            }
            tasks.addTask { for await failure in self.failures { throw failure } }
            // The first task that ends also ends the node.
            try await tasks.next()
            tasks.cancelAll()
        }
    }

    /// On a full disk, a node starts without its cookie. Local commands need it once there is room again.
    private func createMissingCookie() async throws {
        while adminAccess.cookie == nil {
            try await Task.sleep(for: .seconds(2))
            adminAccess.replace(cookie: try? AdminCookie(directory: directory.path))
        }
    }

    private func runBackgroundWork() async throws {
        guard let running = running.withLockedValue({ $0 }) else { return }
        let restore = RestoreDriver(
            directory: directory, running: running, status: admin.restoreStatus, logger: logger)
        let recovery = RecoveryDriver(
            directory: directory, running: running, status: admin.restoreStatus, logger: logger)
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            tasks.addTask { try await self.admin.sampleRates() }
            tasks.addTask {
                try await OwnMembership(running: running, directory: self.directory, logger: self.logger)
                    .run()
            }
            tasks.addTask {
                async let rounds: Void = running.members.run(announce: self.admin.announceRetention)
                try await IdentityCheck.awaitAdmission(of: running)
                await running.gossip.setMuted(false)
                await rounds
            }
            tasks.addTask { try await self.warnings.run(running) }
            tasks.addTask { try await running.clockWatch.run(running, metrics: self.metrics) }
            tasks.addTask {
                var keys = FormerAccountKeys(running: running, admin: self.admin)
                try await keys.run()
            }
            tasks.addTask { try await running.compactor.run(running) }
            tasks.addTask {
                try await HealthWatch(running: running, clock: self.clock, logger: self.logger).run()
            }
            tasks.addTask {
                try await restore.run()
                try await recovery.run()
                try await IndexBuilder(
                    state: running.state, ports: running.ports, cluster: running.clusterAccess
                ).run()
            }
            try await tasks.next()
            tasks.cancelAll()
        }
    }

    /// Records a fatal failure in the data directory, so that a node that must not run again cannot restart.
    func record(_ failure: NodeFailure) { directory.record(failure) }

    private func quietLogger(label: String) -> Logger {
        var logger = Logger(label: label)
        if logger.logLevel < .notice { logger.logLevel = .notice }
        return logger
    }

    private func start() async throws {
        pool.start()
        let seeds = try await SeedResolver.expand(configuration.seeds)
        let found = try await bootstrap()
        let clockWatch = ClockWatch(
            directory: directory, retentionMilliseconds: configuration.limits.retentionMilliseconds,
            clock: clock, logger: logger)
        if try directory.readIdentity()?.cluster == nil {
            MemberFile.remove(in: directory, evenIfInherited: false)
        }
        let members = MemberFile.read(in: directory, logger: logger)
        let addresses = members.values.compactMap { PeerAddress($0.address) }
        let boot = NodeBoot(
            configuration: configuration, directory: directory, logger: logger,
            seeds: found ?? seeds + addresses)
        var (identity, stamp) = try boot.begin()
        guard let node = identity.node else { throw NodeFailure.noCluster(directory.path) }
        let memory: BootStampStore
        do { memory = try BootStampStore(directory, pool: pool) } catch { throw NodeFailure.directory(error) }
        let transport = PeerTransport(
            identity: PeerIdentity(
                cluster: identity.cluster ?? .none, node: node, bootEpoch: stamp.epoch,
                bootNonce: stamp.nonce, keys: keys.withLockedValue { $0.keys.map(\.bytes) }),
            group: group, outboxBytesMax: configuration.limits.peerQueueBytesMax,
            security: security.peer, memory: memory, logger: logger)
        transport.onJoin(joinResponder.accept)
        var isAdmitted = true
        if identity.cluster == nil {
            try await boot.join(&identity, node: node, transport: transport, loop: loops[0]) {
                [admin] reason in
                admin.joinProblem.withLockedValue { $0 = reason }
            }
        } else {
            isAdmitted =
                try await IdentityCheck(
                    transport: transport, seeds: seeds, members: addresses, loop: loops[0],
                    logger: logger
                ).run() || members.isEmpty
        }
        guard let cluster = identity.cluster else { throw NodeFailure.noCluster(directory.path) }
        logger.info(
            "starting",
            metadata: [
                "node.id": "\(node)", "cluster.id": "\(cluster)", "node.boot_epoch": "\(identity.bootEpoch)",
                "limits.cache_bytes": "\(configuration.caches.cacheBytes)",
            ])
        let running = try await assemble(
            identity, node: node, cluster: cluster, transport: transport, memory: memory, stored: members,
            isAdmitted: isAdmitted, clockWatch: clockWatch)
        self.running.withLockedValue { $0 = running }
        if wasReloaded.withLockedValue({ $0 }) { await reloadKeys() }
        if configuration.node.acceptsClients {
            _ = try await ListeningSockets.open(configuration.listen.client, key: "listen.client") {
                try await running.gateway.start()
            }
            logger.info("listening for clients", metadata: ["net.address": "\(configuration.listen.client)"])
        }
        ListeningSockets.closeOnExec()
        admin.hasStarted.withLockedValue { $0 = true }
    }

    /// With `cluster.expect_nodes`, waits until an empty node has formed the cluster or has found members to join.
    private func bootstrap() async throws -> [PeerAddress]? {
        guard let expected = configuration.cluster.expectNodes, try directory.readIdentity()?.cluster == nil
        else { return nil }
        let decision = try await ClusterBootstrap(
            configuration: configuration, expectedNodes: expected,
            keys: keys.withLockedValue { $0.keys.map(\.bytes) },
            security: security.peer, loop: loops[0], clock: clock, logger: logger
        ).run { reason in admin.joinProblem.withLockedValue { $0 = reason } }
        admin.joinProblem.withLockedValue { $0 = nil }
        if case .join(let members) = decision { return members }
        let cluster = try ClusterFormer.form(configuration, in: directory, expectNodes: expected)
        logger.notice("formed a new cluster", metadata: ["cluster.id": "\(cluster)"])
        return nil
    }

    // MARK: Parts

    private func assemble(
        _ identity: NodeIdentity, node: NodeID, cluster: ClusterID, transport: PeerTransport,
        memory: BootStampStore, stored: [NodeID: MemberEntry], isAdmitted: Bool, clockWatch: ClockWatch
    ) async throws -> RunningNode {
        admin.isOpening.withLockedValue { $0 = true }
        EarlierDirectory.removeTrash(in: directory)
        let storage = try NodeStorage(
            directory, identity: identity, cluster: cluster, node: node,
            spacingMicroseconds: configuration.thresholds.syncSpacingMicroseconds,
            caches: configuration.caches, metrics: metrics)
        if identity.hasLog != true || identity.hasState != true { try memory.persistHasStorage() }
        let (log, store) = (storage.log, storage.store)
        admin.isOpening.withLockedValue { $0 = false }
        let state = NodeState()
        state.isRecovering = try PendingRecovery.read(in: directory) != nil
        state.deletionLimits = configuration.deletionLimits.keepingMessages
        let ports = NodePorts(
            node: node, state: state, transport: transport,
            sessions: SessionHub(bootEpoch: identity.bootEpoch), clock: clock, metrics: metrics)
        clockWatch.restore(into: ports)
        if configuration.hasSearch { ports.written.startCollecting() }
        let roster = MemberRoster(node: node, clock: clock)
        let handover = PartitionHandover(
            ports: ports, state: state, roster: roster, transport: transport, loop: loops[0])
        let shards = makeShards(ports: ports, storage: storage, roster: roster)
        let hosts = loops.enumerated().map { index, loop in
            NodeHostActor(
                loop: loop, index: index, ports: ports, limits: configuration.limits,
                bootEpoch: identity.bootEpoch)
        }
        ports.connect(shards: shards, hosts: hosts)
        log.onPinned { groups in
            for shard in ports.shards { shard.post(.checkpoint(groups)) }
        }
        try await restore(shards, storage, identity: identity)
        if state.metadata.hasLeft(node) { throw NodeFailure.removed }
        let seeds = try await SeedResolver.expand(configuration.seeds)
        let news = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        let gossip = try await NodePeers(
            configuration: configuration, seeds: seeds, stored: stored.values.map(\.address),
            isMuted: !isAdmitted,
            keys: keys.withLockedValue { $0 }, clock: clock,
            logger: logger,
            loops: loops, gossipLoop: gossipGroup.next(), end: { [failureSink] in failureSink.yield($0) },
            onNews: { news.continuation.yield() }
        ).start(
            identity, node: node, cluster: cluster, transport: transport, ports: ports, state: state,
            roster: roster, handover: handover)
        let members = MemberDirectoryService(
            stored: stored,
            MemberDirectoryService.Parts(
                directory: directory, ports: ports, gossip: gossip, own: configuration.deletionLimits,
                disk: { [admin, configuration] in admin.disk(of: configuration) }, pool: pool, loop: loops[0],
                clock: clock,
                logger: logger),
            wakeUps: news)
        let compactor = Compactor(directory: directory, clock: clock, logger: logger)
        ports.onMemberRequest { [admin] query, respond in
            Task {
                if let epoch = await EpochRequest.respond(to: query, on: admin.joined) {
                    return respond(epoch)
                }
                let count = await RetentionCountRequest.respond(to: query, on: admin.joined)
                respond(count ?? compactor.respond(to: query) ?? members.respond(to: query))
            }
        }
        let disk = DiskWatch(
            configuration: configuration, log: log, ports: ports, pool: pool, metrics: metrics,
            logger: logger,
            targets: { roster.alive().subtracting([node]).sorted() })
        let origins = ClientOrigins(
            node: node, scheme: security.clientScheme, balancer: configuration.clientURL, clock: clock,
            state: state, roster: roster, health: { ports.healthStatus })
        let readiness = Readiness(ports: ports, disk: disk, origins: origins, clock: clock)
        let responder = SurveyResponder(
            ports: ports, shards: shards, indexer: searchIndexer(ports, shards, store, disk))
        let clusterAccess = NodeClusterAccess(
            cluster: cluster, ports: ports, state: state, hosts: hosts, ready: { state.isFormed },
            origins: origins,
            surveyor: Surveyor(responder: responder, ports: ports, roster: roster, loops: loops))
        let push = try await pushService(clusterAccess, ports: ports)
        let events = try EventService(configuration, secrets, metrics: metrics, logger: logger)
        events.start(ports: ports, cluster: clusterAccess)
        let media = try MediaAssembly(
            configuration: configuration, directory: directory, metrics: metrics, logger: logger
        ).assemble(
            cluster: cluster, ports: ports, clusterAccess: clusterAccess,
            peers: ChunkPeers(transport: transport, roster: roster, loops: loops), disk: disk)
        var clientPort = GatewayConfiguration.clientPort(
            configuration, secrets, security: security.client, signOn: signOn, webPushKey: push?.webPushKey)
        let administrators = AdministratorPort(source: admin, logger: quietLogger(label: "martlet.admin"))
        clientPort.administratorHandler = { try await administrators.respond(to: $0, by: $1, from: $2) }
        let gateway = GatewayServer(
            configuration: clientPort,
            cluster: clusterAccess, tokens: tokens.verifier, group: group,
            metrics: metrics, logger: quietLogger(label: "martlet.client"), media: media.files,
            clientURL: configuration.clientURL)
        let actions = OperatorActions(
            node: node, state: state, ports: ports, clock: clock, limits: configuration.limits,
            gateway: gateway,
            forwarder: MetadataForwarder(ports: ports, roster: roster, transport: transport, loop: loops[0]),
            handover: handover, profile: configuration.profile(of: node), expelled: recoveries.lostNodes,
            members: members)
        ports.onDrain { actions.setDraining($0, respond: $1) }
        for shard in shards { try await shard.loop.submit { shard.assumeIsolated { $0.start() } }.get() }
        disk.start(on: loops[0])
        media.start()
        return RunningNode(
            node: node, configuration: configuration, state: state, ports: ports, log: log, store: store,
            readPool: pool, shards: shards, gateway: gateway, gossip: gossip, members: members,
            warnings: warnings, hosts: hosts,
            actions: actions,
            readiness: readiness, origins: origins, disk: disk,
            compactor: compactor,
            backupWatch: BackupWatch(directory: directory, clock: clock), clockWatch: clockWatch,
            clusterAccess: clusterAccess, push: push, events: events, media: media)
    }

    private func searchIndexer(
        _ ports: NodePorts, _ shards: [ShardActor], _ store: RocksStateStore, _ disk: DiskWatch
    ) -> SearchIndexer? {
        let folder = IndexFolder(path: directory.path + "/search")
        guard configuration.hasSearch else {
            // Delete any old search index: without updates, it would keep the text of deleted messages.
            folder.delete()
            return nil
        }
        return SearchIndexer(
            folder: folder, ports: ports, shards: shards, store: store, metrics: metrics, logger: logger,
            isDiskLow: { disk.isShort || disk.reason != nil })
    }

    private func pushService(_ clusterAccess: NodeClusterAccess, ports: NodePorts) async throws
        -> PushService?
    {
        guard let settings = PushSettings(configuration.push, secrets.push) else { return nil }
        let senders = try await PushSenders(settings)
        let service = PushService(
            senders: senders, clusterAccess: clusterAccess, loop: loops[0], metrics: metrics, logger: logger)
        ports.onPush { job, respond in service.enqueue(job, respond: respond) }
        return service
    }

    private func makeShards(
        ports: NodePorts, storage: NodeStorage, roster: MemberRoster
    ) -> [ShardActor] {
        let flusher = StoreFlusher(
            store: storage.store, pool: pool, loop: loops[0], failureHandler: storage.failureHandler)
        let pace = SnapshotRateLimiter(bytesPerSecond: configuration.thresholds.moveBytesPerSecond)
        let accountKey = AccountKeyFile(directory: directory.path)
        var settings = ShardSettings(
            node: ports.node, limits: configuration.limits,
            coordinator: Coordinator(
                replaceAfterMilliseconds: configuration.thresholds.replaceAfterMilliseconds))
        // `MemberDirectoryService` sets the retention period once it knows every member's setting.
        settings.limits.retentionMilliseconds = 0
        settings.count = loops.count
        settings.push = PushMachine.Rules(configuration.push)
        settings.eventTypes = configuration.events?.types ?? []
        settings.recovered = recoveries.events
        return loops.enumerated().map { index, loop in
            settings.index = index
            let parts = ShardParts(
                loop: loop, turns: turns, ports: ports, storage: storage, flusher: flusher, logger: logger,
                clock: clock,
                metrics: metrics, roster: roster, snapshotPace: pace
            ) { [tokens, running] metadata in
                // The keys come first, so that this node never signs a token that it cannot verify.
                tokens.use(metadata, gateway: running.withLockedValue { $0?.gateway })
                accountKey.update(key: metadata.accountKeys?.current)
                ports.state.adopt(metadata)
            }
            return ShardActor(settings, parts)
        }
    }

    private func restore(
        _ shards: [ShardActor], _ storage: NodeStorage, identity: NodeIdentity
    ) async throws {
        for shard in shards {
            let mine = storage.recovered.values.filter { Int($0.group.raw) % shards.count == shard.index }
            try await shard.loop.submit {
                shard.assumeIsolated { $0.host.restore(mine, tombstones: storage.tombstones) }
            }.get()
        }
        // Publish the metadata only after the shards have restored their replicas, or they would create new
        // ones instead.
        let joining = identity.metadataReplica.map { ReplicaID($0) }
        let first = shards[0]
        try await first.loop.submit { first.assumeIsolated { $0.host.hostMetadata(joining: joining) } }.get()
    }

    /// Reads the gossip keys, the token secrets, the admin token and the certificates again. Only sessions whose token
    /// secret is gone are closed. If a file is invalid, nothing changes.
    func reloadKeys() async {
        await tokens.reload()
        do {
            let secrets = try configuration.secrets()
            let ring = try NodeProcess.gossipKeys(secrets)
            for warning in secrets.warnings { logger.warning("\(warning)") }
            tokens.use(secrets: secrets.hs256Secrets, gateway: running.withLockedValue { $0?.gateway })
            if let token = secrets.adminToken { adminAccess.replace(token: token) }
            keys.withLockedValue { $0 = ring }
            warnings.reloaded(gossipKeys: ring)
            wasReloaded.withLockedValue { $0 = true }
            if let running = running.withLockedValue({ $0 }) {
                running.ports.transport.setKeys(ring.keys.map(\.bytes))
                await running.gossip.rekey(
                    GossipSealer(cluster: running.ports.transport.identity.cluster, keyRing: ring))
            }
            try security.reload()
            logger.notice("gossip keys reloaded", metadata: ["gossip.keys": "\(ring.keys.count)"])
        } catch {
            logger.error(
                "cannot reload the gossip keys; keeping the current ones", metadata: ["error": "\(error)"])
        }
    }

    // MARK: Shutdown

    /// Takes the node out of service: clients and leaderships move to other nodes.
    func drain() async {
        guard let running = running.withLockedValue({ $0 }) else { return }
        running.actions.startDraining()
        await running.actions.waitUntilDrained()
    }

    /// Stops all parts and closes all files. Everything acknowledged is durable already.
    func stop() async {
        guard let running = running.withLockedValue({ $0 }) else { return }
        running.clockWatch.save(running.ports)
        await running.gateway.stop()
        await running.push?.stop()
        await running.events.stop()
        running.media.stop()
        for host in running.hosts {
            try? await host.loop.submit { host.assumeIsolated { $0.stop() } }.get()
        }
        running.disk.stop()
        for shard in running.shards {
            try? await shard.loop.submit { shard.assumeIsolated { $0.stop() } }.get()
        }
        await running.gossip.stop()
        running.ports.transport.stop()
        running.log.close()
        await running.clusterAccess.surveyor.responder.stop()
        do { try running.store.close() } catch {
            logger.warning("closing the state store", metadata: ["error": "\(error)"])
        }
    }
}
