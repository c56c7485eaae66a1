import Backup
import ObjectStorage
import Synchronization
import Vocabulary

/// Copies the uploaded files into a backup, so that it stays restorable when they are deleted later.
struct MediaCopy: Sendable {
    struct Outcome: Sendable {
        var files: [BackupManifest.Media] = []
        /// Why a node could not read some files.
        var failure: String?
    }

    /// The chunks that failed requests have saved, so that the next node need not send them again.
    private final class Interrupted: Sendable {
        let requests = Mutex<[(partitions: Set<UInt32>, chunks: [String])]>([])
    }

    /// Bounds a request's size: it lists every chunk that the backup already has of these partitions.
    private static let partitionsPerRequest = 32
    private static let settledBytes = 64 << 20

    let folder: BackupFolder
    let cluster: BackupCluster
    let progress: CopyProgress

    /// - Parameters:
    ///   - known: the files of the previous generation.
    ///   - acceptsMissing: gives up the files that the cluster has lost. It has no effect while the bucket fails.
    func copy(known: [BackupManifest.Media], acceptsMissing: Bool) async throws -> Outcome {
        let parts = try await copyPartitions(known)
        let accepted = Set(known.filter { $0.loss == .accepted }.map(\.mediaID))
        var outcome = Outcome(failure: parts.compactMap(\.failure).first)
        let byID = Dictionary(grouping: parts.flatMap(\.files)) { "\($0.partition)/\($0.mediaID)" }
        for (_, entries) in byID.sorted(by: { $0.key < $1.key }) {
            var file = entries[0]
            let wanted = Set(entries.flatMap(\.hashes)).sorted()
            // A chunk that the cluster has lost still counts if an earlier generation has it.
            file.hashes = try await folder.intact(among: wanted)
            if file.hashes != wanted {
                let isAccepted = accepted.contains(file.mediaID) || acceptsMissing && outcome.failure == nil
                file.loss = isAccepted ? .accepted : .missing
            }
            outcome.files.append(file)
        }
        return outcome
    }

    private func copyPartitions(_ known: [BackupManifest.Media]) async throws -> [Outcome] {
        let earlier = Dictionary(grouping: known, by: \.partition)
        let interrupted = Interrupted()
        return try await cluster.read(cluster.overview.partitions, countMax: Self.partitionsPerRequest) {
            some, node in
            let partitions = some.map(\.partition)
            var chunks = Set(partitions.flatMap { earlier[$0] ?? [] }.flatMap(\.hashes))
            for request in interrupted.requests.withLock({ $0 })
            where !request.partitions.isDisjoint(with: partitions) {
                chunks.formUnion(request.chunks)
            }
            var saved: [String] = []
            do { return try await copy(partitions, known: chunks, from: node, saved: &saved) } catch {
                interrupted.requests.withLock { [saved] in $0.append((Set(partitions), saved)) }
                throw error
            }
        }
    }

    private func copy(
        _ partitions: [UInt32], known: Set<String>, from node: BackupNode, saved: inout [String]
    )
        async throws -> Outcome
    {
        let chunks = try await folder.intact(among: known.sorted())
        var outcome = Outcome()
        var unsettled = 0
        try await node.read("/backup/media", MediaRequest(known: chunks, partitions: partitions)) { block in
            switch block {
            case .piece(let bytes):
                saved.append(try await folder.write(bytes))
                progress.add(bytes: bytes.count)
                unsettled += bytes.count
                guard unsettled > Self.settledBytes else { return }
                try await folder.sync()
                unsettled = 0
            case .file(let media): outcome.files.append(media)
            case .unreadable(let reason): outcome.failure = reason
            default: break
            }
        }
        return outcome
    }
}
