import Admin
import Chat
import Consensus
import Foundation
import Gateway
import Logging
import Membership
import Model
import NIOConcurrencyHelpers
import NIOCore
import NodeConfig
import NodeCore
import Observability
import Operations
import PeerProtocol
import PeerTransport
import Requests
import RocksStorage
import Shard
import Storage
import Vocabulary

/// Totals that are sampled once a second to compute rates.
struct RateMeters: Sendable {
    var sent = RateMeter()
    var delivered = RateMeter()
    var committed = RateMeter()
}

extension NodeAdmin {
    func sampleRates() async throws {
        while true {
            let now = clock.tick()
            rates.withLockedValue { rates in
                rates.sent.sample(metrics.sent.value, at: now)
                rates.delivered.sample(metrics.delivered.value, at: now)
                rates.committed.sample(metrics.commits.value, at: now)
            }
            if let running = joined { sampleHistory(running, now) }
            try await Task.sleep(for: .seconds(1))
        }
    }

    /// `nil` until the data directory has been measured.
    func disk(of configuration: NodeConfiguration) -> MembershipChange.Disk? {
        let path = configuration.dataDirectory
        guard let used = diskUsage.bytes(in: path), let free = DiskSpace.free(path) else { return nil }
        return MembershipChange.Disk(
            used: used, spare: free - min(free, DiskBudget(configuration.thresholds).uploads))
    }

    private func sampleHistory(_ running: RunningNode, _ now: Tick) {
        guard lastHour.withLockedValue({ $0.isDue(now) }) else { return }
        guard let bytes = diskUsage.bytes(in: running.configuration.dataDirectory) else { return }
        lastHour.withLockedValue { $0.sample(metrics, diskBytes: bytes, now: now, wall: clock.timestamp()) }
    }

    func history() -> [HistorySample] { lastHour.withLockedValue(\.samples) }

    func node() async -> NodeView {
        guard let running = joined else {
            return NodeView(
                nodeID: "", name: name, version: SoftwareVersion.text, uptimeMilliseconds: clock.tick().raw,
                connections: 0, sessions: 0, actors: [:], rates: [:], latencies: [:], walBytes: 0,
                storeBytes: 0, queues: [:], progress: NodeView.Progress(state: "joining"))
        }
        let reports = await running.shardReports()
        let statistics = running.log.statistics
        let sync = statistics.sync
        return NodeView(
            nodeID: running.node.description, name: name, version: SoftwareVersion.text,
            uptimeMilliseconds: clock.tick().raw, connections: Int(metrics.connections.value),
            sessions: running.ports.sessions.count,
            actors: actors(running, reports),
            rates: currentRates(),
            latencies: [
                "send_to_commit": latency(metrics.sendToCommit),
                "send_to_deliver": latency(metrics.sendToDeliver),
                "fsync": NodeView.Latency(
                    count: sync.count, p50: sync.quantileMicroseconds(0.5),
                    p99: sync.quantileMicroseconds(0.99)),
            ],
            walBytes: UInt64(statistics.totalBytes),
            storeBytes: DiskSpace.usedBytes(in: running.configuration.dataDirectory + "/state"),
            queues: queues(running, reports), progress: progress(running, reports),
            media: NodeView.Media(
                bytes: Dictionary(metrics.mediaBytes.values.map { ($0.label, $0.value) }) { first, _ in first
                },
                missingChunks: Int(metrics.mediaMissing.value), repairedChunks: metrics.mediaRepairs.value),
            diskBytes: diskUsage.bytes(in: running.configuration.dataDirectory),
            backupAgeSeconds: backupAgeSeconds(running),
            provenTime: running.ports.erasureHorizon.provenTime.map {
                Date(timeIntervalSince1970: Double($0.milliseconds) / 1_000).formatted(.iso8601)
            })
    }

    private func backupAgeSeconds(_ running: RunningNode) -> Int? {
        LastBackup(dataDirectory: running.configuration.dataDirectory).ageSeconds(now: clock.timestamp())
    }

    private func actors(_ running: RunningNode, _ reports: [ShardReport]) -> [String: Int] {
        func total(_ value: (ShardReport) -> Int) -> Int { reports.reduce(0) { $0 + value($1) } }
        return [
            "connections": running.ports.sessions.count, "conversations": total(\.conversations),
            "groups": total(\.groups), "users": total(\.users),
        ]
    }

    private func queues(_ running: RunningNode, _ reports: [ShardReport]) -> [String: NodeView.Queue] {
        func total(_ value: (ShardReport) -> Int) -> Int { reports.reduce(0) { $0 + value($1) } }
        let limits = running.configuration.limits
        let clients = running.gateway.queues.map {
            ($0.name, NodeView.Queue(depth: $0.depth, limit: $0.limit))
        }
        let queues = [
            "wal_bytes": NodeView.Queue(depth: running.log.queuedBytes, limit: limits.proposalBytesMax),
            "proposals": NodeView.Queue(depth: total(\.proposalsWaiting), limit: limits.proposalsMax),
            "pushes": NodeView.Queue(depth: total(\.pushesWaiting), limit: Sizes.usual.pushWindow),
            "log_entries": NodeView.Queue(depth: total(\.logEntries), limit: ShardReport.logEntriesMax),
            "peer_bytes": NodeView.Queue(
                depth: running.ports.transport.queuedBytes().values.max() ?? 0,
                limit: limits.peerQueueBytesMax
            ),
        ]
        return queues.merging(clients) { _, client in client }
    }

    private func currentRates() -> [String: Double] {
        rates.withLockedValue { rates in
            [
                "sent": rates.sent.perSecond, "delivered": rates.delivered.perSecond,
                "committed": rates.committed.perSecond,
            ]
        }
    }

