import Storage
import Synchronization
import Vocabulary

/// Reads one generation of a `RocksStateStore` as it is at each read. Do not use it after the generation was removed.
package struct RocksStateView: StateView, Sendable {
    let store: RocksStateStore
    let keys: StateKeys
    let recent: RowWriteBuffer
    let tally: ReadTally?

    package func value(of key: [UInt8]) -> [UInt8]? {
        if key.isEmpty { return nil }
        store.counts.reads.add(1, ordering: .relaxed)
        // The buffer also holds removals, so only a key that it does not know is looked up.
        let buffered: [UInt8]?? = recent.content.withLock { $0.rows[key] }
        let value = if let buffered { buffered } else { store.storedValue(of: key, in: keys) }
        tally?.add(lookup: value)
        return value
    }

    package func unreadable(_ row: UnreadableRow) -> Never { store.onFatal(StorageFailure(row)) }

    package func pairs(from lower: [UInt8], to upper: [UInt8], limit: Int, reverse: Bool) -> [StatePair] {
        pairs(from: lower, to: upper, limit: limit, bytesMax: .max, reverse: reverse)
    }

    package func pairs(
        from lower: [UInt8], to upper: [UInt8], limit: Int, bytesMax: Int, reverse: Bool
    ) -> [StatePair] {
        store.orExit { () throws(StorageFailure) in
            try read(from: lower, to: upper, limit: limit, bytesMax: bytesMax, reverse: reverse)
        }
    }

    package func pairs(
        from lower: [UInt8], to upper: [UInt8], limit: Int, removedMax: Int, reverse: Bool
    ) -> [StatePair]? {
        do {
            return try read(from: lower, to: upper, limit: limit, removedMax: removedMax, reverse: reverse)
        } catch {
            guard error.isIncomplete else { store.onFatal(error) }
            return nil
        }
    }

    private func read(
        from lower: [UInt8], to upper: [UInt8], limit: Int, bytesMax: Int = .max, removedMax: Int = 0,
        reverse: Bool
    ) throws(StorageFailure) -> [StatePair] {
        // The empty key holds the applied index, which is not part of the state.
        let lower = lower.isEmpty ? [0] : lower
        guard limit > 0, lower.lexicographicallyPrecedes(upper) else { return [] }
        store.counts.scans.add(1, ordering: .relaxed)
        let (scan, isRecent) = recent.content.withLock {
            ($0.floors.scan(from: lower, to: upper), $0.mayHold(from: lower, to: upper))
        }
        let start = scan?.start ?? lower
        guard start.lexicographicallyPrecedes(upper) else { return [] }
        if isRecent { try store.writeBack(keys) }
        let found = try RocksScan(store.database, keys, from: start, to: upper, removedMax: removedMax)
            .pairs(limit: limit, bytesMax: bytesMax, reverse: reverse)
        store.counts.scannedRows.add(found.count, ordering: .relaxed)
        tally?.add(scan: found)
        if let scan, found.isEmpty || !reverse {
            let floor = found.first?.key ?? upper
            recent.content.withLock { $0.floors.foundNothing(before: floor, in: scan) }
        }
        return found
    }
}
