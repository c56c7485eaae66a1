import Chat
import Foundation
import Logging
import NIOCore
import Observability
import PeerTransport
import RocksStorage
import SearchIndex
import Vocabulary

/// Keeps the search index of this node's replicas up to date, on a thread of its own.
///
/// Searches read whatever is not indexed yet from the state, so the indexer can work in batches and give way under load.
/// After any failure it deletes the index and starts again.
final class SearchIndexer: Sendable {
    /// What is left to do for one open index.
    private struct Progress {
        var pending: Set<ConversationID> = []
        /// The generations that were compared with the index; `nil` before the first comparison.
        var compared: [PartitionID: UInt32]?
        var nextCollection = ContinuousClock.now
        var nextRebuild = ContinuousClock.now
    }

    private static let interval = Duration.seconds(1)
    /// After a crash, the state is behind the index until the log has been applied again.
    private static let startDelay = Duration.seconds(3)
    /// Steps are small, so the indexer soon notices when it competes with the event loops.
    private static let (conversationsPerStep, messagesPerStep) = (16, 256)

    let folder: IndexFolder
    private let ports: NodePorts
    private let shards: [ShardActor]
    private let store: RocksStateStore
    private let metrics: NodeMetrics
    private let logger: Logger
    private let isDiskLow: @Sendable () -> Bool
    private let (stopping, stopped) = (DispatchGroup(), DispatchGroup())

    init(
        folder: IndexFolder, ports: NodePorts, shards: [ShardActor], store: RocksStateStore,
        metrics: NodeMetrics,
        logger: Logger, isDiskLow: @escaping @Sendable () -> Bool
    ) {
        self.folder = folder
        self.ports = ports
        self.shards = shards
        self.store = store
        self.metrics = metrics
        self.logger = logger
        self.isDiskLow = isDiskLow
    }

    func start() {
        stopping.enter()
        stopped.enter()
        let thread = Thread { [self] in
            run()
            stopped.leave()
        }
        thread.name = "search-index"
        thread.start()
    }

    /// Waits for the current step, but not for the rebuild of a large volume: an interrupted transaction is rolled back.
    func stop() async {
        stopping.leave()
        await withCheckedContinuation { continuation in
            DispatchQueue.global().async { [stopped] in
                _ = stopped.wait(timeout: .now() + 5)
                continuation.resume()
            }
        }
    }

    private func run() {
        var backoff = Duration.seconds(1)
        guard sleep(Self.startDelay) else { return }
        repeat {
            let start = ContinuousClock.now
            do {
                return try follow()
            } catch {
                logger.warning("rebuilding the search index", metadata: ["error": "\(error)"])
                folder.delete()
            }
            backoff =
                ContinuousClock.now - start > .seconds(60) ? .seconds(1) : min(backoff * 2, .seconds(300))
        } while sleep(backoff)
    }

    /// Returns when the node stops.
    private func follow() throws(IndexFailure) {
        let writer = try folder.open(stamp: "\(ports.transport.identity.cluster) \(ports.node)")
        defer { folder.close() }
        try writer.verify()
        var progress = Progress()
        var pause = Duration.zero
        while sleep(pause) {
            try folder.checkReads()
            if writer.hasMoved { throw IndexFailure("its file was deleted or replaced") }
            pause = try step(writer, &progress)
        }
    }

    /// Returns how long to pause.
    private func step(_ writer: IndexWriter, _ progress: inout Progress) throws(IndexFailure) -> Duration {
        let partitionCount = ports.partitionCount
        let isCollecting = ContinuousClock.now >= progress.nextCollection
        // Before the replicas are listed, so that the list includes those of these conversations.
        let written = isCollecting ? ports.written.take() : []
        progress.pending.formUnion(written)
        guard partitionCount > 0,
            let replicas = HostedReplicas(shards: shards, store: store, partitionCount: partitionCount)
        else { return Self.interval }
        if isCollecting { progress.nextCollection = .now + Self.interval }
        try addMovedPartitions(replicas, writer, &progress)
        let work = CPUWork()
        let hasRoom = !isDiskLow()
        if hasRoom {
            let batch = Array(progress.pending.prefix(Self.conversationsPerStep))
            progress.pending.subtract(batch)
            if !batch.isEmpty {
                progress.pending.formUnion(
                    try writer.update(batch, from: replicas, messagesMax: Self.messagesPerStep))
            }
        } else if !written.isEmpty {
            // New messages wait, but deleted text must still go.
            _ = try writer.update(Array(written), from: replicas, messagesMax: 0)
        }
        let pause = work.pauseIfContended
        if isCollecting { try removeStaleText(replicas, writer, &progress) }
        metrics.searchBacklog.set(progress.pending.count)
        return progress.pending.isEmpty || !hasRoom ? max(pause, Self.interval) : pause
    }

    /// Queues the conversations of partitions that are new here, were replaced by a snapshot, or have left.
    private func addMovedPartitions(
        _ replicas: HostedReplicas, _ writer: IndexWriter, _ progress: inout Progress
    ) throws(IndexFailure) {
        let before = progress.compared
        guard before != replicas.generations else { return }
        progress.compared = replicas.generations
        func hasChanged(_ partition: PartitionID) -> Bool {
            before == nil || before?[partition] != replicas.generations[partition]
        }
        progress.pending.formUnion(
            try writer.conversations().filter { hasChanged(.of($0, count: replicas.partitionCount)) })
        for partition in replicas.generations.keys where hasChanged(partition) {
            var page = replicas.reader(of: partition)?.conversationIDs(after: nil, limit: 1_024) ?? []
            while let last = page.last {
                progress.pending.formUnion(page)
                page = replicas.reader(of: partition)?.conversationIDs(after: last, limit: 1_024) ?? []
            }
        }
    }

    /// Uses at most a tenth of one core.
    private func removeStaleText(
        _ replicas: HostedReplicas, _ writer: IndexWriter, _ progress: inout Progress
    ) throws(IndexFailure) {
        var stale = try writer.staleVolumes()[...]
        if ContinuousClock.now >= progress.nextRebuild {
            let work = CPUWork()
            while work.cpuTime < .milliseconds(100), let volume = stale.popFirst() {
                try writer.rebuild(volume: volume, from: replicas)
            }
            progress.nextRebuild = .now + work.cpuTime * 9
        }
        try writer.truncateLog()
        metrics.searchStaleVolumes.set(stale.count)
    }

    /// False if the node is stopping.
    private func sleep(_ duration: Duration) -> Bool {
        stopping.wait(timeout: .now() + duration / .seconds(1)) == .timedOut
    }
}

/// Measures the work of the current thread.
private struct CPUWork {
    private let start = (wall: ContinuousClock.now, cpu: threadCPUMicroseconds())

    var cpuTime: Duration { .microseconds(threadCPUMicroseconds() - start.cpu) }

    /// If the thread had to wait for a core or for the disk, a pause that limits it to 5% of a core. A low thread priority
    /// would not do: the thread takes locks of the state store, and event loops would wait for it.
    var pauseIfContended: Duration {
        let cpuTime = cpuTime
        return ContinuousClock.now - start.wall > cpuTime * 1.25 ? min(cpuTime * 19, .seconds(5)) : .zero
    }
}
