import CRocksDB
import PeerProtocol
import Storage
import Synchronization
import Vocabulary

/// One generation of a `RocksStateStore` at one moment. It holds back compaction: let go of it soon.
package final class RocksSnapshot: SnapshotSource, @unchecked Sendable {
    private enum Progress {
        case pairs
        case applied
        case ended
    }

    package var applied: LogIndex { mark.index }
    private let mark: StateMark
    private let store: RocksStateStore
    private let database: RocksDatabase
    private let snapshot: OpaquePointer
    /// Touched by whoever holds `progress`; ended before the snapshot is.
    private var iterator: RocksIterator?
    private var table: OutgoingTable?
    private let keys: StateKeys
    /// The tables that `next` leaves out.
    private let skipped: [UInt8]
    /// The entries of the key journal that are still unread.
    private let journalEntries: Mutex<Range<UInt64>>
    /// Whether `nextChangedKeys` stands in for the journaled tables.
    package let isIncremental: Bool
    private let progress = Mutex(Progress.pairs)

    init(
        store: RocksStateStore, keys: StateKeys, skipping: [UInt8] = [], journalEntries: Range<UInt64>? = nil
    ) {
        self.store = store
        self.keys = keys
        skipped = skipping
        self.journalEntries = Mutex(journalEntries ?? 0..<0)
        isIncremental = journalEntries != nil
        database = store.database
        snapshot = database.use { rocksdb_create_snapshot($0) }
        let index = store.storedValue(
            of: AppliedIndex.key, in: keys, options: RocksReadOptions(snapshot: snapshot))
        mark = AppliedIndex.decode(index ?? [])
        let iterator = RocksIterator(
            database,
            options: RocksReadOptions(
                snapshot: snapshot, isCaching: false, lower: keys.prefix + [0], upper: keys.end))
        iterator.seekToFirst()
        self.iterator = consume iterator
    }

    deinit {
        iterator = nil
        database.use { rocksdb_release_snapshot($0, snapshot) }
    }

    package func next(maxBytes: Int) -> [StatePair] {
        progress.withLock { progress in
            if case .pairs = progress {
                let pairs = nextPairs(maxBytes: maxBytes)
                if !pairs.isEmpty { return pairs }
                progress = .applied
            }
            guard case .applied = progress else { return [] }
            progress = .ended
            iterator = nil
            if applied == .zero { return [] }
            return [StatePair(key: AppliedIndex.key, value: AppliedIndex.encode(mark))]
        }
    }

    package func nextTablePiece(
        generation: UInt32, maxBytes: Int
    ) throws(StorageFailure) -> (piece: TablePiece, rowBytes: Int)? {
        try progress.withLock { _ throws(StorageFailure) in
            // `next` finds out whether the rows have ended because of a failure.
            if table == nil, iterator?.isValid == true {
                table = try OutgoingTable(
                    in: store, keys: StateKeys(group: keys.group, generation: generation))
            }
            let next = try table.flatMap { (table) throws(StorageFailure) in
                try iterator?.fill(table, maxBytes: maxBytes)
            }
            if next?.piece.isLast == true { table = nil }
            return next
        }
    }

    /// About `maxBytes` of the keys that have changed since the checkpoint, sorted; empty at the end.
    ///
    /// A key can come in several calls. If it had a row at the checkpoint, `isNew` is false in the first of them.
    package func nextChangedKeys(maxBytes: Int) -> [(key: [UInt8], isNew: Bool)] {
        var changed: [[UInt8]: Bool] = [:]
        var bytes = 0
        let options = RocksReadOptions(snapshot: snapshot, isCaching: false)
        while bytes < maxBytes || changed.isEmpty, let number = journalEntries.withLock({ $0.popFirst() }) {
            let entry =
                store.storedValue(of: keys.journalKey(number), in: keys.journal, options: options) ?? []
            bytes += entry.count
            KeyJournal.forEachKey(in: entry) { key, isNew in changed[key] = changed[key] ?? isNew }
        }
        return changed.map { (key: $0.key, isNew: $0.value) }.sorted {
            $0.key.lexicographicallyPrecedes($1.key)
        }
    }

    package func value(of key: [UInt8]) -> [UInt8]? {
        store.storedValue(of: key, in: keys, options: RocksReadOptions(snapshot: snapshot))
    }

    private func nextPairs(maxBytes: Int) -> [StatePair] {
        var pairs: [StatePair] = []
        var bytes = 0
        while bytes < maxBytes || pairs.isEmpty {
            guard let pair = advance() else { break }
            if skipped.contains(pair.key[0]) {
                iterator?.seek(keys.prefix + [pair.key[0] + 1])
                continue
            }
            bytes += pair.key.count + pair.value.count
            pairs.append(pair)
        }
        return pairs
    }

    private func advance() -> StatePair? {
        store.orEnd { () throws(StorageFailure) -> StatePair? in
            guard iterator?.isValid == true else {
                try iterator?.check()
                return nil
            }
            let key = iterator?.key(droppingFirst: StateKeys.prefixBytes) ?? []
            let value = iterator?.value ?? []
            iterator?.next()
            return StatePair(key: key, value: value)
        }
    }
}

extension RocksIterator {
    fileprivate func fill(
        _ table: OutgoingTable, maxBytes: Int
    ) throws(StorageFailure) -> (piece: TablePiece, rowBytes: Int) {
        try table.nextPiece(maxBytes: maxBytes, from: self)
    }
}
