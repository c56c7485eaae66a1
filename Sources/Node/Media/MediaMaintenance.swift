import Chat
import Consensus
import Logging
import Model
import NIOConcurrencyHelpers
import NIOCore
import NodeCore
import Observability
import Operations
import PeerFrames
import PeerTransport
import Requests
import Shard
import Storage
import Vocabulary

/// Runs the background work for uploaded files: removes the bytes of deleted files, repairs missing and
/// damaged chunks, and settles claims and releases between partitions.
///
/// Pending work is stored in each partition's log, so it resumes after a crash or a leader change.
final class MediaMaintenance: Sendable {
    private struct State {
        var missing: [ChunkLocation] = []
        var tasks: [Task<Void, Never>] = []
        var withoutPendingWork = IdlePartitions(seconds: 60)
        var audited = IdlePartitions(seconds: 120)
    }

    private static let pendingWorkInterval = Duration.seconds(5)
    private static let auditInterval = Duration.seconds(15)
    /// How many partitions a shard checks in one turn, and the pause between turns.
    private static let checksPerTurn = 32
    private static let checkPause = Duration.milliseconds(20)
    /// Limits the repair queue. The next audit finds the other missing chunks.
    private static let missingMax = 20_000
    /// The most file lookups in flight to a leader.
    private static let lookupsInFlightMax = 64
    /// The scrub reads every chunk once in this period.
    private static let scrubSeconds = 30.0 * 86_400

    private let node: NodeID
    private let state: NodeState
    private let ports: NodePorts
    private let clusterAccess: NodeClusterAccess
    let files: FileStore
    let bucketCleaner: BucketCleaner?

    private let chunkService: ChunkService
    private let mover: MediaMover
    private let bytesPerSecond: Double
    private let metrics: NodeMetrics
    private let own = NIOLockedValueBox(State())

    init(
        state: NodeState, ports: NodePorts, clusterAccess: NodeClusterAccess, files: FileStore,
        moveBytesPerSecond: UInt64, metrics: NodeMetrics
    ) {
        node = ports.node
        self.state = state
        self.ports = ports
        self.clusterAccess = clusterAccess
        self.files = files
        chunkService = files.chunkService
        bucketCleaner = files.bucket.map {
            BucketCleaner(state: state, ports: ports, cluster: clusterAccess, files: files, bucket: $0)
        }
        bytesPerSecond = Double(max(1, moveBytesPerSecond))
        mover = MediaMover(
            state: state, ports: ports, chunkService: chunkService, moveBytesPerSecond: moveBytesPerSecond)
        self.metrics = metrics
    }

    func start() {
        var tasks = [
            repeating(every: Self.pendingWorkInterval) { await $0.runPendingWork() },
            repeating(every: Self.auditInterval) { await $0.audit() },
            repeating(every: .seconds(1)) { $0.chunkService.sampleLoad() },
            repeating(every: .seconds(1)) { await $0.repair() },
            repeating(every: .seconds(60)) { await $0.scrub() },
        ]
        if let bucketCleaner {
            tasks += [
                Task { try? await bucketCleaner.runCleanups() },
                Task { try? await bucketCleaner.runSweeps() },
            ]
        }
        if let owner = files.owner {
            tasks.append(Task { try? await owner.run() })
        } else {
            tasks.append(Task { [files] in try? await files.identity.runWithoutBucket() })
        }
        if files.takesUploads { tasks.append(Task { [files] in try? await files.agreement.run() }) }
        own.withLockedValue { $0.tasks = tasks }
        ports.onCopyFiles { [mover] in mover.start($0) }
        Task { try? await chunkService.onDisk { [store = chunkService.store] in store.removeOrphans() } }
    }

    func warnings(_ running: RunningNode) -> [ClusterWarning] {
        if let problem = files.identity.problem { return [problem] }
        guard files.owner?.ownership == .displaced else { return [] }
        return [
            ClusterWarning(
                .bucket, subject: "owner",
                summary: "another copy of this cluster owns the bucket, so deleted files stay in it",
                advice: "If this one is production, stop the other one and run 'martlet media take-over'.")
        ]
    }

    func stop() {
        for task in own.withLockedValue({ $0.tasks }) { task.cancel() }
        mover.stop()
        chunkService.stop()
    }

    private func repeating(
        every pause: Duration, _ work: @escaping @Sendable (MediaMaintenance) async -> Void
    ) -> Task<Void, Never> {
        Task {
            while (try? await Task.sleep(for: pause)) != nil {
                if state.acceptsOperations, !state.metadata.isRestoring { await work(self) }
            }
        }
    }

