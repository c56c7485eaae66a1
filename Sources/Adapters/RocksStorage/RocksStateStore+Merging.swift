import Glibc
import Storage
import Synchronization

/// Switches the compaction style, which requires reopening the database.
extension RocksStateStore {

    /// The open database. Hold it only briefly: it cannot be replaced meanwhile.
    var database: RocksDatabase {
        opened.withLock { opened in
            guard let opened else { preconditionFailure("the database is closed") }
            return opened
        }
    }

    package var merging: MergeStyle { database.merging }

    /// Switches to leveled compaction once the state is large compared with the free disk space. Call this
    /// after a flush. Readers and writers wait once, for a small flush and until all tables are open.
    ///
    /// Does nothing while a snapshot is open; the next call tries again.
    package func adjustMergeStyle() throws(StorageFailure) {
        guard isMergeStyleOutgrown else { return }
        // Flushes the latest writes first, so that little is left to flush while others wait.
        try database.flush()
        for _ in 0..<20 {
            if try mergeByLevel() { return }
            // Retry shortly: other threads usually hold the database for only microseconds.
            usleep(1_000)
        }
    }

    private var isMergeStyleOutgrown: Bool {
        guard merging == .bySize, let free = settings.freeBytes(path) else { return false }
        let state = property("rocksdb.live-sst-files-size") ?? 0
        // Counts the space of a running compaction as free, because it is only temporary.
        let lent = max(DiskSpace.usedBytes(in: path), state) - state
        return merging.isOutgrown(state: state, free: free + min(lent, .max - free))
    }

    /// Reopens the database with leveled compaction. Returns false if the database is in use.
    private func mergeByLevel() throws(StorageFailure) -> Bool {
        try opened.withLock { opened throws(StorageFailure) in
            // Another thread may have switched the style already.
            if opened?.merging == .byLevel { return true }
            guard isKnownUniquelyReferenced(&opened) else { return false }
            try opened?.flush()
            opened = nil
            // The node cannot continue without a database.
            opened = orExit { () throws(StorageFailure) in
                try RocksDatabase(path: path, merging: .byLevel, settings: settings)
            }
            return true
        }
    }
}
