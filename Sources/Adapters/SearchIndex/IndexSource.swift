import Chat
import Vocabulary

/// The chat state that an index follows.
package protocol IndexSource {
    associatedtype View: StateView

    var partitionCount: Int { get }
    /// The replicas on this node.
    var replicas: [PartitionID: ReplicaVersion] { get }
    /// False if a replica was replaced or removed while it was being read. Its rows may then have seemed to be missing.
    var isIntact: Bool { get }

    /// `nil` if this node has no replica of the partition.
    func reader(of partition: PartitionID) -> ChatReader<View>?
}

/// Identifies a replica's state. While `replica` and `generation` stay the same, only applied entries change it.
package struct ReplicaVersion: Hashable, Sendable {
    package var replica: ReplicaID
    package var generation: UInt32

    package init(replica: ReplicaID, generation: UInt32) {
        self.replica = replica
        self.generation = generation
    }
}
