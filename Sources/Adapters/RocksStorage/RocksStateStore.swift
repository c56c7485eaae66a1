import CRocksDB
import Glibc
import Storage
import Synchronization
import Vocabulary

/// The state store on RocksDB. It uses one column family and disables RocksDB's own log. So a crash leaves a
/// prefix of the written batches, and the applied index always matches the data (rule R1).
///
/// A batch combines several writes to a generation: see `RowWriteBuffer`.
package final class RocksStateStore: StateStore, @unchecked Sendable {
    package struct Settings: Sendable {
        private static let processorCount = max(2, sysconf(Int32(_SC_NPROCESSORS_ONLN)))

        package var blockCacheBytes = 64 << 20
        /// The size of a memtable; up to three exist at a time.
        package var writeBufferBytes = 32 << 20
        /// The limit of one generation's `RowWriteBuffer`. Writing a larger one would delay the event loop.
        package var recentBytesEach = 512 << 10
        /// The size limit of all row buffers together. Above it, each nonempty buffer is limited to an equal
        /// share.
        package var recentBytesMax = 4 << 20
        /// The first key bytes of tables whose rows are removed roughly in key order. See `TableFloors`.
        package var queues: [UInt8] = []
        /// By default, erasures are not marked, and the store cannot be purged.
        package var erasures: ErasureRules?
        /// The rate limit for flushes and compactions: several times the rate that the cores can produce.
        package var writeBytesPerSecond = Int64(16 << 20) * Int64(Self.processorCount)
        /// The size range of a received snapshot's table files; a smaller snapshot gets none. The upper bound
        /// limits memory, because an unfinished file keeps its index and filter there.
        package var tableBytes = 4 << 20...512 << 20
        /// The size of the tables that a snapshot is sent in. Each transfer takes this much space on the sender's disk.
        package var sentTableBytes = 128 << 20
        /// Bytes that are free on the disk of a path; `nil` if unknown.
        package var freeBytes: @Sendable (String) -> UInt64? = DiskSpace.free
        /// The current time, in seconds since 1970.
        package var seconds: @Sendable () -> UInt64 = { UInt64(clamping: time(nil)) }
        /// Called when a read or a removal fails; must not return.
        package var onFatal: @Sendable (StorageFailure) -> Never = { failure in
            endProcess("the state store failed: \(failure)")
        }

        package init() {}
        package init(onFatal: @escaping @Sendable (StorageFailure) -> Never) { self.onFatal = onFatal }
    }

    /// `nil` only while the database is being reopened.
    let opened: Mutex<RocksDatabase?>
    package let counts = StoreCounts()
    let marks = Mutex(ErasureMarks())
    let path: String
    let settings: Settings
    let onFatal: @Sendable (StorageFailure) -> Never
    private let latest = RocksReadOptions()
    private let persisted = RocksReadOptions(isPersistedOnly: true)
    private let cached = RocksReadOptions(isCachedOnly: true)
    let writeOptions: OpaquePointer
    private let recent = Mutex<[StateKeys: RowWriteBuffer]>([:])
    private let recentBytes = Atomic(0)
    /// The number of generations with buffered rows. Most generations are idle.
    private let recentCount = Atomic(0)

    /// Opens the store in a directory, and creates that if it is missing.
    ///
    /// The store closes when it, its views and its snapshots have all been released.
    package init(path: String, settings: Settings = Settings()) throws(StorageFailure) {
        // RocksDB would create the directory, but reading the free space needs it earlier.
        mkdir(path, 0o750)
        RocksGenerationWriter.removeLeftovers(in: path)
        let merging = MergeStyle.atStart(state: DiskSpace.usedBytes(in: path), free: settings.freeBytes(path))
        opened = Mutex(try RocksDatabase(path: path, merging: merging, settings: settings))
        self.path = path
        self.settings = settings
        onFatal = settings.onFatal
        writeOptions = rocksdb_writeoptions_create()
        rocksdb_writeoptions_disable_WAL(writeOptions, 1)
        if settings.erasures != nil { try loadMarks() }
    }

    deinit {
        // A failed write-back is harmless, because replaying the Raft log recreates these rows.
        try? writeBack()
        rocksdb_writeoptions_destroy(writeOptions)
    }

    package func view(group: RaftGroupID, generation: UInt32) -> RocksStateView {
        view(group: group, generation: generation, tally: nil)
    }

    package func view(group: RaftGroupID, generation: UInt32, tally: ReadTally?) -> RocksStateView {
        let keys = StateKeys(group: group, generation: generation)
        return RocksStateView(store: self, keys: keys, recent: rowBuffer(keys), tally: tally)
    }

    package func write(
        _ changes: StateChanges, group: RaftGroupID, generation: UInt32, applied: LogIndex
    ) throws(StorageFailure) {
        let keys = StateKeys(group: group, generation: generation)
        try rowBuffer(keys).content.withLock { content throws(StorageFailure) in
            if content.mark == nil { recentCount.add(1, ordering: .relaxed) }
            let share = settings.recentBytesMax / max(1, recentCount.load(ordering: .relaxed))
            let before = content.bytes
            let changed = content.add(changes, mark: StateMark(index: applied, digest: changes.digest))
            counts.writes.add(changed, ordering: .relaxed)
            let all = recentBytes.add(content.bytes - before, ordering: .relaxed).newValue
            if content.bytes > settings.recentBytesEach
                || all > settings.recentBytesMax && content.bytes > share
            {
                try writeBack(&content, of: keys, isBusy: true)
            }
        }
    }

    package func applied(group: RaftGroupID, generation: UInt32) -> LogIndex {
        mark(StateKeys(group: group, generation: generation)).index
    }

    package func digest(group: RaftGroupID, generation: UInt32) -> StateDigest {
        mark(StateKeys(group: group, generation: generation)).digest
    }

    package func persistedApplied(group: RaftGroupID, generation: UInt32) -> LogIndex {
        storedMark(StateKeys(group: group, generation: generation), options: persisted).index
    }

    package func flush() throws(StorageFailure) {
        try writeBack()
        try database.flush()
    }

    package func snapshot(group: RaftGroupID, generation: UInt32) -> RocksSnapshot {
        let keys = StateKeys(group: group, generation: generation)
        orExit { () throws(StorageFailure) in try writeBack(keys) }
        return RocksSnapshot(store: self, keys: keys)
    }

    package func ingest(_ pairs: [StatePair], group: RaftGroupID, generation: UInt32) throws(StorageFailure) {
        let keys = StateKeys(group: group, generation: generation)
        try writeBack(keys)
        let batch = RocksBatch()
        for pair in pairs { batch.put(keys.prefix + pair.key, pair.value) }
        try batch.commit(to: database, options: writeOptions)
        existingRows(keys)?.content.withLock { $0.floors.forget() }
    }

    package func removeGeneration(group: RaftGroupID, generation: UInt32) {
        let keys = StateKeys(group: group, generation: generation)
        let batch = RocksBatch()
        precondition(!keys.end.isEmpty, "the last group and generation are not in use")
        batch.deleteRange(from: keys.prefix, to: keys.end)
        // Also deletes the first key on its own, because a purge can split a table file only at a point key.
        keys.prefix.withChars { batch.delete($0, $1) }
        keys.floorsRow.withChars { batch.delete($0, $1) }
        removeJournal(of: keys, in: batch)
        recent.withLock { $0.removeValue(forKey: keys) }?.content.withLock { clearBuffer(&$0) }
        orExit { () throws(StorageFailure) in try commitRemoval(batch, of: group) }
    }

    package func generations() -> [(group: RaftGroupID, generation: UInt32)] {
        orExit { () throws(StorageFailure) in
            try writeBack()
            return try storedGenerations()
        }
    }

    /// An integer property of RocksDB, such as `rocksdb.estimate-live-data-size`; `nil` if unknown.
    package func property(_ name: String) -> UInt64? {
        var value: UInt64 = 0
        return database.use { rocksdb_property_int($0, name, &value) } == 0 ? value : nil
    }

    /// The size of the active memtable.
    package var unflushedBytes: UInt64 { property("rocksdb.cur-size-active-mem-table") ?? 0 }

    /// The memory of the row buffers, the memtables, the block cache and the table readers.
    package var memoryBytes: UInt64 {
        [
            "rocksdb.cur-size-all-mem-tables", "rocksdb.block-cache-usage",
            "rocksdb.estimate-table-readers-mem",
        ]
        .reduce(UInt64(recentBytes.load(ordering: .relaxed))) { $0 + (property($1) ?? 0) }
    }

    /// Returns the whole process's free memory to the system.
    ///
    /// Flushes and compactions leave large holes in the heap, which glibc keeps: after some minutes of load,
    /// they are most of a node's memory. jemalloc needs no such call.
    package static func releaseFreeMemory() { malloc_trim(0) }

    package func close() throws(StorageFailure) { try flush() }

    /// Reads a row from the database, bypassing the row buffer.
    func storedValue(of key: [UInt8], in keys: StateKeys) -> [UInt8]? {
        storedValue(of: key, in: keys, options: latest)
    }

    func storedValue(of key: [UInt8], in keys: StateKeys, options: borrowing RocksReadOptions) -> [UInt8]? {
        do { return try lookUp(key, in: keys, options: options) } catch { onFatal(error) }
    }

    /// Like `storedValue`, but fails with `isIncomplete` instead of reading a file.
    func cachedValue(of key: [UInt8], in keys: StateKeys) throws(StorageFailure) -> [UInt8]? {
        try lookUp(key, in: keys, options: cached)
    }

    private func lookUp(
        _ key: [UInt8], in keys: StateKeys, options: borrowing RocksReadOptions
    ) throws(StorageFailure) -> [UInt8]? {
        counts.databaseGets.add(1, ordering: .relaxed)
        return try database.use { (database) throws(StorageFailure) -> [UInt8]? in
            var text: UnsafeMutablePointer<CChar>?
            let pinned = key.withUnsafeBytes { key in
                keys.withStoredKey(key) { rocksdb_get_pinned(database, options.handle, $0, $1, &text) }
            }
            if let text {
                defer { rocksdb_free(text) }
                throw StorageFailure(operation: keys.reading, reason: String(cString: text))
            }
            guard let pinned else { return nil }
            defer { rocksdb_pinnableslice_destroy(pinned) }
            var length = 0
            let bytes = rocksdb_pinnableslice_value(pinned, &length)
            return [UInt8](UnsafeRawBufferPointer(start: bytes, count: length))
        }
    }

    private func mark(_ keys: StateKeys) -> StateMark {
        existingRows(keys)?.content.withLock(\.mark) ?? storedMark(keys, options: latest)
    }

    private func storedMark(_ keys: StateKeys, options: borrowing RocksReadOptions) -> StateMark {
        AppliedIndex.decode(storedValue(of: AppliedIndex.key, in: keys, options: options) ?? [])
    }

    /// Ends the process if `body` throws. For failures that no caller could recover from.
    func orExit<R>(_ body: () throws(StorageFailure) -> R) -> R {
        do { return try body() } catch { onFatal(error) }
    }
}

