import Backup
import CommandKit
import Foundation
import MartletClient
import NodeConfig
import ObjectStorage
import Synchronization
import Vocabulary

/// The cluster that is being backed up. If a node fails, the run continues with the others (rule B7).
final class BackupCluster: Sendable {
    private struct State {
        /// The nodes that could be reached, by ID.
        var nodes: [String: BackupNode]
        var sources: BackupSources
    }

    /// How often in a row a request may fail.
    private static let attempts = 5
    /// How many nodes are asked for a new overview. Each may wait 15 seconds for the partitions' leaders.
    private static let overviewAttempts = 3

    /// The cluster at the start of the run.
    let overview: BackupOverview
    private let first: BackupNode
    private let token: String?
    private let state: Mutex<State>

    var nodes: [String: BackupNode] { state.withLock { $0.nodes } }

    init(first: BackupNode, token: String?) async throws {
        let overview = try await first.overview()
        guard overview.settings.featureLevel >= FeatureLevel.floor else {
            throw BackupFailure.failed(
                "this program cannot back up the cluster, which runs a release before \(FeatureLevel.floorVersion) "
                    + "or has not finished its upgrade from one. Run 'martlet backup' of the release that the nodes run"
            )
        }
        let nodes = await Self.open(overview.nodes, beside: first, token: token)
        self.overview = overview
        self.first = first
        self.token = token
        state = Mutex(State(nodes: nodes, sources: BackupSources(overview)))
    }

    /// Connects to the reachable admin ports. Checks IDs, because a loopback address may reach another node.
    private static func open(
        _ nodes: [BackupOverview.Node], beside first: BackupNode, token: String?
    ) async -> [String: BackupNode] {
        await withTaskGroup(of: BackupNode?.self) { tasks in
            for node in nodes where node.nodeID != first.id {
                guard var endpoint = Endpoint(node.admin) else { continue }
                endpoint.isSecure = first.endpoint.isSecure
                endpoint.authorityFile = first.endpoint.authorityFile
                tasks.addTask { [endpoint] in
                    let found = try? await BackupNode(endpoint, token: token)
                    return found?.id == node.nodeID ? found : nil
                }
            }
            return await tasks.reduce(into: [first.id: first]) { open, node in
                if let node { open[node.id] = node }
            }
        }
    }

    /// Throws unless this cluster owns the backup or takes it over. Then both sides record the run.
    ///
    /// - Returns: the new generation's `ownership`.
    func claim(_ folder: BackupFolder, takesOver: Bool) async throws -> UUID {
        let recorded = try await folder.owner()
        // Another cluster owns the bucket for uploads, so this one is probably a clone.
        if recorded != nil, overview.displaced, !takesOver {
            throw BackupFailure.failed(
                "this cluster may be a clone, because another copy owns the bucket for files. If it is production, "
                    + "run 'martlet media take-over' first; otherwise use a new directory or prefix")
        }
        var owner = recorded ?? BackupOwner(cluster: overview.clusterID)
        let runs = try await record(BackupClaim(backup: owner.claim.backup, run: 0))
        if let objection = owner.objection(to: overview.clusterID, runs: runs) {
            let refusal = BackupFailure.failed("\(folder.path) \(objection)")
            if overview.rehearsal {
                throw refusal.advising("A rehearsal cannot take it over; use a different directory or prefix")
            }
            guard takesOver else {
                throw refusal.advising(
                    "If this cluster has replaced the other for good, add --take-over once; otherwise use a different directory or prefix"
                )
            }
            await folder.discardInterruptedRun()
            owner = BackupOwner(cluster: overview.clusterID)
        }
        owner.claim.run &+= 1
        owner.witnesses = try await record(owner.claim).keys.sorted()
        try await folder.setOwner(owner)
        return owner.claim.backup
    }

    /// Skips a node that fails, like one that was down at the start, unless all do.
    private func record(_ claim: BackupClaim) async throws -> [String: UInt32] {
        var runs: [String: UInt32] = [:]
        var failures: [any Error] = []
        for node in nodes.values {
            do { runs[node.id] = try await node.record(claim) } catch {
                state.withLock { $0.sources.noteFailure(of: node.id) }
                failures.append(error)
            }
        }
        if failures.count == nodes.count, let failure = failures.first { throw failure }
        return runs
    }

