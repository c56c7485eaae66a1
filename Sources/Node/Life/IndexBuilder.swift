import Codec
import Consensus
import Model
import NodeCore
import ObjectStorage
import Vocabulary

/// On the leader of group 0: has every partition build the cluster-wide indexes, and then records that they are complete.
/// The partitions remember how far they are, so another leader resumes the work.
struct IndexBuilder: Sendable {
    private static let partitionsAtOnce = 8
    private static let pause = Duration.milliseconds(250)

    let state: NodeState
    let ports: NodePorts
    let cluster: NodeClusterAccess

    func run() async throws {
        while true {
            try await Task.sleep(for: Self.pause)
            guard isDue else { continue }
            let metadata = state.metadata
            let command = IndexCommand.build(generation: metadata.indexGeneration)
            let isBuilt: Void? = try? await (0..<UInt32(metadata.partitionCount)).forEach(
                atOnce: Self.partitionsAtOnce
            ) {
                try await build(PartitionID($0), command)
            }
            guard isBuilt != nil else { continue }
            ports.proposeMetadata(
                MetadataCommand.indexesBuilt(generation: metadata.indexGeneration).encoded())
        }
    }

    /// It never raises the feature level, which would end the time for a rollback.
    private var isDue: Bool {
        let metadata = state.metadata
        return !metadata.hasIndexes && Feature.release5.isEnabled(at: metadata.featureLevel) && state.isFormed
            && ports.leaders.leader(of: .metadata) == ports.node
    }

    private func build(_ partition: PartitionID, _ command: IndexCommand) async throws {
        var attempts = 0
        while isDue {
            let result = await cluster.perform(.index(partition, command))
            if result == .ok { return }
            // The first step is often the only one.
            if attempts > 0 {
                try await Task.sleep(for: result == .incomplete ? .milliseconds(10) : .seconds(1))
            }
            attempts += 1
        }
        throw CancellationError()
    }
}
