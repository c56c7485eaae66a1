import Backup
import CommandKit
import Foundation
import MartletClient
import NodeConfig
import ObjectStorage
import Vocabulary

/// One run of `martlet backup`.
///
/// If the time since the last run has only added data, and the nodes still have it in their logs, it is copied from
/// there. Otherwise the rows of the partitions that have changed are read anew, and only pieces that are new are copied.
/// That keeps erased text out of new generations. Rows are also read anew after 12 hours.
/// A piece of an earlier run counts only if it matches its checksum, so a run also repairs the backup.
struct BackupRun {
    struct Summary: Encodable {
        var cluster: String
        var time: String
        var partitions: Int
        /// Of all files of the backup.
        var bytes: Int
        /// The part of `bytes` that this run added.
        var copiedBytes: Int
        var seconds: Double

        private enum CodingKeys: String, CodingKey {
            case cluster, time, partitions, bytes, seconds
            case copiedBytes = "copied_bytes"
        }
    }

    private let folder: BackupFolder
    private let nodes: [String: BackupNode]
    private let overview: BackupOverview
    private let begun: Date
    private let progress: CopyProgress
    /// Of the last run that ended.
    private let manifest: BackupManifest?
    /// Of this run and the ones before it.
    private var changes: [BackupManifest.File]
    /// `nil` if they begin with this run.
    private var changesSince: String?
    /// The changes that this run has copied may have erased something.
    private var hasErasures = false
    private var partitions: [PartitionID: BackupManifest.Partition]
    /// Pieces of partitions that an interrupted run was reading.
    private var spare: [PartitionID: [String]] = [:]

    private static let changesPerPiece = 64 << 20
    private static let settledBytes = 64 << 20
    private static let attempts = 5
    /// Leaders commit the previews in users' lists in batches, up to 800 ms after the change.
    private static let previewDelay = Duration.milliseconds(1_500)

    init(folder: BackupFolder, first: BackupNode, token: String?, isSilent: Bool) async throws {
        self.folder = folder
        manifest = try await Self.lastManifest(in: folder)
        begun = Date()
        overview = try await first.overview()
        if manifest?.clusterID != overview.clusterID {
            try await folder.requireOwner(overview.clusterID, named: overview.cluster)
        }
        nodes = await Self.open(overview.nodes, beside: first, token: token)
        progress = CopyProgress("partitions", of: overview.partitions.count, isSilent: isSilent)
        // The logs of a restored cluster do not continue those of its predecessor.
        let previous = manifest?.clusterID == overview.clusterID ? manifest : nil
        changes = previous?.changes ?? []
        changesSince = previous.map { $0.changesSince ?? $0.time }
        partitions = Dictionary((previous?.partitions ?? []).map { ($0.id, $0) }) { $1 }
        for partition in await folder.resume(overview.clusterID) { resume(partition) }
    }

    /// A damaged manifest is not replaced unasked, because only it says whose backup this is.
    private static func lastManifest(in folder: BackupFolder) async throws -> BackupManifest? {
        do { return try await folder.readManifest() } catch var failure as BackupFailure
            where failure.exit == .storageCorrupt
        {
            if !folder.isEncrypted { failure.description += "; if the backup is encrypted, pass --key-file" }
            failure.description +=
                "; to repair the backup, delete \(folder.path)/\(BackupManifest.fileName) and run this command again"
            throw failure
        }
    }

    /// The admin ports that can be reached from here. An address that is a host's own loopback leads to another node.
    private static func open(
        _ nodes: [BackupOverview.Node], beside first: BackupNode, token: String?
    ) async -> [String: BackupNode] {
        await withTaskGroup(of: BackupNode?.self) { tasks in
            for node in nodes where node.nodeID != first.id {
                guard var endpoint = Endpoint(node.admin) else { continue }
                endpoint.isSecure = first.endpoint.isSecure
                endpoint.authorityFile = first.endpoint.authorityFile
                tasks.addTask { [endpoint] in
                    let found = try? await BackupNode(endpoint, token: token)
                    return found?.id == node.nodeID ? found : nil
                }
            }
            return await tasks.reduce(into: [first.id: first]) { open, node in
                if let node { open[node.id] = node }
            }
        }
    }