    private func send(to place: MediaTarget, _ request: FileRequest) async -> OperationResponse {
        await clusterAccess.perform(.media(place, request))
    }

    /// Finds the partitions that have never had files. Skipping them saves thousands of leader queries.
    private func partitionsWithoutFiles(among partitions: [PartitionID]) async -> Set<PartitionID> {
        var found: Set<PartitionID> = []
        for start in stride(from: 0, to: partitions.count, by: Self.checksPerTurn) where !Task.isCancelled {
            let asked = partitions[start...].prefix(Self.checksPerTurn).map { RaftGroupID($0) }
            for shard in ports.shards {
                let some = await withCheckedContinuation { continuation in
                    shard.post(.withoutFiles(asked) { continuation.resume(returning: $0) })
                }
                found.formUnion(some.compactMap(\.partition))
            }
            try? await Task.sleep(for: Self.checkPause)
        }
        return found
    }

    // MARK: Claims and releases

    private func runPendingWork() async {
        let applied = await ports.appliedIndexes()
        let now = monotonicMicroseconds()
        let led = ports.ownLeaderships().compactMap(\.group.partition)
        let due = own.withLockedValue { own in
            led.filter { !own.withoutPendingWork.contains($0, at: applied[RaftGroupID($0)], now: now) }
        }
        let empty = await partitionsWithoutFiles(among: due)
        for partition in due {
            let group = RaftGroupID(partition)
            if empty.contains(partition) {
                own.withLockedValue { $0.withoutPendingWork.insert(partition, at: applied[group], now: now) }
                continue
            }
            guard let requests = try? await clusterAccess.request(.pendingMediaWork(in: partition)) else {
                continue
            }
            if requests.isEmpty {
                own.withLockedValue { $0.withoutPendingWork.insert(partition, at: applied[group], now: now) }
            }
            if requests.hasExpired { _ = await send(to: .partition(partition), .write(.expire([]))) }
            await release(requests.releases, of: partition)
            for claim in requests.claims { await settle(claim) }
        }
    }

    /// Removes the files of deleted messages from their owners' partitions.
    private func release(_ files: [MediaID], of partition: PartitionID) async {
        let count = state.partitionCount
        var released: [MediaID] = []
        for (owner, files) in Dictionary(grouping: files, by: { PartitionID.of($0, count: count) }) {
            if await send(to: .partition(owner), .write(.release(files))) == .ok { released += files }
        }
        if !released.isEmpty {
            _ = await send(to: .partition(partition), .write(.released(released.sorted())))
        }
    }

    private func settle(_ claim: PendingMediaWork.Claim) async {
        guard let isThere = try? await clusterAccess.request(.void(claim)) else { return }
        let settlement = MediaChange.settle(
            [claim.file], by: claim.owner, for: claim.message, isThere: isThere)
        _ = await send(to: .owner(claim.owner), .write(settlement))
    }

    // MARK: Auditing replicas

    private func audit() async {
        let replicas = state.metadata.replicas(on: node)
        let held = Set(replicas.compactMap(\.group.partition))
        let applied = await ports.appliedIndexes()
        let now = monotonicMicroseconds()
        let here =
            (try? await chunkService.onDisk { [store = chunkService.store] in store.partitions() }) ?? []
        // Learners are skipped, because the leader copies the files to them during the move.
        let voting = replicas.filter(\.isVoter).compactMap(\.group.partition)
        ports.files.keep(only: Set(voting))
        for partition in Set(voting).subtracting(here) {
            // The partition's directory is missing, so audit all of its files.
            ports.files.update(partition) { if !$0.bytes.isEmpty { $0.markAllDirty() } }
        }
        let audited = own.withLockedValue { $0.audited }
        let due = voting.filter { partition in
            ports.files.update(partition) { $0.hasWork } == true
                || !audited.contains(partition, at: applied[RaftGroupID(partition)], now: now)
        }
        // Partitions with chunks on this disk are always audited: only the leader knows which may be deleted.
        let empty = await partitionsWithoutFiles(among: due).subtracting(here)
        for partition in due where !Task.isCancelled {
            if !empty.contains(partition) { await audit(partition) }
            own.withLockedValue {
                $0.audited.insert(partition, at: applied[RaftGroupID(partition)], now: now)
            }
        }
        for partition in here where !held.contains(partition) {
            await removeFiles(ofMovedPartition: partition)
        }
        metrics.mediaMissing.set(own.withLockedValue { $0.missing.count })
        metrics.mediaBytes.replace(ports.files.bytes.mapValues { UInt64(clamping: $0) })
    }

