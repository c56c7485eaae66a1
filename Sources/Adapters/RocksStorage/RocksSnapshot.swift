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
    private let group: RaftGroupID
    private let progress = Mutex(Progress.pairs)

    init(store: RocksStateStore, keys: StateKeys) {
        self.store = store
        group = keys.group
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
                table = try OutgoingTable(in: store, keys: StateKeys(group: group, generation: generation))
            }
            let next = try table.flatMap { (table) throws(StorageFailure) in
                try iterator?.fill(table, maxBytes: maxBytes)
            }
            if next?.piece.isLast == true { table = nil }
            return next
        }
    }

    private func nextPairs(maxBytes: Int) -> [StatePair] {
        var pairs: [StatePair] = []
        var bytes = 0
        while bytes < maxBytes || pairs.isEmpty {
            guard let pair = advance() else { break }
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
