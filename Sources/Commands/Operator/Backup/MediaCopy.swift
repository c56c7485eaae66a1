import Backup
import NodeConfig
import Vocabulary

/// Copies the uploaded files into a backup, so that it stays restorable when they are deleted later.
struct MediaCopy {
    /// A request names the chunks that the backup has of these partitions.
    private static let partitionsPerRequest = 32
    private static let settledBytes = 64 << 20

    let folder: BackupFolder
    let progress: CopyProgress

    /// - Parameters:
    ///   - known: the files of the previous generation.
    ///   - holders: the nodes with a replica of a partition.
    func copy(
        _ overview: BackupOverview, from nodes: [String: BackupNode], known: [BackupManifest.Media],
        holders: (BackupOverview.Partition) throws -> [BackupNode]
    ) async throws -> [BackupManifest.Media] {
        var chunks = Set(try await folder.intact(among: known.flatMap(\.hashes)))
        var files: [String: BackupManifest.Media] = [:]
        if Feature.release5.isEnabled(at: overview.settings.featureLevel) {
            let earlier = Dictionary(grouping: known, by: \.partition)
            for (id, partitions) in try Dictionary(
                grouping: overview.partitions, by: { try holders($0)[0].id })
            {
                for start in stride(from: 0, to: partitions.count, by: Self.partitionsPerRequest) {
                    let some = partitions[start...].prefix(Self.partitionsPerRequest).map(\.partition)
                    let names = chunks.intersection(some.flatMap { earlier[$0] ?? [] }.flatMap(\.hashes))
                    guard let node = nodes[id] else { continue }
                    try await copy(
                        MediaRequest(known: names.sorted(), partitions: some), from: node, &chunks, &files)
                }
            }
            warnOfMissing(files.values.filter { !chunks.isSuperset(of: $0.hashes) })
        } else {
            // Each replica may be missing a chunk for a while, so all nodes are asked.
            for node in nodes.values.sorted(by: { $0.id < $1.id }) {
                try await copy(MediaRequest(known: chunks.sorted()), from: node, &chunks, &files)
            }
        }
        return files.sorted { $0.key < $1.key }.map { _, file in
            BackupManifest.Media(
                partition: file.partition, mediaID: file.mediaID,
                hashes: chunks.intersection(file.hashes).sorted())
        }
    }

    private func copy(
        _ request: MediaRequest, from node: BackupNode, _ chunks: inout Set<String>,
        _ files: inout [String: BackupManifest.Media]
    ) async throws {
        var unsettled = 0
        try await node.read("/backup/media", request) { block in
            switch block {
            case .piece(let bytes):
                chunks.insert(try await folder.write(bytes))
                progress.add(bytes: bytes.count)
                unsettled += bytes.count
                guard unsettled > Self.settledBytes else { return }
                try await folder.settle()
                unsettled = 0
            case .file(var media):
                let id = "\(media.partition)/\(media.mediaID)"
                media.hashes += files[id]?.hashes ?? []
                files[id] = media
            default: break
            }
        }
    }

    private func warnOfMissing(_ files: [BackupManifest.Media]) {
        guard let first = files.map(\.mediaID).min() else { return }
        StandardStream.error.write(
            "warning: uploaded files that the cluster cannot read completely: \(files.count), such as \(first). "
                + "The backup has what is left of them.\n")
    }
}