    /// Takes over what an interrupted run has.
    private mutating func resume(_ partition: BackupManifest.Partition) {
        if partition.index == 0 {
            spare[partition.id] = partition.hashes
        } else if partition.index >= partitions[partition.id]?.index ?? 0 {
            // An older note was left by a run that died just after it had written the manifest.
            partitions[partition.id] = partition
        }
    }

    // MARK: The run

    mutating func run(keep: Int?) async throws -> Summary {
        try await warnOfDamage()
        let current = try await continuePartitions()
        let missing = overview.partitions.filter { !current.contains(PartitionID($0.partition)) }
        progress.add(done: current.count)
        for partition in missing {
            try await copyRows(of: partition)
            progress.add(done: 1)
        }
        // Reading took its time: this brings all partitions close to one moment.
        if !missing.isEmpty { _ = try await copyChanges(of: overview.partitions) }
        let media = try await MediaCopy(folder: folder, progress: progress).copy(
            overview, from: nodes, known: manifest?.media ?? [], holders: holders)
        progress.finish()
        let summary = try await finish(media, keep: keep)
        await tellNodes()
        return summary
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
        // A message has previews in other partitions, so an erasure anywhere ends the changes of all. So does a
        // partition of which nobody can tell what it has erased.
        let isAllSeen = manifest == nil || current.count == overview.partitions.count
        if isContinuable && isAllSeen && !hasErasures { return current }
        if hasErasures || !isAllSeen {
            // The rows must not be read before the previews have followed.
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
                list.allSatisfy({ ChangeReview.onlyAdds($0) })
            else { return false }
        }
        return true
    }

    /// For the nodes' metrics. The backup is complete without this.
    private func tellNodes() async {
        for node in nodes.values {
            let seconds = UInt32(clamping: Int(Date().timeIntervalSince(begun)))
            do { try await node.tell(FinishedBackup(seconds: seconds)) } catch {
                StandardStream.error.write(
                    "warning: the backup is complete, but a node will not report its age: \(error)\n")
            }
        }
    }

    private func warnOfDamage() async throws {
        let files = manifest?.files ?? []
        let count = files.count - (try await folder.intact(among: files).count)
        guard count > 0 else { return }
        StandardStream.error.write(
            "warning: missing or damaged files in \(folder.path): \(count). Their data is copied again; check the disk.\n"
        )
    }

    /// Applying them would take longer than reading the rows again.
    private var hasManyChanges: Bool {
        let rows = partitions.values.reduce(0) { $0 + $1.bytes }
        return changes.reduce(0) { $0 + $1.bytes } > max(rows / 2, 16 << 20)
    }

    private func isComplete(_ id: PartitionID) async throws -> Bool {
        guard let known = partitions[id], known.index > 0 else { return false }
        return try await folder.intact(among: known.hashes) == known.hashes
    }

    private func finish(_ media: [BackupManifest.Media], keep: Int?) async throws -> Summary {
        let settings = BackupPiece.pack(.settings, try overview.settings.content())
        var manifest = BackupManifest(
            cluster: overview.cluster, clusterID: overview.clusterID, time: begun,
            version: SoftwareVersion.text,
            partitions: partitions.values.sorted { $0.partition < $1.partition },
            changes: changes,
            settings: BackupManifest.File(hash: try await folder.write(settings), bytes: settings.count))
        manifest.media = media
        manifest.changesSince = changesSince
        // As long as the cluster can go back to an earlier release, that release can read its backup.
        if !Feature.release5.isEnabled(at: overview.settings.featureLevel), !folder.isEncrypted {
            manifest.format = 1
        }
        try await folder.finish(&manifest, keep: keep, after: self.manifest)
        let sizes = try await folder.sizes(of: manifest)
        return Summary(
            cluster: manifest.cluster, time: manifest.time, partitions: manifest.partitions.count,
            bytes: sizes.total, copiedBytes: sizes.new, seconds: (progress.seconds * 1_000).rounded() / 1_000)
    }

    // MARK: Changes

