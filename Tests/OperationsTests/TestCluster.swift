import Consensus
import Operations
import PeerProtocol
import Vocabulary

func node(_ number: Int) -> NodeID { NodeID(high: 0, low: UInt64(number)) }
func nodes(_ numbers: Int...) -> Set<NodeID> { Set(numbers.map(node)) }

/// The golden samples of level 9 contain these profiles.
func profile(_ number: Int, featureMax: UInt32 = 9) -> MemberProfile {
    MemberProfile(node: node(number), name: "node\(number)", featureMax: featureMax)
}

func record(_ number: Int, boot: UInt32 = 1, host: String? = nil) -> MemberRecord {
    let host = host ?? "h\(number)"
    return MemberRecord(
        node: node(number), name: "node\(number)", incarnation: Incarnation(bootEpoch: boot),
        addresses: MemberAddresses(client: "\(host):0", peer: "\(host):1", admin: "\(host):2"))
}

func limits(retention: UInt64, devices: Int = 10) -> DeletionLimits {
    var limits = Limits()
    (limits.retentionMilliseconds, limits.devicesMax) = (retention, devices)
    return DeletionLimits(limits)
}

extension ClusterMetadata {
    /// A cluster whose partitions are assigned.
    init(nodes count: Int, factor: UInt32 = 3, partitions: UInt32 = 8) {
        self.init()
        let formation = ClusterFormation(
            cluster: ClusterID(high: 0, low: 7), name: "test", partitionCount: partitions,
            replicationFactor: factor, expectedNodes: UInt32(count), founder: profile(1))
        _ = apply(.form(formation))
        for number in 1...count { _ = apply(.addMember(profile(number))) }
        settle()
    }

    /// Runs the coordinator, and finishes its moves, until it has nothing to do.
    mutating func settle(down: Set<NodeID> = [], afterStep: (ClusterMetadata) -> Void = { _ in }) {
        while true {
            let liveness = members.mapValues {
                Coordinator.Liveness(isAlive: !down.contains($0.node), since: .zero)
            }
            var commands = Coordinator().nextCommands(state: self, liveness: liveness, now: .zero)
            commands += partitions.indices.compactMap { index in
                partitions[index].move.map { .finishMove(PartitionID(UInt32(index)), move: $0.id) }
            }
            if commands.isEmpty { return }
            for command in commands { _ = apply(command) }
            afterStep(self)
        }
    }

    func change(down: Set<NodeID> = []) -> MembershipChange {
        MembershipChange(self, metadataVoters: desiredMetadataVoters(current: []), down: down)
    }
}

extension MemberDirectory {
    mutating func receiveReport(
        _ number: Int, _ report: MemberReport, boot: UInt32 = 1, from peer: Int? = nil
    ) {
        let member = OperationsTests.node(number)
        if peer == nil { update(gossip: [record(number, boot: boot)], ClusterMetadata()) }
        let entry = MemberEntry(
            address: "h\(number):1", incarnation: Incarnation(bootEpoch: boot).raw, report: report)
        received([member: entry], to: (peer.map(OperationsTests.node) ?? member, "", [member]))
    }
}
