import Backup
import Foundation
import NodeConfig
import ObjectStorage
import Vocabulary

/// One run of `martlet backup`.
///
/// If data was only added since the last run, and the nodes still have it in their logs, it is copied from
/// there. Otherwise, and after 12 hours, `RowCopy` updates the rows of the partitions that have changed,
/// which keeps erased text out of new generations. A run also verifies some earlier pieces, and copies the
/// data of damaged ones again.
struct BackupRun {
    struct Summary: Encodable {
        var cluster: String
        var time: String
        var partitions: Int
        /// The size of all files of the backup.
        var bytes: Int
        /// The part of `bytes` that this run added.
        var copiedBytes: Int
        /// The bytes that this run has read, from the nodes and from the backup.
        var readBytes: Int
        var missingUploads: [String]
        var seconds: Double

        private enum CodingKeys: String, CodingKey {
            case cluster, time, partitions, bytes, seconds
            case copiedBytes = "copied_bytes"
            case readBytes = "read_bytes"
            case missingUploads = "missing_uploads"
        }
    }

    private let folder: BackupFolder
    private let cluster: BackupCluster
    private let ownership: UUID
    private let options: RunOptions
    private let begun: Date
    private let progress: CopyProgress
    /// The manifest of the last finished run.
    private let manifest: BackupManifest?
    /// The change files of this run and earlier ones.
    private var changes: [BackupManifest.File]
    /// `nil` if the changes begin with this run.
    private var changesSince: String?
    /// Whether the changes that this run has copied may include a deletion.
    private var hasErasures = false
    private var partitions: [PartitionID: BackupManifest.Partition]
    /// Pieces of partitions that an interrupted run was reading.
    private var spare: [PartitionID: [String]] = [:]
    private var verifiedThrough: String?
    /// The size of the pieces that the nodes have read, but did not need to send.
    private var knownBytes = 0

    private var overview: BackupOverview { cluster.overview }
    private var nodes: [String: BackupNode] { cluster.nodes }

    private static let changesPerPiece = 64 << 20
    /// Leaders commit the previews in users' lists in batches, up to 800 ms after the change.
    private static let previewDelay = Duration.milliseconds(1_500)

    init(folder: BackupFolder, first: BackupNode, token: String?, options: RunOptions, isSilent: Bool)
        async throws
    {
        self.folder = folder
        self.options = options
        let manifest = try await Self.lastManifest(in: folder)
        self.manifest = manifest
        begun = Date()
        cluster = try await BackupCluster(first: first, token: token)
        try folder.reserveRoom(
            for: cluster.nodes.values.compactMap(\.storage),
            replicationFactor: cluster.overview.settings.replicationFactor)
        let ownership = try await cluster.claim(folder, takesOver: options.takeOver)
        self.ownership = ownership
        let overview = cluster.overview
        progress = CopyProgress("partitions", of: overview.partitions.count, isSilent: isSilent)
        // The logs of a restored or cloned cluster do not continue those of its predecessor.
        let isOwn =
            manifest?.clusterID == overview.clusterID && [nil, ownership].contains(manifest?.ownership)
        let previous = isOwn && !options.full ? manifest : nil
        if options.full { await folder.discardInterruptedRun() }
        changes = previous?.changes ?? []
        changesSince = previous.map { $0.changesSince ?? $0.time }
        partitions = Dictionary((previous?.partitions ?? []).map { ($0.id, $0) }) { $1 }
        for partition in await folder.resume(overview.clusterID) { resume(partition) }
    }

    /// A damaged manifest is never replaced automatically, because only it identifies the backup's cluster.
    private static func lastManifest(in folder: BackupFolder) async throws -> BackupManifest? {
        do { return try await folder.readManifest() } catch var failure as BackupFailure
            where failure.exit == .storageCorrupt
        {
            if !folder.isEncrypted { failure.description += "; if the backup is encrypted, pass --key-file" }
            failure.description +=
                "; to give up that generation and add a new one, delete \(folder.path)/\(BackupManifest.fileName) and run this command again"
            throw failure
        }
    }

    /// Adopts the progress of an interrupted run.
    private mutating func resume(_ partition: BackupManifest.Partition) {
        if partition.index == 0 {
            spare[partition.id] = partition.hashes
        } else if partition.index >= partitions[partition.id]?.index ?? 0 {
            // Older progress is ignored: it comes from a run that crashed just after writing the manifest.
            partitions[partition.id] = partition
            // Assumes an erasure, because the interrupted run may have seen one that this run cannot see.
            hasErasures = manifest != nil
        }
    }