    /// Copies from the nodes' logs what partitions went through since their last backup; returns those whose logs are too
    /// short.
    private mutating func copyChanges(
        of wanted: [BackupOverview.Partition]
    ) async throws -> Set<PartitionID> {
        var outdated: Set<PartitionID> = []
        var requests: [String: ChangesRequest] = [:]
        for partition in wanted {
            guard let known = partitions[PartitionID(partition.partition)] else { continue }
            guard let node = try holders(of: partition).first else { continue }
            requests[node.id, default: ChangesRequest(partitions: [])].partitions.append(
                ChangesRequest.Partition(
                    partition: partition.partition, after: known.index, atLeast: partition.index))
        }
        let answers = try await withThrowingTaskGroup(of: (String, [BackupBlock]).self) { tasks in
            for (id, request) in requests {
                guard let node = nodes[id] else { continue }
                tasks.addTask {
                    var blocks: [BackupBlock] = []
                    try await node.read("/backup/changes", request) { blocks.append($0) }
                    return (id, blocks)
                }
            }
            return try await tasks.reduce(into: []) { $0.append($1) }
        }
        var new: [PartitionChanges] = []
        for (node, blocks) in answers {
            for block in blocks {
                switch block {
                case .outdated(let partition): outdated.insert(partition)
                case .changes(let changes):
                    partitions[changes.partition]?.state = changes.state
                    partitions[changes.partition]?.node = node
                    hasErasures = hasErasures || !ChangeReview.onlyAdds(changes)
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

    private mutating func copyRows(of partition: BackupOverview.Partition) async throws {
        let id = PartitionID(partition.partition)
        var known = try await folder.intact(among: (partitions[id]?.hashes ?? []) + (spare[id] ?? []))
        var attempt = 0
        while true {
            let holders = try holders(of: partition)
            do {
                return try await copyRows(of: partition, from: holders[attempt % holders.count], &known)
            } catch  where error is BackupFailure || error is BucketFailure {
                throw error
            } catch {
                attempt += 1
                guard attempt < Self.attempts else { throw error }
                try await Task.sleep(for: .milliseconds(200 * attempt))
            }
        }
    }

    private mutating func copyRows(
        of partition: BackupOverview.Partition, from node: BackupNode, _ known: inout [String]
    ) async throws {
        let id = PartitionID(partition.partition)
        var copy = BackupManifest.Partition(
            partition: id, state: StateMark(index: .zero, digest: .zero),
            rows: StateMark(index: .zero, digest: .zero), node: node.id, bytes: 0, hashes: [])
        var end: StateMark?
        var unsettled = 0
        let request = RowsRequest(atLeast: partition.index, known: known)
        try await node.read("/backup/partitions/\(partition.partition)", request) { block in
            switch block {
            case .piece(let bytes):
                let name = try await folder.write(bytes)
                copy.hashes.append(name)
                known.append(name)
                copy.bytes += bytes.count
                unsettled += bytes.count
                progress.add(bytes: bytes.count)
                guard unsettled > Self.settledBytes else { return }
                unsettled = 0
                try await folder.settle()
                try await folder.note(copy, of: overview.clusterID)
            case .known(let name):
                copy.hashes.append(name)
                copy.bytes += try await folder.size(of: name) ?? 0
                progress.add()
            case .end(_, let state): end = state
            case .changes, .outdated, .failed, .file: break
            }
        }
        guard let end else { throw node.truncation }
        try await folder.settle()
        copy = BackupManifest.Partition(
            partition: id, state: end, rows: end, node: node.id, bytes: copy.bytes, hashes: copy.hashes)
        try await folder.note(copy, of: overview.clusterID)
        partitions[id] = copy
    }

    /// Nodes that can be asked for a partition: followers first, spread over the partitions.
    private func holders(of partition: BackupOverview.Partition) throws -> [BackupNode] {
        let followers = partition.replicas.filter { $0 != partition.leader && nodes[$0] != nil }
        let turn = followers.isEmpty ? 0 : Int(partition.partition) % followers.count
        let ordered = Array(followers[turn...] + followers[..<turn])
        let leader = partition.replicas.filter { $0 == partition.leader }
        let found = (ordered + leader).compactMap { nodes[$0] }
        guard found.isEmpty else { return found }
        let names = partition.replicas.map { id in overview.nodes.first { $0.nodeID == id }?.name ?? id }
        throw CommandFailure(
            .unavailable,
            """
            partition \(partition.partition) is on \(names.joined(separator: ", ")), whose admin ports are unreachable from \
            this host. Check that these nodes are running, set listen.admin to a reachable address, and set admin.token_file.
            """)
    }
}
