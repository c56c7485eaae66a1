import Backup
import CommandKit
import Foundation
import MartletClient
import NodeConfig
import ObjectStorage
import Vocabulary

/// Copies one partition's rows. If a node's key journal reaches back to the last run, unchanged history is not read.
struct RowCopy: Sendable {
    private static let settledBytes = 64 << 20
    /// These keys are held in memory. With more of them, the partition is read whole.
    private static let replacedMax = 500_000

    private struct NeedsWholeRead: Error {}

    private struct IncompleteReplica: Error {
        let description: String
    }

    private let partition: BackupOverview.Partition
    private let cluster: BackupCluster
    private let folder: BackupFolder
    /// The node to read from, unless it fails.
    let firstNode: String
    /// The nodes whose replicas were found incomplete.
    private var incomplete: Set<String> = []
    private let skipsDamaged: Bool
    private let progress: CopyProgress
    private var known: [String]
    private var earlier: PartitionHistory?
    /// The size of the pieces that the node has read, but did not need to send.
    private(set) var knownBytes = 0

    /// - Parameters:
    ///   - known: pieces of this partition that the backup may have.
    ///   - history: the message history that the last run copied; `nil` reads the whole partition.
    init(
        _ partition: BackupOverview.Partition, from cluster: BackupCluster, to folder: BackupFolder,
        known: [String],
        history: PartitionHistory?, progress: CopyProgress, skipsDamaged: Bool = false
    ) throws {
        self.skipsDamaged = skipsDamaged
        firstNode = try cluster.sources(of: partition, preferring: history?.node)[0].id
        (self.partition, self.folder, self.known, self.progress) = (partition, folder, known, progress)
        (self.cluster, earlier) = (cluster, history)
    }

    private var clusterID: String { cluster.overview.clusterID }

    private func sources() throws -> [BackupNode] {
        try cluster.sources(of: partition, preferring: firstNode, except: incomplete)
    }

    mutating func run() async throws -> BackupManifest.Partition {
        known = try await folder.intact(among: known)
        if !Set(known).isSuperset(of: earlier?.pieces.map(\.hash) ?? []) { earlier = nil }
        var failures = 0
        while true {
            let node = try sources()[0]
            do {
                let copy = try await read(from: node)
                try await folder.recordProgress(copy, of: clusterID)
                progress.add(done: 1)
                return copy
            } catch is NeedsWholeRead {
                earlier = nil
                known = try await folder.intact(among: known)
            } catch let replica as IncompleteReplica {
                incomplete.insert(node.id)
                StandardStream.error.write("warning: \(replica.description). Another replica is read.\n")
            } catch {
                failures += 1
                try await cluster.recover(from: error, of: node, reading: partition, failures: failures)
            }
        }
    }

    private mutating func read(from node: BackupNode) async throws -> BackupManifest.Partition {
        var hashes: [String] = []
        var history: PartitionHistory?
        var base: PartitionHistory?
        var replaced: Set<[UInt8]> = []
        var end: StateMark?
        var proof: RowsProof?
        var unsettled = 0
        let request = RowsRequest(
            atLeast: partition.index, known: known, journal: Array(earlier?.checkpoint ?? Data()))
        try await node.read("/backup/partitions/\(partition.partition)", request) { block in
            switch block {
            case .checkpoint(let checkpoint, let isIncremental):
                base = isIncremental ? earlier : nil
                history = PartitionHistory(
                    node: node.id, checkpoint: checkpoint,
                    since: base?.since ?? Int(Date().timeIntervalSince1970))
            case .piece(let bytes):
                let name = try await folder.write(bytes)
                hashes.append(name)
                known.append(name)
                unsettled += bytes.count
                progress.add(bytes: bytes.count)
                guard unsettled > Self.settledBytes else { return }
                unsettled = 0
                let begun = try await settle(hashes, at: StateMark(index: .zero, digest: .zero), from: node)
                try await folder.recordProgress(begun, of: clusterID)
            case .known(let name):
                hashes.append(name)
                knownBytes += try await folder.size(of: name) ?? 0
                progress.add()
            case .history(let first, let last):
                guard let hash = hashes.last else { return }
                history?.pieces.append(
                    .init(hash: hash, layer: base?.nextLayer ?? 0, first: first, last: last))
            case .replaced(let keys):
                replaced.formUnion(keys)
                if replaced.count > Self.replacedMax, base != nil { throw NeedsWholeRead() }
            case .proof(let found): proof = found
            case .end(_, let state): end = state
            case .changes, .outdated, .failed, .file, .unreadable: break
            }
        }
        guard let end, let proof else { throw node.truncation }
        if let gap = proof.gap { try await tolerate(gap, of: node) }
        // Rereads all rows unless `proof` shows that they continue the last run's.
        if let base, !proof.continues(base) { throw NeedsWholeRead() }
        let isComplete = proof.gap == nil
        if isComplete { history?.writtenMessages = proof.writtenMessages }
        let kept = try await keep(base?.pieces ?? [], without: replaced)
        history?.pieces.insert(contentsOf: kept, at: 0)
        var copy = try await settle(kept.map(\.hash) + hashes, at: end, from: node)
        // Omits an empty history, so that empty partitions have identical manifests and share one piece.
        if history?.pieces.isEmpty == false { copy.history = history }
        if isComplete { copy.checked = true }
        return copy
    }

    /// Throws for an incomplete replica, unless no other is left and `--skip-damaged` was passed.
    private func tolerate(_ gap: String, of node: BackupNode) async throws {
        let text = "the replica of partition \(partition.partition) on \(node.endpoint) is incomplete: \(gap)"
        guard try sources().count == 1 else { throw IncompleteReplica(description: text) }
        // Allowed only in a new backup, so that a damaged generation never displaces a complete one.
        guard skipsDamaged, try await folder.readManifest() == nil else {
            throw BackupFailure(
                .storageCorrupt,
                "\(text). No generation was added. Restore an earlier one, or save what is left with --skip-damaged "
                    + "into a new directory.")
        }
        StandardStream.error.write(
            "warning: \(text). This backup can only be restored with --skip-damaged.\n")
    }

    private func keep(_ pieces: [PartitionHistory.Piece], without keys: Set<[UInt8]>) async throws
        -> [PartitionHistory.Piece]
    {
        do { return try await folder.removing(keys, from: pieces) } catch let failure as BackupFailure
            where failure.exit == .storageCorrupt
        {
            StandardStream.error.write("warning: \(failure.description). Its data is copied again.\n")
            throw NeedsWholeRead()
        }
    }

    private func settle(_ hashes: [String], at state: StateMark, from node: BackupNode) async throws
        -> BackupManifest.Partition
    {
        try await folder.sync()
        var bytes = 0
        for name in hashes { bytes += try await folder.size(of: name) ?? 0 }
        return BackupManifest.Partition(
            partition: PartitionID(partition.partition), state: state, rows: state, node: node.id,
            bytes: bytes,
            hashes: hashes)
    }
}