    // MARK: The run

    /// Returns a failure if the generation was written, but is incomplete.
    mutating func run() async throws -> (summary: Summary, failure: BackupFailure?) {
        try await scrub()
        let current = try await continuePartitions()
        let missing = overview.partitions.filter { !current.contains(PartitionID($0.partition)) }
        progress.add(done: current.count)
        try await copyRows(of: missing)
        // Copying rows takes time, so this brings all partitions close to the same moment again.
        if !missing.isEmpty { _ = try await copyChanges(of: overview.partitions) }
        let media = try await MediaCopy(folder: folder, cluster: cluster, progress: progress)
            .copy(known: manifest?.media ?? [], acceptsMissing: options.acceptMissing)
        progress.finish()
        let summary = try await finish(media.files)
        if summary.missingUploads.isEmpty {
            await notifyNodes()
            return (summary, nil)
        }
        let advice =
            media.failure.map { "A node reports: \($0). Its log has the cause." }
            ?? "The cluster cannot find them. Start all nodes, or use 'martlet media repair'; if the files are lost "
            + "for good, add --accept-missing once."
        return (
            summary,
            .incomplete(
                summary.time, uploads: summary.missingUploads, advice + " No complete generation expired.")
        )
    }

    /// Brings partitions up to date without reading their rows; returns those for which that was possible.
    private mutating func continuePartitions() async throws -> Set<PartitionID> {
        let isContinuable = await areChangesContinuable()
        var known: [BackupOverview.Partition] = []
        for partition in overview.partitions {
            let id = PartitionID(partition.partition)
            if try await isComplete(id), isContinuable || partitions[id]?.isUnchanged == true {
                known.append(partition)
            }
        }
        let outdated = try await copyChanges(of: known)
        var current = Set(known.map { PartitionID($0.partition) }).subtracting(outdated)
        // An erasure in one partition also changes previews in others. So all rows are reread if any
        // partition had an erasure, or if its changes are unknown.
        let isAllSeen = manifest == nil || current.count == overview.partitions.count
        if isContinuable && isAllSeen && !hasErasures { return current }
        if hasErasures || !isAllSeen {
            // Waits for the previews to be updated before the rows are read.
            try await Task.sleep(for: Self.previewDelay)
            let asked = known.filter { current.contains(PartitionID($0.partition)) }
            let late = try await copyChanges(of: asked)
            current.subtract(late)
        }
        changes = []
        changesSince = nil
        let unchanged = current.filter { partitions[$0]?.isUnchanged == true }
        for id in unchanged {
            guard var partition = partitions[id] else { continue }
            partition.rowsIndex = partition.index
            partitions[id] = partition
        }
        return unchanged
    }

    /// Whether this generation can build on the changes of the last one. Damaged changes cannot be copied again, because
    /// the nodes' logs may no longer have them.
    private func areChangesContinuable() async -> Bool {
        guard !hasManyChanges, manifest?.isContinuable(at: begun) ?? true else { return false }
        for file in changes {
            guard let bytes = try? await folder.read(file.hash),
                let list = try? PartitionChanges.list(BackupPiece.unpack(.changes, bytes)),
                list.allSatisfy({ IncrementalBackupPolicy.onlyAdds($0) })
            else { return false }
        }
        return true
    }

    /// Notifies the nodes, for their metrics. The backup is complete even if this fails.
    private func notifyNodes() async {
        for node in nodes.values {
            let seconds = UInt32(clamping: Int(Date().timeIntervalSince(begun)))
            do { try await node.notify(FinishedBackup(seconds: seconds)) } catch {
                StandardStream.error.write(
                    "warning: the backup is complete, but a node will not report its age: \(error)\n")
            }
        }
    }

    private mutating func scrub() async throws {
        guard let manifest else { return }
        let (count, through) = try await folder.scrub(manifest, wholly: options.full)
        verifiedThrough = through
        guard count > 0 else { return }
        StandardStream.error.write(
            "warning: missing or damaged files in \(folder.path): \(count). Their data is copied again; check the storage.\n"
        )
    }

    /// Whether applying the changes would take longer than reading the rows again.
    private var hasManyChanges: Bool {
        let rows = partitions.values.reduce(0) { $0 + $1.bytes }
        return changes.reduce(0) { $0 + $1.bytes } > max(rows / 2, 16 << 20)
    }

