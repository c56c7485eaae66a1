import Admin
import Backup
import Chat
import Codec
import Consensus
import Logging
import Model
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import NodeConfig
import NodeCore
import PeerFrames
import PeerProtocol
import PeerTransport
import RocksStorage
import Shard
import Storage
import Vocabulary

/// Reads this node's replicas for `martlet backup`.
struct NodeBackup: BackupSource {
    /// How long to look for leaders and to wait for replicas.
    private static let timeout = Duration.seconds(15)

    let running: RunningNode
    let logger: Logger

    func identity() -> BackupIdentity { BackupIdentity(nodeID: running.node.description) }

    func record(_ claim: BackupClaim) throws(AdminRefusal) -> BackupClaim {
        // Run zero only asks for the last run.
        if claim.run > 0 { logger.notice("backup started") }
        do { return try OwnedBackups.record(claim, in: running.configuration.dataDirectory) } catch {
            throw AdminRefusal.unavailable("cannot write to the data directory: \(error)")
        }
    }

    func note(_ backup: FinishedBackup) throws(AdminRefusal) {
        let begun = max(0, NodeClock().timestamp().milliseconds - Int64(backup.seconds) * 1_000)
        running.backupWatch.noteSuccess(begun: Timestamp(begun))
        do {
            try LastBackup(dataDirectory: running.configuration.dataDirectory).note(begun: Timestamp(begun))
        } catch {
            throw AdminRefusal.unavailable("cannot write to the data directory: \(error)")
        }
        logger.notice("backup finished")
    }

    func note(_ backup: FailedBackup) { running.backupWatch.noteFailure(backup.reason) }

    // MARK: Overview

    func overview() async throws(AdminRefusal) -> BackupOverview {
        guard running.state.metadata.isReadyForClients, !running.state.isRecovering else {
            throw .unavailable("the cluster is not ready yet")
        }
        let metadata = running.state.metadata
        guard let formation = metadata.formation else { throw .unavailable("the cluster is not ready yet") }
        let indexes = try await confirmedIndexes(metadata.partitionCount)
        let featureLevel = await featureLevel()
        return BackupOverview(
            cluster: formation.name, clusterID: formation.cluster.description,
            settings: ClusterSettings(
                partitionCount: metadata.partitionCount, replicationFactor: metadata.replicationFactor,
                featureLevel: featureLevel, accountKey: metadata.accountKey?.hexadecimal,
                rotatedAccountKeys: metadata.rotatedAccountKeys?.encoded()),
            partitions: metadata.partitions.enumerated().map { place, assignment in
                let partition = PartitionID(UInt32(place))
                return BackupOverview.Partition(
                    partition: partition.raw, index: indexes[partition]?.raw ?? 0,
                    leader: running.ports.leaders.leader(of: RaftGroupID(partition))?.description,
                    replicas: assignment.nodes.map(\.description))
            },
            nodes: running.gossip.members.filter(\.status.isPresent).map { member in
                BackupOverview.Node(
                    nodeID: member.record.node.description, name: member.record.name,
                    admin: member.record.addresses.admin)
            }, rehearsal: running.state.isRehearsal,
            displaced: running.media.files.owner?.ownership == .displaced,
            provenTime: running.ports.erasureHorizon.provenTime?.milliseconds)
    }

    /// A level that is not lower than that of any data so far. This node's metadata may lag behind a partition's
    /// entries, and an earlier release must not restore entries that it cannot read.
    private func featureLevel() async -> UInt32 {
        guard running.state.featureLevel < FeatureLevel.supported else { return running.state.featureLevel }
        return await running.confirmedMetadata()?.featureLevel ?? FeatureLevel.supported
    }

    /// Gets all confirmed indexes from the leaders concurrently. Retries partitions without a leader.
    private func confirmedIndexes(_ count: Int) async throws(AdminRefusal) -> [PartitionID: LogIndex] {
        var known: [PartitionID: LogIndex] = [:]
        let deadline = ContinuousClock.now + Self.timeout
        while true {
            let missing = (0..<count).map { PartitionID(UInt32($0)) }.filter { known[$0] == nil }
            guard let first = missing.first else { return known }
            guard ContinuousClock.now < deadline else {
                throw .unavailable(
                    "partition \(first) and \(missing.count - 1) others have no leader"
                )
            }
            let byLeader = Dictionary(grouping: missing) { running.ports.leaders.leader(of: RaftGroupID($0)) }
            await withTaskGroup(of: [ConfirmedIndex].self) { tasks in
                for (leader, partitions) in byLeader {
                    if let leader { tasks.addTask { await fetchIndexes(from: leader, of: partitions) } }
                }
                for await indexes in tasks { for index in indexes { known[index.partition] = index.index } }
            }
            if known.count < count { try? await Task.sleep(for: .milliseconds(100)) }
        }
    }

