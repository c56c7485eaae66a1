import Consensus
import Vocabulary

/// A node's view of the cluster's health: the coordinator's verdict, or else its own measurements.
package struct HealthStatus: Sendable {
    /// Ranks the targets for leadership transfers, best first.
    package enum Fitness: Comparable, Sendable { case fit, onProbation, faulty, disconnected }

    let node: NodeID
    package private(set) var faults: [Fault] = []
    package private(set) var setAside: [NodeID: SetAside] = [:]
    /// This node reaches neither the coordinator nor a majority of the members that store data.
    package private(set) var isCutOff = false
    /// Whether this node should keep its clients (rule V4).
    package private(set) var servesClients = true
    /// The members that no node reaches or, without a verdict, that this node does not reach.
    package private(set) var unreachable: Set<NodeID> = []
    /// Whether two nodes that are in service cannot reach each other, so that some messages wait.
    package private(set) var isSplit = false
    private var unavailable: Int?

    package init(node: NodeID) { self.node = node }

    init(_ own: HealthReport, _ verdict: Verdict?, isCurrent: Bool, in state: ClusterMetadata) {
        node = own.node
        let broken = own.links.filter { $0.kind == .tcp && $0.isConfirmed }.map(\.peer)
        let lost = broken.count { state.members[$0]?.isGateway == false }
        isCutOff = !isCurrent && lost > 0 && 2 * lost >= state.present.count { !$0.isGateway }
        if let verdict, !isCutOff {
            let isAboutEarlierProcess = verdict.setAside.contains {
                $0.node == own.node && $0.bootEpoch != own.bootEpoch
            }
            faults = verdict.faults.filter { !isAboutEarlierProcess || $0.node != own.node }
            for entry in verdict.setAside where !isAboutEarlierProcess || entry.node != node {
                setAside[entry.node] = entry
            }
            unreachable = nodes(with: .unreachable)
            (unavailable, isSplit) = (Int(verdict.unavailable), verdict.isSplit)
        } else if own.hasComplaint {
            faults =
                (isCutOff ? [Fault(.cutOff, node)] : []) + Diagnosis([node: own], in: state).faults(in: state)
            unreachable = Set(broken)
        }
        let leavesClients = isCutOff && state.leaderPolicy.isHealing && !Mutant.plants(.noHealing)
        servesClients =
            !leavesClients && setAside[node]?.servesClients != false || Mutant.plants(.clientsKept)
    }

    /// Whether the coordinator's verdict is known. Without it, the state of other nodes' disks is unknown.
    package var hasVerdict: Bool { unavailable != nil }

    private func nodes(with kinds: Fault.Kind...) -> Set<NodeID> {
        Set(faults.filter { kinds.contains($0.kind) }.map(\.node))
    }

    /// Nodes whose replicas cannot be counted on: the unreachable ones, and one end of every broken link.
    package var disconnected: Set<NodeID> {
        var nodes = unreachable.union(setAside.values.filter(\.isDisconnected).map(\.node))
        for fault in faults where fault.kind.breaksLink && !nodes.isSuperset(of: fault.peers) {
            nodes.insert(fault.node)
        }
        return nodes
    }

    package var lowDisks: Set<NodeID> { nodes(with: .lowDisk, .fullDisk) }

    /// Nodes that should get no leaderships.
    package var unfit: Set<NodeID> { lowDisks.union(setAside.keys) }

    package func fitness(of member: NodeID) -> Fitness {
        guard let entry = setAside[member] else { return .fit }
        if entry.isDisconnected { return .disconnected }
        return entry.healthyMilliseconds == nil ? .faulty : .onProbation
    }

    /// The number of partitions that cannot commit. Without a verdict, these are the ones that this node cannot use.
    package func unavailablePartitions(in state: ClusterMetadata, leader: (PartitionID) -> NodeID?) -> Int {
        if let unavailable { return unavailable }
        if unreachable.isEmpty { return 0 }
        let leaderless = (0..<UInt32(state.partitionCount)).map { PartitionID($0) }
            .filter { leader($0).map(unreachable.contains) ?? true }
        return Set(leaderless + state.unavailable(alive: Set(state.members.keys).subtracting(unreachable)))
            .count
    }

    /// The number of partitions that refuse sends, because their leader's disk is nearly full (rule Y5).
    package func refusingPartitions(in state: ClusterMetadata, leader: (PartitionID) -> NodeID?) -> Int {
        let low = lowDisks
        if low.isEmpty { return 0 }
        return (0..<UInt32(state.partitionCount)).count { leader(PartitionID($0)).map(low.contains) ?? false }
    }

    /// The members that could serve this node's clients. A node that is cut off cannot know, so it lists all.
    package func alternatives(among members: [NodeID], in state: ClusterMetadata) -> [NodeID] {
        members.filter { member in
            member != node && state.members[member]?.state == .up
                && (isCutOff || setAside[member]?.servesClients != false && !unreachable.contains(member))
        }
    }

    /// The alternatives that clients are sent to: those in the preferred zone, if it has any.
    package func destinations(among members: [NodeID], in state: ClusterMetadata) -> [NodeID] {
        let all = alternatives(among: members, in: state)
        let preferred = all.filter(state.isInPreferredZone)
        return preferred.isEmpty || isCutOff ? all : preferred
    }
}
