import Admin
import Backup
import Model
import NodeConfig
import NodeCore
import ObjectStorage
import Vocabulary

/// Sends the uploaded files of some partitions to `martlet backup`. It follows their rows, so it misses no file that moves
/// between the disks and the bucket meanwhile.
struct FileSender {
    private enum Reading: Sendable {
        case bytes([UInt8])
        case missing
        /// The chunk's file was deleted after it was listed.
        case deleted
        case failed(Refusal)
    }

    private static let chunksAtOnce = 8
    /// The bucket counts as down after this many failures in a row, each with all its retries.
    private static let failuresMax = 8

    private let running: RunningNode
    private let pace: BackupThrottle
    /// The chunks that the backup already has.
    private var known: Set<String>
    private var failures = 0

    init(running: RunningNode, known: Set<String>) {
        self.running = running
        self.known = known
        pace = BackupThrottle(bytesPerSecond: running.configuration.thresholds.moveBytesPerSecond)
    }

    mutating func send(_ partitions: [UInt32], to sink: BackupSink) async throws {
        let cluster = running.clusterAccess
        for partition in partitions where partition < running.state.partitionCount {
            try await cluster.readFiles(of: PartitionID(partition)) { page in
                let deleted = try await sendChunks(of: page, to: sink)
                for stored in page where !deleted.contains(stored.file.id) && !stored.chunks.isEmpty {
                    let hashes = stored.chunks.map(\.hash.description)
                    try await sink(
                        .file(
                            BackupManifest.Media(
                                partition: partition, mediaID: "\(stored.file.id)", hashes: hashes)))
                }
                return true
            }
        }
    }

    /// Returns the files that were deleted before they could be read.
    private mutating func sendChunks(of page: [StoredFile], to sink: BackupSink) async throws -> Set<MediaID>
    {
        var deleted: Set<MediaID> = []
        var rest = page.flatMap { stored in stored.chunks.map { (chunk: $0, file: stored.file) } }[...]
        while !rest.isEmpty {
            var batch: [(chunk: MediaChunk, file: MediaFile)] = []
            while batch.count < Self.chunksAtOnce, let next = rest.popFirst() {
                if failures >= Self.failuresMax, next.file.location.isInBucket { continue }
                if !known.contains("\(next.chunk.hash)"), !deleted.contains(next.file.id) {
                    batch.append(next)
                }
            }
            let results = try await batch.map(atOnce: Self.chunksAtOnce) { [running] in
                ($0.chunk, $0.file.id, await Self.read($0.chunk, of: $0.file, running))
            }
            for (chunk, file, result) in results {
                switch result {
                case .missing: break
                case .deleted: deleted.insert(file)
                case .failed(let refusal):
                    failures += 1
                    try await sink(.unreadable(refusal.message))
                case .bytes(let bytes):
                    if failures < Self.failuresMax { failures = 0 }
                    guard known.insert("\(chunk.hash)").inserted else { continue }
                    try await sink(.piece(bytes))
                    try await pace.spend(bytes.count)
                }
            }
        }
        return deleted
    }

    /// Reads a chunk. If it is missing, looks the file up again, because it may have moved or been deleted.
    private static func read(_ chunk: MediaChunk, of file: MediaFile, _ running: RunningNode) async -> Reading
    {
        do throws(Refusal) {
            if let bytes = try await running.media.files.read(chunk, of: file) { return .bytes(bytes) }
            guard let now = try await running.clusterAccess.storedFile(file.id, chunksMax: 0) else {
                return .deleted
            }
            return try await running.media.files.read(chunk, of: now.file).map(Reading.bytes) ?? .missing
        } catch {
            return .failed(error)
        }
    }
}
