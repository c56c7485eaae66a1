import ArgumentParser
import Backup
import Foundation
import Node
import NodeConfig

/// `martlet restore DIR --config FILE`.
struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Create a new cluster from a backup.",
        discussion: """
            Run this once, on the first node, with an unused data directory. Start that node, then start the others \
            with empty data directories and the first node as a seed; they join and receive their replicas. \
            With more nodes than replicas, with --partitions or with media.s3, the first node loads the backup once all \
            nodes are up, and sends each only its share. An interrupted restore can be run again.
            """)

    @OptionGroup var backup: BackupOptions

    @OptionGroup var generation: GenerationOption

    @OptionGroup var options: ConfigurationOptions

    @Option(help: "Reject clients until this many nodes are up and all partitions are replicated.")
    var expectNodes = 1

    @Option(help: "The new cluster's number of partitions, a power of two. (default: as in the backup)")
    var partitions: Int?

    @Flag(help: "Load the whole backup into this node's disk now, so that the nodes need no access to it.")
    var loadNow = false

    @Flag(help: "Print the result as JSON.")
    var json = false

    private struct Summary: Encodable {
        var cluster: String
        var clusterID: String
        var time: String
        var partitions: Int
        var restoreNumber: Int
        var bytes: Int
        var seconds: Double
        var loaded: Bool

        private enum CodingKeys: String, CodingKey {
            case cluster, time, partitions, bytes, seconds, loaded
            case clusterID = "cluster_id"
            case restoreNumber = "restore_number"
        }
    }

    func validate() throws {
        guard (1...1_000).contains(expectNodes) else {
            throw ValidationError("--expect-nodes must be between 1 and 1000")
        }
        guard let partitions else { return }
        guard (1...65_536).contains(partitions), partitions.nonzeroBitCount == 1 else {
            throw ValidationError("--partitions must be a power of two from 1 to 65536")
        }
        if loadNow { throw ValidationError("--load-now cannot be combined with --partitions") }
    }

    func run() async throws {
        let configuration = try options.load()
        if configuration.node.weight == 0, expectNodes == 1 {
            throw ValidationError(
                "this node is a gateway (node.weight is 0); count the storage nodes in --expect-nodes")
        }
        let address = try backup.address()
        let (manifest, outcome, progress) = try await BackupFolder.open(address, for: .read) { folder in
            let manifest = try await folder.generation(at: generation.time)

            try ClusterRestorer.reserveDirectory(of: configuration)
            let progress = CopyProgress("partitions", of: manifest.partitions.count, isSilent: json)
            let restorer = ClusterRestorer(
                try await BackupGeneration(manifest, in: folder) { progress.add(bytes: $0) }, at: address,
                configuration: configuration, expectNodes: expectNodes, partitions: partitions)
            return (
                manifest, try await restorer.restore(loadsNow: loadNow) { progress.add(done: 1) }, progress
            )
        }
        progress.finish()
        warn(manifest, outcome, configuration)
        if json {
            return try CommandJSON.show(
                Summary(
                    cluster: manifest.cluster, clusterID: outcome.clusterID, time: manifest.time,
                    partitions: outcome.partitions, restoreNumber: outcome.restoreNumber,
                    bytes: progress.bytes,
                    seconds: (progress.seconds * 1_000).rounded() / 1_000, loaded: outcome.isLoaded))
        }
        let next =
            "next: run 'martlet node' with this configuration, then start the other nodes with empty data directories"
        guard outcome.isLoaded else {
            return print(
                """
                prepared \(configuration.dataDirectory) to restore '\(manifest.cluster)' as of \(manifest.time) \
                into \(outcome.partitions) partitions
                \(next)
                This node loads the backup once \(expectNodes == 1 ? "it is" : "\(expectNodes) nodes are") up; keep \
                \(address.text) readable for it until /readyz on its admin port reports ready.
                """)
        }
        print(
            "restored '\(manifest.cluster)' as of \(manifest.time) into \(configuration.dataDirectory)\n\(next)"
        )
    }

    private func warn(
        _ manifest: BackupManifest, _ outcome: ClusterRestorer.Outcome, _ configuration: NodeConfiguration
    ) {
        if manifest.cluster != configuration.cluster.name {
            StandardStream.error.write(
                "note: the cluster keeps its name '\(manifest.cluster)'; set cluster.name to that on every node\n"
            )
        }
        if !outcome.isNumberNoted {
            StandardStream.error.write(
                """
                warning: \(backup.backup) is read-only, so this restore was not recorded. Before you restore this backup \
                again, copy it to a writable location; otherwise message IDs may be reused.\n
                """)
        }
    }
}
