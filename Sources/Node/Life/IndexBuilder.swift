import Codec
import Consensus
import Model
import NodeCore
import ObjectStorage
import Requests
import Vocabulary

/// Runs on the leader of group 0. It makes every partition build the cluster-wide indexes, and then records
/// that they are complete. The partitions store their progress, so another leader can resume the work.
///
/// The index of push tokens follows. Nothing waits for it, so its completion is not recorded: each leader
/// requests it once.
struct IndexBuilder: Sendable {
    private static let partitionsAtOnce = 8
    private static let pause = Duration.milliseconds(250)

    let state: NodeState
    let ports: NodePorts
    let cluster: NodeClusterAccess

    func run() async throws {
        var generationOfTokens: UInt64?
        while true {
            try await Task.sleep(for: Self.pause)
            let generation = state.metadata.indexGeneration
            switch due {
            case nil: generationOfTokens = nil
            case .buildPushTokens?:
                if generationOfTokens != generation, await buildAll(.buildPushTokens) {
                    generationOfTokens = generation
                }
            case let command?:
                guard command == .build(generation: generation), await buildAll(command) else { continue }
                ports.proposeMetadata(MetadataCommand.indexesBuilt(generation: generation).encoded())
            }
        }
    }

    /// The next command to run, if any.
    private var due: IndexCommand? {
        guard state.isFormed, ports.leaders.leader(of: .metadata) == ports.node else { return nil }
        let metadata = state.metadata
        return metadata.hasIndexes ? .buildPushTokens : .build(generation: metadata.indexGeneration)
    }

    private func buildAll(_ command: IndexCommand) async -> Bool {
        let isBuilt: Void? = try? await (0..<UInt32(state.metadata.partitionCount)).forEach(
            atOnce: Self.partitionsAtOnce
        ) {
            try await build(PartitionID($0), command)
        }
        return isBuilt != nil
    }

    private func build(_ partition: PartitionID, _ command: IndexCommand) async throws {
        var attempts = 0
        while due == command {
            let isComplete = try? await cluster.request(.indexStep(command, in: partition))
            if isComplete == true { return }
            // Do not pause after the first step, so that small partitions finish quickly.
            if attempts > 0 {
                try await Task.sleep(for: isComplete == false ? .milliseconds(10) : .seconds(1))
            }
            attempts += 1
        }
        throw CancellationError()
    }
}
