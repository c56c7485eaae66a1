import PeerProtocol
import Vocabulary

/// A replica that a node should host, and how to create it.
package struct HostedReplica: Hashable, Sendable {
    package var group: RaftGroupID
    package var replica: Replica
    /// False while a move is adding the replica.
    package var isVoter: Bool
    /// The voters of the first assignment, or `.empty` if the leader will send the configuration.
    package var initialConfiguration: Configuration

    package init(group: RaftGroupID, replica: Replica, isVoter: Bool, initialConfiguration: Configuration) {
        self.group = group
        self.replica = replica
        self.isVoter = isVoter
        self.initialConfiguration = initialConfiguration
    }
}

extension ClusterMetadata {
    /// Whether the leader of group 0 must propose a random account key. Applying cannot generate one.
    package var needsAccountKey: Bool { accountKey == nil && hasReachedFloor }

    /// Below `FeatureLevel.floor`, the cluster only manages its members and moves replicas.
    package var hasReachedFloor: Bool { featureLevel >= FeatureLevel.floor }

    /// The required generation of the cluster-wide indexes. Each recovery raises it, because index rows may
    /// have been lost.
    package var indexGeneration: UInt64 { (losses.last?.epoch.raw ?? 0) + 1 }

    /// Until the indexes are complete, people search and annotation lists query all partitions.
    package var hasIndexes: Bool { builtIndexes >= indexGeneration }

    /// The members that have not left and are not dead.
    package var present: [ClusterMember] { members.values.filter { ![.left, .dead].contains($0.state) } }

    /// The highest feature level that every member's software supports.
    package var featureMax: UInt32 { present.map(\.profile.featureMax).min() ?? featureLevel }

    /// Whether the partitions are still unassigned.
    var isEmpty: Bool { partitions.allSatisfy { $0.version == 0 } }

    package var partitionCount: Int { partitions.count }
    package var replicationFactor: Int { Int(chosenReplicationFactor ?? formation?.replicationFactor ?? 0) }

    package func hasLeft(_ node: NodeID) -> Bool { members[node]?.state == .left }

    /// Whether a node's health reports count (rule Y4).
    package func acceptsReports(from node: NodeID) -> Bool {
        !hasLeft(node) || Mutant.plants(.removedNodeHeard)
    }

    package var membersByNumber: [ClusterMember] { members.values.sorted { $0.number < $1.number } }

    /// The members that are up or draining, sorted by number. Gateways count only if there are no others.
    package var storingMembers: [ClusterMember] {
        let staying = membersByNumber.filter { [.up, .draining].contains($0.state) }
        return staying.allSatisfy(\.isGateway) ? staying : staying.filter { !$0.isGateway }
    }

    package func assignment(of partition: PartitionID) -> PartitionAssignment? {
        let index = Int(partition.raw)
        return partitions.indices.contains(index) ? partitions[index] : nil
    }

    package var isReadyForClients: Bool { hasReachedFloor && isPlaced }

    /// Whether every partition has its data, and as many voters as the cluster was formed with.
    var isPlaced: Bool {
        guard let formation, !isRestoring else { return false }
        let wanted = max(1, min(formation.replicationFactor, formation.expectedNodes))
        return partitions.allSatisfy { $0.voters.count >= Int(wanted) || $0.version > 1 }
    }

    /// The partition replicas that `node` should host now, in group order. It must remove any others.
    ///
    /// - Parameter some: limits the result to these partitions.
    package func replicas(on node: NodeID, among some: [PartitionID]? = nil) -> [HostedReplica] {
        var hosted: [HostedReplica] = []
        for index in some?.map({ Int($0.raw) }) ?? Array(partitions.indices) where index < partitions.count {
            let partition = partitions[index]
            for replica in partition.allReplicas where replica.node == node {
                let isVoter = partition.voters.contains(replica)
                hosted.append(
                    HostedReplica(
                        group: RaftGroupID(PartitionID(UInt32(index))), replica: replica, isVoter: isVoter,
                        initialConfiguration: isVoter && partition.version == 1
                            ? Configuration(voters: partition.voters) : .empty))
            }
        }
        return hosted
    }

    /// The partitions whose assignment differs from that in `before`; `nil` if the partition counts differ.
    package func partitions(changedSince before: ClusterMetadata) -> [PartitionID]? {
        guard before.partitions.count == partitions.count else { return nil }
        return partitions.indices(changedSince: before.partitions).map { PartitionID(UInt32($0)) }
    }