// MARK: Row buffers

extension RocksStateStore {
    func rowBuffer(_ keys: StateKeys) -> RowWriteBuffer {
        recent.withLock { rowBuffer(keys, in: &$0) }
    }

    private func rowBuffer(_ keys: StateKeys, in recent: inout [StateKeys: RowWriteBuffer]) -> RowWriteBuffer
    {
        if let rows = recent[keys] { return rows }
        let rows = RowWriteBuffer(floors: storedFloors(of: keys), journal: storedJournal(of: keys))
        recent[keys] = rows
        return rows
    }

    private func existingRows(_ keys: StateKeys) -> RowWriteBuffer? { recent.withLock { $0[keys] } }

    func writeBack(_ keys: StateKeys) throws(StorageFailure) {
        guard let rows = existingRows(keys) else { return }
        try rows.content.withLock { content throws(StorageFailure) in try writeBack(&content, of: keys) }
    }

    private func writeBack() throws(StorageFailure) {
        for keys in recent.withLock({ Array($0.keys) }) { try writeBack(keys) }
    }

    /// Readers check the buffer first, so it keeps the rows until the database has them.
    ///
    /// - Parameter isBusy: keeps the buffer's capacity, because as many rows will follow soon.
    func writeBack(
        _ content: inout RowWriteBuffer.Content, of keys: StateKeys, isBusy: Bool = false
    ) throws(StorageFailure) {
        guard let mark = content.mark else { return content.removeAll(keepingCapacity: isBusy) }
        try markErasures(in: content.rows, of: keys)
        let batch = RocksBatch()
        var removed: [UInt8] = []
        // Memtable inserts are faster in key order.
        content.rows.inOrder { key, value in
            if value == nil, settings.queues.contains(key[0]) { removed.append(key[0]) }
            keys.withStoredKey(key) { key, count in
                if let value { batch.put(key, count, value) } else { batch.delete(key, count) }
            }
        }
        batch.put(keys.prefix, AppliedIndex.encode(mark))
        put(content.floors, of: keys, at: mark, into: batch)
        journal(&content, of: keys, in: batch)
        counts.databasePuts.add(batch.count, ordering: .relaxed)
        try batch.commit(to: database, options: writeOptions)
        clearBuffer(&content, keepingCapacity: isBusy)
        guard try raise(&content.floors, of: keys, removed: removed) else { return }
        let raised = RocksBatch()
        put(content.floors, of: keys, at: mark, into: raised)
        counts.databasePuts.add(raised.count, ordering: .relaxed)
        try raised.commit(to: database, options: writeOptions)
    }

    private func clearBuffer(
        _ content: inout RowWriteBuffer.Content, keepingCapacity keepingRoom: Bool = false
    ) {
        recentBytes.subtract(content.bytes, ordering: .relaxed)
        if content.mark != nil { recentCount.subtract(1, ordering: .relaxed) }
        content.removeAll(keepingCapacity: keepingRoom)
    }
}