    private func latency(_ histogram: Histogram) -> NodeView.Latency {
        NodeView.Latency(
            count: histogram.count, p50: histogram.quantile(0.5), p99: histogram.quantile(0.99))
    }

    private func progress(_ running: RunningNode, _ reports: [ShardReport]) -> NodeView.Progress {
        let replicas = reports.flatMap(\.replicas)
        let deadline = running.state.drainDeadline.map { Int($0.since(clock.tick())) }
        return NodeView.Progress(
            state: running.state.service.rawValue, connectionsLeft: running.ports.sessions.count,
            leadersLeft: replicas.filter { $0.status.role == .leader }.count, replicasLeft: replicas.count,
            deadlineMilliseconds: deadline)
    }

    func metrics() async -> String {
        guard let running = joined else { return metrics.text }
        let reports = await running.shardReports()
        let replicas = reports.flatMap(\.replicas)
        let led = replicas.filter { $0.status.role == .leader }
        metrics.actors.replace(actors(running, reports).mapValues { UInt64($0) })
        metrics.leaders.set(led.count)
        metrics.replicas.set(replicas.count)
        let lag = led.flatMap { replica in
            replica.status.progress.map { replica.status.lastIndex.distance(after: $0.matchIndex) }
        }
        metrics.replicationLag.set(lag.max() ?? 0)
        let metadata = running.state.metadata
        let condition = ClusterCondition(of: running, metadata, clock: clock)
        let alive = condition.alive
        metrics.partitionsBelowReplicationFactor.set(metadata.underReplicated(alive: alive).count)
        metrics.partitionsUnavailable.set(condition.unavailable)
        let tolerance = FaultTolerance(metadata, metadataGroup: running.state.metadataGroup, alive: alive)
        metrics.survivableNodeFailures.set(tolerance.nodes)
        metrics.survivesZoneLoss.replace(tolerance.zones.mapValues { $0 ? 1 : 0 })
        metrics.moves.set(metadata.partitions.filter { $0.move != nil }.count)
        let blocked = metadata.unavailable(alive: alive).count { metadata.assignment(of: $0)?.move != nil }
        metrics.moving.stuck.set(max(blocked, Int(metrics.moving.stalled.value)))
        let statistics = running.log.statistics
        metrics.walBytes.set(Int(statistics.totalBytes))
        metrics.uptimeSeconds.set(Int(clock.tick().raw / 1_000))
        metrics.residentBytes.set(residentBytes())
        metrics.storeBytes.set(Int(DiskSpace.usedBytes(in: running.configuration.dataDirectory + "/state")))
        metrics.storeMemoryBytes.set(Int(running.store.memoryBytes))
        if let used = diskUsage.bytes(in: running.configuration.dataDirectory) {
            metrics.diskUsedBytes.set(Int(used))
        }
        metrics.backupAgeSeconds.set(backupAgeSeconds(running) ?? -1)
        if let free = DiskSpace.free(running.configuration.dataDirectory) {
            metrics.diskFreeBytes.set(Int(free))
        }
        for (name, queue) in queues(running, reports) {
            metrics.queueDepths.set(name, UInt64(queue.depth))
            metrics.queueLimits.set(name, UInt64(queue.limit))
        }
        let events = reports.reduce(into: EventBacklog()) { $0.add($1.events) }
        metrics.eventBacklog.set(events.events)
        metrics.eventLagSeconds.set(
            events.oldest.map { Int(max(0, clock.timestamp().since($0)) / 1_000) } ?? 0)
        metrics.peerFrames.replace(running.ports.transport.framesSent.byKind)
        metrics.storeOperations.replace(running.store.counts.requested)
        metrics.databaseOperations.replace(running.store.counts.ofDatabase)
        setGossip(running.gossip.counters)
        var health = condition.metrics(of: running)
        health.replicasToMove = forecast(metadata, running).replicas
        return metrics.text + health.text
    }

    private func setGossip(_ counters: MembershipCounters) {
        let machine = counters.machine
        let totals: [(String, UInt64)] = [
            ("probes", machine.probes), ("probe_failures", machine.probeFailures),
            ("indirect_probes", machine.indirectProbes), ("suspicions", machine.suspicions),
            ("false_alarms", machine.falseAlarms), ("false_deaths", machine.falseDeaths),
            ("deaths", machine.deaths), ("refutations", machine.refutations),
            ("datagrams_sent", counters.socket.datagramsSent),
            ("datagrams_received", counters.socket.datagramsReceived),
            ("dropped_other_cluster", counters.socket.otherClusters),
            ("dropped_bad_seal", counters.socket.badSeals), ("dropped_malformed", counters.socket.malformed),
        ]
        for (event, count) in totals { metrics.gossip.set(event, count) }
        metrics.suspicions.set(machine.suspicions)
        metrics.falseAlarms.set(machine.falseAlarms)
        metrics.localHealth.set(counters.localHealthMultiplier)
    }

    /// The second field of `/proc/self/statm`, in pages.
    private func residentBytes() -> Int {
        guard let text = try? String(contentsOfFile: "/proc/self/statm", encoding: .utf8) else { return 0 }
        let fields = text.split(separator: " ")
        return fields.count > 1 ? (Int(fields[1]) ?? 0) * Int(sysconf(Int32(_SC_PAGESIZE))) : 0
    }

    func deviceNodes(of user: UserID, _ running: RunningNode) async throws(AdminRefusal) -> [LocateView
        .Device]
    {
        guard let devices = try? await running.clusterAccess.request(.deviceLocations(of: user)) else {
            throw .unavailable("the leader of the user's partition did not respond")
        }
        return devices.map {
            LocateView.Device(deviceID: $0.device.text, nodeID: $0.node?.description)
        }
    }
}