    /// Compares local chunks with the leader's records: all files at first, then only the changed ones.
    private func audit(_ partition: PartitionID) async {
        await updateLedger(of: partition)
        let doubts = ports.files.update(partition) { $0.takeDirtyFiles() }
        var missing: [ChunkLocation] = []
        switch doubts {
        case nil: return
        case .all?:
            guard let places = await compareAll(of: partition) else {
                ports.files.update(partition) { $0.markAllDirty() }
                return
            }
            missing = places
        case .files(let files)?: missing = await compare(Array(files), of: partition)
        }
        // Keep files with missing chunks marked dirty, so that the next audit checks them again.
        ports.files.update(partition) { ledger in for place in missing { ledger.markDirty(place.media) } }
        own.withLockedValue { own in
            own.missing.removeAll { $0.partition == partition }
            own.missing += missing.prefix(max(0, Self.missingMax - own.missing.count))
        }
    }

    /// Updates the partition's file ledger from the local replica: its media revision and any uncounted
    /// files.
    private func updateLedger(of partition: PartitionID) async {
        let (group, ledgers) = (RaftGroupID(partition), ports.files)
        // Start after the highest possible ID, so that the first page has only the revision.
        var after: MediaID? = MediaID(high: .max, low: .max)
        while !Task.isCancelled {
            await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
                ports.shard(of: group).post(
                    .inventory(group, after: after) { [after] page in
                        ledgers.count(page, after: after, of: partition)
                        continuation.resume()
                    })
            }
            guard ledgers.update(partition, { $0.isCounted }) == false else { return }
            after = ledgers.update(partition) { $0.countedThrough } ?? nil
        }
    }

    /// Returns the missing chunks, or `nil` if the leader or the disk did not respond.
    private func compareAll(of partition: PartitionID) async -> [ChunkLocation]? {
        let store = chunkService.store
        // The disk must be listed before the leader is queried; see `ReplicaAudit`.
        guard let files = try? await chunkService.onDisk({ store.listFiles(in: partition) }) else {
            return nil
        }
        var audit = ReplicaAudit(files: files)
        var missing: [ChunkLocation] = []
        while true {
            let holds = store.holdCount
            guard let page = try? await clusterAccess.request(.inventory(of: partition, after: audit.after)),
                let places = await compare(page, of: partition, holds: holds, in: &audit)
            else { return nil }
            missing += places
            if !page.hasMore { return missing }
        }
    }

    /// Returns the missing chunks. After a failed lookup, the remaining files stay marked for the next audit.
    private func compare(_ files: [MediaID], of partition: PartitionID) async -> [ChunkLocation] {
        var missing: [ChunkLocation] = []
        for start in stride(from: 0, to: files.count, by: Self.lookupsInFlightMax) {
            let responses = await withTaskGroup(of: [ChunkLocation]?.self) { group in
                for file in files[start...].prefix(Self.lookupsInFlightMax) {
                    group.addTask { await self.compare(file, of: partition) }
                }
                return await group.reduce(into: [[ChunkLocation]?]()) { $0.append($1) }
            }
            missing += responses.flatMap { $0 ?? [] }
            guard responses.contains(nil) else { continue }
            ports.files.update(partition) { ledger in for file in files[start...] { ledger.markDirty(file) } }
            break
        }
        return missing
    }

    private func compare(_ file: MediaID, of partition: PartitionID) async -> [ChunkLocation]? {
        let holds = chunkService.store.holdCount
        let response = await send(
            to: .partition(partition), .read(.find(file, chunk: 0, limit: Int(Int32.max))))
        guard let page = MediaInventory(found: response) else { return nil }
        var audit = ReplicaAudit(files: [file])
        return await compare(page, of: partition, holds: holds, in: &audit)
    }

    /// Deletes the local chunks that the inventory page does not list, and returns the missing ones.
    ///
    /// - Parameter holds: `ChunkStore.holdCount` before the leader was queried.
    private func compare(
        _ page: MediaInventory, of partition: PartitionID, holds: UInt64, in audit: inout ReplicaAudit
    ) async -> [ChunkLocation]? {
        let result = try? await chunkService.onDisk {
            [store = chunkService.store, ledgers = ports.files, before = audit] in
            var audit = before
            var missing: [ChunkLocation] = []
            for order in audit.compare(page, chunks: { store.chunks(of: $0, in: partition) }) {
                switch order {
                case .fetch(let media, let chunk):
                    missing.append(ChunkLocation(partition: partition, media: media, chunk: chunk))
                case .release(let media):
                    let isReleased = store.release(media, in: partition, unlessHeldSince: holds)
                    if !isReleased { ledgers.update(partition) { $0.markDirty(media) } }
                case .trim(let media, let chunk): store.release(chunk, of: media, in: partition)
                }
            }
            return (audit, missing)
        }
        guard let (next, missing) = result else { return nil }
        audit = next
        metrics.mediaCompared.add(page.items.count)
        return missing
    }

    /// Deletes the files of a partition that has moved away, each only once all its replicas have it.
    private func removeFiles(ofMovedPartition partition: PartitionID) async {
        guard let replicas = state.metadata.assignment(of: partition)?.nodesAfterMove, !replicas.isEmpty
        else {
            return
        }
        let store = chunkService.store
        guard let files = try? await chunkService.onDisk({ store.files(in: partition) }) else { return }
        var audit = ReplicaAudit(files: files)
        var here = Set(files)
        while true {
            guard let page = try? await clusterAccess.request(.inventory(of: partition, after: audit.after))
            else { return }
            for case .release(let media) in audit.compare(page, chunks: { _ in [] }) {
                here.remove(media)
                _ = try? await chunkService.onDisk { store.release(media, in: partition) }
            }
            for item in page.items where here.contains(item.id) {
                guard await isHeld(item, in: partition, by: replicas) else { continue }
                _ = try? await chunkService.onDisk { store.release(item.id, in: partition) }
            }
            if !page.hasMore { break }
        }
        _ = try? await chunkService.onDisk { store.removeIfEmpty(partition) }
    }

    private func isHeld(
        _ item: MediaInventory.Item, in partition: PartitionID, by replicas: [NodeID]
    ) async -> Bool {
        for chunk in item.chunks {
            let place = ChunkLocation(partition: partition, media: item.id, chunk: chunk)
            guard await chunkService.isHeld(place, by: replicas) else { return false }
            await throttle(bytes: chunk.size)
        }
        return item.isComplete
    }

    /// Fetches the missing chunks, throttled to the rate of partition moves.
    private func repair() async {
        while !Task.isCancelled, own.withLockedValue({ !$0.missing.isEmpty }), await chunkService.hasRoom(),
            let place = own.withLockedValue({ $0.missing.popLast() })
        {
            if await !chunkService.repair(place) {
                await files.missing.fetchFailed(place.chunk, of: place.media)
            }
            metrics.mediaMissing.set(own.withLockedValue { $0.missing.count })
            await throttle(bytes: place.chunk.size)
        }
    }

    private func throttle(bytes: Int) async {
        try? await Task.sleep(for: .seconds(Double(bytes) / bytesPerSecond))
    }

    // MARK: Scrubbing

    /// Verifies all chunks once a month. A damaged chunk then counts as missing, and is repaired.
    private func scrub() async {
        let store = chunkService.store
        let files =
            (try? await chunkService.onDisk {
                store.partitions().flatMap { partition in store.files(in: partition).map { (partition, $0) } }
            }) ?? []
        guard !files.isEmpty else { return }
        let pause = Duration.seconds(Self.scrubSeconds / Double(files.count))
        for (partition, media) in files {
            guard (try? await Task.sleep(for: pause)) != nil else { return }
            let isIntact = try? await chunkService.onDisk {
                store.chunks(of: media, in: partition).allSatisfy {
                    store.scrub($0, of: media, in: partition)
                }
            }
            if isIntact == false { ports.files.update(partition) { $0.markDirty(media) } }
        }
        // The scrub cannot see files that have vanished from the disk, so a full audit follows.
        for partition in Set(files.map(\.0)) { ports.files.update(partition) { $0.markAllDirty() } }
    }
}

extension NodePorts {
    func appliedIndexes() async -> [RaftGroupID: LogIndex] {
        var indices: [RaftGroupID: LogIndex] = [:]
        for shard in shards {
            let some = await withCheckedContinuation { continuation in
                shard.post(.applied { continuation.resume(returning: $0) })
            }
            indices.merge(some) { $1 }
        }
        return indices
    }
}