    /// A feature level that covers everything that has been read. The level may have risen during the run.
    func featureLevel() async -> UInt32 {
        max(
            overview.settings.featureLevel,
            await currentOverview()?.settings.featureLevel ?? FeatureLevel.supported)
    }

    private func currentOverview() async -> BackupOverview? {
        let nodes = nodes
        let ids = state.withLock { $0.sources.ordered([first.id] + nodes.keys.filter { $0 != first.id }) }
        for id in ids.prefix(Self.overviewAttempts) {
            if let found = try? await nodes[id]?.overview(), found.clusterID == overview.clusterID {
                return found
            }
        }
        return nil
    }

    // MARK: Reading

    /// Calls `body` for every partition, with one of its replicas' nodes. The nodes work at the same time.
    /// If a call fails, that node's remaining partitions are read from others.
    ///
    /// - Parameter countMax: the most partitions in one call.
    func read<Value: Sendable>(
        _ partitions: [BackupOverview.Partition], countMax: Int = .max, failures: Int = 0,
        _ body: @escaping @Sendable ([BackupOverview.Partition], BackupNode) async throws -> Value
    ) async throws -> [Value] {
        var shares: [String: (node: BackupNode, partitions: [BackupOverview.Partition])] = [:]
        for partition in partitions {
            let node = try sources(of: partition)[0]
            shares[node.id, default: (node, [])].partitions.append(partition)
        }
        let parts: [[Value]] = try await Array(shares.values).map(atOnce: shares.count) { share in
            var values: [Value] = []
            var left = share.partitions[...]
            while !left.isEmpty {
                do {
                    values.append(try await body(Array(left.prefix(countMax)), share.node))
                    left = left.dropFirst(countMax)
                } catch {
                    let failures = values.isEmpty ? failures + 1 : 1
                    try await self.recover(
                        from: error, of: share.node, reading: left[left.startIndex], failures: failures)
                    return values
                        + (try await self.read(Array(left), countMax: countMax, failures: failures, body))
                }
            }
            return values
        }
        return parts.flatMap(\.self)
    }

    /// Prepares another attempt after a request has failed. Throws if no other attempt can help.
    ///
    /// - Parameter failures: how many attempts in a row have failed.
    func recover(
        from error: any Error, of node: BackupNode, reading partition: BackupOverview.Partition, failures: Int
    ) async throws {
        try Task.checkCancellation()
        if error is BackupFailure || error is BucketFailure { throw error }
        guard failures < Self.attempts else {
            throw CommandFailure(
                (error as? CommandFailure)?.exit ?? .unavailable,
                "cannot copy partition \(partition.partition): \(error)")
        }
        state.withLock { $0.sources.noteFailure(of: node.id) }
        try await Task.sleep(for: .milliseconds(200 * failures))
        // A second node has failed too, so the replicas may have moved, or be electing leaders.
        guard failures.isMultiple(of: 2), let current = await currentOverview() else { return }
        let known = nodes
        let new = await Self.open(
            current.nodes.filter { known[$0.nodeID] == nil }, beside: first, token: token)
        state.withLock { state in
            state.nodes.merge(new) { old, _ in old }
            state.sources.update(current)
        }
    }

    /// The nodes to read a partition from, the best first. Throws if there is none.
    func sources(
        of partition: BackupOverview.Partition, preferring preferred: String? = nil,
        except excluded: Set<String> = []
    ) throws -> [BackupNode] {
        let (nodes, sources) = state.withLock { ($0.nodes, $0.sources) }
        let found = sources.replicas(of: partition.partition, preferring: preferred) {
            nodes[$0] != nil && !excluded.contains($0)
        }
        guard found.isEmpty else { return found.compactMap { nodes[$0] } }
        let names = partition.replicas.map { id in overview.nodes.first { $0.nodeID == id }?.name ?? id }
        throw CommandFailure(
            .unavailable,
            """
            partition \(partition.partition) is on \(names.joined(separator: ", ")), whose admin ports are unreachable from \
            this host. Check that these nodes are running, set listen.admin to a reachable address, and set admin.token_file.
            """)
    }
}
