import PeerProtocol
import Vocabulary

/// Replicas that must have all files of a partition before a move can finish.
package struct FileCopy: Hashable, Sendable {
    package let partition: PartitionID
    package let replicas: [Replica]
    package let move: Epoch

    init(_ partition: PartitionID, to replicas: [Replica], for move: Epoch) {
        self.partition = partition
        self.replicas = replicas
        self.move = move
    }
}