    /// How many partitions each node is a voter of. Group 0 is not counted.
    package func replicaCounts() -> [NodeID: Int] {
        partitions.reduce(into: [:]) { counts, partition in
            for voter in partition.voters { counts[voter.node, default: 0] += 1 }
        }
    }

    /// How many replicas each partition should have: the replication factor, unless the cluster is
    /// deliberately smaller. Dead members and expected nodes count towards the cluster's size.
    ///
    /// After a recovery the full factor applies, unless the cluster began as one server and never reached
    /// three.
    package var desiredReplicaCount: Int {
        guard let formation, isPlaced,
            losses.isEmpty
                || formation.expectedNodes <= 1 && members.values.count(where: { !$0.isGateway }) < 3
        else { return replicationFactor }
        let staying = members.values.filter { $0.state != .left && !$0.isGateway }.count
        let expected = Int(formation.expectedNodes) - members.values.count(where: \.isGateway)
        return staying <= 1 ? 1 : min(replicationFactor, max(staying, expected))
    }

    /// The partitions with too few live voters.
    package func underReplicated(alive: Set<NodeID>) -> [PartitionID] {
        let wanted = desiredReplicaCount
        return indices { partition in partition.voters.filter { alive.contains($0.node) }.count < wanted }
    }

    /// Why clients are still rejected; `nil` once the cluster is ready.
    package var formationProgress: String? {
        guard let formation, !isReadyForClients else { return nil }
        let outdated = present.filter { $0.profile.featureMax < FeatureLevel.floor }.map(\.name).sorted()
        if !hasReachedFloor, !outdated.isEmpty {
            return
                "waiting for \(outdated.joined(separator: ", ")) to start with version \(FeatureLevel.floorVersion) or later"
        }
        if isPlaced { return "upgrading the data of an earlier version" }
        let nodes = "\(members.count) of \(formation.expectedNodes) nodes"
        if partitions.contains(where: { $0.version == 0 }) {
            return "partitions are not assigned yet: \(nodes)"
        }
        if isRestoring {
            return "loading the backup; the node that ran 'martlet restore' reports the progress"
        }
        // The partitions are assigned, so missing nodes mean that this cluster is being restored.
        if members.count < Int(formation.expectedNodes) {
            return "waiting for nodes to copy the restored data to: \(nodes)"
        }
        let copied = partitions.filter { $0.version > 1 }.count
        return "copying the restored data to the other nodes: \(copied) of \(partitionCount) partitions"
    }

    /// The partitions without a live majority. A joint configuration needs one in each half.
    package func unavailable(alive: Set<NodeID>) -> [PartitionID] {
        indices { partition in
            var halves = [partition.voters]
            if let move = partition.move, move.stage == .joint { halves.append(move.target) }
            return !halves.allSatisfy { hasMajority(of: $0, alive: alive) }
        }
    }

    /// Why removing `node` would lose a quorum; `nil` if it is safe.
    package func refusalToRemove(_ node: NodeID, alive: Set<NodeID>) -> String? {
        let staying = storingMembers.filter { $0.node != node }
        guard !staying.isEmpty else {
            return isLastRemainingMember(node)
                ? "it is the last member" : "the other members are gateways, which hold no data"
        }
        let width = min(replicationFactor, staying.count)
        let living = staying.filter { alive.contains($0.node) }.count
        guard living > width / 2 else {
            return
                "only \(living) of \(staying.count) remaining members are alive, a quorum is \(width / 2 + 1)"
        }
        let lost = unavailable(alive: alive).filter { partition in
            assignment(of: partition)?.nodes.contains(node) ?? false
        }
        guard let first = lost.first else { return nil }
        return "partition \(first) and \(lost.count - 1) others have no quorum"
    }

    /// Why `node` may not drain: its clients and leaderships would have nowhere to go. A cluster of one may.
    package func refusalToDrain(_ node: NodeID, alive: Set<NodeID>) -> String? {
        let others = members.values.filter { $0.node != node && $0.state != .left }
        let serving = others.filter { $0.state == .up && alive.contains($0.node) }
        return others.isEmpty || !serving.isEmpty ? nil : "no other member is up and alive"
    }

    private func hasMajority(of voters: [Replica], alive: Set<NodeID>) -> Bool {
        !voters.isEmpty && voters.filter { alive.contains($0.node) }.count > voters.count / 2
    }

    private func indices(where isWanted: (PartitionAssignment) -> Bool) -> [PartitionID] {
        partitions.indices.filter { isWanted(partitions[$0]) }.map { PartitionID(UInt32($0)) }
    }
}
