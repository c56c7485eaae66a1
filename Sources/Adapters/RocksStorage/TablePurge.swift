import Glibc
import Storage
import Vocabulary

/// Rewrites the tables that may hold erased data, a slice at a time. Blocks its thread, for hours in a large store.
///
/// An interrupted purge keeps its progress: each mark is cleared as soon as its slices are done.
package struct TablePurge {
    package enum Progress: Hashable, Sendable {
        /// A backup or a replica move still has a snapshot open, which keeps erased rows alive.
        case waitingForReaders
        case rewriting(done: Int, of: Int)
    }

    package enum Failure: Error, Hashable {
        /// The next step needs more free space than the disk has.
        case noRoom(needed: UInt64, free: UInt64)
        case storage(String)
        case cancelled
    }

    private static let pauseMicroseconds: UInt32 = 20_000
    /// A large store gets larger slices, so that it has about this many tables at most.
    private static let slicesMax: UInt64 = 2_000

    /// How much of the last level one step rewrites.
    package var sliceBytes: UInt64 = 64 << 20
    /// An `ErasureRules.copies` table gets its own file after this many bytes, so later purges do less.
    package var isolationBytes: UInt64 = 4 << 20
    /// Given the free bytes, returns how many must stay free.
    package var reserve: (UInt64) -> UInt64 = { _ in 0 }
    package var isCancelled: () -> Bool = { false }
    package var onProgress: (Progress) -> Void = { _ in }
    private let store: RocksStateStore

    package init(store: RocksStateStore) { self.store = store }

    /// Returns when no file of the store holds data that was erased before the call.
    ///
    /// - Returns: the bytes of the tables that were rewritten.
    @discardableResult
    package func run() throws(Failure) -> UInt64 {
        guard let rules = store.settings.erasures else { preconditionFailure("the store marks no erasures") }
        let marks = store.orExit { () throws(StorageFailure) in
            try store.flush()
            let marks = try store.takeMarks()
            try store.flush()
            return marks
        }
        var rewritten: UInt64 = 0
        if !marks.isEmpty {
            try waitForSnapshots()
            rewritten = try purge(marks, rules)
            try renewManifest()
        }
        try waitForReplacedTables()
        return rewritten
    }

    private func purge(_ marks: Set<ErasureMark>, _ rules: ErasureRules) throws(Failure) -> UInt64 {
        onProgress(.rewriting(done: 0, of: 0))
        let sliceBytes = max(sliceBytes, store.database.layout.bytes / Self.slicesMax)
        var rewritten = try compact(cuts: [], tableBytes: 0...sliceBytes) { $0.draining }
        let slices = store.database.layout.slices(
            covering: marks.map { $0.keys(rules) }, bytesMax: sliceBytes)
        let copies = copies(in: Set(marks.map(\.group.raw)), rules)
        var left = marks.sorted { $0.keys(rules).upper.lexicographicallyPrecedes($1.keys(rules).upper) }[...]
        for (done, slice) in slices.enumerated() {
            onProgress(.rewriting(done: done, of: slices.count))
            for level in 1..<TableLayout.lastLevel {
                rewritten += try compact(cuts: slices, tableBytes: 0...sliceBytes) {
                    $0.cutting(level: level, at: slice)
                }
            }
            // Tables may reach twice the slice size, or a slice that has grown would end in a tiny table.
            rewritten += try compact(cuts: copies, tableBytes: isolationBytes...2 * sliceBytes) {
                $0.merging(slice)
            }
            while let mark = left.first, !slice.upper.lexicographicallyPrecedes(mark.keys(rules).upper) {
                store.orExit { () throws(StorageFailure) in try store.clear(left.removeFirst()) }
            }
        }
        return rewritten
    }

    /// The key ranges of these groups' `ErasureRules.copies` tables, ascending.
    private func copies(in groups: Set<UInt32>, _ rules: ErasureRules) -> [KeySpan] {
        store.generations().filter { groups.contains($0.group.raw) }
            .map { ErasureMark(group: $0.group, copiesOf: $0.generation).keys(rules) }
    }

    /// Runs a planned compaction, replanning if a background compaction interferes. Returns the bytes
    /// rewritten.
    private func compact(
        cuts: [KeySpan], tableBytes: ClosedRange<UInt64>, plan: (TableLayout) -> TableLayout.Rewrite?
    ) throws(Failure) -> UInt64 {
        while let rewrite = plan(store.database.layout) {
            if isCancelled() { throw .cancelled }
            // Checks the space first, because RocksDB refuses all writes after one has failed.
            guard let free = store.settings.freeBytes(store.path) else {
                throw .storage("cannot read the free space of \(store.path)")
            }
            let needed = rewrite.bytes + rewrite.bytes / 8 + reserve(free)
            guard free >= needed else { throw .noRoom(needed: needed, free: free) }
            do {
                if try store.database.compact(rewrite, cuts: cuts, tableBytes: tableBytes) {
                    return rewrite.bytes
                }
            } catch {
                if error.isCorruption { store.onFatal(error) }
                throw .storage(error.description)
            }
            usleep(5 * Self.pauseMicroseconds)
        }
        return 0
    }

    /// A merge keeps every version that an open snapshot can read.
    private func waitForSnapshots() throws(Failure) {
        let sequence = store.database.sequence
        try wait {
            store.property("rocksdb.num-snapshots") == 0
                || store.property("rocksdb.oldest-snapshot-sequence") ?? 0 >= sequence
        }
    }

    /// Replaces the manifest, which names the first and last key of each table that was just removed.
    private func renewManifest() throws(Failure) {
        let old = Set(try names().filter { $0.hasPrefix("MANIFEST-") })
        store.orExit { () throws(StorageFailure) in
            try store.noteMarksAreComplete()
            try store.flush()
        }
        try wait { () throws(Failure) in old.isDisjoint(with: try names()) }
    }

    /// A replaced table stays on the disk while an iterator uses it.
    private func waitForReplacedTables() throws(Failure) {
        var unused = try tablesOnDisk()
        try wait { () throws(Failure) in
            unused.subtract(store.database.layout.tables.map(\.number))
            unused.formIntersection(try tablesOnDisk())
            return unused.isEmpty
        }
    }

    private func tablesOnDisk() throws(Failure) -> Set<UInt64> {
        Set(try names().compactMap(RocksDatabase.tableNumber))
    }

    private func names() throws(Failure) -> [String] {
        guard let names = FileSystem.listing(of: store.path) else {
            throw .storage("cannot list \(store.path)")
        }
        return names
    }

    private func wait(until isDone: () throws(Failure) -> Bool) throws(Failure) {
        var pause = Self.pauseMicroseconds
        while try !isDone() {
            if isCancelled() { throw .cancelled }
            if pause > 10 * Self.pauseMicroseconds { onProgress(.waitingForReaders) }
            usleep(pause)
            pause = min(2 * pause, 500_000)
        }
    }
}
