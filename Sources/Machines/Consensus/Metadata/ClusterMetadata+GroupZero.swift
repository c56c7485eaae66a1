import PeerProtocol
import Placement
import Vocabulary

extension ClusterMetadata {
    package static let metadataVotersMax = 5

    /// The configuration that group 0 should have: 1, 2, 3 or 5 voters, with all other members as learners.
    ///
    /// A voter is never replaced for being silent, only because it is leaving, has left or is dead, or
    /// because its zone has too many voters. The change takes the same steps as any move: learner first, then
    /// joint consensus.
    package func desiredMetadataConfiguration(current: Configuration) -> Configuration {
        let voting = desiredMetadataVoters(current: current.voters.map(\.node))
        let present = members.values.filter { $0.state != .left }
        return Configuration(
            voters: present.filter { voting.contains($0.node) }.map(\.metadata),
            learners: present.filter { !voting.contains($0.node) }.map(\.metadata))
    }

    /// The nodes that should vote in group 0, sorted.
    package func desiredMetadataVoters(current: [NodeID]) -> [NodeID] {
        let staying = storingMembers
        let wanted = staying.count >= Self.metadataVotersMax ? 5 : staying.count == 4 ? 3 : staying.count
        let keeping = staying.filter { current.contains($0.node) }
        let coming = staying.filter { !current.contains($0.node) }
        let voters = Self.voters(wanted, from: keeping + coming).map(\.node)
        // If no member can vote, keep the current voters. An empty configuration could never change again.
        let missing = staying.isEmpty ? current : []
        return (voters + (missing.isEmpty ? stillNeeded(current, besides: voters) : missing)).sorted()
    }

    /// Fewer than three voters survive no failure. So a leaving member votes until its last replica has gone, and its
    /// removal can still be cancelled if another node fails meanwhile (rule Y6).
    private func stillNeeded(_ current: [NodeID], besides voters: [NodeID]) -> [NodeID] {
        guard voters.count < 3 else { return [] }
        let leaving = current.filter { members[$0]?.state == .leaving && holdsReplicas($0) }.sorted()
        return voters.count + leaving.count < 3 ? [] : Array(leaving.prefix(3 - voters.count))
    }

    /// Picks the first `count` candidates without giving any zone a majority. It picks three voters instead
    /// of five if only three can survive the loss of a zone.
    private static func voters(_ count: Int, from candidates: [ClusterMember]) -> [ClusterMember] {
        let zones = candidates.map(\.profile.zone)
        let isSpread = Set(zones.compactMap { $0 }).count >= ZoneLimit.zonesMin
        let count = isSpread && ZoneLimit.replicasMax(width: count, zones: zones) > count / 2 ? 3 : count
        let limit = ZoneLimit.replicasMax(width: count, zones: zones)
        var voters: [ClusterMember] = []
        for candidate in candidates where voters.count < count {
            let zone = candidate.profile.zone
            if zone == nil || voters.count(where: { $0.profile.zone == zone }) < limit {
                voters.append(candidate)
            }
        }
        return voters
    }
}

extension ClusterMember {
    fileprivate var metadata: Replica { Replica(node: node, id: metadataReplica) }
}