    private func isComplete(_ id: PartitionID) async throws -> Bool {
        guard let known = partitions[id], known.index > 0, known.checked == true else { return false }
        return try await folder.intact(among: known.hashes) == known.hashes
    }

    private func finish(_ media: [BackupManifest.Media]) async throws -> Summary {
        var current = overview.settings
        current.featureLevel = await cluster.featureLevel()
        let settings = BackupPiece.pack(.settings, try current.content())
        var manifest = BackupManifest(
            cluster: overview.cluster, clusterID: overview.clusterID, time: begun,
            version: SoftwareVersion.text,
            partitions: partitions.values.sorted { $0.partition < $1.partition },
            changes: changes,
            settings: BackupManifest.File(hash: try await folder.write(settings), bytes: settings.count))
        manifest.media = media
        manifest.ownership = ownership
        manifest.provenTime = overview.provenTime
        manifest.verifiedThrough = verifiedThrough
        manifest.changesSince = changesSince
        try await folder.finish(&manifest, keep: options.keep)
        let sizes = try await folder.sizes(of: manifest)
        return Summary(
            cluster: manifest.cluster, time: manifest.time, partitions: manifest.partitions.count,
            bytes: sizes.total, copiedBytes: sizes.new,
            readBytes: progress.bytes + knownBytes + folder.readBytes,
            missingUploads: manifest.missingUploads, seconds: (progress.seconds * 1_000).rounded() / 1_000)
    }

    // MARK: Changes

    /// Copies each partition's changes since its last backup from the nodes' logs. Returns the partitions
    /// whose logs are too short.
    private mutating func copyChanges(
        of wanted: [BackupOverview.Partition]
    ) async throws -> Set<PartitionID> {
        var outdated: Set<PartitionID> = []
        let known = partitions.mapValues(\.index)
        let responses = try await cluster.read(wanted.filter { known[PartitionID($0.partition)] != nil }) {
            some, node in
            let request = ChangesRequest(
                partitions: some.map {
                    ChangesRequest.Partition(
                        partition: $0.partition, after: known[PartitionID($0.partition)] ?? 0,
                        atLeast: $0.index)
                })
            var blocks: [BackupBlock] = []
            try await node.read("/backup/changes", request) { blocks.append($0) }
            guard blocks.count == some.count else { throw node.truncation }
            return (node.id, blocks)
        }
        var new: [PartitionChanges] = []
        for (node, blocks) in responses {
            for block in blocks {
                switch block {
                case .outdated(let partition): outdated.insert(partition)
                // The backup's rows came from a replica that was further ahead than this one.
                case .changes(let changes) where changes.state.index < changes.after:
                    outdated.insert(changes.partition)
                case .changes(let changes):
                    partitions[changes.partition]?.state = changes.state
                    partitions[changes.partition]?.node = node
                    hasErasures = hasErasures || !IncrementalBackupPolicy.onlyAdds(changes)
                    if changes.state.index > changes.after { new.append(changes) }
                default: break
                }
            }
            if new.reduce(0, { $0 + $1.byteCount }) > Self.changesPerPiece { try await write(&new) }
        }
        try await write(&new)
        return outdated
    }

    private mutating func write(_ new: inout [PartitionChanges]) async throws {
        guard !new.isEmpty else { return }
        let piece = BackupPiece.pack(.changes, PartitionChanges.content(new))
        new = []
        changes.append(BackupManifest.File(hash: try await folder.write(piece), bytes: piece.count))
        progress.add(bytes: piece.count)
    }

    // MARK: Rows

    /// Reads one partition from each node at a time.
    private mutating func copyRows(of wanted: [BackupOverview.Partition]) async throws {
        let copies = try wanted.map { partition in
            let id = PartitionID(partition.partition)
            let history = partitions[id]?.history
            let isIncremental = history?.isContinuable(at: begun, partition: id.raw) == true
            return try RowCopy(
                partition, from: cluster, to: folder,
                known: (partitions[id]?.hashes ?? []) + (spare[id] ?? []),
                history: isIncremental ? history : nil, progress: progress, skipsDamaged: options.skipDamaged)
        }
        let queues = Dictionary(grouping: copies, by: \.firstNode).values
        let results = try await queues.map(atOnce: queues.count) { queue in
            try await queue.map(atOnce: 1) { copy in
                var copy = copy
                return (partition: try await copy.run(), knownBytes: copy.knownBytes)
            }
        }
        for result in results.joined() {
            partitions[result.partition.id] = result.partition
            knownBytes += result.knownBytes
        }
    }
}