    private func fetchIndexes(from leader: NodeID, of partitions: [PartitionID]) async -> [ConfirmedIndex] {
        if leader == running.node {
            return await withCheckedContinuation { continuation in
                running.ports.confirmIndexes(of: partitions) { continuation.resume(returning: $0) }
            }
        }
        let member = running.gossip.members.first { $0.record.node == leader }
        guard let address = member.flatMap({ PeerAddress($0.record.addresses.peer) }) else { return [] }
        let reply = try? await running.ports.transport.call(
            .indexes(partitions), at: address, expecting: leader, on: running.shards[0].loop
        ).get()
        guard case .indexes(let indexes)? = reply?.response else { return [] }
        return indexes
    }

    // MARK: Reading replicas

    /// Waits until the local replica has applied `least`, and returns its changes after `index`.
    private func changes(
        of group: RaftGroupID, after index: LogIndex, atLeast least: LogIndex
    ) async throws -> (changes: GroupChanges, state: StateMark) {
        let deadline = ContinuousClock.now + Self.timeout
        while true {
            let changes = await withCheckedContinuation { continuation in
                running.ports.shard(of: group).post(
                    .changes(group, after: index) { continuation.resume(returning: $0) })
            }
            if let state = changes.state, state.index >= least { return (changes, state) }
            guard ContinuousClock.now < deadline else {
                throw AdminRefusal.unavailable(
                    changes.state == nil
                        ? "this node no longer holds a replica of group \(group)"
                        : "this node's replica of group \(group) is lagging behind its leader")
            }
            try await Task.sleep(for: .milliseconds(10))
        }
    }

    func sendChanges(_ request: ChangesRequest, to sink: BackupSink) async throws {
        try await reportingErrors(to: sink) {
            for wanted in request.partitions {
                let partition = PartitionID(wanted.partition)
                let after = LogIndex(wanted.after)
                let (changes, state) = try await changes(
                    of: RaftGroupID(partition), after: after, atLeast: LogIndex(wanted.atLeast))
                guard let entries = changes.entries else {
                    try await sink(.outdated(partition))
                    continue
                }
                try await sink(
                    .changes(
                        PartitionChanges(partition: partition, after: after, state: state, entries: entries)))
            }
        }
    }

    func sendRows(of number: Int, _ request: RowsRequest, to sink: BackupSink) async throws {
        try await reportingErrors(to: sink) {
            guard running.state.metadata.partitions.indices.contains(number) else {
                throw AdminRefusal.notFound("no partition \(number)")
            }
            let partition = PartitionID(UInt32(number))
            let reading = try await snapshot(of: RaftGroupID(partition), request)
            let pace = BackupThrottle(bytesPerSecond: running.configuration.thresholds.moveBytesPerSecond)
            while true {
                let step = try await running.readPool.runIfActive { reading.next() }
                for block in step.blocks { try await sink(block) }
                if let state = step.state { return try await sink(.end(partition, state)) }
                try await pace.spend(step.bytes)
            }
        }
    }

    func sendMedia(_ request: MediaRequest, to sink: BackupSink) async throws {
        try await reportingErrors(to: sink) {
            var sender = FileSender(running: running, known: Set(request.known))
            try await sender.send(request.partitions, to: sink)
        }
    }

    /// Takes a snapshot of the replica's state. Retries if a Raft snapshot replaces that state meanwhile.
    private func snapshot(of group: RaftGroupID, _ request: RowsRequest) async throws -> SnapshotRowReader {
        let known = Set(request.known)
        let least = LogIndex(request.atLeast)
        let store = running.store
        for _ in 0..<10 {
            let generation = try await changes(of: group, after: .zero, atLeast: least).changes.generation
            let (source, checkpoint) = try await running.readPool.runIfActive {
                store.snapshot(
                    group: group, generation: generation, journaling: ChatMachine.historyTables,
                    since: request.journal.isEmpty ? nil : request.journal)
            }
            if source.applied >= least {
                return SnapshotRowReader(
                    source, checkpoint: checkpoint, known: known)
            }
        }
        throw AdminRefusal.unavailable("the replica of group \(group) is being replaced")
    }

    /// Writes a refusal into the body, because the HTTP response's head has already been sent.
    private func reportingErrors(to sink: BackupSink, _ body: () async throws -> Void) async throws {
        do { try await body() } catch let refusal as AdminRefusal {
            try await sink(.failed(refusal.message))
        } catch let refusal as Refusal {
            try await sink(.failed(refusal.message))
        }
    }
}

/// Throttles a reader, so that clients hardly notice the backup.
struct BackupThrottle: Sendable {
    private let bytesPerSecond: Double
    private let start = ContinuousClock.now
    private let spent = NIOLockedValueBox(0.0)

    init(bytesPerSecond: UInt64) { self.bytesPerSecond = Double(max(1, bytesPerSecond)) }

    func spend(_ bytes: Int) async throws {
        let total = spent.withLockedValue { spent in
            spent += Double(bytes)
            return spent
        }
        let due = start + .seconds(total / bytesPerSecond)
        if due > ContinuousClock.now { try await Task.sleep(until: due, clock: .continuous) }
    }
}

extension [UInt8] {
    fileprivate var hexadecimal: String {
        map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
