import Backup
import CommandKit
import Foundation
import MartletClient
import NodeConfig
import Vocabulary

/// The cluster that is being backed up.
struct BackupCluster: Sendable {
    let overview: BackupOverview
    /// The reachable nodes, by ID.
    let nodes: [String: BackupNode]

    init(first: BackupNode, token: String?) async throws {
        overview = try await first.overview()
        guard overview.settings.featureLevel >= FeatureLevel.floor else {
            throw BackupFailure.failed(
                "this program cannot back up the cluster, which runs a release before \(FeatureLevel.floorVersion) "
                    + "or has not finished its upgrade from one. Run 'martlet backup' of the release that the nodes run"
            )
        }
        nodes = await Self.open(overview.nodes, beside: first, token: token)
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

    private func record(_ claim: BackupClaim) async throws -> [String: UInt32] {
        var runs: [String: UInt32] = [:]
        for node in nodes.values { runs[node.id] = try await node.record(claim) }
        return runs
    }

    /// The nodes to read a partition from: followers first, rotated by partition to spread the load.
    func sources(of partition: BackupOverview.Partition) throws -> [BackupNode] {
        let followers = partition.replicas.filter { $0 != partition.leader && nodes[$0] != nil }
        let turn = followers.isEmpty ? 0 : Int(partition.partition) % followers.count
        let ordered = Array(followers[turn...] + followers[..<turn])
        let leader = partition.replicas.filter { $0 == partition.leader }
        let found = (ordered + leader).compactMap { nodes[$0] }
        guard found.isEmpty else { return found }
        let names = partition.replicas.map { id in overview.nodes.first { $0.nodeID == id }?.name ?? id }
        throw CommandFailure(
            .unavailable,
            """
            partition \(partition.partition) is on \(names.joined(separator: ", ")), whose admin ports are unreachable from \
            this host. Check that these nodes are running, set listen.admin to a reachable address, and set admin.token_file.
            """)
    }
}
