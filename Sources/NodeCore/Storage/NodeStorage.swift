import Chat
import NIOCore
import NIOPosix
import NodeConfig
import Observability
import PeerProtocol
import RocksStorage
import Storage
import Vocabulary

/// The log and the state of one node, read from its disk and checked against each other.
package struct NodeStorage {
    package let log: WriteAheadLog
    package let store: RocksStateStore
    package let recovered: [RaftGroupID: RecoveredReplica]
    /// Replicas that this node has removed. It must never create them again.
    package let tombstones: [RaftGroupID: Set<ReplicaID>]
    package let failureHandler: StorageFailureHandler
    /// Reads old messages for the shards. Its threads mostly wait for the disk.
    let prefetchPool = NIOThreadPool(numberOfThreads: min(64, 4 * System.coreCount))

    /// Opens and checks the log and the state store. If either is damaged, the directory is marked as
    /// corrupt, because the same disk may read without errors the next time.
    package init(
        _ directory: DataDirectory, identity: NodeIdentity, cluster: ClusterID, node: NodeID,
        spacingMicroseconds: UInt64, caches: CacheSizes, metrics: NodeMetrics
    ) throws {
        var options = directory.logOptions(identity)
        options.spacingMicroseconds = spacingMicroseconds
        // All nodes of a cluster write about the same amount. A different limit on each node keeps them from
        // shortening their logs at the same moment (rule H12).
        options.purgeBytes -= Int(node.raw.low % 4) * (64 << 20)
        options.idleMicroseconds = 1_000_000
        options.onBatch = { bytes, items, microseconds in
            metrics.fsync.observe(microseconds)
            metrics.walBatchBytes.observe(UInt64(bytes))
            metrics.walBatchItems.observe(UInt64(items))
            metrics.walBytesWritten.add(bytes)
        }
        failureHandler = StorageFailureHandler(directory)
        do {
            let opened = try WriteAheadLog.open(
                directory: directory.walPath, cluster: cluster, node: node, options: options)
            (log, recovered, tombstones) = (opened.log, opened.recovered, opened.tombstones)
        } catch let corruption as StorageCorruption {
            if corruption.isOfNewerBuild { throw NodeFailure.newerData("\(corruption)") }
            throw Self.condemned("\(corruption)", directory)
        }
        do {
            var settings = RocksStateStore.Settings(onFatal: failureHandler.failed)
            settings.queues = ChatMachine.queues
            settings.erasures = ErasureRules(
                routine: ChatMachine.routineTables, copies: ChatMachine.quotingTable)
            settings.blockCacheBytes = caches.cacheBytes
            store = try RocksStateStore(path: directory.storePath, settings: settings)
        } catch {
            guard error.isCorruption || error.isMissingFile else { throw error }
            throw Self.condemned("the state store is corrupt: \(error)", directory)
        }
        try checkState(directory)
        prefetchPool.start()
    }

    private static func condemned(_ reason: String, _ directory: DataDirectory) -> NodeFailure {
        directory.markCorrupt(reason)
        return .storageCorrupt(reason)
    }

    /// Checks the state against the log, and removes generations that interrupted snapshots left behind.
    private func checkState(_ directory: DataDirectory) throws {
        let generations = store.generations()
        let complaint = StorageAudit.inconsistency(
            recovered: recovered, tombstones: tombstones, generations: generations,
            applied: { store.applied(group: $0, generation: $1) })
        if let complaint { throw Self.condemned(complaint, directory) }
        let orphans = generations.filter { recovered[$0.group]?.generation != $0.generation }
        for (group, generation) in orphans { store.removeGeneration(group: group, generation: generation) }
        if !orphans.isEmpty { try store.flush() }
    }
}
