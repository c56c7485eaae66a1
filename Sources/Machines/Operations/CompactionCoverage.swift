import Consensus
import PeerProtocol
import Vocabulary

/// Decides whether a pass of `martlet compact` has covered the cluster (rule B7).
///
/// A replica that is copied during a pass may bring erased data to a node that has already finished. Another pass
/// removes that. Only such a replica can pass the data on, so later passes ignore the moves of other partitions, and
/// the command ends although the cluster may go on moving replicas for hours.
package struct CompactionCoverage: Sendable {
    package enum Verdict: Hashable, Sendable {
        case covered
        case anotherPass
        /// The last pass is over, and these members may have received erased data during it.
        case missed(Set<NodeID>)
    }

    package static let passesMax = 5

    /// The number of the current pass, from 1.
    package private(set) var pass = 1
    /// The cluster at the start of that pass.
    private var before: ClusterMetadata
    /// The partitions that may have had erased data at that time.
    private var suspects: [Int]

    package init(_ metadata: ClusterMetadata) {
        before = metadata
        suspects = Array(metadata.partitions.indices)
    }

    /// The members that the current pass must cover.
    package var members: [ClusterMember] { before.membersByNumber.filter { $0.state != .left } }

    /// - Parameter metadata: no older than that of any member at the end of the pass.
    package mutating func passEnded(_ metadata: ClusterMetadata) -> Verdict {
        var missed = Set(metadata.members.keys.filter { before.members[$0] == nil })
        var copied: [Int] = []
        for index in suspects {
            let (old, new) = (before.partitions[index], metadata.partitions[index])
            // A move that was planned before the first pass may begin its copy at any time during it.
            let arrived =
                new.allReplicas.filter { !old.allReplicas.contains($0) } + (pass == 1 ? old.incoming : [])
            if !arrived.isEmpty { copied.append(index) }
            missed.formUnion(arrived.map(\.node))
        }
        // A move that began and was aborted meanwhile has left no trace except its replica's ID.
        let mayHaveAborted = pass == 1 && metadata.nextReplica != before.nextReplica
        (before, suspects) = (metadata, copied)
        guard !missed.isEmpty || mayHaveAborted else { return .covered }
        guard pass < Self.passesMax else { return .missed(missed) }
        pass += 1
        return .anotherPass
    }
}
